// Package room replies to the requests of sessions. The room of a single server is a
// hub, and replies at once, except to queries of the history and with long answers.
// The room of a cluster's node passes requests to the cluster, which may wait for other
// nodes. The driver of the sessions calls a room, one call at a time.
package room

import (
	"context"
	"time"

	"parley/internal/hub"
	"parley/internal/session"
	"parley/proto"
)

// Outside is what a room needs from the driver of its members.
type Outside struct {
	Now  func() time.Time
	Post func(func()) // runs a function while nothing else runs
	Go   func(func()) // runs a function that may wait, and that calls only Post
}

// History stores public messages; package history implements it.
type History interface {
	// Append gives n lines, each with its LF, their position in the order of P-81. If
	// the lines still wait for the disk, it calls [Alone.Settled] later.
	Append(wire []byte, n int) (first proto.Stamp, stored, waits bool)
	// Time returns the stamp of a private message.
	Time() proto.Stamp
	Archive
}

// Archive answers queries of the history. All methods except Newest may wait until ctx is
// cancelled.
type Archive interface {
	// Newest returns the newest ID so far.
	Newest() int64
	// Turn waits for permission to run a command; done returns it.
	Turn(ctx context.Context, verb proto.Verb) (done func(), err error)
	// Page and Search return a whole answer, with messages up to the ID newest; a page has size bytes
	// of them. A slow search calls the done of its turn early; calling that again does nothing.
	Page(ctx context.Context, size int, p proto.Page, newest int64) ([]byte, error)
	Search(ctx context.Context, words []byte, newest int64, done func()) ([]byte, error)
}

// Room replies to requests of members, at once if it can.
type Room interface {
	ask(m *Member, a session.Ask) (r session.Reply, ok bool)
	broken(m *Member) // nothing can be sent to it any more
	drop(m *Member)   // its connection is closing
	archive() Archive
	outside() *Outside
}

// Conn is the connection of a member. Touch reports that the session has output or has
// changed, and Urge that it has a private message. Hear reports that it has a reply and may
// handle more lines. InTurn calls answer after those that wait already, while the other commands
// of everybody continue.
type Conn interface {
	Touch()
	Urge()
	Hear()
	InTurn(answer func())
}

// Member is a session with its place in a room. It begins with [Member.Join].
type Member struct {
	session.Session

	out   *Outside
	room  Room
	conn  Conn
	in    *hub.Member // nil before and after membership
	query *query      // the present query, or nil
	away  int         // replies that the room still owes

	giveUp   func() // in a cluster: ends the wait for the first name, or for an answer
	unsettle func() // makes the cluster forget that it waits for other nodes
	release  func() // see [Member.AfterDeparture]

	ended time.Time // when the peer's EOF arrived, perhaps behind unread input; zero before

	// These report whether this node has applied everything that other nodes answered
	// before the last read (P-84), or will have with the next reply. All lines of one
	// read were sent before that moment, so only the first of them has to wait.
	knowsNames, knowsMessages bool

	awaitsTurn bool // on a single server: for a long answer
	toItself   bool // the member is sending a private message to its own name
}

// Join begins the session of a new peer, as a member of r (P-12).
func (m *Member) Join(r Room, conn Conn, opts *session.Options, stats *session.Stats) {
	m.out, m.room, m.conn = r.outside(), r, conn
	m.Init(m.out.Now(), m, opts, stats)
}

// Receive is [session.Session.Receive].
func (m *Member) Receive(now time.Time, b []byte) {
	m.knowsNames, m.knowsMessages = false, false
	m.Session.Receive(now, b)
}

// Ask implements [session.Room].
func (m *Member) Ask(a session.Ask) (r session.Reply, ok bool) {
	if a.Kind == session.Page || a.Kind == session.Search {
		m.query.find(a)
		return r, false
	}
	m.toItself = a.Kind == session.Whisper && a.Name == m.Name() // every room delivers that at once
	r, ok = m.room.ask(m, a)
	m.toItself = false
	return r, ok
}

// Deliver, Busy and NameLost implement [hub.Recipient].

// Deliver queues a block of messages.
func (m *Member) Deliver(b *hub.Block) {
	if m.Session.Deliver(m.out.Now(), b); b.Private() {
		m.conn.Urge()
	} else {
		m.conn.Touch()
	}
}

// Busy is [session.Session.Busy]. It also holds if the peer may have closed longer ago than P-11
// allows, while its lines wait. A message would get msgok, and be lost.
func (m *Member) Busy() bool {
	return m.Session.Busy() || !m.ended.IsZero() && !m.toItself && m.out.Now().Sub(m.ended) >= time.Second
}

// NameLost ends the session: its name now belongs to another member. Lines that wait have no
// effect, because it would send and receive under that name meanwhile.
func (m *Member) NameLost() { m.Expel(session.NameLost, "") }

// Stop ends the session in order because the server stops, and cancels its query.
func (m *Member) Stop() {
	m.Session.Stop(m.out.Now(), session.Stopping)
	m.query.cancel()
	m.conn.Touch()
}

// Expel ends the session with a last line, and cancels its query (P-75).
func (m *Member) Expel(r session.Reason, line string) {
	m.Session.Expel(m.out.Now(), r, line)
	m.query.cancel()
	m.conn.Touch()
}

// Broken reports that nothing can be sent any more. It cancels the present query, so
// that the lines behind it need not wait.
func (m *Member) Broken(now time.Time) {
	m.Session.Broken(now)
	m.query.cancel()
	m.room.broken(m)
}

// Closing cancels the query of a peer that is about to see EOF, and ends deliveries to it.
func (m *Member) Closing() {
	m.query.cancel()
	m.room.drop(m)
	m.Release()
}

// AfterDeparture calls release at once, unless a cluster still owes the reply to a request. That may
// take long, and release is then called when the membership has ended. The session must have ended.
func (m *Member) AfterDeparture(release func()) {
	if m.away <= 1 { // that one is for its departure
		release()
		return
	}
	m.release = release
}

// Departed is [session.Life.Departed].
func (m *Member) Departed(now time.Time) {
	if m.Session.Departed(now); m.release != nil {
		m.release()
	}
}

// replied handles a reply that did not come at once.
func (m *Member) replied(r session.Reply) {
	m.Replied(m.out.Now(), r)
	m.conn.Hear()
}
