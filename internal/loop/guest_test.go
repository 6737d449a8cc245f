package loop_test

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"parley/internal/loop"
	"parley/internal/session"
)

// A WebSocket needs whole lines to send each message as one frame.
//
// Rules: P-90
func TestWritesEndWithALine(t *testing.T) {
	h := open(t, "as guests")
	near, far := net.Pipe()
	defer far.Close()
	go h.loop.Serve(near, h.serve)
	line := strings.Repeat("x", 1000) + "\n"
	_, _ = io.WriteString(far, "half a line") // after this, the session exists
	h.loop.Do(func() {
		h.last.Reply(strings.Repeat(line, 40))
		h.last.Proceed(h.loop.Now())
		h.last.conn.Touch()
	})
	buf := make([]byte, 40*len(line))
	for left := len(buf); left > 0; {
		n, err := far.Read(buf)
		if left -= n; err != nil || n%len(line) != 0 {
			t.Fatalf("a write of %d bytes, %v", n, err)
		}
	}
}

// TLS answers a broken record within its read. If the peer does not take that alert, the
// connection still ends with its session.
//
// Rules: P-73
func TestAReadThatWrites(t *testing.T) {
	h := open(t, "as guests")
	near, far := net.Pipe()
	defer far.Close()
	go h.loop.Serve(tls.Server(near, new(tls.Config)), h.serve)
	_, _ = io.WriteString(far, "\x16\x03\x03\xff\xff")
	if _, err := far.Read(make([]byte, 1)); err != nil { // the rest of the alert waits
		t.Fatal(err)
	}
	h.loop.Do(func() {
		h.last.Kill(session.Stopping)
		h.last.conn.Touch()
	})
	select {
	case <-h.ended:
	case <-time.After(20 * time.Second):
		t.Error("the connection is still open")
	}
}

// framed is a connection that can end without EOF, as a WebSocket does with a close frame.
type framed struct {
	net.Conn
	end chan func()
}

func (f framed) OnEnd(report func()) { f.end <- report }

// brittle is a session that ends as soon as nothing can be sent to it.
type brittle struct{ loop.Peer }

func (b brittle) Broken(now time.Time) { b.Lost(now) }

// After a close frame, nobody reads the answer for which a session waits.
//
// Rules: P-11, P-90
func TestCloseFrameDuringARequest(t *testing.T) {
	h := open(t, "as guests")
	near, far := net.Pipe()
	defer far.Close()
	nc := framed{near, make(chan func(), 1)}
	h.loop.Post(func() { h.mute = true })
	go h.loop.Serve(nc, func(c *loop.Conn) loop.Peer { return brittle{h.serve(c)} })
	for _, lines := range []string{"history\n", "users\n"} { // the second read shows that the first is handled
		if _, err := io.WriteString(far, lines); err != nil {
			t.Fatal(err)
		}
	}
	(<-nc.end)()
	select {
	case <-h.ended:
	case <-time.After(20 * time.Second):
		t.Error("the session still waits")
		h.loop.Post(func() { h.last.Lost(h.loop.Now()); h.last.conn.Touch() })
	}
}
