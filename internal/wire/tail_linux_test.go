package wire_test

import (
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
		ln, err := wire.Listen(t.Context(), "127.0.0.1:0", time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
		theirs, err := net.DialTCP("tcp", nil, ln.Addr().(*net.TCPAddr))
		if err != nil {
			t.Fatal(err)
		}
		defer theirs.Close()
		ours, err := ln.AcceptTCP()
		if err != nil {
			t.Fatal(err)
		}
		defer ours.Close()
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
