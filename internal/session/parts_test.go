package session

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"
	"unsafe"
	"weak"

	"parley/internal/hub"
	"parley/proto"
)

// A fifo behaves like a plain slice, and an empty one holds no memory.
func TestFifo(t *testing.T) {
	var q fifo[int]
	var plain []int
	rng := rand.New(rand.NewPCG(1, 2))
	next := 1 // a free place has 0
	for range 20_000 {
		if rng.IntN(100) < 50 {
			q.push(next)
			plain = append(plain, next)
			next++
		} else if len(plain) > 0 {
			if *q.oldest() != plain[0] || *q.newest() != plain[len(plain)-1] {
				t.Fatalf("%d to %d, want %d to %d", *q.oldest(), *q.newest(), plain[0], plain[len(plain)-1])
			}
			q.pop()
			plain = plain[1:]
		}
		for _, free := range [][]int{q.items[:q.head], q.items[len(q.items):cap(q.items)]} {
			if slices.ContainsFunc(free, func(n int) bool { return n != 0 }) {
				t.Fatalf("a free place still refers to an item: %v", free)
			}
		}
		if !slices.Equal(q.all(), plain) {
			t.Fatalf("%v, want %v", q.all(), plain)
		}
	}
	for i := range 1000 {
		q.push(i)
	}
	for q.len() > 0 {
		q.pop()
	}
	if cap(q.items) > minCap {
		t.Errorf("empty, and keeps room for %d", cap(q.items))
	}
}

// A queue that never empties does not grow with the number of items that pass through
// it.
func TestFifoStaysSmall(t *testing.T) {
	var q fifo[int]
	for i := range 10 {
		q.push(i)
	}
	for i := range 100_000 {
		q.push(i)
		q.pop()
	}
	if cap(q.items) > 100 {
		t.Errorf("ten items take room for %d", cap(q.items))
	}
}

func linesOf(lines ...string) (all []hub.Line) {
	for _, line := range lines {
		all = append(all, hub.Line{Bytes: []byte(line)})
	}
	return all
}

func text(lines []hub.Line) string {
	var all [][]byte
	for _, l := range lines {
		all = append(all, l.Bytes)
	}
	return fmt.Sprintf("%s", all)
}

// take empties an inbox.
func take(b *inbox) []hub.Line {
	lines := slices.Collect(b.lines.all())
	*b = inbox{maxLines: b.maxLines, maxBytes: b.maxBytes}
	return lines
}

// Rules: P-54
func TestInboxKeepsTheNewest(t *testing.T) {
	b := inbox{maxLines: 3, maxBytes: 10}
	for _, line := range []string{"1\n", "2\n", "3\n", "4\n"} {
		b.add(linesOf(line), true)
	}
	if got := text(take(&b)); got != "[2\n 3\n 4\n]" {
		t.Errorf("three lines: %q", got)
	}
	for _, line := range []string{"1\n", "22222\n", "333\n"} {
		b.add(linesOf(line), true)
	}
	if got := text(take(&b)); got != "[22222\n 333\n]" {
		t.Errorf("ten bytes: %q", got)
	}
	block := linesOf("1\n", "2\n", "3\n", "4\n", "5\n")
	if dropped := b.add(block, true); dropped != 2 {
		t.Errorf("five lines at once: %d dropped, want 2", dropped)
	}
	if dropped := b.add(block, true); dropped != 5 {
		t.Errorf("and again: %d dropped, want 5", dropped)
	}
	if got := text(take(&b)); got != "[3\n 4\n 5\n]" {
		t.Errorf("five lines at once: %q", got)
	}
	if dropped := b.add(linesOf("much too long\n"), true); dropped != 1 || b.lines.len() != 0 || b.bytes != 0 {
		t.Errorf("a line that is too long alone: %q, %d bytes", text(take(&b)), b.bytes)
	}
}

