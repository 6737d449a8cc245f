package room_test

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/room"
	"parley/internal/session"
	"parley/proto"
)

// past counts the turns that were taken.
type past struct{ turns int }

func (*past) Append([]byte, int) (first proto.Stamp, kept, waits bool) { return first, true, false }
func (*past) Time() proto.Stamp                                        { return proto.Stamp{} }
func (*past) Newest() int64                                            { return 1 }

func (p *past) Turn(context.Context, proto.Verb) (done func(), err error) {
	p.turns++
	return func() { p.turns-- }, nil
}

func (*past) Page(_ context.Context, _ int, _ proto.Page, _ int64) ([]byte, error) {
	return proto.AppendHistory(nil, 0, false), nil
}

func (*past) Search(_ context.Context, _ []byte, _ int64, _ func()) ([]byte, error) {
	return proto.AppendSearch(nil, 0), nil
}

// A session returns its turn however it ends, whether its query waits or runs, and even
// if the driver has not noticed the end yet.
//
// Rules: P-71, P-74
func TestTurnsAreGivenBack(t *testing.T) {
	now := time.Unix(0, 0)
	for name, end := range map[string]func(m *room.Member){
		"not at all":    func(*room.Member) {},
		"cut":           func(m *room.Member) { m.Disconnect(now) },
		"reset":         func(m *room.Member) { m.Lost(now) },
		"vanished":      func(m *room.Member) { m.Broken(now) },
		"half-close":    func(m *room.Member) { m.EOF(now) },
		"name lost":     func(m *room.Member) { m.NameLost() },
		"killed":        func(m *room.Member) { m.Kill(session.Stopping) },
		"stopped":       func(m *room.Member) { m.Stop() },
		"seen its end":  func(m *room.Member) { m.Disconnect(now); m.Closing() },
		"memory is out": func(m *room.Member) { m.Disconnect(now); m.Stop() },
	} {
		for steps := range 4 {
			var posted, outside []func()
			take := func(from *[]func()) {
				for _, f := range *from {
					*from = (*from)[1:]
					f()
				}
			}
			p := new(past)
			out := room.Outside{
				Now:  func() time.Time { return now },
				Post: func(f func()) { posted = append(posted, f) },
				Go:   func(f func()) { outside = append(outside, f) },
			}
			opts := &session.Options{MaxLine: 100, OutboxLimit: 1000}
			m := new(room.Member)
			m.Join(room.NewAlone(out, p), conn{}, opts, new(session.Stats))
			m.Receive(now, []byte("history\n"))
			for i := range 6 {
				if i == steps {
					end(m)
				}
				if i%2 == 0 {
					take(&outside)
				} else {
					take(&posted)
				}
			}
			if p.turns != 0 {
				t.Errorf("%s, after %d steps: a turn is lost", name, steps)
			}
		}
	}
}

// conn ignores all notifications, and gives every turn at once.
type conn struct{}

func (conn) Touch() {}
func (conn) Urge()  {}
func (conn) Hear()  {}

func (conn) InTurn(answer func()) { answer() }

// crowded is a past in which nobody gets a turn in time.
type crowded struct{ past }

func (*crowded) Turn(context.Context, proto.Verb) (done func(), err error) {
	return nil, context.DeadlineExceeded
}

func (*crowded) Page(ctx context.Context, _ int, _ proto.Page, _ int64) ([]byte, error) {
	return nil, ctx.Err()
}

// TestNoTurnInTime has a member ask for the history when too many others do.
//
// Rules: X-10
func TestNoTurnInTime(t *testing.T) {
	var tasks []func()
	run := func(f func()) { tasks = append(tasks, f) }
	now := time.Unix(0, 0)
	out := room.Outside{Now: func() time.Time { return now }, Post: run, Go: run}
	opts := &session.Options{MaxLine: 100, OutboxLimit: 1000}
	m, stats := new(room.Member), new(session.Stats)
	m.Join(room.NewAlone(out, new(crowded)), conn{}, opts, stats)
	m.Receive(now, []byte("history\n"))
	for len(tasks) > 0 {
		f := tasks[0]
		tasks = tasks[1:]
		f()
	}
	if got := bytes.Join(m.Output(make([][]byte, 0, 8)), nil); string(got) != proto.CmdUnsupported || stats.Unanswered.Load() != 1 {
		t.Errorf("got %q, and %d refusals are counted", got, stats.Unanswered.Load())
	}
}

// endless is a past in which each search takes until it is cancelled.
type endless struct{ past }

