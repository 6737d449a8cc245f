//go:build linux || darwin

package drive

import (
	"os"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"
)

// The size of the terminal. It is wide, so that programs do not wrap lines.
const (
	rows    = 50
	columns = 200
)

// HasTerminals reports whether programs run in a terminal, and not over pipes.
const HasTerminals = true

// openConsole opens a pseudo-terminal without echo, so that the screen has only the
// program's output.
func openConsole() (*console, error) {
	blocking, theirs, err := pty.Open()
	if err != nil {
		return nil, err
	}
	defer func() { _ = blocking.Close() }()
	ours, err := prepare(blocking, theirs)
	if err != nil {
		_ = theirs.Close()
		return nil, err
	}
	return &console{keys: ours, screen: ours, in: theirs, out: theirs, terminal: true}, nil
}

// prepare configures the terminal and returns our side as a file whose reads and writes
// can be interrupted.
func prepare(blocking, theirs *os.File) (*os.File, error) {
	if err := unix.IoctlSetWinsize(int(blocking.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: rows, Col: columns}); err != nil {
		return nil, err
	}
	settings, err := unix.IoctlGetTermios(int(theirs.Fd()), getSettings)
	if err != nil {
		return nil, err
	}
	settings.Lflag &^= unix.ECHO
	if err := unix.IoctlSetTermios(int(theirs.Fd()), setSettings, settings); err != nil {
		return nil, err
	}
	fd, err := unix.FcntlInt(blocking.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.SetNonblock(fd, true); err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), blocking.Name()), nil
}

// passesCR reports whether this is a terminal that neither drops a typed CR, nor makes it an LF.
func (c *console) passesCR() (passes bool) {
	if keys, err := c.keys.SyscallConn(); err == nil {
		_ = keys.Control(func(fd uintptr) { // if it is closed, typing fails too
			settings, err := unix.IoctlGetTermios(int(fd), getSettings)
			passes = err == nil && settings.Iflag&(unix.IGNCR|unix.ICRNL) == 0
		})
	}
	return passes
}
