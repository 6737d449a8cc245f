package room

import (
	"parley/internal/hub"
	"parley/internal/session"
	"parley/proto"
)

// Cluster connects several servers into one chat; package cluster implements it. It
// replies at once, or later in the loop.
type Cluster interface {
	Join(to hub.Recipient, leaving func() bool, reply func(m *hub.Member, name string)) (giveUp func())
	Leave(m *hub.Member, reply func())
	Skip(m *hub.Member)
	Drop(m *hub.Member)
	Rename(m *hub.Member, name string, reply func(error))
	Publish(from *hub.Member, b *hub.Block, reply func(n int))
	Whisper(from *hub.Member, name string, b *hub.Block, reply func(error))
	Users() []byte // nil if it needs SettleNames again
	// These wait until this node has applied what other nodes have answered (P-84).
	SettleNames(reply func()) (giveUp func())
	SettleMessages(reply func()) (giveUp func())
}

// Together is the room of a cluster's node.
type Together struct {
	out     Outside
	cluster Cluster
	history Archive
}

// NewTogether returns the room of a node. said holds the messages of the whole cluster.
func NewTogether(out Outside, c Cluster, history Archive) *Together {
	return &Together{out, c, history}
}

func (r *Together) archive() Archive  { return r.history }
func (r *Together) outside() *Outside { return &r.out }

func (r *Together) ask(m *Member, a session.Ask) (reply session.Reply, ok bool) {
	switch {
	case a.Kind == session.Settle && a.Verb != proto.Inbox:
		q := m.newQuery()
		q.early = func() {
			m.unsettle()
			m.knowsMessages = false
			q.turn(a.Verb) // it is cancelled, so it finds nothing
		}
		m.settle(&m.knowsMessages, r.cluster.SettleMessages, func() { q.turn(a.Verb) })
		return reply, false
	case a.Kind == session.Leave:
		if m.away++; m.State() >= session.Draining {
			r.drop(m)
		} else if m.Pending() == session.Switch && m.InSync() { // nobody will read that inbox
			m.unsettle()
			m.knowsMessages = false
			m.giveUp()
		}
		return reply, m.away == 1 && r.leave(m) // else it leaves after the cluster's reply
	}
	m.away++
	within, isInbox := true, a.Verb == proto.Inbox // the closure must not capture a, whose block would outlive its sender (P-74)
	r.pass(m, a, func(got session.Reply) {
		if m.away--; m.away > 0 && r.leave(m) {
			m.Departed(r.out.Now())
		}
		costly := !within || m.InboxSize() > shortInbox // thousands may have waited for one fence (P-74)
		switch {
		case isInbox && costly && m.State() < session.Draining:
			replied := r.abandonable(m, m.replied)
			m.conn.InTurn(func() { replied(got) })
		case within:
			reply, ok = got, true
		default:
			m.replied(got)
		}
	})
	within = false
	return reply, ok
}

// pass passes a request to the cluster.
func (r *Together) pass(m *Member, a session.Ask, reply func(session.Reply)) {
	done := func(err error) { reply(session.Reply{Err: err}) }
	switch a.Kind {
	case session.Join:
		m.giveUp = r.cluster.Join(m, m.Leaving, func(in *hub.Member, name string) {
			m.in = in
			reply(session.Reply{Name: name})
		})
	case session.Rename:
		r.cluster.Rename(m.in, a.Name, done)
	case session.Publish:
		r.cluster.Publish(m.in, a.Block, func(n int) { reply(session.Reply{N: n, Stored: true}) })
	case session.Whisper:
		r.cluster.Whisper(m.in, a.Name, a.Block, done)
	case session.Users:
		reply = r.abandonable(m, reply)
		m.settle(&m.knowsNames, r.cluster.SettleNames, func() { r.listUsers(m, reply) })
	default: // Settle and Switch
		reply = r.abandonable(m, reply)
		m.settle(&m.knowsMessages, r.cluster.SettleMessages, func() { done(nil) })
	}
}

// listUsers replies in m's turn. The node may have lost its names since m's fence, and then m waits
// again (P-55). That wait is rare and is never given up: m.unsettle may belong to a later command.
func (r *Together) listUsers(m *Member, reply func(session.Reply)) {
	m.conn.InTurn(func() {
		if line := r.cluster.Users(); line != nil {
			reply(session.Reply{Lines: line})
			return
		}
		r.cluster.SettleNames(func() { r.listUsers(m, reply) })
	})
}

// abandonable lets drop end the wait for a reply that has no effect. Only the first reply counts.
func (r *Together) abandonable(m *Member, reply func(session.Reply)) (once func(session.Reply)) {
	once = func(got session.Reply) {
		if first := reply; first != nil {
			reply = nil // the queue of turns may hold once for long
			first(got)
		}
	}
	m.giveUp = func() { r.out.Post(func() { once(session.Reply{}) }) }
	return once
}

// settle calls then once this node has all names, or all messages, that m may know of.
func (m *Member) settle(knows *bool, wait func(reply func()) (giveUp func()), then func()) {
	if *knows {
		then()
		return
	}
	*knows = true
	m.unsettle = wait(then)
}

// leave reports whether m has left at once.
func (r *Together) leave(m *Member) (left bool) {
	within := true
	r.cluster.Leave(m.in, func() {
		if within {
			left = true
			return
		}
		m.Departed(r.out.Now())
		m.conn.Touch()
	})
	within = false
	return left
}

// broken ends deliveries to m, and its wait for an answer. Its last lines may still wait for the
// cluster.
func (r *Together) broken(m *Member) {
	if m.in != nil {
		r.cluster.Skip(m.in)
		m.giveUp()
	}
}

// drop ends deliveries to m, and its wait for a name or an answer. It leaves only after the
// cluster's last reply, which may take long.
func (r *Together) drop(m *Member) {
	if m.in != nil {
		r.cluster.Drop(m.in)
	}
	if m.giveUp != nil {
		m.giveUp()
	}
	if m.unsettle != nil {
		m.unsettle()
	}
}
