package rig_test

import (
	"errors"
	"io"
	"net"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"

	"parley/internal/conform/rig"
)

// isolate moves the test's goroutine into an empty network, where the machine has 192.0.2.0/24.
func isolate(t *testing.T) {
	t.Helper()
	runtime.LockOSThread() // the thread and its network end with the test
	if err := syscall.Unshare(syscall.CLONE_NEWNET); err != nil {
		t.Skipf("NOT RUN: it needs a network namespace: %v", err)
	}
	const setup = "ip link set lo up && ip address add 192.0.2.1/24 dev lo && ip address add 192.0.2.3/24 dev lo"
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", setup).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// The source 192.0.2.2 stands for another machine.
func TestListenAcceptsOnlyThisMachine(t *testing.T) {
	isolate(t)
	l, err := rig.ListenFixed(t.Context(), &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.(interface{ SetDeadline(time.Time) error }).SetDeadline(time.Now().Add(time.Minute))
	dial := func(from net.IP, host string) net.Conn {
		_, port, _ := net.SplitHostPort(l.Addr().String())
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from}}
		conn, err := dialer.Dial("tcp", net.JoinHostPort(host, port))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		return conn
	}
	foreign := dial(net.IPv4(192, 0, 2, 2), "192.0.2.1")
	for _, host := range []string{"127.0.0.1", "127.0.1.1", "192.0.2.1", "192.0.2.3"} {
		local := dial(nil, host)
		conn, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
		if got, want := conn.RemoteAddr().String(), local.LocalAddr().String(); got != want {
			t.Fatalf("it has accepted %s instead of %s", got, want)
		}
	}
	foreign.SetDeadline(time.Now().Add(time.Minute))
	if _, err := foreign.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the other machine got %v", err)
	}
}

func TestListenAtLoopbackOnlyIfPortIsInUse(t *testing.T) {
	isolate(t)
	other, err := net.Listen("tcp", "127.0.1.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	_, port, _ := net.SplitHostPort(other.Addr().String())
	l, err := rig.Listen(t.Context(), "127.0.0.1:"+port)
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
}
