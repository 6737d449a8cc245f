// Package loop owns the sessions. One goroutine reads from all connections, passes the
// bytes to their sessions, and writes the sessions' output.
//
// A round has four steps. The loop waits for events. It reads a limited amount from
// each connection that is ready. It writes answers to those it has read from. Then it
// writes some of the other outboxes, with one system call each. The next round
// continues with the rest. So a message that arrives during a fan-out joins the writes
// that are still to come, and neither sessions nor the hub need a lock.
//
// On Linux the loop polls TCP connections itself. All other connections are guests,
// each with a goroutine that reads (see guest.go).
package loop

import (
	"runtime"
	"slices"
	"sync"
	"time"

	"parley/internal/session"
)

// Peer is a session as the loop drives it; package session explains the methods.
// Closing is called before the peer can see EOF, Closed after the connection is closed.
// Between the two, an optional method FollowTail(fd uintptr) gets a polled socket that has
// unsent output.
type Peer interface {
	Receive(now time.Time, b []byte)
	EOF(now time.Time)
	Probe()
	Lost(now time.Time)
	Silent(now time.Time)
	Broken(now time.Time)
	Disconnect(now time.Time)
	Dropped() bool
	Wrote(now time.Time, n int)
	Acknowledged(now time.Time)
	Timeout(now time.Time)
	Deadline() time.Time
	Output(iov [][]byte) [][]byte
	Queued() int
	Delivered() int
	Spoken() int
	State() session.State
	Reads() bool
	WaitsToAnswer() bool
	HasLine() bool
	Waiting() []byte
	TakeTurn(now time.Time, share int)
	Closing()
	Closed()
}

const (
	// readSize is the maximum size of one read, and ends the reading of a round. All ready
	// connections share it, but each gets minRead. With 15,000 of them, an answer took 0.3 s.
	readSize = 64 << 10
	minRead  = 512
	// longLine is how much of one line a connection may send in a turn, whatever its share is.
	longLine = 16 << 10
	// sweepSize is how many bytes of public messages take effect until every outbox is
	// written once. An outbox can hold the messages of two sweeps while it waits. These
	// must not make a slow reader of its peer (P-71b).
	sweepSize = 64 << 10
	// roundSize is how many bytes of answers end the reading of a round. A short line can ask for
	// a long answer, and only the next round enforces the limit on memory (P-74).
	roundSize = 1 << 20
	// roundVisits is how many deliveries end the reading of a round. A short line costs one for each
	// member, and a stop waits for several rounds (P-73).
	roundVisits = 1 << 18
	// longSize is how many bytes of the answers that take turns end a round. A fan-out to thousands
	// needs hundreds of rounds, and each of them waits for that much.
	longSize = 64 << 10
	// gather is the maximum number of pieces in one system call.
	gather = 1024
	// sweepStep is the number of outboxes written in a round. Looking for input this
	// often costs little and joins messages. With 1,000 recipients and one line at a
	// time, a delivery costs a quarter of what it costs with 128 (decision 31).
	sweepStep = 16
	// bytesPerWrite of other input than public messages add a write to the round, and so does each
	// read without one. Otherwise a flood of commands would slow a fan-out down.
	bytesPerWrite = 256
	// checks is the number of searches for vanished peers within the timeout.
	checks = 10
	// turns is the maximum number of writes to one connection in a round.
	turns = 4
	// lagCheck is the time between two looks at guests that lag. A socket that becomes full causes
	// no event.
	lagCheck = time.Millisecond
	// maxClosed is how many closed connections may stay in the queues.
	maxClosed = 128
)

// Loop is one goroutine and the connections that it owns. Any goroutine may call the
// exported methods unless they say otherwise.
type Loop struct {
	poller  *poller
	silence time.Duration
	stopped bool           // owned by the loop
	done    chan struct{}  // closed when Run has returned
	guests  sync.WaitGroup // the goroutines of guests

	mu      sync.Mutex // guards the fields below
	mailbox []func()
	ended   bool // posted functions no longer run

	// Owned by the loop.
	now    time.Time
	check  time.Time // when to search for vanished peers
	timers timers
	ready  []*Conn // may have input
	ending []*Conn // have an EOF or a reset, and an event or a turn in this round
	spoke  []*Conn // were read from, answered or refused in this round, or have much left to write
	turns  int     // how often a connection was read from
	input  int     // bytes that took effect in this round
	visits int     // calls of Touch since the reading of this round began
	closes int     // since the queues last had no closed connection
	heard  int     // bytes of the public messages that took effect in this sweep
	// brought is the size of the messages that did not come from a connection in this sweep, by
	// their recipient.
	brought map[string]int
	private private
	dirty   []*Conn             // have output or a new state since the sweep began
	sweep   []*Conn             // were dirty when the sweep began
	swept   int                 // how many of sweep are done
	behind  map[*guest]struct{} // owed more than sweepSize; see lags
	long    []longAnswer        // wait for their turn, oldest first
	tasks   []func()
	buf     [readSize]byte
	iov     [gather][]byte
}

