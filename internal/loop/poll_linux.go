package loop

import (
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/wire"
)

// Polls reports whether the loop polls TCP connections here.
const Polls = true

// maxEvents is the maximum number of events in one poll.
const maxEvents = 512

// poller waits for connections to become ready. It uses an epoll descriptor, and waits
// for that through Go's own poller, as for any file. This was cheaper than waiting in
// the system call, and needs no thread.
type poller struct {
	file   *os.File // the epoll descriptor
	raw    syscall.RawConn
	fd     int
	mail   int // an eventfd that wakes the poller
	events [maxEvents]unix.EpollEvent
	vec    [gather]unix.Iovec
	n      int // events that are seen but not reported
	until  time.Time

	socks []*sock // by descriptor
	count int32   // number of sockets so far; distinguishes reused descriptors
	ready func(fd uintptr) bool
}

func newPoller() (*poller, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	mail, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		_ = unix.Close(fd)
		return nil, os.NewSyscallError("eventfd", err)
	}
	if err := unix.SetNonblock(fd, true); err != nil {
		return nil, err
	}
	p := &poller{file: os.NewFile(uintptr(fd), "epoll"), fd: fd, mail: mail}
	p.ready = p.see
	if p.raw, err = p.file.SyscallConn(); err != nil {
		return nil, err
	}
	return p, p.add(mail, unix.EPOLLIN|unix.EPOLLET, 0)
}

func (p *poller) add(fd int, events uint32, life int32) error {
	return os.NewSyscallError("epoll_ctl", watch(p.fd, fd, &unix.EpollEvent{Events: events, Fd: int32(fd), Pad: life}))
}

// wake ends a running wait. Any goroutine may call it.
func (p *poller) wake() {
	one := [8]byte{1}
	_, _ = unix.Write(p.mail, one[:]) // if it is full, the poller is awake
}

func (p *poller) close() {
	_ = p.file.Close()
	_ = unix.Close(p.mail)
}

// see polls without waiting and reports whether there was an event.
func (p *poller) see(fd uintptr) bool {
	p.n = poll(fd, &p.events)
	return p.n > 0
}

// wait waits for an event until a time.
func (p *poller) wait(until time.Time) {
	if !until.Equal(p.until) {
		p.until = until
		_ = p.file.SetReadDeadline(until)
	}
	_ = p.raw.Read(p.ready) // an expired deadline is not an error
}

// report passes events to their connections. It polls once more after a deadline,
// because a peer that has sent something by then is not idle (P-70).
func (p *poller) report() {
	if p.n == 0 {
		_ = p.raw.Control(func(fd uintptr) { p.see(fd) })
	}
	for i := range p.events[:p.n] {
		ev := &p.events[i]
		if int(ev.Fd) == p.mail {
			continue
		}
		s := p.socks[ev.Fd]
		if s == nil || s.life != ev.Pad {
			continue // the event belongs to an earlier socket
		}
		if s.accept != nil {
			s.accept()
			continue
		}
		s.conn.finished = s.conn.finished || ev.Events&unix.EPOLLRDHUP != 0
		s.more = s.more || ev.Events&(unix.EPOLLRDHUP|unix.EPOLLPRI) != 0
		s.conn.ready(ev.Events&(unix.EPOLLIN|unix.EPOLLPRI|unix.EPOLLRDHUP) != 0, ev.Events&unix.EPOLLOUT != 0,
			ev.Events&(unix.EPOLLERR|unix.EPOLLHUP) != 0)
	}
	p.n = 0
}

// watch reports when the connection below a guest ends or breaks, or its peer has vanished.
// While a guest's session is busy nobody reads from it, so a reset would go unnoticed.
func (p *poller) watch(g *guest) {
	raw, err := socketOf(g.nc)
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) { // the descriptor is valid during this call
		g.watched = &sock{fd: int(fd), conn: &g.conn}
		_ = p.register(g.watched, unix.EPOLLRDHUP|unix.EPOLLET) // epoll always reports errors
	})
}

// unwatch ends watch. The descriptor may belong to another connection by now.
func (p *poller) unwatch(g *guest) {
	if s := g.watched; s != nil && p.socks[s.fd] == s {
		p.socks[s.fd] = nil
	}
}

// sock is a TCP connection, or a listener.
type sock struct {
	poller *poller
	fd     int
	life   int32
	more   bool // read until nothing is left, because short reads no longer mean that
	passes bool // all connections in the queue of this listener have its options
	pieces wire.Pieces
	taken  wire.Receipts
	conn   *Conn

	listener *net.TCPListener // if not nil, this accepts connections; the reference prevents its closing
	accept   func()
	turn     int // accept waits until the loop has had this many turns
}

func (p *poller) register(s *sock, events uint32) error {
	p.count++
	s.poller, s.life = p, p.count
	for len(p.socks) <= s.fd {
		p.socks = append(p.socks, nil)
	}
	p.socks[s.fd] = s
	return p.add(s.fd, events, s.life)
}

func (s *sock) read(buf []byte) ([]byte, bool, error) {
	n, errno := recv(s.fd, buf)
	// At an urgent byte, a pending signal looks like the end of the input. No further event would come.
	for tries := 0; errno == unix.EAGAIN && s.more && tries < 100 && hasInput(s.fd); tries++ {
		n, errno = recv(s.fd, buf)
	}
	switch {
	case errno == unix.EAGAIN:
		return nil, false, errWait
	case errno != 0:
		return nil, false, errno
	case n == 0:
		return nil, false, io.EOF
	}
	// A short read has emptied the socket, and later input is another event. There are
	// two exceptions: EOF causes no further event, and reads end before an urgent byte.
	return buf[:n], n == len(buf) || s.more, nil
}

