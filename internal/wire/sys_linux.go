package wire

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// unread limits the kernel's memory for input that waits (P-71a), in bytes. By default, a client
// that has once sent fast gets megabytes.
const unread = 256 << 10

func limitUnsent(fd uintptr, size int) {
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, size)
}

// tune limits the buffers and hastens retransmissions, if the kernel can; parley also works without.
func tune(fd uintptr) {
	limitUnsent(fd, unsent)
	boundUnread(int(fd))
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_THIN_LINEAR_TIMEOUTS, 1) // decision 27
}

func boundUnread(fd int) {
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, unread/2) // the kernel doubles it
}

// bequeath sets options on a listener that Go would otherwise set on each accepted
// connection.
func bequeath(fd uintptr, keepAlive net.KeepAliveConfig) {
	for _, o := range []struct{ level, name, value int }{
		{unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
		{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, int(keepAlive.Idle / time.Second)},
		{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, int(keepAlive.Interval / time.Second)},
		{unix.IPPROTO_TCP, unix.TCP_KEEPCNT, keepAlive.Count},
		{unix.IPPROTO_TCP, unix.TCP_NODELAY, 1},
	} {
		_ = unix.SetsockoptInt(int(fd), o.level, o.name, o.value) // a test reads them back
	}
}

// Inherit copies our options from a listener to a connection that may have arrived before [Adopt].
func Inherit(listener, fd int) {
	boundUnread(fd)
	for level, names := range map[int][]int{
		unix.SOL_SOCKET: {unix.SO_KEEPALIVE},
		unix.IPPROTO_TCP: {
			unix.TCP_KEEPIDLE, unix.TCP_KEEPINTVL, unix.TCP_KEEPCNT, unix.TCP_NODELAY, unix.TCP_NOTSENT_LOWAT, unix.TCP_THIN_LINEAR_TIMEOUTS,
		},
	} {
		for _, name := range names {
			if value, err := unix.GetsockoptInt(listener, level, name); err == nil {
				_ = unix.SetsockoptInt(fd, level, name, value) // a test reads them back
			}
		}
	}
}

// acknowledged returns the low bits of how many bytes the peer has acknowledged, or 0.
func acknowledged(fd int) uint32 {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0
	}
	return uint32(info.Bytes_acked)
}
