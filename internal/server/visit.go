package server

import (
	"cmp"
	"context"
	"net/netip"
	"sync"
	"time"

	"parley/internal/loop"
	"parley/internal/room"
	"parley/internal/session"
	"parley/internal/warmup"
	"parley/internal/wire"
	"parley/proto"
)

// peer is the session of one connection together with its resources.
type peer interface {
	loop.Peer
	session.Holder
	Stop() // ends the session in order
	Kill(r session.Reason)
	Expel(r session.Reason, line string)
	about() *visit
	Name() string // the peer's name, or empty
	Lines() int   // number of lines from the peer
	Reason() session.Reason
	Touch() // makes the loop look at the session
}

// visit is a connection with a session. The loop owns it.
type visit struct {
	place
	svc    *service
	conn   *loop.Conn
	id     uint64 // its number in the log
	remote netip.AddrPort
	began  time.Time
	logged bool // the log tells about this session
	met    bool // the first bytes are checked
}

func (v *visit) about() *visit { return v }

// member is a connection of the chat.
type member struct {
	room.Member
	visit
}

// Receive implements [loop.Peer].
func (m *member) Receive(now time.Time, b []byte) {
	m.Member.Receive(now, b)
	m.meet(m.Head())
}

// Closing implements [loop.Peer].
func (m *member) Closing() {
	m.Member.Closing()
	m.svc.server.remember(m)
	m.part()
}

// Closed implements [loop.Peer]. A member that waits for the cluster keeps its place. Otherwise
// clients that send a line and reset would pile up without a limit while NATS fails (P-74).
func (m *member) Closed() {
	m.AfterDeparture(m.leave)
	m.end(m)
}

func (s *Server) logCongestion() {
	s.seldom.Warn("many clients are behind, so senders of long messages are blocked: the server's network may be overloaded")
}

// chatSessions yields the session of each connection of the chat. The loop calls it.
func (s *Server) chatSessions(yield func(*session.Session) bool) {
	for p := range s.peers {
		if m, ok := p.(*member); ok && !yield(&m.Session) {
			return
		}
	}
}

// adder is a connection of the warm-up service.
type adder struct {
	*warmup.Session
	visit
}

// Receive implements [loop.Peer].
func (a *adder) Receive(now time.Time, b []byte) {
	a.Session.Receive(now, b)
	a.meet(a.Head())
}

func (*adder) Name() string { return "" }
func (a *adder) Closing()   { a.part() }

// Closed implements [loop.Peer].
func (a *adder) Closed() {
	a.leave()
	a.end(a)
}

// Stop ends the session in order because the server stops.
func (a *adder) Stop() {
	a.Session.Stop(a.svc.server.loop.Now(), session.Stopping)
	a.Touch()
}

// Expel ends the session with the only error that the warm-up service has (S-4).
func (a *adder) Expel(r session.Reason, _ string) {
	a.Session.Expel(a.svc.server.loop.Now(), r, warmup.Error)
	a.Touch()
}

// refused is a connection that the server does not admit. It gets a message and ends
// in order (P-72).
type refused struct {
	session.Life
	place
	server *Server
	until  time.Time
}

// refusalTime ends a refusal, however slowly its peer reads. Neither a stop nor a ban would reach it (P-73).
const refusalTime = 3 * time.Second

// Deadline implements [loop.Peer].
func (r *refused) Deadline() time.Time {
	if at := r.Life.Deadline(); r.State() == session.Gone || !at.IsZero() && at.Before(r.until) {
		return at
	}
	return r.until
}

// Timeout implements [loop.Peer].
func (r *refused) Timeout(now time.Time) {
	if r.Life.Timeout(now); r.State() != session.Gone && !now.Before(r.until) {
		r.Kill(session.SlowReader)
	}
}

func (*refused) Handle(time.Time, []byte, error) bool { return true }
func (*refused) Pause(time.Time)                      {}
func (*refused) Depart() bool                         { return true }
func (*refused) Closing()                             {}
func (*refused) FollowTail(fd uintptr)                { abandonRefusal(fd) }

// Closed implements [loop.Peer].
func (r *refused) Closed() {
	r.leave()
	r.server.open.Done()
}

// abandonRefusal gives the kernel little time for a refusal, because no setting limits their number.
func abandonRefusal(fd uintptr) { wire.Abandon(fd, time.Second) }

