package session_test

import (
	"slices"
	"testing"
	"time"

	"parley/internal/hub"
	"parley/internal/session"
	"parley/proto"
)

// room is a hub with sessions, and a clock that the test moves.
type room struct {
	t     *testing.T
	now   time.Time
	hub   *hub.Hub
	opts  session.Options
	stats session.Stats
	ids   int64

	sessions []*session.Session
	full     bool // the memory limit is passed

	waits   bool                                            // stamped senders wait for the disk
	instead func(a session.Ask) (session.Reply, bool, bool) // replies instead of the hub if the last result is true
}

func newRoom(t *testing.T) *room {
	return &room{
		t: t, now: time.Unix(0, 0), hub: hub.New(),
		opts: session.Options{
			Limits: session.Limits{
				MaxLine: proto.MaxLine, IdleTimeout: time.Hour, WriteTimeout: 10 * time.Second, OutboxLimit: 1 << 20,
			},
			SpamRate: 10, SpamBlock: 10 * time.Second, InboxLimit: 1000, InboxBytes: 1 << 20, Jokes: []string{"ha"},
		},
	}
}

// pass moves the clock.
func (r *room) pass(d time.Duration) { r.now = r.now.Add(d) }

// peer is a session with a driver that takes output on demand.
type peer struct {
	*session.Session
	r      *room
	member *hub.Member
	asked  []session.Ask // all requests
	got    string        // taken and not read yet
	deaf   bool          // takes nothing
}

func (r *room) join() *peer {
	p := &peer{Session: new(session.Session), r: r}
	p.Init(r.now, p, &r.opts, &r.stats)
	r.sessions = append(r.sessions, p.Session)
	return p
}

func (p *peer) Deliver(b *hub.Block) { p.Session.Deliver(p.r.now, b) }
func (p *peer) NameLost()            { p.Expel(p.r.now, session.NameLost, "") }

// Replied passes a reply and then acts as the driver does.
func (p *peer) Replied(now time.Time, r session.Reply) {
	p.Session.Replied(now, r)
	p.proceed()
}

// proceed gives the session its turn only if lines wait, as the driver does.
func (p *peer) proceed() {
	if len(p.Waiting()) > 0 {
		p.Proceed(p.r.now)
	}
}

// Ask replies as the hub does, unless the test replaces the reply.
func (p *peer) Ask(a session.Ask) (r session.Reply, ok bool) {
	if a.Kind == session.Leave && slices.ContainsFunc(p.asked, func(a session.Ask) bool { return a.Kind == session.Leave }) {
		p.r.t.Error("leaves twice")
	}
	p.asked = append(p.asked, a)
	if p.r.instead != nil {
		if r, ok, mine := p.r.instead(a); mine {
			return r, ok
		}
	}
	return p.reply(a), true
}

func (p *peer) reply(a session.Ask) (r session.Reply) {
	h := p.r.hub
	switch a.Kind {
	case session.Join:
		p.member, r.Name = h.Join(p)
	case session.Leave:
		if p.member != nil {
			h.Leave(p.member)
		}
	case session.Rename:
		r.Err = h.Rename(p.member, a.Name)
	case session.Publish:
		a.Block.Place(proto.Stamp{ID: p.r.ids + 1, Time: noon})
		p.r.ids += int64(a.Block.Len())
		r.N, r.Stored, r.Wait = h.Publish(p.member, a.Block), true, p.r.waits
	case session.Whisper:
		a.Block.Place(proto.Stamp{Time: noon})
		r.Err = h.Whisper(a.Name, a.Block)
	case session.Users:
		r.Lines = h.Users()
	case session.Settle, session.Switch:
		r.Newest = p.r.ids
	case session.Page, session.Search, session.Nothing:
		r.Lines = []byte("history 0\n")
	}
	return r
}

const noon = "2026-11-22T12:00:00.000Z"

// send passes bytes from the far end.
func (p *peer) send(lines string) { p.Receive(p.r.now, []byte(lines)) }

// take makes the far end take up to n bytes.
func (p *peer) take(n int) {
	for n > 0 {
		iov := p.Output(make([][]byte, 0, 8))
		took := 0
		for _, b := range iov {
			part := b[:min(len(b), n-took)]
			p.got += string(part)
			took += len(part)
		}
		p.Wrote(p.r.now, took)
		p.proceed()
		if took == 0 {
			return
		}
		n -= took
	}
}

// heard returns all output of the session.
func (p *peer) heard() string {
	if !p.deaf {
		p.take(1 << 30)
	}
	got := p.got
	p.got = ""
	return got
}

func (p *peer) expect(command string, answers ...string) {
	p.r.t.Helper()
	p.send(command)
	want := ""
	for _, a := range answers {
		want += a + "\n"
	}
	if got := p.heard(); got != want {
		p.r.t.Fatalf("%.40q: got %.200q, want %.200q", command, got, want)
	}
}

func (p *peer) ends(state session.State, reason session.Reason) {
	p.r.t.Helper()
	if p.State() != state || p.Reason() != reason {
		p.r.t.Errorf("state %d for %v, want %d for %v", p.State(), p.Reason(), state, reason)
	}
}

// timeout moves the clock to the deadline, which must be more than d away.
func (p *peer) timeout(d time.Duration) {
	p.r.t.Helper()
	if in := p.Deadline().Sub(p.r.now); in != d {
		p.r.t.Errorf("deadline in %v, want %v", in, d)
	}
	p.r.pass(d - time.Nanosecond)
	p.Timeout(p.r.now)
	if p.State() == session.Gone {
		p.r.t.Errorf("ended before the deadline")
	}
	p.r.pass(time.Nanosecond)
	p.Timeout(p.r.now)
}