// New returns a loop; call [Loop.Run] next. A polled connection breaks if its peer
// sends no segment for silence although data is in flight to it (P-11).
func New(silence time.Duration) (*Loop, error) {
	p, err := newPoller()
	if err != nil {
		return nil, err
	}
	return &Loop{
		poller: p, silence: silence, done: make(chan struct{}), now: time.Now(),
		behind: make(map[*guest]struct{}), brought: make(map[string]int),
	}, nil
}

// Now returns the time of this round. Only the loop's goroutine may call it.
func (l *Loop) Now() time.Time { return l.now }

// Post runs f in the loop's next round. Functions run in the order of their calls.
// After the end of the loop, Post does nothing.
func (l *Loop) Post(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended {
		return
	}
	if len(l.mailbox) == 0 {
		l.poller.wake()
	}
	l.mailbox = append(l.mailbox, f)
}

// Do runs f in the loop and waits for it. After the end of the loop it runs f at once,
// because nothing else owns the sessions any more. The loop itself must not call it.
func (l *Loop) Do(f func()) {
	ran := make(chan struct{})
	l.Post(func() { f(); close(ran) })
	select {
	case <-ran:
	case <-l.done:
		select {
		case <-ran:
		default:
			f()
		}
	}
}

// DoInTurn is [Loop.Do] for messages that do not come from a connection. Like those of clients,
// they wait until every outbox is written, if there were many. f returns their size in bytes. to is
// their recipient, or "" for all: messages wait only for those that fill the same outboxes.
func (l *Loop) DoInTurn(to string, f func() (size int)) {
	for waits := true; waits; {
		l.Do(func() {
			if waits = l.brought[to] >= sweepSize && !l.stopped; !waits {
				l.brought[to] += f()
			}
		})
	}
}

// Stop ends Run after this round and waits for it. All connections must be closed.
func (l *Loop) Stop() {
	l.Post(func() { l.stopped = true })
	<-l.done
	l.guests.Wait()
}

// Run runs the loop until [Loop.Stop].
func (l *Loop) Run() {
	defer close(l.done)
	defer l.end()
	for !l.stopped {
		writes := l.yieldToWriters()
		l.wait()
		l.now = time.Now()
		l.poller.report()
		l.takeMail()
		writes += l.readAll()
		l.giveTurns()
		l.answer()
		writes += l.writePrivate() // before write, which must see the end of a lag before the next begins
		l.write(sweepStep + writes)
		l.expire()
		l.forgetClosed()
		if !l.now.Before(l.check) {
			l.check = l.now.Add(l.silence / checks)
			l.poller.breakVanished(l.silence)
		}
	}
}

func (l *Loop) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	l.poller.close()
}

// wait returns when a connection is ready, a function is posted, or a timer has
// expired.
func (l *Loop) wait() {
	if len(l.dirty) > 0 || l.swept < len(l.sweep) || len(l.long) > 0 {
		return
	}
	if len(l.ready) > 0 {
		if l.private.lags || l.heard >= sweepSize && l.lags() {
			runtime.Gosched() // a listener that waits for its turn ends each wait at once
			l.poller.wait(l.now.Add(lagCheck))
		}
		return
	}
	until := l.timers.next()
	if until.IsZero() || l.check.Before(until) {
		until = l.check
	}
	l.poller.wait(until)
}

func (l *Loop) takeMail() {
	l.mu.Lock()
	l.tasks, l.mailbox = l.mailbox, l.tasks[:0]
	l.mu.Unlock()
	for i, f := range l.tasks {
		l.tasks[i] = nil
		f()
	}
}

