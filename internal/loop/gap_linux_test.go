package loop_test

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/loop"
	"parley/internal/wire"
)

// waitingClient returns a listener with one client in its queue. That has sent bytes behind a lost one, or only its FIN.
func waitingClient(t *testing.T, withGap bool) (*net.TCPListener, *net.TCPConn) {
	t.Helper()
	ln, err := wire.Listen(t.Context(), "127.0.0.1:0", time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	dropUrgent := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 13},
		{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: 32, Jt: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: 1 << 16},
		{Code: unix.BPF_RET | unix.BPF_K},
	}
	if err := unix.SetsockoptSockFprog(descriptorOf(ln), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: 4, Filter: &dropUrgent[0]}); err != nil {
		t.Skipf("NOT RUN: this kernel does not let us filter a socket: %v", err)
	}
	client, err := net.DialTCP("tcp", nil, ln.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	if withGap {
		unix.Send(descriptorOf(client), []byte("x"), unix.MSG_OOB)
		client.Write(make([]byte, 1000))
	} else {
		client.CloseWrite()
	}
	for tick, deadline := time.Tick(time.Millisecond), time.Now().Add(time.Minute); (<-tick).Before(deadline); {
		if info, _ := unix.GetsockoptTCPInfo(descriptorOf(client), unix.IPPROTO_TCP, unix.TCP_INFO); info.Sacked > 0 || info.Unacked == 0 {
			return ln.TCPListener, client
		}
	}
	t.Fatal("nothing has arrived")
	return nil, nil
}

// After a usual close, some kernels keep such input for as long as the peer acknowledges nothing.
//
// Rules: P-74
func TestInputBehindAGapEndsInAReset(t *testing.T) {
	l, err := loop.New(time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	go l.Run()
	defer l.Stop()
	for withGap, want := range map[bool]error{true: unix.ECONNRESET, false: io.EOF} {
		ln, polled := waitingClient(t, withGap)
		if err := l.Listen(ln, func(*loop.Conn, netip.AddrPort) loop.Peer { return nil }, nil); err != nil {
			t.Fatal(err)
		}
		defer l.Unlisten(ln)
		ln, abandoned := waitingClient(t, withGap)
		ours, err := ln.AcceptTCP()
		if err != nil {
			t.Fatal(err)
		}
		wire.Abandon(uintptr(descriptorOf(ours)), time.Minute)
		ours.Close()
		for way, client := range map[string]net.Conn{"polled": polled, "abandoned": abandoned} {
			if _, err := client.Read(make([]byte, 1)); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", way, err, want)
			}
		}
	}
}
