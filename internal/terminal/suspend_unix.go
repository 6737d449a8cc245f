//go:build unix

package terminal

import (
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

// NotifySuspend relays SIGTSTP to c. The receiver restores the terminal and calls [Suspend].
func NotifySuspend(c chan<- os.Signal) { signal.Notify(c, unix.SIGTSTP) }

// Suspend stops the process until it gets SIGCONT. If the user has typed Ctrl+Z, it stops
// the whole job, as a terminal would.
func Suspend(typed bool) {
	pid := os.Getpid()
	if typed {
		group, _ := unix.Getpgid(0) // neither call fails for the own process
		if session, _ := unix.Getsid(0); session == group {
			return // there is no shell that could continue the job
		}
		pid = -group
	}
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, unix.SIGCONT)
	defer signal.Stop(continued)
	// Once a Go program has asked for SIGTSTP, that signal never stops it again.
	if unix.Kill(pid, unix.SIGSTOP) == nil {
		<-continued
	}
}

// InBackground reports whether a read of a terminal would stop the process.
func InBackground(f *os.File) bool {
	own, _ := unix.Getpgid(0)
	foreground, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	return err == nil && foreground != own
}

// HasInput reports whether input is known to wait in a terminal.
func HasInput(keyboard *os.File) bool { return poll(keyboard, unix.POLLIN)&unix.POLLIN != 0 }

// HasHungUp reports whether the reader of a terminal, pipe or socket is known to have gone.
func HasHungUp(out *os.File) bool { return poll(out, unix.POLLOUT)&(unix.POLLERR|unix.POLLHUP) != 0 }

func poll(f *os.File, events int16) (happened int16) {
	asked := []unix.PollFd{{Fd: int32(f.Fd()), Events: events}}
	_, _ = unix.Poll(asked, 0) // a failure sets no event
	return asked[0].Revents
}
