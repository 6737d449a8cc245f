package wire

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Patient is a connection whose write timeout starts again with each byte that the peer
// takes (P-71c). Its deadlines work as usual. A TLS connection breaks when a write
// times out, even if the peer has taken some bytes, so TLS runs on top of a Patient.
type Patient struct {
	net.Conn
	Timeout time.Duration // once the connection is in use, only SetTimeout may change it
	// MaxRead is like a read deadline in bytes: reads fail after so many, until the caller sets
	// the read deadline again. It limits what TLS collects within one call. 0 is no limit.
	MaxRead int
	// Share, if not nil, makes each read wait for a turn before the caller works on it.
	Share *Share
	// BeforeClose, if not nil, gets the socket once, just before it is closed.
	BeforeClose func(fd uintptr)

	closing sync.Once
	read    atomic.Int64 // bytes since the read deadline was set
	failed  atomic.Bool  // the last read has failed

	mu       sync.Mutex // guards all below
	limit    time.Time  // the deadline that the caller set; zero is none
	next     time.Time  // when the present write tries again
	pieces   Pieces
	receipts Receipts
}

// NetConn returns the connection below.
func (p *Patient) NetConn() net.Conn { return p.Conn }

// Read keeps to MaxRead and Share.
func (p *Patient) Read(b []byte) (int, error) {
	if p.MaxRead > 0 {
		left := p.MaxRead - int(p.read.Load())
		if left <= 0 {
			p.failed.Store(true)
			return 0, errMaxRead
		}
		b = b[:min(len(b), left, secureRead)]
	}
	n, err := p.Conn.Read(b)
	p.read.Add(int64(n))
	p.failed.Store(err != nil)
	if n > 0 && p.Share != nil && !p.Share.Wait(n) {
		return 0, net.ErrClosed
	}
	return n, err
}

// secureRead is the size of a read below TLS. One KiB of key updates takes almost a millisecond.
const secureRead = 1 << 10

var errMaxRead = errors.New("the peer sends a handshake or a request that is too long")

// Restrict returns an error if more than n bytes were read since the read deadline was set. Otherwise
// it allows only n more, until that is set again. MaxRead must be larger.
func (p *Patient) Restrict(n int) error {
	if p.read.Swap(int64(p.MaxRead-n)) > int64(n) {
		return errMaxRead
	}
	return nil
}

// SetReadDeadline also allows another MaxRead bytes, unless it interrupts a read or the last one has
// failed. TLS keeps what such a read has collected, and an HTTP server interrupts one for each answer.
func (p *Patient) SetReadDeadline(t time.Time) error {
	if !p.failed.Load() && (t.IsZero() || t.After(time.Now())) {
		p.read.Store(0)
	}
	return p.Conn.SetReadDeadline(t)
}

// attempts is how often a write tries again within its timeout. A kernel reports room
// only when there is much of it; trying finds the little room that a slow reader makes.
const attempts = 10

// Write fails after the timeout if the peer takes nothing.
func (p *Patient) Write(b []byte) (written int, err error) {
	for idle := 0; written < len(b); {
		if err := p.arm(); err != nil {
			return written, err
		}
		n, err := p.Conn.Write(b[written:])
		if written += n; n > 0 {
			p.adjust(func() bool { return p.pieces.Wrote(n) })
		}
		switch {
		case err == nil:
		case !errors.Is(err, os.ErrDeadlineExceeded) || p.expired():
			return written, err
		default:
			if p.hasTaken() || n > 0 {
				idle = 0
			} else if idle++; idle == attempts {
				return written, err
			}
			if n == 0 {
				p.adjust(p.pieces.Retry)
			}
		}
	}
	return written, nil
}

// hasTaken reports whether the peer has acknowledged a byte since the last call.
func (p *Patient) hasTaken() (taken bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	control(p.Conn, func(fd uintptr) { taken = p.receipts.Arrived(fd) })
	return taken
}

// adjust changes pieces, and sets the limit of the socket if that is necessary.
func (p *Patient) adjust(change func() bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if change() {
		control(p.Conn, p.pieces.Limit)
	}
}

// arm sets the connection's deadline to the next attempt, or to the limit if that is earlier.
func (p *Patient) arm() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next = time.Now().Add(p.Timeout / attempts)
	return p.set()
}

// set sets the connection's deadline. The caller holds the lock.
func (p *Patient) set() error {
	if !p.limit.IsZero() && p.limit.Before(p.next) {
		return p.Conn.SetWriteDeadline(p.limit)
	}
	return p.Conn.SetWriteDeadline(p.next)
}

// expired reports whether the caller's deadline ended a write.
func (p *Patient) expired() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.limit.IsZero() && !time.Now().Before(p.limit)
}

// SetTimeout changes Timeout.
func (p *Patient) SetTimeout(timeout time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.Timeout = timeout
}

// SetWriteDeadline also limits the present write.
func (p *Patient) SetWriteDeadline(t time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.limit = t
	return p.set()
}

// SetDeadline sets the deadlines for reading and writing.
func (p *Patient) SetDeadline(t time.Time) error {
	return errors.Join(p.SetReadDeadline(t), p.SetWriteDeadline(t))
}

// Close calls BeforeClose, ends a wait for a turn, and closes the connection.
func (p *Patient) Close() error {
	if p.BeforeClose != nil {
		p.closing.Do(func() { control(p.Conn, p.BeforeClose) })
	}
	if p.Share != nil {
		defer p.Share.Leave() // afterwards, or an HTTP server could answer the failed read with 400
	}
	return p.Conn.Close()
}

// HungUp reports whether the peer has ended its stream. Only Linux tells that without a read.
func (p *Patient) HungUp() (ended bool) {
	control(p.Conn, func(fd uintptr) { ended = hungUp(fd) })
	return ended
}

// IsBroken reports whether a connection was reset or has timed out, perhaps behind unread input.
// Only Linux tells that without a read.
func IsBroken(c net.Conn) (broken bool) {
	if secure, ok := c.(interface{ NetConn() net.Conn }); ok {
		c = secure.NetConn()
	}
	control(c, func(fd uintptr) { broken = isBroken(fd) })
	return broken
}

// Drain waits until a close would leave no [Tail], or the connection is closed. It reports false
// if a write would fail first: after the timeout without progress, or at the deadline.
func (p *Patient) Drain() bool {
	since := time.Now()
	// The pause is short at first, because a next request may wait meanwhile.
	for pause := time.Millisecond; p.hasTail(); pause = min(2*pause, 50*time.Millisecond) {
		if p.hasTaken() {
			since = time.Now()
		}
		if p.expired() || time.Since(since) >= p.Timeout {
			return false
		}
		time.Sleep(pause)
	}
	return true
}

func (p *Patient) hasTail() (has bool) {
	control(p.Conn, func(fd uintptr) { has = notSent(int(fd)) > 0 })
	return has
}

// Reset breaks the connection, and discards its output. Close is still due, but no longer calls BeforeClose.
func (p *Patient) Reset() {
	p.closing.Do(func() {})
	if tcp, ok := p.Conn.(interface{ SetLinger(int) error }); ok {
		_ = tcp.SetLinger(0) // fails only if the connection is closed
	}
	_ = p.Conn.Close()
}

// control calls f with the socket, if there is one and it is open.
func control(c net.Conn, f func(fd uintptr)) {
	if socket, ok := c.(syscall.Conn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			_ = raw.Control(f)
		}
	}
}

// CloseWrite sends EOF if the connection supports a half-close.
func (p *Patient) CloseWrite() error {
	if half, ok := p.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
