package session_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"parley/internal/session"
	"parley/proto"
)

// limitMemory limits the memory of the sessions of a room.
func (r *room) limitMemory(limit int) *session.Memory {
	m := session.NewMemory(limit, func() { r.full = true })
	r.opts.Memory = m
	return m
}

// relieve acts as the owner of the sessions does when the limit is passed.
func (r *room) relieve() (relief session.Relief) {
	if r.full {
		r.full = false
		var all []session.Holder
		for _, s := range r.sessions {
			all = append(all, s)
		}
		relief = r.opts.Memory.Relieve(r.now, all)
		if r.full {
			r.t.Error("it is to be relieved again at once")
		}
		if held, limit := r.opts.Memory.Held(), r.opts.Memory.Limit(); held < limit/2 {
			r.t.Errorf("more was lost than necessary: %d bytes are held, of %d", held, limit)
		}
	}
	if held, limit := r.opts.Memory.Held(), r.opts.Memory.Limit(); held > limit {
		r.t.Errorf("%d bytes are held, of %d", held, limit)
	}
	return relief
}

// All inboxes together stay within the limit. Each keeps its newest messages, in order.
// A small inbox loses nothing, and peers that read notice nothing.
//
// Rules: P-54, P-74
func TestMemoryLimitOfInboxes(t *testing.T) {
	const limit, members, messages = 1 << 20, 20, 300
	r := newRoom(t)
	r.opts.SpamRate = 0
	r.limitMemory(limit)
	talker, reader, small := r.join(), r.join(), r.join()
	talker.expect("login talker\n", "loginok")
	small.send("help\n") // a flood of inboxes does not touch what waits elsewhere
	var inSync []*peer
	for range members {
		p := r.join()
		p.expect("sync\n", "modeok")
		inSync = append(inSync, p)
	}
	padding := strings.Repeat("x", 1000)
	dropped := 0
	for i := range messages { // 300 KB for each inbox
		talker.expect(fmt.Sprintf("msg %d %s\n", i, padding), fmt.Sprintf("msgok %d", members+2))
		dropped += r.relieve().Dropped
		if got := reader.heard(); got != fmt.Sprintf("msg talker %d %s\n", i, padding) {
			t.Fatalf("the reader got %.40q", got)
		}
		if i == messages-2 {
			small.heard()
			small.expect("sync\n", "modeok")
		}
	}
	if dropped == 0 {
		t.Error("no inbox lost anything")
	}
	for _, p := range append(inSync, small) {
		p.send("inbox\n")
		lines := strings.Split(strings.TrimSuffix(p.heard(), "\n"), "\n")
		if got, want := lines[0], fmt.Sprintf("inbox %d", len(lines)-1); got != want || len(lines) < 2 {
			t.Fatalf("%q and %d lines", got, len(lines)-1)
		}
		for i, line := range lines[1:] {
			if want := fmt.Sprintf("msg talker %d ", messages-len(lines)+1+i); !strings.HasPrefix(line, want) {
				t.Fatalf("%.40q, want %q", line, want)
			}
		}
	}
	r.endAll()
}

// The peers that hold the most answers are disconnected. Peers that hold little lose
// nothing, and neither do inboxes.
//
// Rules: P-71, P-74
func TestMemoryLimitOfOutboxes(t *testing.T) {
	const limit, crowd = 1 << 20, 20
	r := newRoom(t)
	r.opts.SpamRate = 0
	r.limitMemory(limit)
	quiet, modest := r.join(), r.join()
	quiet.expect("login quiet\nsync\n", "loginok", "modeok")
	modest.expect("login modest\nprivmsg quiet hi\n", "loginok", "msgok 1")
	modest.send("help\n")
	cut := 0
	for i := range crowd {
		p := r.join()
		p.send(fmt.Sprintf("login p%d\n", i))
		for range 20 {
			p.send(fmt.Sprintf("privmsg p%d %s\n", i, strings.Repeat("x", 16_000)))
			cut += r.relieve().Disconnected
		}
	}
	if cut == 0 || cut > crowd {
		t.Errorf("%d were disconnected", cut)
	}
	over := 0
	for _, s := range r.sessions {
		if s.Reason() == session.OverMemory {
			over++
		}
	}
	if over != cut || modest.Reason() != session.Running {
		t.Errorf("%d ended for it, and the modest one for %v", over, modest.Reason())
	}
	quiet.expect("inbox\n", "inbox 1", "privmsg modest hi")
	r.endAll()
}

// A node of a cluster may still deliver messages to a peer that has asked to leave.
//
// Rules: P-74
func TestMemoryOfALateDeparture(t *testing.T) {
	r := newRoom(t)
	memory := r.limitMemory(1 << 30)
	p, talker := r.join(), r.join()
	r.instead = func(a session.Ask) (session.Reply, bool, bool) {
		return session.Reply{}, false, a.Kind != session.Publish
	}
	p.send("inbox\n")
	p.EOF(r.now)
	talker.expect("msg "+strings.Repeat("x", 15_000)+"\n", "msgok 1")
	before := memory.Held()
	if p.Departed(r.now); memory.Held()-before < 15_000 {
		t.Errorf("%d more bytes count", memory.Held()-before)
	}
}

