//go:build unix

package loop

import (
	"net"

	"golang.org/x/sys/unix"
)

// hasRoom reports whether a write to the socket below nc would not wait.
func hasRoom(nc net.Conn) bool {
	var ready int
	if raw, err := socketOf(nc); err == nil {
		_ = raw.Control(func(fd uintptr) { // a closed socket has no room
			ready, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0)
		})
	}
	return ready > 0
}
