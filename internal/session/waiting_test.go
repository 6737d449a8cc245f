package session_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"parley/internal/hub"
	"parley/internal/session"
	"parley/proto"
)

// A peer with a full outbox sends a slow query. The line waits until there is room, and
// is answered.
//
// Rules: P-43, P-71
func TestMuchWaitsAndMoreIsLookedFor(t *testing.T) {
	page := "history 1\n" + strings.Repeat("x", 100_000) + "\n"
	for name, fill := range map[string]func(p, talker *peer){
		"others' messages": func(p, talker *peer) {
			for range 10 {
				talker.expect("msg "+strings.Repeat("y", 10_000)+"\n", "msgok 1")
			}
			p.send("history\n")
		},
		"a page": func(p, _ *peer) {
			p.send("history\nhistory\n")
			p.Replied(p.r.now, session.Reply{Lines: []byte(page)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t)
			r.opts.SpamRate = 0
			p, talker := r.join(), r.join()
			p.deaf = true
			r.later(session.Page)
			fill(p, talker)
			if p.State() != session.Full {
				t.Errorf("state %d", p.State())
			}
			p.take(1 << 20)
			p.got = ""
			if p.State() != session.Asking {
				t.Fatalf("state %d", p.State())
			}
			p.Replied(r.now, session.Reply{Lines: []byte(page)})
			p.deaf = false
			p.expect("help\n", strings.TrimSuffix(page, "\n"), strings.TrimSpace(proto.HelpAnswer))
		})
	}
}

// A query that fails has an answer, too.
//
// Rules: P-43, X-10
func TestFailedSearch(t *testing.T) {
	r := newRoom(t)
	r.opts.CanSearch = true
	p := r.join()
	r.later(session.Search)
	p.send("search two words\nhelp\n")
	if a := p.asked[len(p.asked)-1]; a.Kind != session.Search || string(a.Words) != "two words" {
		t.Errorf("asked %+v", a)
	}
	p.Replied(r.now, session.Reply{Err: errors.New("no disk")})
	p.expect("", "cmderr command not supported", strings.TrimSpace(proto.HelpWithSearch))
}

// A browser is disconnected even if its outbox is full.
//
// Rules: P-17, P-71
func TestMuchWaitsForABrowser(t *testing.T) {
	r := newRoom(t)
	r.opts.SpamRate = 0
	p, talker := r.join(), r.join()
	for range 10 {
		talker.expect("msg "+strings.Repeat("y", 10_000)+"\n", "msgok 1")
	}
	p.send("POST / HTTP/1.1\r\nmsg evil\n")
	if got := p.heard(); !strings.HasSuffix(got, "\n"+proto.CmdUnsupported) {
		t.Errorf("read %q", got[max(0, len(got)-40):])
	}
	p.ends(session.Lingering, session.HTTP)
	talker.expect("users\n", "users Anonymous2")
}

// A peer is disconnected once, even if its room needs time to let it go.
//
// Rules: P-71
func TestCutWhileTheRoomTakesItsTime(t *testing.T) {
	r := newRoom(t)
	p, talker := r.join(), r.join()
	talker.expect("msg hi\n", "msgok 1")
	p.Wrote(r.now, 0)
	r.later(session.Leave)
	p.timeout(10 * time.Second)
	p.ends(session.Draining, session.SlowReader)
	if at := p.Deadline(); !at.IsZero() && !at.After(r.now) {
		t.Errorf("its deadline is %v ago still", r.now.Sub(at))
	}
	p.Departed(r.now)
	p.ends(session.Lingering, session.SlowReader)
}

// A stop loses no output, and a cancelled query leaves nothing to wait for.
//
// Rules: P-73
func TestStopWhileSomethingIsLookedFor(t *testing.T) {
	for name, kind := range map[string]session.Kind{"its turn": session.Settle, "the page": session.Page} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t)
			p, talker := r.join(), r.join()
			r.later(kind)
			talker.expect("msg before\n", "msgok 1")
			p.send("history\n")
			talker.expect("msg behind\n", "msgok 1")
			p.Stop(r.now, session.Stopping)
			if got := p.heard(); got != "msg Anonymous2 before\nmsg Anonymous2 behind\n" {
				t.Errorf("read %q", got)
			}
			p.ends(session.Lingering, session.Stopping)

			alone := r.join()
			alone.send("history\n")
			alone.Stop(r.now, session.Stopping)
			alone.ends(session.Lingering, session.Stopping)
		})
	}
}

