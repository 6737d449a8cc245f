package wire

import (
	"syscall"
	"time"
)

// tcpMaxRT is TCP_MAXRT of ws2ipdef.h, which package syscall does not have.
const tcpMaxRT = 5

// tune does nothing: Windows has no such options.
func tune(uintptr) {}

// BoundRetransmission has the kernel break a connection whose peer acknowledges nothing
// for the time of silence.
func BoundRetransmission(fd uintptr, silence time.Duration) {
	_ = syscall.SetsockoptInt(syscall.Handle(fd), syscall.IPPROTO_TCP, tcpMaxRT, int(silence/time.Second))
}