func (*endless) Search(ctx context.Context, _ []byte, _ int64, _ func()) ([]byte, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// A slow query does not hold the name of a peer that has sent EOF. It is refused only if a line
// behind it needs the membership.
//
// Rules: P-10, P-11, X-10
func TestEOFBehindASlowQuery(t *testing.T) {
	for name, c := range map[string]struct{ behind, want string }{
		"nothing":            {"", ""},
		"other queries":      {"history 5\r\nsearch b\n", ""},
		"an unfinished line": {"search b\nmsg cut", ""},
		"a message":          {"msg hi\n", proto.CmdUnsupported + "msgok 0\n"},
		"users":              {"users\n", proto.CmdUnsupported + "users Anonymous1\n"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got, left := closeBehindASearch(c.behind)
				if got != c.want || !left {
					t.Errorf("after a second it has read %q and has left: %v; want %q", got, left, c.want)
				}
			})
		})
	}
}

// closeBehindASearch sends an endless search, more lines and EOF, and drives the member for a second.
func closeBehindASearch(behind string) (got string, left bool) {
	posted := make(chan func(), 1)
	out := room.Outside{Now: time.Now, Post: func(f func()) { posted <- f }, Go: func(f func()) { go f() }}
	opts := &session.Options{MaxLine: 100, OutboxLimit: 1000, CanSearch: true}
	m := new(room.Member)
	m.Join(room.NewAlone(out, new(endless)), conn{}, opts, new(session.Stats))
	defer m.Closing()
	m.Receive(time.Now(), []byte("search a\n"+behind))
	m.EOF(time.Now())
	for range 99 {
		synctest.Wait()
		if len(posted) > 0 {
			(<-posted)()
			m.Proceed(time.Now())
		}
		m.Probe()
		time.Sleep(10 * time.Millisecond) //nolint:forbidigo // in a bubble
		if at := m.Deadline(); !at.IsZero() && !at.After(time.Now()) {
			m.Timeout(time.Now())
		}
	}
	return string(bytes.Join(m.Output(make([][]byte, 0, 8)), nil)), m.Leaving()
}

// The lines behind a query decide whether the peer may leave early. Reading them again for each
// query would take the loop quadratic time.
//
// Rules: P-71
func TestManyQueriesBeforeEOF(t *testing.T) {
	run := func(last string) time.Duration {
		var tasks []func()
		later := func(f func()) { tasks = append(tasks, f) }
		m, now := new(room.Member), time.Now()
		out := room.Outside{Now: func() time.Time { return now }, Post: later, Go: later}
		m.Join(room.NewAlone(out, new(past)), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
		m.Receive(now, append(bytes.Repeat([]byte("history\n"), 8000), last...))
		for m.EOF(now); len(tasks) > 0; tasks = tasks[1:] {
			tasks[0]()
			m.Proceed(now)
			m.Wrote(now, len(bytes.Join(m.Output(make([][]byte, 0, 8)), nil)))
		}
		return time.Since(now)
	}
	for range 5 { // a busy machine can delay any one run
		if run("help\n") < 5*run("") {
			return
		}
	}
	t.Error("one other line makes the queries more than five times as slow")
}

// Nothing can cancel a read from a stalled disk. Its member goes on without it, and the read keeps
// its turn.
//
// Rules: P-11, X-10
func TestStalledRead(t *testing.T) {
	for name, c := range map[string]struct {
		event  func(*room.Member, time.Time)
		within time.Duration
	}{
		"stays": {func(*room.Member, time.Time) {}, 6 * time.Second},
		"EOF":   {func(m *room.Member, now time.Time) { m.EOF(now); m.Probe() }, time.Second},
		"reset": {func(m *room.Member, now time.Time) { m.Broken(now); m.EOF(now) }, time.Second},
	} {
		now, p, m := time.Unix(0, 0), new(past), new(room.Member)
		posted, outside := make(chan func(), 10), make(chan func(), 10)
		out := room.Outside{Now: func() time.Time { return now }, Post: func(f func()) { posted <- f }, Go: func(f func()) { outside <- f }}
		proceed := func() {
			for len(posted) > 0 {
				(<-posted)()
				m.Proceed(now)
			}
		}
		m.Join(room.NewAlone(out, p), conn{}, &session.Options{MaxLine: 100, OutboxLimit: 1000}, new(session.Stats))
		m.Receive(now, []byte("history\nmsg bye\n"))
		(<-outside)() // the wait for the turn
		proceed()
		c.event(m, now)
		for end := now.Add(c.within); now.Before(end); now = now.Add(10 * time.Millisecond) {
			if at := m.Deadline(); !at.IsZero() && !now.Before(at) {
				m.Timeout(now)
				proceed()
			}
		}
		answers := output(m)
		if m.State() == session.Asking || p.turns != 1 || name != "reset" && answers != proto.CmdUnsupported+"msgok 0\n" {
			t.Errorf("%s: %v with %d turns, after %q", name, m.State(), p.turns, answers)
		}
		(<-outside)() // the disk is back
		if proceed(); p.turns != 0 || output(m) != answers {
			t.Errorf("%s: in the end %d turns, and %q", name, p.turns, output(m))
		}
	}
}