// Short messages hold more memory in an inbox than their bytes. All of it counts.
//
// Rules: P-74
func TestTrimInbox(t *testing.T) {
	b := inbox{maxLines: 1000, maxBytes: 1 << 20}
	for range 100 {
		b.add(linesOf("1234567\n"), true)
	}
	each := 8 + int(unsafe.Sizeof(hub.Line{}))
	if b.size() < 100*each {
		t.Errorf("100 lines hold %d bytes, want %d", b.size(), 100*each)
	}
	if dropped := b.trim(65 * each); dropped != 40 || b.lines.len() != 60 || b.size() > 65*each {
		t.Errorf("%d dropped, %d left in %d bytes", dropped, b.lines.len(), b.size())
	}
}

// The sessions forget long answers and old messages that no outbox holds any more.
//
// Rules: P-74
func TestNothingOldIsHeld(t *testing.T) {
	m, list := NewMemory(100, func() {}), []byte("users")
	m.share(list, cap(list))
	m.share(list, cap(list))
	m.unshare(list)
	m.unshare(list)
	if m.held != 0 || len(m.shared) != 0 {
		t.Errorf("%d bytes and %d answers are held", m.held, len(m.shared))
	}
}

// Messages of one read share an entry. So a connection that may send a million a second
// does not cost a million entries.
//
// Rules: P-60
func TestSpamWindowSharesMoments(t *testing.T) {
	w := spamWindow{opts: &Options{SpamRate: 1_000_000, SpamBlock: time.Second}}
	now := time.Now()
	for range 1000 {
		for range 1000 {
			if left, _ := w.take(now, 0); left != 0 {
				t.Fatal("refused within the rate")
			}
		}
		now = now.Add(time.Microsecond)
	}
	if w.recent.len() != 1000 {
		t.Errorf("%d entries for 1000 moments", w.recent.len())
	}
	if left, began := w.take(now, 0); left != time.Second || !began {
		t.Error("one more than the rate was not refused")
	}
}

func BenchmarkSpamWindow(b *testing.B) {
	w := spamWindow{opts: &Options{SpamRate: 10, SpamBlock: time.Second}}
	now := time.Now()
	b.ReportAllocs()
	for b.Loop() {
		now = now.Add(150 * time.Millisecond)
		w.take(now, 0)
	}
}

// Only the largest inboxes are reduced, all to the same size.
//
// Rules: P-74
func TestLevelOfInboxes(t *testing.T) {
	for _, c := range []struct {
		sizes        []int
		excess, want int
	}{
		{[]int{100, 50, 10}, 1, 99},
		{[]int{10, 100, 50}, 50, 50},
		{[]int{100, 50, 10}, 70, 40},
		{[]int{100, 50, 10}, 71, 39},
		{[]int{100, 50, 10}, 160, 0},
		{[]int{100, 50, 10}, 1000, 0},
		{[]int{7}, 3, 4},
		{nil, 3, 0},
	} {
		var holdings []holding
		for _, size := range c.sizes {
			holdings = append(holdings, holding{inbox: size})
		}
		if got := levelWithout(c.excess, holdings); got != c.want {
			t.Errorf("%v less %d: level %d, want %d", c.sizes, c.excess, got, c.want)
		}
	}
}

// silentRoom never reports that a message is on disk.
type silentRoom struct{}

func (silentRoom) Ask(a Ask) (Reply, bool) {
	return Reply{Name: "bob", Wait: a.Kind == Publish}, true
}

// A session without unhandled lines holds no memory for answers.
func TestIdleHoldsNoAnswers(t *testing.T) {
	now := time.Unix(0, 0)
	opts := &Options{MaxLine: 100, OutboxLimit: 1000, SpamRate: 1}
	var s Session
	s.Init(now, silentRoom{}, opts, new(Stats))
	for _, line := range []string{"stamp\n", "msg one\n", "msg refused\n", "help\n"} {
		s.Receive(now, []byte(line))
		if s.answers != nil {
			t.Errorf("%q: %d bytes", line, cap(s.answers))
		}
	}
}

