package loop_test

import (
	"io"
	"net"
	"strings"
	"testing"

	"parley/internal/hub"
	"parley/internal/loop"
)

// lateConn is a connection whose writer has to wait for a processor.
type lateConn struct {
	*net.TCPConn
	wait func()
	far  io.Reader // takes everything at once
}

func (c lateConn) Write(b []byte) (int, error) {
	c.wait()
	n, err := c.TCPConn.Write(b)
	_, _ = io.CopyN(io.Discard, c.far, int64(n))
	return n, err
}

// late adds a guest whose socket always has room, and whose writer calls wait before each write.
func (h *house) late(t *testing.T, wait func()) *member {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	far, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { far.Close() })
	near, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	joined := make(chan *member, 1)
	go h.loop.Serve(lateConn{near.(*net.TCPConn), wait, far}, func(c *loop.Conn) loop.Peer {
		defer func() { joined <- h.last }()
		return h.serve(c)
	})
	return <-joined
}

// A guest is not a slow reader if only the server's own goroutine is slow.
//
// Rules: P-71
func TestALateWriter(t *testing.T) {
	const messages = 40_000 // three times the limit
	for _, line := range []string{"msg text\n", "privmsg Anonymous2 text\n"} {
		h := open(t, "polled")
		h.loop.Do(func() { h.opts.OutboxLimit = 256 << 10 }) // for the messages of one read, but not of two
		talker := h.dial(t)
		talker.expect("login a\n", "loginok")
		h.late(t, func() {
			for range 20 {
				h.loop.Do(func() {})
			}
		})
		go func() { _, _ = io.WriteString(talker, strings.Repeat(line, messages)) }()
		for range messages {
			talker.expect("", "msgok 1")
		}
	}
}

// Nobody waits until a guest's long answer is written, even if messages are behind it.
//
// Rules: P-71
func TestALongAnswerToAGuest(t *testing.T) {
	h := open(t, "polled")
	talker, writes := h.dial(t), make(chan struct{}, 20) // a third of the answer
	defer close(writes)
	guest := h.late(t, func() { <-writes })
	line := strings.Repeat("x", 16_000) + "\n"
	h.loop.Do(func() {
		guest.Reply(strings.Repeat(line, 60))
		guest.Proceed(h.loop.Now())
		guest.Deliver(hub.NewBlock([]byte(strings.Repeat("msg a "+line, 6)), 6))
	})
	for range cap(writes) {
		writes <- struct{}{}
	}
	for range 20 { // several sweeps
		talker.send(line)
		talker.expect("", "cmderr command not supported")
	}
}

// Much waits for a client that does not read, and gets private messages. Their sender does not wait
// for a guest that lags for other reasons.
//
// Rules: P-71
func TestAWhisperWaitsForNoOtherGuest(t *testing.T) {
	h := open(t, "polled")
	talker, writes := h.dial(t), make(chan struct{})
	defer close(writes)
	talker.expect("login a\n", "loginok")
	h.dial(t)
	var stuck *member
	h.loop.Do(func() { stuck = h.last })
	guest := h.late(t, func() { <-writes })
	line := "msg a " + strings.Repeat("x", 16_000) + "\n"
	h.loop.Do(func() {
		stuck.Reply(strings.Repeat(line, 500))
		stuck.Proceed(h.loop.Now())
		guest.Deliver(hub.NewBlock([]byte(strings.Repeat(line, 6)), 6))
	})
	for range 5 {
		talker.expect("privmsg Anonymous2 hi\n", "msgok 1")
	}
}
