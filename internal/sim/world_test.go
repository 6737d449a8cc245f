package sim_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"parley/internal/room"
	"parley/internal/session"
	"parley/proto"
)

// tape is the choices of a run, one byte each. At its end a run is over.
type tape struct {
	bytes []byte
	at    int
}

func (t *tape) over() bool { return t.at >= len(t.bytes) }

// choose is one of n; 0 is the simplest.
func (t *tape) choose(n int) int {
	if t.over() {
		return 0
	}
	t.at++
	return int(t.bytes[t.at-1]) % n
}

// world is a server, its clients and its store.
type world struct {
	tape
	now     time.Time
	step    int
	stalled int  // the latest step in which time passed while work waited
	large   bool // texts are so long that outboxes fill up
	memory  int  // the limit of all together; 0: none
	short   bool // inboxes have lost messages
	room    *room.Alone
	opts    session.Options
	stats   session.Stats
	store   *store
	peers   []*peer
	joined  int
	posted  []func() // what the loop is to call, in order
	outside []func() // functions outside the loop, run in any order
	said    []*utterance
	held    map[string][]tenure // who had a name when
	users   []snapshot          // the answers that users has had
	story   []string
}

// utterance is one public message.
type utterance struct {
	text string
	from *peer
	to   int // how many others there were
	id   int64
}

// tenure is a time during which a peer had a name, in steps; until is 0 while it has.
type tenure struct {
	peer        *peer
	from, until int
}

type snapshot struct {
	from int
	line string
}

// violation ends a run.
type violation struct{ rule, what string }

func (w *world) fail(rule, format string, args ...any) {
	panic(violation{rule, fmt.Sprintf(format, args...)})
}

func (w *world) tell(format string, args ...any) {
	line := fmt.Sprintf("%4d  ", w.step) + fmt.Sprintf(format, args...)
	if len(line) > 200 {
		line = line[:200] + "..."
	}
	w.story = append(w.story, line)
}

func newWorld(choices []byte) *world {
	w := &world{tape: tape{bytes: choices}, now: time.Unix(1_800_000_000, 0), held: map[string][]tenure{}}
	size := w.choose(4)
	w.opts = session.Options{
		MaxLine: 64, IdleTimeout: time.Hour, WriteTimeout: 10 * time.Second, OutboxLimit: 1 << 20,
		SpamBlock: 10 * time.Second, InboxLimit: 1000, InboxBytes: 1 << 20, CanSearch: true, Jokes: []string{"ha"},
	}
	switch size {
	case 1:
		w.opts.OutboxLimit, w.opts.InboxLimit = 1500, 3
	case 2:
		w.large, w.opts.MaxLine = true, 16<<10
	case 3:
		w.large, w.opts.MaxLine, w.memory = true, 16<<10, 200<<10
	}
	w.store = &store{world: w, newest: w.now.UnixMicro()}
	w.store.disk = w.choose(3) > 0
	w.start()
	return w
}

// start is a server that begins, with what its store has.
func (w *world) start() {
	w.posted, w.outside, w.peers = nil, nil, nil
	w.room = room.NewAlone(room.Outside{
		Now:  func() time.Time { return w.now },
		Post: func(f func()) { w.posted = append(w.posted, f) },
		Go:   func(f func()) { w.outside = append(w.outside, f) },
	}, w.store)
	w.opts.Memory = session.NewMemory(cmp.Or(w.memory, math.MaxInt), func() { w.posted = append(w.posted, w.relieve) })
	w.note()
}

// relieve brings what sessions hold below the limit.
func (w *world) relieve() {
	var all []session.Holder
	var ending []*peer // their first reason stays, so it will not show a cut
	for _, p := range w.peers {
		all = append(all, p)
		if p.Reason() != session.Running && !p.Dropped() {
			ending = append(ending, p)
		}
	}
	memory := w.opts.Memory
	r := memory.Relieve(w.now, all)
	w.tell("memory runs out: %+v", r)
	w.short = w.short || r.Dropped > 0
	for _, p := range ending {
		p.broken = p.broken || p.Dropped()
	}
	if memory.Held() > memory.Limit() {
		w.fail("P-74", "%d bytes are held, of %d", memory.Held(), memory.Limit())
	}
}

// audit checks that each session has reported its memory. The commit of an unknown block only makes
// it report again.
func (w *world) audit() {
	held := w.opts.Memory.Held()
	for _, p := range w.peers {
		if p.State() <= session.Asking {
			p.Committed(w.now, -1, false)
		}
		if missed := w.opts.Memory.Held() - held; missed != 0 {
			w.fail("P-74", "%s has not reported a change of %d bytes", p, missed)
		}
	}
}

// run plays the tape, then lets everything come to rest and looks whether all that
// was promised has come.
func (w *world) run() {
	for !w.over() {
		w.step++
		w.act()
		w.audit()
		w.settle(w.choose(4) == 3)
	}
	w.rest()
}

// bytes is how many are brought somewhere at once.
func (w *world) bytes(most int) int {
	n := 1 + w.choose(256)
	if w.large {
		n *= 64
	}
	return min(n, most)
}