// Unread short answers do not each hold the memory of a long one.
//
// Rules: P-71, P-74
func TestShortAnswersHoldLittle(t *testing.T) {
	r := newRoom(t)
	r.opts.SpamRate = 0
	memory := r.limitMemory(1 << 30)
	p, busy := r.join(), r.join()
	for p.State() == session.Open {
		p.send("sync\nasync\n")
		busy.send(strings.Repeat("help\n", 200) + "msg hi\n")
		busy.heard()
	}
	if held := memory.Held(); held > 1<<20 {
		t.Errorf("%d bytes wait, and %d are held", p.Queued(), held)
	}
	p.heard()
	if held := memory.Held(); held > 5000 {
		t.Errorf("everything is taken, and %d bytes are held", held)
	}
	r.endAll()
}

// endAll ends all sessions, so that no memory is held.
func (r *room) endAll() {
	for _, s := range r.sessions {
		s.Kill(session.Stopping)
	}
	if held := r.opts.Memory.Held(); held != 0 {
		r.t.Errorf("everybody has gone, and %d bytes are held", held)
	}
}

// Waiting input counts with all the memory that it holds: half a line, and the rest of
// a large read.
//
// Rules: P-74
func TestInputThatWaitsCounts(t *testing.T) {
	r := newRoom(t)
	m := r.limitMemory(10 << 20)
	p := r.join()
	p.send(strings.Repeat("x", 16_000))
	if m.Held() < 16_000 {
		t.Errorf("half a line: %d bytes", m.Held())
	}
	p.expect("\n", "cmderr command not supported")
	r.later(session.Users)
	const asked = 5000
	p.send(strings.Repeat("users\n", asked))
	for left := asked - 1; left > 0; left-- {
		if held, least := m.Held(), 6*left; held < least || held > 4*least+10_000 {
			t.Fatalf("%d lines wait: %d bytes are held", left, held)
		}
		p.replied()
		p.heard()
	}
	p.replied()
	p.heard()
	if m.Held() > 1000 {
		t.Errorf("nothing waits: %d bytes", m.Held())
	}
	p.deaf = true
	for p.Queued() <= 64<<10 {
		p.send("help\n")
	}
	before := m.Held()
	p.send("msg " + strings.Repeat("x", 16_000) + "\n")
	if grown := m.Held() - before; grown < 16_000 || p.State() != session.Full {
		t.Errorf("a line waits for room: %d bytes, state %d", grown, p.State())
	}
}

// TestTransportCounts has a peer that does not read: its lines wait, and what its connection
// holds for it meanwhile counts until it reads.
//
// Rules: P-74
func TestTransportCounts(t *testing.T) {
	r := newRoom(t)
	m := r.limitMemory(10 << 20)
	r.opts.Transport = 1 << 20
	p := r.join()
	p.deaf = true
	for p.State() != session.Full {
		if m.Held() >= r.opts.Transport {
			t.Fatalf("%d bytes are held before lines wait", m.Held())
		}
		p.send("help\n")
	}
	if m.Held() < r.opts.Transport {
		t.Errorf("lines wait, and only %d bytes are held", m.Held())
	}
	p.deaf = false
	p.heard()
	if m.Held() >= r.opts.Transport {
		t.Errorf("nothing waits, and %d bytes are held", m.Held())
	}
	r.later(session.Page)
	for p.send("history\n"); p.Reads(); p.send(strings.Repeat("help\n", 300)) {
		if m.Held() >= r.opts.Transport {
			t.Fatalf("the session still reads behind a query, and %d bytes are held", m.Held())
		}
	}
	if m.Held() < r.opts.Transport {
		t.Errorf("the session reads no more, and only %d bytes are held", m.Held())
	}
}

// A connection copies the output that it sends, even if that is a public message. Inboxes make room
// for these copies, because they say nothing about how fast a peer reads.
//
// Rules: P-74
func TestCopiesOfOutputCount(t *testing.T) {
	const limit, readers, size = 100 << 10, 40, 1000
	r := newRoom(t)
	r.opts.SpamRate, r.opts.Transport = 0, 32<<10
	m := r.limitMemory(limit)
	talker, line := r.join(), "msg "+strings.Repeat("x", size)+"\n"
	r.join().expect("sync\n", "modeok")
	for range 50 {
		talker.expect(line, "msgok 1")
	}
	var busy []*peer
	for range readers {
		busy = append(busy, r.join())
	}
	talker.send(line)
	for _, p := range busy {
		p.Wrote(r.now, 0) // its write has begun
	}
	if relief := r.relieve(); relief.Dropped == 0 || relief.Disconnected > 0 || m.Held() < 2*size*readers {
		t.Errorf("%+v, and %d bytes are held", relief, m.Held())
	}
}

