package loop_test

import (
	"io"
	"net"
	"strings"
	"testing"

	"parley/internal/loop"
)

// lateConn is a connection whose writer gets a processor only after many rounds of the loop.
type lateConn struct {
	*net.TCPConn
	loop *loop.Loop
	far  io.Reader // takes everything at once
}

func (c lateConn) Write(b []byte) (int, error) {
	for range 20 {
		c.loop.Do(func() {})
	}
	n, err := c.TCPConn.Write(b)
	_, _ = io.CopyN(io.Discard, c.far, int64(n))
	return n, err
}

// A guest is not a slow reader if only the server's own goroutine is slow.
//
// Rules: P-71
func TestALateWriter(t *testing.T) {
	const messages = 200 // three times the limit
	h := open(t, "polled")
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	far, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	near, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	talker, joined := h.dial(t), make(chan struct{})
	go h.loop.Serve(lateConn{near.(*net.TCPConn), h.loop, far}, func(c *loop.Conn) loop.Peer {
		defer close(joined)
		return h.serve(c)
	})
	<-joined
	talker.send(strings.Repeat("msg "+strings.Repeat("x", 16_000)+"\n", messages))
	for range messages {
		talker.expect("", "msgok 1")
	}
}
