package loop_test

import (
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"parley/proto"
)

// At an urgent byte, a read fails with EAGAIN if a signal is pending. Go's runtime sends some.
//
// Rules: P-6
func TestSignalAtAnUrgentByte(t *testing.T) {
	h := open(t, "polled")
	c := h.dial(t)
	raw, _ := c.SyscallConn()
	var thread int
	h.loop.Do(func() { runtime.LockOSThread(); thread = unix.Gettid() })
	var done atomic.Bool
	var signals sync.WaitGroup
	signals.Go(func() {
		for !done.Load() {
			_ = unix.Tgkill(unix.Getpid(), thread, unix.SIGURG)
			for began := time.Now(); time.Since(began) < 5*time.Microsecond; {
				runtime.Gosched() // a sleep would take too long
			}
		}
	})
	defer signals.Wait()
	defer done.Store(true)
	_ = c.SetDeadline(time.Now().Add(10 * time.Second))
	for until := time.Now().Add(2 * time.Second); time.Now().Before(until); {
		c.send("help\n")
		_ = raw.Control(func(fd uintptr) { _ = unix.Send(int(fd), []byte{0xF2}, unix.MSG_OOB) })
		c.expect("users\n", strings.TrimSpace(proto.HelpAnswer), "users Anonymous1")
	}
}
