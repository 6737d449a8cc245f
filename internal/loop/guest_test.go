package loop_test

import (
	"crypto/tls"
	"io"
	"net"
	"testing"
	"time"

	"parley/internal/session"
)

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