// After sync, no message holds the array that it has shared with others, wherever it waits.
//
// Rules: P-74
func TestSyncReleasesSharedArrays(t *testing.T) {
	for name, before := range map[string]entry{
		"an answer":     owned([]byte("help\n")),
		"a long answer": owned(make([]byte, backlog)),
		"a place":       {place: new(promise)},
	} {
		var o outbox
		message := new(hub.Spool).Store([]byte("msg bob a\n"))
		o.push(before, nil)
		held := o.held
		o.deliver(message, 0, nil)
		o.hearNoMore(nil)
		if e := o.queue.newest(); &e.bytes[0] == &message[0] || int(e.own) != len(message) || o.held < held+len(message) {
			t.Errorf("behind %s, the message holds %d bytes, of which %d count", name, cap(e.bytes), e.own)
		}
	}
}

// Peers that leave with long messages get no copies. Each array that they hold counts once for all of
// them, until its last message is sent.
//
// Rules: P-74
func TestLeaverCountsItsArrays(t *testing.T) {
	var o, other outbox
	var spools [2]hub.Spool
	const each, array = 5, hub.SpoolSize + sharingSize
	line := make([]byte, longestCopy+1)
	l := &Limits{Memory: NewMemory(1<<20, func() {})}
	o.push(entry{bytes: make([]byte, backlog)}, l)
	other.push(entry{bytes: make([]byte, backlog)}, l)
	for i := range 2 * each {
		message := spools[i%2].Store(line)
		o.deliver(message, 0, l.Memory)
		other.deliver(message, 0, l.Memory)
	}
	o.hearNoMore(l.Memory)
	other.hearNoMore(l.Memory)
	if got := l.Memory.Held() + o.held + other.held - 2*o.queue.size(); got != 2*array {
		t.Errorf("%d bytes count for two arrays", got)
	}
	other.drop(l)
	for arrays, sent := range []int{0, backlog + (2*each-1)*len(line), len(line)} {
		o.took(sent, l)
		if got, want := l.Memory.Held()+o.held-o.queue.size(), (2-arrays)*array; got != want {
			t.Errorf("%d bytes count, want %d", got, want)
		}
	}
}

// A client that repeats sync does not make the server look at its whole outbox each time.
func TestRepeatedSyncIsLinear(t *testing.T) {
	var o outbox
	line := []byte("line\n")
	o.deliver(line, 0, nil)
	repeat := func() {
		o.deliver(line, 1, nil) // a private message to itself
		o.hearNoMore(nil)
	}
	short := Fastest(repeat)
	for range 100_000 {
		o.deliver(line, 1, nil)
	}
	if long := Fastest(repeat); long > 20*short {
		t.Errorf("it takes %v with a long outbox, and %v with a short one", long, short)
	}
}

// Fastest returns the best of many times for do, and at least a microsecond. Even a busy machine
// leaves some calls alone.
func Fastest(do func()) time.Duration {
	best := time.Hour
	for range 200 {
		began := time.Now()
		do()
		best = min(best, time.Since(began))
	}
	return max(best, time.Microsecond)
}

func TestChainAgreesWithASlice(t *testing.T) {
	if size := unsafe.Sizeof(link{}); size > linkSize || size <= linkSize*7/8 {
		t.Errorf("a link has %d bytes", size)
	}
	var c chain
	var want []int64
	random := rand.New(rand.NewPCG(1, 2))
	for i := range int64(20_000) {
		if len(want) == 0 || random.IntN(100) > 48+len(want)/10 {
			c.push(hub.Line{Stamp: proto.Stamp{ID: i}})
			want = append(want, i)
		} else if got := c.pop().Stamp.ID; got == want[0] {
			want = want[1:]
		} else {
			t.Fatalf("got %d, want %d", got, want[0])
		}
		same := slices.EqualFunc(slices.Collect(c.all()), want, func(l hub.Line, id int64) bool { return l.Stamp.ID == id })
		if spare := c.size()/linkSize*linkLines - c.len(); !same || spare < 0 || spare >= 3*linkLines {
			t.Fatalf("step %d: %d lines in %d bytes, the same: %v", i, c.len(), c.size(), same)
		}
	}
}

// Idle inboxes lose their oldest messages first, so they must not make every answer short.
//
// Rules: P-74
func TestRoomForAnswers(t *testing.T) {
	const mib = 1 << 20
	for _, test := range []struct{ held, inboxes, want int }{
		{0, 0, mib},
		{15 * mib, 0, mib / 2},
		{60 * mib, 0, leastAnswer},
		{60 * mib, 60 * mib, mib},
	} {
		m := &Memory{limit: 64 * mib, held: test.held, inboxes: test.inboxes}
		if got := m.forAnswer(); got != test.want {
			t.Errorf("%+v: %d bytes", test, got)
		}
	}
}

