package drive

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const (
	getSettings = unix.TCGETS
	setSettings = unix.TCSETS
)

// OpenTerminal returns the two sides of a new pseudo-terminal. A program gets theirs.
//
// creack/pty 1.1.24 passes an address on the stack as an integer. If the stack moves just then, the
// terminal's number stays 0, and the program gets /dev/pts/0, which may be the user's own.
func OpenTerminal() (ours, theirs *os.File, err error) {
	const mode = os.O_RDWR | unix.O_NOCTTY
	if ours, err = os.OpenFile("/dev/ptmx", mode, 0); err != nil {
		return nil, nil, err
	}
	number, err := unix.IoctlGetUint32(int(ours.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(ours.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		theirs, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), mode, 0)
	}
	if err != nil {
		_ = ours.Close()
		return nil, nil, err
	}
	return ours, theirs, nil
}

// HasUnread reports whether typed lines still wait in the program's terminal.
func (p *process) HasUnread() bool {
	fd, err := unix.Open(p.console.in.Name(), unix.O_RDONLY|unix.O_NOCTTY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	unread, err := unix.IoctlGetInt(fd, unix.TIOCINQ)
	return err == nil && unread > 0
}
