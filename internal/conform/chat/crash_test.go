package chat_test

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// crashing is a program that answers to the last, and ends at the fifth look after a client's close.
type crashing struct {
	closed atomic.Bool
	looks  atomic.Int32
}

func (c *crashing) Start(context.Context) error {
	c.closed.Store(false)
	c.looks.Store(0)
	return nil
}

func (c *crashing) Output() (last, ending string) {
	if c.closed.Load() && c.looks.Add(1) >= 5 {
		return "", "signal: aborted"
	}
	return "", ""
}

func (*crashing) Elsewhere() string { return "" }
func (*crashing) Stop()             {}

type fatalConn struct {
	net.Conn
	program *crashing
}

func (c fatalConn) Close() error {
	c.program.closed.Store(true)
	return c.Conn.Close()
}

func TestSlowCrashAtEOFFails(t *testing.T) {
	t.Parallel()
	for _, id := range []string{"name-free-after-close", "users-gone-after-close", "privmsg-to-one-who-left"} {
		program := new(crashing)
		opts := through(parley(t, time.Second), func(c net.Conn) net.Conn { return fatalConn{c, program} })
		opts.Server = program
		if r := runAlone(t, id, opts); !strings.Contains(r.Cause, "the whole program ended") {
			t.Errorf("%s: %s %s; cause: %q", id, r.Status, r.Message, r.Cause)
		}
	}
}
