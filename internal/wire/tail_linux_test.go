package wire_test

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/wire"
)

// A peer that acknowledges nothing makes the kernel hold the output, although all of it is sent.
//
// Rules: P-74
func TestOutputInFlightIsATail(t *testing.T) {
	type output struct{ writes, size int }
	for out, want := range map[output]bool{{1, 100}: false, {1, 20_000}: true, {8, 10}: true} {
		ours, theirs := accepted(t, time.Minute)
		var err error
		raw, _ := theirs.SyscallConn()
		_ = raw.Control(func(fd uintptr) {
			dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
			err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
		})
		if err != nil {
			t.Skipf("NOT RUN: this kernel does not let us filter a socket: %v", err)
		}
		for range out.writes {
			if _, err := ours.Write(make([]byte, out.size)); err != nil {
				t.Fatal(err)
			}
		}
		raw, _ = ours.SyscallConn()
		_ = raw.Control(func(fd uintptr) {
			tail := wire.TailOf(fd)
			if tail != nil {
				tail.Close()
			}
			if (tail != nil) != want {
				t.Errorf("%+v in flight: the tail is %v", out, tail)
			}
		})
	}
}

// A tail has the limits of a write, and a reset leaves nothing of it.
//
// Rules: P-72
func TestDrain(t *testing.T) {
	for name, c := range map[string]struct {
		timeout, deadline time.Duration
		reads             bool
	}{
		"a reader":     {time.Hour, time.Hour, true},
		"no progress":  {time.Millisecond, time.Hour, false},
		"the deadline": {time.Hour, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			ours, theirs := withTail(t)
			p := &wire.Patient{Conn: ours, Timeout: c.timeout, BeforeClose: func(uintptr) { t.Error("a reset has left a tail") }}
			_ = p.SetWriteDeadline(time.Now().Add(c.deadline))
			if c.reads {
				go func() { _, _ = io.Copy(io.Discard, theirs) }() // ends with the connection
			}
			if drained := p.Drain(); drained != c.reads {
				t.Fatalf("drained: %v", drained)
			}
			p.Reset()
			_ = p.Close()
			if _, err := io.Copy(io.Discard, theirs); !c.reads && !errors.Is(err, unix.ECONNRESET) {
				t.Errorf("the peer's stream ends with %v, want a reset", err)
			}
		})
	}
}

// withTail returns a connection with more output than its peer's kernel takes.
func withTail(t *testing.T) (ours, theirs *net.TCPConn) {
	t.Helper()
	ours, theirs = accepted(t, time.Minute)
	for block := make([]byte, 64<<10); ; {
		_ = ours.SetWriteDeadline(time.Now().Add(200 * time.Millisecond))
		if n, err := ours.Write(block); n == 0 && err != nil {
			return ours, theirs
		}
	}
}
