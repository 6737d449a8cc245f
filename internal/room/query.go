package room

import (
	"context"

	"parley/internal/session"
	"parley/proto"
)

// query is one query of the history. It waits for its turn, so that members who ask a
// lot do not delay others. It can be cancelled.
type query struct {
	member *Member
	ctx    context.Context //nolint:containedctx // the lifetime of the query
	stop   context.CancelFunc
	done   func() // ends the turn; nil before and after it
}

// turn waits until m may query the history. The reply has the newest ID at that moment.
func (m *Member) turn(verb proto.Verb) {
	l := &query{member: m}
	l.ctx, l.stop = context.WithCancel(context.Background())
	m.query = l
	m.out.Go(func() {
		done, err := m.room.archive().Turn(l.ctx, verb)
		if err != nil {
			l.stop() // a query without a turn finds nothing
		}
		m.out.Post(func() {
			l.done = done
			if m.State() != session.Asking {
				l.end() // the session has ended
				return
			}
			m.replied(session.Reply{Newest: m.room.archive().Newest()})
		})
	})
}

// find runs the query.
func (l *query) find(a session.Ask) {
	m, done := l.member, l.done
	m.out.Go(func() {
		var r session.Reply
		if a.Kind == session.Page {
			r.Lines, r.Err = m.room.archive().Page(l.ctx, nil, a.Page, a.Newest)
		} else {
			r.Lines, r.Err = m.room.archive().Search(l.ctx, nil, a.Words, a.Newest, done)
		}
		m.out.Post(func() {
			l.end()
			m.replied(r)
		})
	})
}

// end ends the turn.
func (l *query) end() {
	l.stop()
	l.member.query = nil
	if l.done != nil {
		l.done()
		l.done = nil
	}
}

// cancel cancels the query, if there is one.
func (l *query) cancel() {
	if l != nil {
		l.stop()
	}
}
