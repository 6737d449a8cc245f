package loop_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/loop"
)

// If systemd has a socket open too, closing it does not end its events. A waiting connection
// would then make the loop spin.
func TestUnlistenSharedSocket(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	l, err := loop.New(time.Minute)
	must(err)
	go l.Run()
	defer l.Stop()
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(err)
	shared, err := unix.Dup(descriptorOf(ln))
	must(err)
	defer unix.Close(shared)
	var socket unix.Stat_t
	must(unix.Fstat(shared, &socket))

	must(l.Listen(ln, nil, nil))
	l.Unlisten(ln)
	infos, _ := filepath.Glob("/proc/self/fdinfo/*")
	if slices.ContainsFunc(infos, func(name string) bool {
		info, _ := os.ReadFile(name) // epoll lists its files there
		return strings.Contains(string(info), fmt.Sprintf(" ino:%x ", socket.Ino))
	}) {
		t.Error("the socket is still polled")
	}
}

// After a failed accept, epoll may refuse the listener too. Without more attempts, its port would stay deaf.
func TestListenerThatEpollRefuses(t *testing.T) {
	l, noLoop := loop.New(time.Minute)
	ln, noListener := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	refused, noFile := os.Open(os.DevNull)
	if err := errors.Join(noLoop, noListener, noFile); err != nil {
		t.Fatal(err)
	}
	defer refused.Close()
	go l.Run()
	defer l.Stop()
	defer l.Unlisten(ln)
	fd, failures, third := descriptorOf(ln), 0, make(chan error, 1)
	err := l.Listen(ln, nil, func(err error) time.Duration {
		_ = unix.Dup3(int(refused.Fd()), fd, unix.O_CLOEXEC)
		if failures++; failures == 3 {
			third <- err
		}
		return time.Millisecond
	})
	if err := errors.Join(err, unix.Shutdown(fd, unix.SHUT_RD)); err != nil { // now accept fails
		t.Fatal(err)
	}
	select {
	case err = <-third:
	case <-time.After(30 * time.Second):
	}
	if !errors.Is(err, unix.EPERM) {
		t.Errorf("the third failure is %v", err)
	}
}

func descriptorOf(socket syscall.Conn) (n int) {
	raw, _ := socket.SyscallConn()
	raw.Control(func(fd uintptr) { n = int(fd) })
	return n
}
