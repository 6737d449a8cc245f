package room

import (
	"context"
	"time"

	"parley/internal/session"
	"parley/proto"
)

// probeTime is how long a query may keep a peer a member after its EOF. It leaves the other half of
// P-11's second to the network.
const probeTime = time.Second / 2

// A read of the history ends by itself within [proto.QuerySeconds], and within stallTime after it is
// cancelled. Otherwise its disk stalls.
const stallTime = 100 * time.Millisecond

// query is one query of the history. It waits for its turn, so that members who ask a
// lot do not delay others. It can be cancelled.
type query struct {
	member *Member
	ctx    context.Context //nolint:containedctx // the lifetime of the query
	stop   context.CancelFunc
	done   func()    // ends the turn; nil before and after it
	until  time.Time // when it is refused; zero before the peer's EOF
	stall  time.Time // when its read is abandoned; zero before the read
	early  func()    // in a cluster: ends the wait for other nodes; nil after that
}

// newQuery begins m's next query.
func (m *Member) newQuery() *query {
	l := &query{member: m}
	l.ctx, l.stop = context.WithCancel(context.Background())
	m.query = l
	return l
}

// turn waits until the query may read the history. The reply has the newest ID at that moment.
func (l *query) turn(verb proto.Verb) {
	m := l.member
	l.early = nil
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
	l.stall = m.out.Now().Add(proto.QuerySeconds*time.Second + stallTime)
	m.out.Go(func() {
		var r session.Reply
		if a.Kind == session.Page {
			r.Lines, r.Err = m.room.archive().Page(l.ctx, a.Budget, a.Page, a.Newest)
		} else {
			r.Lines, r.Err = m.room.archive().Search(l.ctx, a.Words, a.Newest, done)
		}
		m.out.Post(func() {
			isAwaited := m.query == l
			if l.end(); isAwaited {
				m.replied(r)
			}
		})
	})
}

// Probe is [session.Life.Probe]. During a query there is nothing to send, so Probe limits its time.
// Then the refusal shows whether the peer has closed (P-11, X-10).
func (m *Member) Probe() {
	if m.Session.Probe(); m.ended.IsZero() {
		m.ended = m.out.Now()
	}
	if l := m.query; l != nil && l.until.IsZero() {
		l.until = m.out.Now().Add(probeTime)
	}
}

// Deadline is [session.Life.Deadline], or the end of the query's time if that comes first.
func (m *Member) Deadline() time.Time {
	at := m.Session.Deadline()
	if until, ok := m.query.limit(); ok && (at.IsZero() || until.Before(at)) {
		at = until
	}
	if l := m.query; l.isReading() && (at.IsZero() || l.stall.Before(at)) {
		at = l.stall
	}
	return at
}

// Timeout is [session.Life.Timeout]. It also cancels a query whose time is over.
func (m *Member) Timeout(now time.Time) {
	if until, ok := m.query.limit(); ok && !now.Before(until) {
		m.query.cancel()
	}
	if l := m.query; l.isReading() && !now.Before(l.stall) {
		l.abandon()
	}
	m.Session.Timeout(now)
}

func (l *query) isReading() bool { return l != nil && !l.stall.IsZero() }

// abandon refuses the query, because nothing can interrupt its read (P-11). The read keeps the turn,
// so only a few wait in the kernel.
func (l *query) abandon() {
	m := l.member
	m.query = nil
	m.out.Post(func() { m.replied(session.Reply{Err: context.DeadlineExceeded}) })
}

// limit returns when to cancel the query, if there is one that keeps its peer a member after EOF.
func (l *query) limit() (until time.Time, ok bool) {
	if l == nil || l.until.IsZero() || l.member.Leaving() || l.ctx.Err() != nil {
		return until, false
	}
	return l.until, true
}

// end ends the turn.
func (l *query) end() {
	if l.stop(); l.member.query == l {
		l.member.query = nil
	}
	if l.done != nil {
		l.done()
		l.done = nil
	}
}

// cancel cancels the query, if there is one.
func (l *query) cancel() {
	if l == nil {
		return
	}
	if soon := l.member.out.Now().Add(stallTime); soon.Before(l.stall) {
		l.stall = soon
	}
	if l.stop(); l.early != nil {
		l.early()
	}
}