// With short lines, the records are a third of what an answer to inbox holds.
//
// Rules: P-74
func TestRecordsOfSharedArraysCount(t *testing.T) {
	lines := make([][]byte, 100_000)
	for i := range lines {
		lines[i] = make([]byte, leastShared)
	}
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	m, before := NewMemory(1<<30, nil), heap()
	for _, line := range lines {
		m.share(line, 0)
	}
	if used := heap() - before; used > m.Held() {
		t.Errorf("the records take %d bytes, and %d count", used, m.Held())
	}
	for _, line := range lines {
		m.unshare(line)
	}
	if used := heap() - before; used > 1<<20 || m.Held() != 0 {
		t.Errorf("no record is left, but %d bytes stay, and %d count", used, m.Held())
	}
	runtime.KeepAlive(lines)
}

// A crowd is behind by the same messages, with answers between them. Its members send sync after each
// message, or after the last one. Those with stamps hear from another spool.
//
// Rules: P-74
func TestCopiesDoNotAddUp(t *testing.T) {
	const messages = 50
	for _, c := range []struct{ size, spools, syncEvery int }{
		{250, 1, messages}, {1000, 1, messages}, {1000, 1, 1}, {1000, 2, 1}, {1000, 5, 3},
	} {
		m, spools, crowd := NewMemory(1<<30, nil), make([]hub.Spool, c.spools), make([]outbox, 100)
		for n := 1; n <= messages; n++ {
			var forms [][]byte
			for i := range spools {
				forms = append(forms, spools[i].Store(make([]byte, c.size)))
			}
			for i := range crowd {
				crowd[i].deliver(forms[i%c.spools], 0, m)
				if crowd[i].push(entry{bytes: []byte("modeok\n")}, nil); n%c.syncEvery == 0 {
					crowd[i].hearNoMore(m)
				}
			}
		}
		copied := 0
		for _, o := range crowd {
			copied += o.held - o.queue.size()
		}
		if copied > c.spools*mostCopied || m.Held() != c.spools*(hub.SpoolSize+sharingSize) {
			t.Errorf("%+v: %d bytes are copies, and %d count for arrays", c, copied, m.Held())
		}
	}
}

// A crowd holds many arrays. No count may be forgotten while one member after the other sends sync.
//
// Rules: P-74
func TestCopiesOfManyArrays(t *testing.T) {
	const arrays, size = manyArrays + 1, 1000
	m, crowd := NewMemory(1<<30, nil), make([]outbox, 40)
	for range arrays {
		message := new(hub.Spool).Store(make([]byte, size))
		for i := range crowd {
			crowd[i].deliver(message, 0, m)
		}
	}
	for i := range crowd {
		o := &crowd[i]
		o.hearNoMore(m)
		if copied := o.held - o.queue.size(); (copied > 0) != (i < mostCopied/size) {
			t.Fatalf("member %d has copied %d bytes", i, copied)
		}
	}
}

// One reader that is behind gets a short message from each array.
//
// Rules: P-74
func TestShortMessagesHoldNoArrays(t *testing.T) {
	m, o := NewMemory(1<<30, nil), new(outbox)
	first := new(hub.Spool).Store([]byte("msg bob a\n"))
	o.deliver(first, 0, m)
	o.hearNoMore(m)
	array := weak.Make(&first[0])
	if runtime.GC(); array.Value() != nil {
		t.Error("the first array is alive")
	}
	for i := range 2 * manyArrays {
		if i%(manyArrays/4) == 0 {
			runtime.GC()
		}
		o.deliver(new(hub.Spool).Store(make([]byte, 500)), 0, m)
		o.hearNoMore(m)
	}
	if m.Held() != 0 || len(m.copied) >= 2*manyArrays {
		t.Errorf("%d bytes count for arrays, and %d are remembered", m.Held(), len(m.copied))
	}
}
