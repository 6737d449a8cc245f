package chat_test

import (
	"bytes"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"parley/internal/conform"
)

// lingeringConn makes a correct server seem to notice the end of some connections three seconds late.
type lingeringConn struct {
	net.Conn
	isLate func(got []byte, silent time.Duration) bool
	closes *sync.WaitGroup

	mu    sync.Mutex // guards the fields below
	got   []byte
	wrote time.Time
}

func (c *lingeringConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.got = append(c.got, p[:n]...)
	return n, err
}

func (c *lingeringConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	c.wrote = time.Now()
	c.mu.Unlock()
	return c.Conn.Write(p)
}

func (c *lingeringConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isLate(c.got, time.Since(c.wrote)) {
		return c.Conn.Close()
	}
	c.closes.Go(func() {
		<-time.After(3 * time.Second)
		_ = c.Conn.Close()
	})
	return c.SetDeadline(time.Now()) // ends the checker's read
}

func TestNameIsFreeAfterSilenceAndPrivateMessages(t *testing.T) {
	for name, isLate := range map[string]func([]byte, time.Duration) bool{
		"silence":         func(_ []byte, silent time.Duration) bool { return silent > 2500*time.Millisecond },
		"private message": func(got []byte, _ time.Duration) bool { return bytes.Contains(got, []byte("\nprivmsg ")) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var closes sync.WaitGroup
			defer closes.Wait()
			opts := through(parley(t, block), func(conn net.Conn) net.Conn { return &lingeringConn{Conn: conn, isLate: isLate, closes: &closes} })
			if r := runAlone(t, "name-free-in-any-state", opts); r.Status != conform.Failed || !strings.Contains(r.Cause, "stays taken") {
				t.Errorf("%s: %s", r.Status, r.Message)
			}
		})
	}
}

func TestGivenNameIsFreeInTime(t *testing.T) {
	t.Parallel()
	var closes sync.WaitGroup
	defer closes.Wait()
	isGuest := func(got []byte, _ time.Duration) bool { return !bytes.Contains(got, []byte("loginok")) }
	opts := through(parley(t, block), func(conn net.Conn) net.Conn { return &lingeringConn{Conn: conn, isLate: isGuest, closes: &closes} })
	if r := runAlone(t, "given-name-free", opts); r.Status != conform.Failed || !strings.Contains(r.Cause, "stays taken") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}
