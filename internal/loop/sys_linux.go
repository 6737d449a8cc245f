package loop

import (
	"net/netip"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These system calls never wait, because the descriptors do not block. So they need not
// inform Go's scheduler, as those of package unix do. At one request at a time that was
// a quarter of the cost (docs/explanation/performance.md). No slice may be empty.

// poll polls ep for events without waiting.
func poll(ep uintptr, events *[maxEvents]unix.EpollEvent) int {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, ep, uintptr(unsafe.Pointer(events)), maxEvents, 0, 0, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}

// watch adds a descriptor to ep.
func watch(ep, fd int, event *unix.EpollEvent) error {
	_, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_CTL,
		uintptr(ep), unix.EPOLL_CTL_ADD, uintptr(fd), uintptr(unsafe.Pointer(event)), 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}

// accept accepts a connection.
func accept(listener int) (fd int, remote netip.AddrPort, errno unix.Errno) {
	var from unix.RawSockaddrAny
	size := uint32(unix.SizeofSockaddrAny)
	n, _, errno := unix.RawSyscall6(unix.SYS_ACCEPT4, uintptr(listener),
		uintptr(unsafe.Pointer(&from)), uintptr(unsafe.Pointer(&size)), unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0, 0)
	if errno != 0 {
		return 0, netip.AddrPort{}, errno
	}
	return int(n), addrOf(&from), 0
}

func addrOf(from *unix.RawSockaddrAny) netip.AddrPort {
	switch from.Addr.Family {
	case unix.AF_INET:
		a := (*unix.RawSockaddrInet4)(unsafe.Pointer(from))
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), fromNetwork(a.Port))
	case unix.AF_INET6:
		a := (*unix.RawSockaddrInet6)(unsafe.Pointer(from))
		return netip.AddrPortFrom(netip.AddrFrom16(a.Addr).Unmap(), fromNetwork(a.Port))
	}
	return netip.AddrPort{}
}

// fromNetwork converts a port from network byte order.
func fromNetwork(port uint16) uint16 {
	b := (*[2]byte)(unsafe.Pointer(&port))
	return uint16(b[0])<<8 | uint16(b[1])
}

func recv(fd int, b []byte) (int, unix.Errno) {
	return repeated(unix.SYS_RECVFROM, fd, unsafe.Pointer(&b[0]), len(b), 0)
}

func send(fd int, b []byte) (int, unix.Errno) {
	return repeated(unix.SYS_SENDTO, fd, unsafe.Pointer(&b[0]), len(b), unix.MSG_NOSIGNAL)
}

// sendAll sends several pieces in one call.
func sendAll(fd int, vec []unix.Iovec) (int, unix.Errno) {
	msg := unix.Msghdr{Iov: &vec[0]}
	msg.SetIovlen(len(vec))
	return repeated(unix.SYS_SENDMSG, fd, unsafe.Pointer(&msg), unix.MSG_NOSIGNAL, 0)
}

// repeated repeats a system call that a signal has interrupted.
func repeated(call uintptr, fd int, p unsafe.Pointer, a, b int) (int, unix.Errno) {
	for {
		n, _, errno := unix.RawSyscall6(call, uintptr(fd), uintptr(p), uintptr(a), uintptr(b), 0, 0)
		if errno != unix.EINTR {
			return int(n), errno
		}
	}
}

// hasInput reports whether a socket has input or EOF.
func hasInput(fd int) bool {
	ready, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	return ready > 0 || err != nil
}

// hasBytes reports whether a socket has unread input (SIOCINQ), or output that is unsent or in
// flight (SIOCOUTQ).
func hasBytes(fd int, queue uintptr) bool {
	var size int32
	_, _, _ = unix.RawSyscall(unix.SYS_IOCTL, uintptr(fd), queue, uintptr(unsafe.Pointer(&size)))
	return size > 0
}

func closeFD(fd int) { _, _, _ = unix.RawSyscall(unix.SYS_CLOSE, uintptr(fd), 0, 0) }
