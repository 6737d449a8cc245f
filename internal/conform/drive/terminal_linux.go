package drive

import "golang.org/x/sys/unix"

const (
	getSettings = unix.TCGETS
	setSettings = unix.TCSETS
)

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
