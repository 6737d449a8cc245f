package wire

import (
	"time"

	"golang.org/x/sys/unix"
)

func tune(fd uintptr) {
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, unsent)
}

// BoundRetransmission has the kernel break a connection whose peer acknowledges nothing
// for the time of silence.
func BoundRetransmission(fd uintptr, silence time.Duration) {
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_RXT_CONNDROPTIME, int(silence/time.Second))
}
