package errno_test

import (
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"testing"

	"parley/internal/errno"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestErrorsOfThisSystem(t *testing.T) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	if _, err := net.Listen("tcp", l.Addr().String()); !errno.IsInUse(err) {
		t.Errorf("a second listener: %v", err)
	}
	here, there := must(net.Dial("tcp", l.Addr().String())), must(l.Accept()).(*net.TCPConn)
	defer here.Close()
	if _, err := net.Dial("tcp", here.LocalAddr().String()); !errno.IsRefused(err) {
		t.Errorf("a port without a listener: %v", err)
	}
	there.SetLinger(0)
	there.Close()
	if _, err := io.ReadAll(here); !errno.IsReset(err) {
		t.Errorf("a reset: %v", err)
	}
}

func TestErrorsOfWinsock(t *testing.T) {
	for name, c := range map[string]struct {
		is    func(error) bool
		codes []syscall.Errno
	}{
		"in use":      {errno.IsInUse, []syscall.Errno{10013, 10048}},
		"unavailable": {errno.IsUnavailable, []syscall.Errno{10049}},
		"refused":     {errno.IsRefused, []syscall.Errno{10061}},
		"reset":       {errno.IsReset, []syscall.Errno{10053, 10054}},
		"shortage":    {errno.IsShortage, []syscall.Errno{10024, 10049, 10055}},
	} {
		for code := syscall.Errno(10000); code < 10100; code++ {
			if got := c.is(&net.OpError{Err: os.NewSyscallError("connectex", code)}); got != slices.Contains(c.codes, code) {
				t.Errorf("%s, %d: %v", name, code, got)
			}
		}
	}
}
