package wire

import (
	"context"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Tail is the output of a closed connection that the kernel has not sent yet. Left alone, the
// kernel would hold it for minutes, for any number of peers that do not read (decision 43).
type Tail struct{ fd int }

// TailOf returns the tail of a socket that is about to be closed, or nil if there is none. The
// peer sees a usual close. A tail has a descriptor until [Tail.Close].
func TailOf(fd uintptr) *Tail {
	if notSent(int(fd)) == 0 {
		return nil
	}
	return newTail(fd, unix.SHUT_RDWR)
}

// WholeTailOf is [TailOf] for [Tail.Flush]. Any output in flight counts, and further input
// causes no reset until [Tail.Close].
func WholeTailOf(fd uintptr) *Tail {
	if !isArriving(int(fd)) {
		return nil
	}
	return newTail(fd, unix.SHUT_WR)
}

func newTail(fd uintptr, shut int) *Tail {
	own, err := unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil // the kernel takes over
	}
	_ = unix.Shutdown(own, shut) // fails if the connection has just broken
	return &Tail{own}
}

// Wait returns when the tail is sent, or ctx ends. If the peer takes nothing for timeout, Wait
// gives up, and [Tail.Close] resets the connection. Only a welcome peer gets more time by reading.
func (t *Tail) Wait(ctx context.Context, timeout time.Duration, welcome func() bool) {
	left, since := notSent(t.fd), time.Now()
	// The pause grows slowly, because the tail keeps its place until the next look.
	for pause := 10 * time.Millisecond; left > 0; pause = min(pause+pause/8, time.Second) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause): // after a shutdown, a socket always reports that it is ready
		}
		if n := notSent(t.fd); n == 0 || n < left && welcome() {
			left, since = n, time.Now()
		} else if time.Since(since) >= timeout {
			t.Drop()
			return
		}
	}
	Abandon(uintptr(t.fd), timeout) // a little can still be in flight
}

// Flush waits until the peer has acknowledged everything, or has taken nothing for some seconds.
// If ctx ends first, it returns the error of ctx.
func (t *Tail) Flush(ctx context.Context) error {
	for isArriving(t.fd) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

// isArriving reports whether a socket has output, and the peer seems to take it.
func isArriving(fd int) bool {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && info.State != unix.BPF_TCP_CLOSE && makesProgress(info)
}

func makesProgress(info *unix.TCPInfo) bool {
	const (
		stalled    = 4    // retransmissions or probes of a closed window in a row; they take at least 3 s
		answerTime = 1000 // milliseconds; the kernel counts a retransmission as soon as it has sent it
	)
	return (info.Unacked > 0 || info.Notsent_bytes > 0) && (info.Backoff < stalled || info.Last_data_sent < answerTime)
}

// Drop makes the socket's last close reset the connection, which frees the kernel's memory.
func (t *Tail) Drop() {
	_ = unix.SetsockoptLinger(t.fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1})
}

// Close leaves the rest to the kernel.
func (t *Tail) Close() { _ = unix.Close(t.fd) }

// Abandon is for a socket that has no tail, or none any more. The kernel then repeats its
// output in flight only for timeout, instead of 100 s. Each segment can hold a page; see [Pieces].
func Abandon(fd uintptr, timeout time.Duration) {
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
	DropInput(fd)
}

// DropInput makes the close of a socket a reset if it holds input. The kernel does that for unread
// input, but can keep input behind a missing segment (decision 43).
func DropInput(fd uintptr) {
	// The option's first number is for input. The call is raw, like the others of the loop at each close.
	var held, size uint32 = 0, 4
	_, _, _ = unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_MEMINFO, uintptr(unsafe.Pointer(&held)), uintptr(unsafe.Pointer(&size)), 0)
	if held == 0 {
		return
	}
	// In other states, nothing is missing: the peer's FIN has arrived, which takes memory too.
	receiving := []uint8{unix.BPF_TCP_ESTABLISHED, unix.BPF_TCP_FIN_WAIT1, unix.BPF_TCP_FIN_WAIT2}
	if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil && slices.Contains(receiving, info.State) {
		(&Tail{int(fd)}).Drop()
	}
}

// This much in flight makes no tail. Nearly every connection ends with some.
const (
	fewInFlight = 16 << 10 // bytes
	fewSegments = 4        // each can hold a page; see [Pieces]
)

// notSent returns the number of bytes that wait in a socket. Those in flight count if they are many,
// because a peer need not acknowledge them. A broken socket has none.
func notSent(fd int) uint32 {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil || info.State == unix.BPF_TCP_CLOSE {
		return 0
	}
	if all, _ := unix.IoctlGetInt(fd, unix.SIOCOUTQ); all > fewInFlight || info.Unacked > fewSegments {
		return uint32(all)
	}
	return info.Notsent_bytes
}
