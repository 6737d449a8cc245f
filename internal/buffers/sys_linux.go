package buffers

import (
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The system calls here are raw. After any other, the guard may wait behind all goroutines of a flood.

// read returns a short file of the kernel, or "".
func read(file string) string {
	name, cwd := append([]byte(file), 0), unix.AT_FDCWD
	fd, _, errno := unix.RawSyscall(unix.SYS_OPENAT, uintptr(cwd), uintptr(unsafe.Pointer(&name[0])), unix.O_RDONLY|unix.O_CLOEXEC)
	if errno != 0 {
		return ""
	}
	var text [8 << 10]byte
	n, _, errno := unix.RawSyscall(unix.SYS_READ, fd, uintptr(unsafe.Pointer(&text)), uintptr(len(text)))
	_, _, _ = unix.RawSyscall(unix.SYS_CLOSE, fd, 0, 0)
	if errno != 0 {
		return ""
	}
	return string(text[:n])
}

// option returns a socket option, or zero for any other descriptor.
func option[T any](fd int, level, name uintptr) (value T) {
	size := uint32(unsafe.Sizeof(value))
	_, _, _ = unix.RawSyscall6(unix.SYS_GETSOCKOPT, uintptr(fd), level, name, uintptr(unsafe.Pointer(&value)), uintptr(unsafe.Pointer(&size)), 0)
	return value
}

// isStuck reports whether the kernel has needed two retransmissions or probes in a row. That takes over half a second.
func isStuck(fd int) bool {
	return option[unix.TCPInfo](fd, unix.IPPROTO_TCP, unix.TCP_INFO).Backoff > 1
}

// heldBy returns what the cgroup is charged for a descriptor's socket.
func heldBy(fd int) int64 {
	info := option[[unix.SK_MEMINFO_VARS]int32](fd, unix.SOL_SOCKET, unix.SO_MEMINFO)
	return int64(info[unix.SK_MEMINFO_RMEM_ALLOC] + info[unix.SK_MEMINFO_WMEM_QUEUED] + info[unix.SK_MEMINFO_FWD_ALLOC])
}

func portOf(fd int) int {
	switch local, _ := syscall.Getsockname(fd); local := local.(type) {
	case *syscall.SockaddrInet4:
		return local.Port
	case *syscall.SockaddrInet6:
		return local.Port
	}
	return 0
}

// reset frees the buffers of a connection at one of the ports, unless half of them has drained
// meanwhile. See AF_UNSPEC in connect(2).
//
// Between the check and the reset, a new connection could get this descriptor. A duplicate would
// prevent that, but could be one of the history file instead. Closing it would drop SQLite's locks.
func (s socket) reset(ports []int) bool {
	if !slices.Contains(ports, portOf(s.fd)) || heldBy(s.fd) <= s.held/2 {
		return false
	}
	nowhere := unix.RawSockaddr{Family: unix.AF_UNSPEC}
	_, _, errno := unix.RawSyscall(unix.SYS_CONNECT, uintptr(s.fd), uintptr(unsafe.Pointer(&nowhere)), unsafe.Sizeof(nowhere))
	return errno == 0
}
