package loop_test

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"testing"
	"time"
)

// dialFast returns a polled client that reads as fast as the loop writes, however busy the machine
// is: the loop's own goroutine reads for it.
func (h *house) dialFast(t *testing.T) *client {
	c, f := h.dial(t), &fast{h: h}
	f.socket, c.lines = c.TCPConn, bufio.NewReader(f)
	h.loop.Do(func() { f.member, h.last.conn.Observer = h.last, f })
	return c
}

// fast empties a client's socket after each write to it.
type fast struct {
	h      *house
	member *member
	socket io.Reader
	got    bytes.Buffer // owned by the loop
}

func (*fast) Received(time.Time, []byte) {}

func (f *fast) Sent(_ time.Time, b []byte, _ bool) {
	_, _ = io.CopyN(&f.got, f.socket, int64(len(b))) // after an error, the test misses these bytes
}

// Read waits until the loop has written something, or has disconnected the client.
func (f *fast) Read(b []byte) (n int, err error) {
	for end := time.Now().Add(time.Minute); n == 0 && err == nil; {
		f.h.loop.Do(func() {
			if n, _ = f.got.Read(b); n == 0 && (f.member.Dropped() || time.Now().After(end)) {
				err = errors.New("the client is disconnected, or nothing comes")
			}
		})
	}
	return n, err
}