// hints tell an operator how to help users whose programs do not send plain lines.
var hints = map[proto.Opening]string{
	proto.TLSHello:      "TLS on a plain port: the chat over TLS is at --tls-listen",
	proto.TURNRequest:   "WebRTC: a web page has sent its visitor's browser here, perhaps to send messages",
	proto.Telnet:        "telnet negotiation: use nc, or connection type Raw in PuTTY",
	proto.ByteOrderMark: "UTF-8 with a byte order mark: save or send the text without it",
	proto.UTF16:         "UTF-16: send UTF-8; in PowerShell set $OutputEncoding",
}

// meet logs once what the peer speaks if that is not plain lines. The peer itself only
// sees that its first command is not supported.
func (v *visit) meet(head []byte) {
	if v.met || !v.logged {
		return
	}
	hint := hints[proto.OpeningOf(head)]
	v.met = hint != "" || len(head) == proto.OpeningSize
	if hint != "" {
		v.svc.server.log.Info("a client does not speak plain lines", "service", v.svc.name,
			"remote", v.remote.String(), "hint", hint)
	}
}

// Touch makes the loop look at the session, which has new output or a new state.
func (v *visit) Touch() { v.conn.Touch() }

// Urge is Touch for a session that has a private message.
func (v *visit) Urge() { v.conn.Urge() }

// Hear is Touch for a session that can handle lines again.
func (v *visit) Hear() { v.conn.Hear() }

// InTurn makes the loop call answer when the turn for a long answer has come.
func (v *visit) InTurn(answer func()) { v.conn.InTurn(answer) }

// FollowTail gets a socket with unsent output, just before the loop closes it.
func (v *visit) FollowTail(fd uintptr) { v.svc.server.followTail(v.gate, v.ip, fd) }

// withTail makes the tail of any other connection count at the gate of its place. It returns p.
func (s *Server) withTail(p *wire.Patient, at place) *wire.Patient {
	p.BeforeClose = func(fd uintptr) { s.followTail(at.gate, at.ip, fd) }
	return p
}

// followTail counts a connection that is about to be closed, until the kernel has sent its output.
func (s *Server) followTail(g *gate, ip netip.Addr, fd uintptr) {
	if g == s.gate && s.accepting.Err() != nil {
		s.lastTails.add(fd)
		return
	}
	tail := wire.TailOf(fd)
	if tail == nil {
		wire.Abandon(fd, s.peerTimeout)
		return
	}
	at := &place{gate: g, ip: ip}
	if s.welcomes(g, ip) {
		at = g.overstay(ip)
	} else if !at.partBelow(maxClosing / 2) { // a banned address must not fill the gate with refusals (P-75)
		at = nil
	}
	if at == nil {
		if s.accepting.Err() == nil { // a stop leaves other tails to the kernel
			tail.Drop()
		}
		tail.Close()
		return
	}
	follow := func() {
		tail.Wait(s.accepting, s.peerTimeout, func() bool { return s.welcomes(g, ip) })
		tail.Close()
		at.leave()
	}
	if !s.goWithConnection(follow) {
		follow() // the server stops, so this does not wait
	}
}

// end releases the resources of a closed connection, except its place.
func (v *visit) end(of peer) {
	s := v.svc.server
	v.svc.connected.Add(-1)
	if v.logged {
		s.log.Info("session ended", "service", v.svc.name, "session", v.id, "remote", v.remote.String(),
			"name", of.Name(), "reason", of.Reason().String(), "lines", of.Lines(), "seconds", time.Since(v.began).Seconds())
	}
	if observer, ok := v.conn.Observer.(Observer); ok {
		observer.Ended(s.loop.Now(), of.Reason().String())
	}
	delete(s.peers, of)
	if _, ok := of.(*member); ok {
		s.stats.Ended[of.Reason()].Add(1)
	}
	s.open.Done()
}

// lastTails are those of the sessions that end during a stop. A container or a machine may lose its
// network as soon as the program exits, so the stop waits for them (P-73).
type lastTails struct {
	mu  sync.Mutex
	all []*wire.Tail
}

func (l *lastTails) add(fd uintptr) {
	if tail := wire.WholeTailOf(fd); tail != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.all = append(l.all, tail)
	}
}

// flush closes each tail when it has arrived. If ctx ends first, the kernel takes over.
func (l *lastTails) flush(ctx context.Context) (err error) {
	l.mu.Lock()
	all := l.all
	l.all = nil
	l.mu.Unlock()
	for _, tail := range all {
		err = cmp.Or(err, tail.Flush(ctx))
		tail.Close()
	}
	return err
}