// readAll reads once from each ready connection, or handles lines that had to wait, as
// far as the sweep allows. The next round begins with the rest. If many are ready, it reads
// less from each, because the last one waits for the lines of all others.
// It returns how many writes make up for the input that was no public message.
func (l *Loop) readAll() (writes int) {
	ready := l.ready
	l.ready, l.input, l.visits = nil, 0, 0
	most := max(readSize/max(len(ready), 1), minRead)
	answers, heard, crowded := 0, l.heard, false
	l.private.full = l.private.lags
	for i, c := range ready {
		if l.heard >= sweepSize || l.private.full || l.input >= readSize || answers >= roundSize || l.visits >= roundVisits {
			clear(ready[:i]) // or the array would keep them after their close
			l.ready, crowded = append(ready[i:], l.ready...), true
			break
		}
		l.turns++
		c.queued = false
		if queued, spoken := c.peer.Queued(), c.peer.Spoken(); c.readLine(most) {
			l.spoke = append(l.spoke, c)
			c.noteEnd()
			answers += c.peer.Queued() - queued
			if l.heard += c.peer.Spoken() - spoken; c.peer.Spoken() == spoken {
				writes++
			}
		}
	}
	if l.ready == nil {
		clear(ready)
		l.ready = ready[:0]
	}
	l.readEnds(crowded)
	return writes + max(l.input-(l.heard-heard), 0)/bytesPerWrite
}

// readEnds lets the connections of which only the end is left pass a queue that is longer than a
// round. Behind thousands of senders, their turn can be minutes away (P-11). In a short queue they
// keep their place, so that earlier messages still reach them.
func (l *Loop) readEnds(crowded bool) {
	for _, c := range l.ending {
		if crowded && !c.closed && len(c.peer.Waiting()) == 0 && c.link.drained() && c.read(minRead) {
			l.spoke = append(l.spoke, c)
		}
	}
	clear(l.ending)
	l.ending = l.ending[:0]
}

// giveTurns gives the next long answers.
func (l *Loop) giveTurns() {
	for size := 0; size < longSize && len(l.long) > 0; {
		a := l.long[0]
		l.long[0], l.long = longAnswer{}, l.long[1:]
		before := a.to.peer.Queued()
		a.give()
		size += a.to.peer.Queued() - before
		l.spoke = append(l.spoke, a.to)
	}
}

// answer writes first to the peers that were read from, so that they can send their
// next line during the other writes.
func (l *Loop) answer() {
	for i, c := range l.spoke {
		l.spoke[i] = nil
		c.tend()
	}
	l.spoke = l.spoke[:0]
}

// write tends the next n connections of the sweep. If none are left, it begins another
// sweep.
func (l *Loop) write(n int) {
	if l.swept == len(l.sweep) {
		clear(l.sweep)
		l.sweep, l.dirty = l.dirty, l.sweep[:0]
		for _, c := range l.sweep {
			if g, ok := c.link.(*guest); ok && !c.closed && g.charge() > sweepSize {
				l.behind[g] = struct{}{}
			}
		}
		if l.swept = 0; !l.lags() {
			l.heard = 0
			clear(l.brought)
		}
	}
	for ; n > 0 && l.swept < len(l.sweep); l.swept++ {
		// Those that got an answer are tended already. If they counted, sweeps would grow without end.
		if c := l.sweep[l.swept]; c.dirty {
			c.tend()
			n--
		}
	}
}

// lags reports whether a guest lags. The loop then takes no more than one sweep of input.
// Otherwise it would outrun its own goroutines, and make slow readers of fast ones (P-71b). It
// never waits for a full socket.
func (l *Loop) lags() bool {
	for g := range l.behind {
		if g.lags() {
			return true
		}
		delete(l.behind, g)
	}
	return false
}

// expire handles expired timers.
func (l *Loop) expire() {
	for {
		c := l.timers.due(l.now)
		if c == nil {
			return
		}
		c.tryAgain()
		if at := c.nextAlarm(); !isDue(at, l.now) {
			l.timers.set(c, at) // the deadline is later, or has moved since
			continue
		}
		c.peer.Timeout(l.now)
		c.tend()
	}
}

// forgetClosed removes closed connections from the queues, once they are many. They count nowhere,
// and among thousands of members their turn can be a minute away (P-74).
func (l *Loop) forgetClosed() {
	if l.closes < maxClosed {
		return
	}
	l.closes = 0
	closed := func(c *Conn) bool { return c.closed }
	clear(l.sweep[:l.swept])
	l.sweep = l.sweep[:l.swept+len(slices.DeleteFunc(l.sweep[l.swept:], closed))]
	l.dirty = slices.DeleteFunc(l.dirty, closed)
	l.long = slices.DeleteFunc(l.long, func(a longAnswer) bool { return a.to.closed })
	waiting := len(l.ready)
	l.ready = slices.DeleteFunc(l.ready, closed)
	l.turns += waiting - len(l.ready) // a listener waits for these turns too
}
