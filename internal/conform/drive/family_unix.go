//go:build unix

package drive

import (
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// family is a program and all its descendants. They have a separate session. A
// descendant that has left the session is found by its environment, where the system
// allows that: every process inherits the family's mark.
type family struct {
	cmd  *exec.Cmd
	mark string
}

// newFamily returns the family of a command that has not been started.
func newFamily(cmd *exec.Cmd, terminal bool) *family {
	f := &family{cmd, "CHECKED_BY_PARLEY=" + rand.Text()}
	cmd.Env = append(cmd.Env, f.mark)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: terminal}
	return f
}

func (f *family) start() error { return f.cmd.Start() }

// sweep kills the rest of the family after the program has ended, and reports whether the
// program has left a process in its group.
func (f *family) sweep() (left bool) {
	group := -f.cmd.Process.Pid
	left = unix.Kill(group, 0) == nil
	f.kill()
	if os.Getpid() != 1 {
		return left
	}
	// The first process of a sandbox inherits all orphans, which count as processes until it
	// waits for them. The sandbox itself leaves one, so they say nothing about the program.
	for {
		if _, err := unix.Wait4(group, nil, 0, nil); err != nil && !errors.Is(err, unix.EINTR) {
			return false
		}
	}
}

// hangUp tells the session that its terminal is gone.
func (f *family) hangUp() { _ = unix.Kill(-f.cmd.Process.Pid, unix.SIGHUP) }

// killing limits how long a family may start new processes faster than they are killed.
const killing = 5 * time.Second

// kill kills the whole family.
func (f *family) kill() {
	_ = unix.Kill(-f.cmd.Process.Pid, unix.SIGKILL)
	for end := time.Now().Add(killing); time.Now().Before(end); time.Sleep(time.Millisecond) {
		left := marked(f.mark)
		for _, pid := range left {
			_ = unix.Kill(pid, unix.SIGKILL)
		}
		if len(left) == 0 {
			return
		}
	}
}