// A peer that waits for the disk is not a slow reader, however long the disk takes.
//
// Rules: P-71, X-4
func TestNobodyIsSlowBecauseTheDiskIs(t *testing.T) {
	r := newRoom(t)
	r.waits = true
	p := r.join()
	p.expect("stamp\n", "modeok")
	p.expect("help\nmsg hi\n", strings.TrimSpace(proto.HelpAnswer))
	r.pass(20 * time.Second)
	p.Timeout(r.now)
	var said *hub.Block
	for _, a := range p.asked {
		if a.Kind == session.Publish {
			said = a.Block
		}
	}
	p.Committed(r.now, said.Stamp(0).ID, true)
	p.expect("", "msgok 0 1 "+noon)
	p.ends(session.Open, session.Running)
	if p.Queued() != 0 {
		t.Errorf("everything is taken, and %d bytes wait", p.Queued())
	}
}

// A peer that closes before its room has let it in leaves at once, so that the room need not
// let it in. If it has sent something, that takes effect first.
//
// Rules: P-10, P-11
func TestLeaveBeforeJoining(t *testing.T) {
	for sent, want := range map[string]session.Kind{"": session.Leave, "msg hi\n": session.Join} {
		r := newRoom(t)
		r.later(session.Join)
		p := r.join()
		p.send(sent)
		p.EOF(r.now)
		if last := p.asked[len(p.asked)-1].Kind; last != want {
			t.Errorf("after %q: its last request is %d, want %d", sent, last, want)
		}
	}
}

// A broken connection that waits for its room ends after a fixed time, however often
// the driver reports the failure.
//
// Rules: P-11
func TestBrokenIsBrokenOnce(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	r.later(session.Rename)
	p.send("login bob\n")
	p.Broken(r.now)
	r.pass(time.Second / 4)
	p.Broken(r.now)
	p.timeout(time.Second / 4)
	p.ends(session.Gone, session.Lost)
}

// Commands that have no effect except their answers cost nothing if nobody gets these
// answers. Before, a few clients that sent many users commands and left delayed
// everybody for seconds.
//
// Rules: P-11, P-71
func TestNothingIsAnsweredInVain(t *testing.T) {
	r := newRoom(t)
	r.opts.CanSearch = true
	p := r.join()
	p.Broken(r.now)
	p.send("users\nhelp\njoke\ninbox\nhistory\nsearch x\nsync\nasync\n")
	if len(p.asked) != 1 {
		t.Errorf("asked %v", p.asked[1:])
	}
}

// A peer sends a query and a message and closes, while somebody else sends a message.
// That breaks the connection, but only the answer is lost.
//
// Rules: P-10
func TestLinesBehindALostAnswer(t *testing.T) {
	r := newRoom(t)
	p, other := r.join(), r.join()
	r.later(session.Page)
	p.send("history\nmsg one\nhistory\nmsg two\n")
	p.EOF(r.now)
	p.Broken(r.now)
	if p.State() == session.Asking {
		p.replied()
	}
	other.expect("users\n", "msg Anonymous1 one", "msg Anonymous1 two", "users Anonymous2")
}

// After EOF a peer has exactly one second, whatever happens meanwhile.
//
// Rules: P-15
func TestLingeringIsNotProlonged(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	p.Stop(r.now, session.Stopping)
	r.pass(time.Second / 2)
	p.Disconnect(r.now)
	p.timeout(time.Second / 2)
	p.ends(session.Gone, session.Stopping)
}

// An ended session stays ended.
func TestGoneIsGone(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	p.Kill(session.Stopping)
	p.Disconnect(r.now)
	p.ends(session.Gone, session.Stopping)
}

