package room

import (
	"math"
	"weak"

	"parley/internal/hub"
	"parley/internal/session"
	"parley/proto"
)

// Longer answers than these take turns, so that other commands can pass them.
const (
	shortList  = 1000    // members
	shortInbox = 4 << 10 // bytes; each line costs work too, and 64 KiB can be a thousand lines
)

// Alone is the room of a server that is not part of a cluster.
type Alone struct {
	out     Outside
	history History
	hub     *hub.Hub

	// waiting holds the blocks whose senders wait for the disk, in the order of
	// publication.
	waiting []publication
	hurried bool // nobody waits for the disk any more
}

type publication struct {
	id int64 // of the block's first line
	// A sender that has ended counts nowhere, so it must not stay in memory (P-74).
	from weak.Pointer[Member]
}

// NewAlone returns an empty room that publishes in history.
func NewAlone(out Outside, history History) *Alone {
	return &Alone{out: out, history: history, hub: hub.New()}
}

func (r *Alone) archive() Archive  { return r.history }
func (r *Alone) outside() *Outside { return &r.out }

// drop does nothing: here a member leaves without waiting.
func (*Alone) drop(*Member) {}

// broken ends private messages to m, and its wait for a long answer that nobody gets.
func (*Alone) broken(m *Member) {
	if m.in != nil {
		m.in.Deafen()
	}
	m.takeTurn(noLines)
}

// awaitTurn replies with lines after the long answers that wait already.
func (m *Member) awaitTurn(lines func() []byte) {
	m.awaitsTurn = true
	m.conn.InTurn(func() { m.takeTurn(lines) })
}

// takeTurn replies with lines, if m still waits for its turn.
func (m *Member) takeTurn(lines func() []byte) {
	if m.awaitsTurn && m.State() == session.Asking {
		m.awaitsTurn = false
		m.replied(session.Reply{Lines: lines()})
	}
}

func noLines() []byte { return nil }

func (r *Alone) ask(m *Member, a session.Ask) (reply session.Reply, ok bool) {
	switch a.Kind {
	case session.Join:
		m.in, reply.Name = r.hub.Join(m)
	case session.Leave:
		r.hub.Leave(m.in)
	case session.Rename:
		reply.Err = r.hub.Rename(m.in, a.Name)
	case session.Publish:
		return r.publish(m, a), true
	case session.Whisper:
		a.Block.Place(r.history.Time())
		reply.Err = r.hub.Whisper(a.Name, a.Block)
	case session.Users:
		if r.hub.Len() > shortList {
			m.awaitTurn(r.hub.Users)
			return reply, false
		}
		reply.Lines = r.hub.Users()
	case session.Settle:
		if a.Verb != proto.Inbox {
			m.newQuery().turn(a.Verb)
			return reply, false
		}
		if m.InboxSize() > shortInbox {
			m.awaitTurn(noLines) // the session has them
			return reply, false
		}
	default:
	}
	return reply, true
}

// publish gives a block its position and delivers it to everybody else (P-81).
func (r *Alone) publish(m *Member, a session.Ask) (reply session.Reply) {
	first, stored, waits := r.history.Append(a.Block.Wire(), a.Block.Len())
	a.Block.Place(first)
	reply.N, reply.Stored = r.hub.Publish(m.in, a.Block), stored
	if reply.Wait = waits && a.Stamped && !r.hurried; reply.Wait {
		r.waiting = append(r.waiting, publication{first.ID, weak.Make(m)})
	}
	return reply
}

// Settled reports to senders whether their messages up to an ID are on disk. Only
// the first report about a message counts. Any goroutine may call it.
func (r *Alone) Settled(upTo int64, stored bool) {
	r.out.Post(func() {
		for len(r.waiting) > 0 && r.waiting[0].id <= upTo {
			s := r.waiting[0]
			r.waiting = r.waiting[1:]
			if from := s.from.Value(); from != nil {
				from.Committed(r.out.Now(), s.id, stored)
				from.conn.Touch()
			}
		}
	})
}

// Hurry ends all waits for the disk, for good. A server that stops cannot keep the messages
// behind those answers waiting (P-73). Any goroutine may call it.
func (r *Alone) Hurry() {
	r.out.Post(func() { r.hurried = true })
	r.Settled(math.MaxInt64, false)
}
