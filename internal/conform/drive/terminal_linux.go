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
	return p.askTerminal(func(fd int) bool {
		_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0) // waits for keys that are still on their way in the kernel
		unread, err := unix.IoctlGetInt(fd, unix.TIOCINQ)
		return err == nil && unread > 0
	})
}

// editsLines reports whether the program takes keys as they come, and Enter as a CR.
func (p *process) editsLines() bool {
	return p.askTerminal(func(fd int) bool {
		settings, err := unix.IoctlGetTermios(fd, getSettings)
		return err == nil && settings.Iflag&unix.ICRNL == 0 && settings.Lflag&unix.ICANON == 0
	})
}

// askTerminal calls ask with the program's side of its terminal. Without one, it reports false.
func (p *process) askTerminal(ask func(fd int) bool) bool {
	fd, err := unix.Open(p.console.in.Name(), unix.O_RDONLY|unix.O_NOCTTY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	return ask(fd)
}
