package wire

import (
	"time"

	"golang.org/x/sys/unix"
)

// Vanished reports whether data is in flight to the peer and no segment has come from
// it for silence, not even an acknowledgement. A living peer acknowledges data and
// probes of a closed window. When it reads, it announces its new window.
//
// The kernel sends no keep-alive probes while data is in flight, and retransmits for a
// quarter of an hour. TCP_USER_TIMEOUT would also break connections to peers that read
// slowly (decision 27).
func Vanished(fd int, silence time.Duration) bool {
	waiting, err := unix.IoctlGetInt(fd, unix.SIOCOUTQ)
	if err != nil || waiting == 0 {
		return false // keep-alive probes find this peer
	}
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return false
	}
	heard := time.Duration(min(info.Last_ack_recv, info.Last_data_recv)) * time.Millisecond
	return heard >= silence
}

// hungUp reports whether the peer has sent FIN or a reset, perhaps behind unread input.
func hungUp(fd uintptr) bool {
	ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
	return ready > 0
}

// isBroken reports whether a socket has an error, and leaves that for the next read or write.
func isBroken(fd uintptr) bool {
	polled := []unix.PollFd{{Fd: int32(fd)}}
	_, _ = unix.Poll(polled, 0)
	return polled[0].Revents&unix.POLLERR != 0
}