// A stamped sender continues while its message waits for the disk. Its commands take
// effect, their answers wait, and once it has left it is not a member.
//
// Rules: P-10, P-11, P-83, X-4
func TestWaitForTheDisk(t *testing.T) {
	r := newRoom(t)
	r.waits = true
	p, other := r.join(), r.join()
	p.expect("stamp\n", "modeok")
	p.expect("msg one\nmsg two\n")
	p.expect("login bob\nmsg three\n")
	other.expect("users\n", "msg Anonymous1 one", "msg Anonymous1 two", "msg bob three", "users bob Anonymous2")
	var said []*hub.Block
	for _, a := range p.asked {
		if a.Kind == session.Publish {
			said = append(said, a.Block)
		}
	}
	p.EOF(r.now)
	other.expect("users\n", "users Anonymous2")
	p.ends(session.Draining, session.Left)
	p.Committed(r.now, said[0].Stamp(0).ID, true)
	if got := p.heard(); got != "msgok 1 1 "+noon+"\nmsgok 1 2 "+noon+"\nloginok\n" {
		t.Errorf("read %q", got)
	}
	p.Committed(r.now, said[1].Stamp(0).ID, false)
	if got := p.heard(); got != "msgok 1 0 "+noon+"\n" {
		t.Errorf("read %q", got)
	}
	p.ends(session.Gone, session.Left)
}

// A command that has no effect except its answer neither starts nor continues after the
// peer has gone, or when the server stops.
//
// Rules: P-11, P-71, P-73
func TestNothingIsLookedForInVain(t *testing.T) {
	for name, end := range map[string]func(p *peer){
		"reset":  func(p *peer) { p.Lost(p.r.now) },
		"broken": func(p *peer) { p.EOF(p.r.now); p.Broken(p.r.now) },
		"stop":   func(p *peer) { p.Stop(p.r.now, session.Stopping) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t)
			p, other := r.join(), r.join()
			r.later(session.Page)
			p.send(strings.Repeat("history 1000\n", 5000))
			asked := len(p.asked)
			end(p)
			p.Replied(r.now, session.Reply{Lines: []byte("history 0\n")})
			if p.heard() != "" || len(p.asked) > asked+1 { // the one request is Leave
				t.Errorf("asked %d more times", len(p.asked)-asked)
			}
			other.expect("users\n", "users Anonymous2")
			if p.State() < session.Lingering {
				t.Errorf("state %d", p.State())
			}
		})
	}
}

// The answer to history keeps its place among the messages of others, however long the
// query takes. Later output is sent after it.
//
// Rules: X-8
func TestPlaceOfAPage(t *testing.T) {
	r := newRoom(t)
	p, talker := r.join(), r.join()
	talker.expect("msg before\n", "msgok 1")
	r.later(session.Page)
	p.send("history\nhelp\n")
	talker.expect("msg behind\n", "msgok 1")
	if got := p.heard(); got != "msg Anonymous2 before\n" {
		t.Errorf("read %q", got)
	}
	if a := p.asked[len(p.asked)-1]; a.Kind != session.Page || a.Newest != 1 {
		t.Errorf("asked %v", a)
	}
	r.pass(2 * time.Hour) // is no idle time
	p.replied()
	if got := p.heard(); got != "history 0\nmsg Anonymous2 behind\n"+proto.HelpAnswer {
		t.Errorf("read %q", got)
	}
	p.timeout(time.Hour)
}

