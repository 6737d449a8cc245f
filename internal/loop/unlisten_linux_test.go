package loop_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

func descriptorOf(ln *net.TCPListener) (n int) {
	raw, _ := ln.SyscallConn()
	raw.Control(func(fd uintptr) { n = int(fd) })
	return n
}
