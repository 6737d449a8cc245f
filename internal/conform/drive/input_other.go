//go:build !linux

package drive

// HasUnread reports false, because only Linux is asked about its terminals.
func (*process) HasUnread() bool { return false }

func (*process) editsLines() bool { return false }