// Messages behind an unfinished answer do not make their peer a slow reader. But a
// sender that continues while the disk is stuck is not read without limit.
//
// Rules: P-71
func TestWhatWaitsBehindAPlace(t *testing.T) {
	r := newRoom(t)
	r.opts.SpamRate, r.opts.OutboxLimit = 0, 16<<10
	memory := r.limitMemory(1 << 30)
	p, talker := r.join(), r.join()
	r.later(session.Page)
	p.send("history\n")
	text := "msg " + strings.Repeat("x", 1000) + "\n"
	for range 100 {
		talker.expect(text, "msgok 1")
	}
	if held := memory.Held(); held < 100*1000 {
		t.Errorf("100 KB wait behind the place: %d bytes are held", held)
	}
	p.Replied(r.now, session.Reply{Lines: make([]byte, 100_000)})
	if held := memory.Held(); held < 200*1000 {
		t.Errorf("an answer of 100 KB, and as much behind it: %d bytes are held", held)
	}
	talker.expect(text, "msgok 1")
	if got := p.heard(); len(got) < 201*1000 || p.State() != session.Open {
		t.Errorf("%d bytes, state %d", len(got), p.State())
	}
	if held := memory.Held(); held > 5000 {
		t.Errorf("everything is taken, and %d bytes are held", held)
	}
	for range r.opts.OutboxLimit / len("msg Anonymous2 "+text[4:]) {
		talker.send(text)
	}
	p.ends(session.Open, session.Running)
	talker.send(text)
	p.ends(session.Lingering, session.SlowReader)

	r.waits = true
	q := r.join()
	q.expect("stamp\n", "modeok")
	for q.Reads() && len(q.asked) < 10_000 {
		q.send("msg x\n")
	}
	if len(q.asked) > 2000 {
		t.Errorf("%d messages, and none of them answered", len(q.asked))
	}
}

// A driver that fails, or waits in vain, while output is left ends the session at once.
//
// Rules: P-11, P-70
func TestNothingMoreComes(t *testing.T) {
	for name, end := range map[string]func(p *peer){
		"broken": func(p *peer) { p.Broken(p.r.now) },
		"silent": func(p *peer) { p.Silent(p.r.now) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t)
			p, talker := r.join(), r.join()
			talker.expect("msg hi\n", "msgok 1")
			p.Silent(r.now)
			p.ends(session.Draining, session.Idle)
			end(p)
			p.ends(session.Gone, session.Idle)
		})
	}
}

// If a query waits behind an answer that waits for the disk, its refusal cannot show a close.
//
// Rules: P-11, X-4
func TestProbeBehindTheDiskAndAQuery(t *testing.T) {
	r := newRoom(t)
	r.waits = true
	p := r.join()
	r.later(session.Page)
	p.expect("stamp\nmsg one\nhistory\nmsg two\n", "modeok")
	p.EOF(r.now)
	p.Probe()
	if got := p.Output(make([][]byte, 0, 1)); len(got) != 1 || string(got[0]) != "msgok" {
		t.Errorf("it can send %q", got)
	}
}

// A peer that has closed must not keep its connection until the disk answers.
//
// Rules: P-11, P-72
func TestEndBehindTheDisk(t *testing.T) {
	r := newRoom(t)
	r.waits = true
	p := r.join()
	p.expect("stamp\nmsg one\n", "modeok")
	p.EOF(r.now)
	if !p.WaitsToAnswer() {
		t.Error("a close frame would not end it")
	}
	p.Probe()
	if got := p.Output(make([][]byte, 0, 1)); len(got) != 1 || string(got[0]) != "msgok" {
		t.Errorf("it can send %q", got)
	}
}

// If the network has no room for that word, no further write follows. So the timeout must begin with it.
//
// Rules: P-71, P-75
func TestUnsentProbeTimesOut(t *testing.T) {
	for taken, runs := range map[int]bool{0: true, 2: true, len("msgok"): false} {
		r := newRoom(t)
		r.waits = true
		p := r.join()
		p.expect("stamp\nmsg one\n", "modeok")
		p.EOF(r.now)
		p.Probe()
		p.Wrote(r.now, taken)
		if got := p.Deadline().Equal(r.now.Add(r.opts.WriteTimeout)); got != runs {
			t.Errorf("after %d bytes, the deadline is %v", taken, p.Deadline())
		}
	}
}

// A sender that goes on must not prolong a stop: the other members have left already.
//
// Rules: P-73
func TestStopReadsNoMore(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	r.later(session.Publish)
	p.expect("msg one\n")
	if p.Stop(r.now, session.Stopping); p.State() != session.Asking || p.Reads() {
		t.Errorf("state %v, reads: %v; want it to wait without reading", p.State(), p.Reads())
	}
}