// The text of a command counts while it waits for the history or the cluster.
//
// Rules: P-74
func TestRequestsCount(t *testing.T) {
	text := strings.Repeat("x", 1000)
	for command, kind := range map[string]session.Kind{"search": session.Settle, "msg": session.Publish, "privmsg bob": session.Whisper} {
		r := newRoom(t)
		m := r.limitMemory(10 << 20)
		r.opts.CanSearch, r.opts.MaxLine = true, 2*len(text)
		p := r.join()
		p.send("login alice\n")
		r.later(kind)
		if p.send(command + " " + text + "\n"); m.Held() < len(text) || m.Held() > 2*len(text) {
			t.Errorf("%s waits with %d bytes, and %d are held", command, len(text), m.Held())
		}
	}
}

// A peer that does not read sends long messages between the short ones of another. The short ones
// in its outbox must not hold the long ones in memory, where nobody counts them.
//
// Rules: P-74
func TestOutboxDoesNotHoldOwnMessages(t *testing.T) {
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	r := newRoom(t)
	r.opts.SpamRate = 0
	memory := r.limitMemory(1 << 30)
	deaf, talker := r.join(), r.join()
	before := heap()
	for range 2000 {
		deaf.send("msg " + strings.Repeat("x", 8000) + "\n")
		deaf.Wrote(r.now, 0)
		talker.send("msg hi\n")
		talker.heard()
	}
	deaf.asked, talker.asked = nil, nil
	if uncounted := heap() - before - memory.Held(); uncounted > session.SharedBlocks(r.opts.OutboxLimit) {
		t.Errorf("%d bytes wait, and hold %d that do not count", deaf.Queued(), uncounted)
	}
	r.endAll()
}

// The recipient in a request counts nowhere, so one that cannot be a name must not wait for a cluster.
//
// Rules: P-52, P-74
func TestImpossibleRecipientDoesNotWait(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	p.send("login amy\n")
	r.instead = func(session.Ask) (session.Reply, bool, bool) { return session.Reply{}, false, true }
	p.send("privmsg " + strings.Repeat("n", 16_000) + " hi\n")
	if p.take(1000); p.got != proto.LoginOK+proto.MsgNoRecipient {
		t.Errorf("got %q", p.got)
	}
}

// A burst of short messages costs a member one entry, also with stamps, or if the sender is behind.
// With an entry for each, a few KB would make the limit disconnect thousands.
//
// Rules: P-74
func TestABurstIsOneEntry(t *testing.T) {
	r := newRoom(t)
	r.opts.SpamRate = 0
	plain, stamped, behind := r.join(), r.join(), r.join()
	stamped.expect("stamp\n", "modeok")
	for range 100 {
		behind.send("msg hi\n")
		behind.Wrote(r.now, 0)
	}
	for _, p := range []*peer{plain, stamped} {
		if n := len(p.Output(make([][]byte, 0, 100))); n != 1 {
			t.Errorf("%d entries", n)
		}
	}
}

// If discarded output still counted, other peers could be disconnected for it.
//
// Rules: P-74
func TestDiscardedOutputDoesNotCount(t *testing.T) {
	r := newRoom(t)
	memory := r.limitMemory(1 << 20)
	r.join().send(strings.Repeat("help\n", 200))
	before := memory.Held()
	if r.sessions[0].Broken(r.now); memory.Held() >= before/2 {
		t.Errorf("%d of %d bytes still count", memory.Held(), before)
	}
}

// Slow searches wait for seconds, and many at once. So what was free when they began means nothing.
//
// Rules: P-74, X-10
func TestSearchesShareWhatIsFreeAtTheirEnd(t *testing.T) {
	r := newRoom(t)
	r.opts.CanSearch = true
	r.limitMemory(10 << 20)
	r.later(session.Search)
	var searchers []*peer
	for range 30 {
		p := r.join()
		p.deaf = true
		p.send("search x\n")
		searchers = append(searchers, p)
	}
	const matches = 50
	var lines []string
	for i := range matches {
		lines = append(lines, fmt.Sprintln(i, strings.Repeat("x", 20_000)))
	}
	answer := func(n int) string { return fmt.Sprintln("search", n) + strings.Join(lines[:n], "") }
	for _, p := range searchers {
		p.Replied(r.now, session.Reply{Lines: []byte(answer(matches))})
	}
	if r.full || r.stats.Shortened.Load() == 0 {
		t.Errorf("%d bytes are held, and %d answers count as short", r.opts.Memory.Held(), r.stats.Shortened.Load())
	}
	var counts []int
	for _, p := range searchers {
		p.deaf = false
		got := p.heard()
		n := strings.Count(got, "\n") - 1
		if counts = append(counts, n); got != answer(n) {
			t.Errorf("got %.40q", got)
		}
	}
	if counts[0] != matches || counts[len(counts)-1] != 1 {
		t.Errorf("the answers have %d matches", counts)
	}
}