func (s *sock) drained() bool { return !hasBytes(s.fd, unix.SIOCINQ) }

func (s *sock) write(iov [][]byte) (n int, all bool, err error) {
	var errno unix.Errno
	size := len(iov[0])
	if len(iov) == 1 {
		n, errno = send(s.fd, iov[0])
	} else {
		vec := s.poller.vec[:len(iov)]
		size = 0
		for i, b := range iov {
			size += len(b)
			vec[i].Base = &b[0]
			vec[i].SetLen(len(b))
		}
		n, errno = sendAll(s.fd, vec)
		clear(vec)
	}
	switch errno {
	case 0:
		if s.pieces.Wrote(n) {
			s.pieces.Limit(uintptr(s.fd))
		}
		return n, n == size, nil
	case unix.EAGAIN:
		return 0, false, errWait
	default:
		return 0, false, errno
	}
}

func (*sock) busy() bool { return false }

func (s *sock) retry() bool {
	if s.pieces.Retry() {
		s.pieces.Limit(uintptr(s.fd))
	}
	return s.taken.Arrived(uintptr(s.fd))
}

func (s *sock) endStream(bool) { _ = unix.Shutdown(s.fd, unix.SHUT_WR) }

func (s *sock) close(_ bool, closed func()) {
	s.poller.socks[s.fd] = nil
	if p, ok := s.conn.peer.(interface{ FollowTail(fd uintptr) }); ok && hasBytes(s.fd, unix.SIOCOUTQ) {
		p.FollowTail(uintptr(s.fd))
	} else {
		wire.DropInput(uintptr(s.fd))
	}
	closeFD(s.fd)
	closed()
}

// acceptsAtOnce is the maximum number of connections accepted in one turn.
const acceptsAtOnce = 16

// Listen accepts the connections of ln in the loop. serve returns the session of each;
// nil closes the connection. failed handles errors of accept and returns how long to
// pause.
func (l *Loop) Listen(ln *net.TCPListener, serve func(c *Conn, remote netip.AddrPort) Peer, failed func(error) time.Duration) error {
	raw, err := ln.SyscallConn()
	if err != nil {
		return err
	}
	s := &sock{listener: ln}
	if err := raw.Control(func(fd uintptr) { s.fd = int(fd) }); err != nil {
		return err
	}
	protocol, _ := unix.GetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_PROTOCOL)
	s.accept = func() {
		// Like a connection, a listener waits for its turn. Otherwise clients that connect, send a lot
		// and leave at once would be accepted faster than their lines are handled.
		if l.turns < s.turn {
			return
		}
		defer func() { s.turn = l.turns + len(l.ready) }()
		for range acceptsAtOnce {
			fd, remote, errno := accept(s.fd)
			switch errno {
			case 0:
				l.open(s, fd, remote, serve)
			case unix.ECONNABORTED, unix.EINTR:
			case unix.EAGAIN:
				s.passes = protocol == unix.IPPROTO_TCP // MPTCP passes on only some
				return
			default:
				l.poller.rest(s)
				l.resumeLater(s, os.NewSyscallError("accept4", errno), failed)
				return
			}
		}
	}
	l.Do(func() { err = l.poller.register(s, unix.EPOLLIN) })
	return err
}

// rest stops accepting from a listener.
func (p *poller) rest(s *sock) { _ = unix.EpollCtl(p.fd, unix.EPOLL_CTL_DEL, s.fd, nil) }

// resumeLater accepts from a resting listener again, after the pause for err. A lack of memory
// can make that fail too.
func (l *Loop) resumeLater(s *sock, err error, failed func(error) time.Duration) {
	resume := func() {
		if l.poller.socks[s.fd] != s {
			return
		}
		if err := l.poller.add(s.fd, unix.EPOLLIN, s.life); err != nil {
			l.resumeLater(s, err, failed)
		}
	}
	time.AfterFunc(failed(err), func() { l.Post(resume) })
}

// open turns a socket from a listener into a connection.
func (l *Loop) open(from *sock, fd int, remote netip.AddrPort, serve func(c *Conn, remote netip.AddrPort) Peer) {
	if !from.passes { // the socket may be older than the listener's options
		wire.Inherit(from.fd, fd)
	}
	var c struct { // one allocation for both
		sock
		Conn
	}
	c.fd, c.conn = fd, &c.Conn
	if err := l.poller.register(&c.sock, unix.EPOLLIN|unix.EPOLLPRI|unix.EPOLLOUT|unix.EPOLLRDHUP|unix.EPOLLET); err != nil {
		c.sock.close(true, func() {})
		return
	}
	c.Conn = l.newConn(&c.sock)
	c.begin(serve(&c.Conn, remote))
}

// breakVanished breaks connections whose peers have vanished: data is in flight, and no
// segment has arrived for silence, not even an acknowledgement. The kernel sends no
// probes in this case, and its own timeout would also break connections to slow readers
// (decision 27).
func (p *poller) breakVanished(silence time.Duration) {
	for _, s := range p.socks {
		if s != nil && s.conn != nil && wire.Vanished(s.fd, silence) {
			s.conn.peer.Lost(s.conn.loop.now)
			s.conn.Touch()
		}
	}
}

// Unlisten stops accepting from ln and closes it.
func (l *Loop) Unlisten(ln *net.TCPListener) {
	l.Do(func() {
		for fd, s := range l.poller.socks {
			if s != nil && s.listener == ln {
				l.poller.rest(s) // closing is not enough while systemd has the socket open too
				l.poller.socks[fd] = nil
			}
		}
		_ = ln.Close()
	})
}