// act is one thing that happens.
func (w *world) act() {
	switch k := w.choose(32); {
	case k < 3 || len(w.peers) == 0:
		w.connect()
	case k < 12:
		p := w.anyone()
		p.command()
	case k < 20:
		w.anyone().deliver(w.bytes(64 << 10))
	case k < 25:
		w.anyone().take(8 * w.bytes(64<<10))
	case k == 25:
		w.pass(time.Duration(w.choose(40)) * 300 * time.Millisecond)
	case k == 26:
		w.anyone().hangUp(w.choose(3))
	case k < 29:
		w.work()
	case k == 29:
		w.store.commit(w.choose(8) > 0)
	case k == 30:
		w.store.full = w.choose(8) == 7
	default:
		switch w.choose(24) {
		case 23:
			w.crash()
		case 22:
			w.stop()
		}
	}
}

func (w *world) anyone() *peer { return w.peers[w.choose(len(w.peers))] }

// work does one thing outside the loop, or has the loop take its mail.
func (w *world) work() {
	if len(w.outside) > 0 {
		i := w.choose(len(w.outside))
		f := w.outside[i]
		w.outside = slices.Delete(w.outside, i, i+1)
		f()
		return
	}
	w.mail()
}

func (w *world) mail() {
	posted := w.posted
	w.posted = nil
	for _, f := range posted {
		f()
	}
}

// pass lets time pass, and those know whose time has come.
func (w *world) pass(d time.Duration) {
	w.now = w.now.Add(d)
	w.tell("%v pass", d)
	if len(w.outside)+len(w.posted) > 0 {
		w.stalled = w.step
	}
	for _, p := range slices.Clone(w.peers) {
		if at := p.Deadline(); !at.IsZero() && !at.After(w.now) {
			slow, before := p.waits(), p.Reason()
			p.Timeout(w.now)
			if !slow && before == session.Running && p.Reason() == session.SlowReader {
				w.fail("P-71", "%s is slow, and nothing waits for it", p)
			}
			p.broken = p.broken || slow && p.State() >= session.Lingering
		}
	}
}

// settle is what a driver does at the end of a round, and notes who is there. Within a
// round it has not come to everybody yet.
func (w *world) settle(within bool) {
	for _, p := range slices.Clone(w.peers) {
		if !within || w.choose(2) == 0 {
			p.tend()
		}
	}
	w.note()
}

// note takes down who has which name.
func (w *world) note() {
	line := "users"
	seen := map[string]bool{}
	for _, p := range w.peers {
		if p.Leaving() {
			p.lose(w.step)
			continue
		}
		if p.ended && len(p.asked) == 1 && p.Pending() != session.Nothing {
			w.fail("P-10", "%s waits for its last answer and is a member", p)
		}
		name := p.Name()
		if seen[name] {
			w.fail("P-26", "%s is the name of two", name)
		}
		seen[name] = true
		line += " " + name
		if name != p.noted {
			p.lose(w.step)
			p.noted = name
			w.held[name] = append(w.held[name], tenure{peer: p, from: w.step})
		}
		if q := p.Queued(); q > 1<<20+200<<10 {
			w.fail("P-71", "%d bytes wait for %s", q, p)
		}
	}
	if n := len(w.users); n == 0 || w.users[n-1].line != line {
		w.users = append(w.users, snapshot{w.step, line})
	}
}

// crash is the end of the server and of what its store had not put on disk.
func (w *world) crash() {
	w.tell("the power goes, and comes back")
	for _, p := range w.peers {
		p.lose(w.step)
	}
	w.store.lose()
	w.start()
}

// stop is the end of the server in order, and the start of another.
func (w *world) stop() {
	w.tell("the server stops")
	for _, p := range w.peers {
		p.stopped = true
		p.Stop()
	}
	w.settle(false)
	w.flow()
	for _, p := range w.peers {
		if p.State() < session.Lingering {
			w.fail("P-73", "%s is still there, in state %d", p, p.State())
		}
		p.lose(w.step)
	}
	w.calm()
	w.store.lose()
	w.start()
}

// rest lets all who are there say what they have begun to say, and read everything.
func (w *world) rest() {
	w.step++
	w.tell("everything comes to rest")
	w.flow()
	for _, p := range w.peers {
		if !p.closed && !p.half {
			p.send(proto.Command{Verb: proto.Inbox})
		}
	}
	w.flow()
	for _, p := range w.peers {
		p.finish()
	}
	if held := w.opts.Memory.Held(); held > len(w.peers)<<10 {
		w.fail("P-74", "everybody has read everything, and %d bytes are held", held)
	}
	w.calm()
}

// flow goes on until nothing happens any more.
func (w *world) flow() {
	for range 10_000 {
		busy := len(w.posted)+len(w.outside) > 0
		w.store.commit(true)
		w.work()
		w.mail()
		w.settle(false) // a new name's owner may leave with the next step
		for _, p := range slices.Clone(w.peers) {
			busy = p.deliver(1<<20) || busy
			busy = p.take(1<<20) || busy
		}
		w.settle(false)
		if !busy && len(w.store.pending) == 0 {
			break
		}
	}
}

// calm looks whether everything has been given back.
func (w *world) calm() {
	if w.store.turns != 0 {
		w.fail("P-74", "%d have their turn, and nobody looks for anything", w.store.turns)
	}
	for _, p := range w.peers {
		p.Kill(session.Stopping)
	}
	if held := w.opts.Memory.Held(); held != 0 {
		w.fail("P-74", "nobody is there, and %d bytes are held", held)
	}
}
