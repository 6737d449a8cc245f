package rig

import (
	"net"
	"syscall"
)

// Release closes a listener, so that its address refuses connections at once. Close alone does not
// ensure that: a process that is being started has all our sockets for a moment.
func Release(listener net.Listener) error {
	if l, ok := listener.(syscall.Conn); ok {
		if raw, err := l.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RD) })
		}
	}
	return listener.Close()
}
