package load

import (
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// flow is one kind of line that a client sends: its messages, or its requests. Each
// line has one answer (P-43).
type flow struct {
	// Fixed from the start.
	line   func(dst []byte, n, stamp int64) []byte // appends the n-th line
	window int64                                   // lines in flight, at most
	shift  int                                     // an epoch is 1<<shift lines; see receivedBy

	stamps []atomic.Int64 // due times of the lines in flight, in µs; a ring

	gaveUp   int          // the writer's: see giveUp
	sent     atomic.Int64 // the writer's: lines whose sending has begun
	answered atomic.Int64 // the listener's

	mu      sync.Mutex // guards refused
	refused []int64    // numbers of refused lines

	// The closed loop. All clients' listeners count.
	epochs   [8]atomic.Int64 // clients that have received the whole epoch
	received atomic.Int64    // lines that all clients have received
	wake     chan struct{}   // one token: check the window again; never closed
}

// noEpochs is a shift by which no line ends an epoch.
const noEpochs = 63

func newFlow(window int, line func(dst []byte, n, stamp int64) []byte) *flow {
	ring := 1 << bits.Len(uint(window-1))
	return &flow{
		line: line, window: int64(window), shift: noEpochs,
		stamps: make([]atomic.Int64, ring), wake: make(chan struct{}, 1),
	}
}

// awaitReceivers keeps each line in flight until all clients have received it.
// Without that, a sender that gets fast answers would queue any number of lines for
// slower receivers. Receivers count epochs of at most half a window.
func (f *flow) awaitReceivers() { f.shift = max(0, bits.Len(uint(f.window))-2) }

// free returns how many lines may be sent now.
func (f *flow) free() int64 {
	done := f.answered.Load()
	if f.shift != noEpochs {
		done = min(done, f.received.Load())
	}
	return done + f.window - f.sent.Load()
}

// next appends the next line.
func (f *flow) next(dst []byte, stamp int64) []byte {
	n := f.sent.Load()
	f.stamps[n&int64(len(f.stamps)-1)].Store(stamp)
	// Counted before it is written: a client that logs in now and does not find the
	// line counted must receive it.
	f.sent.Store(n + 1)
	return f.line(dst, n, stamp)
}

// answer notes the answer to the oldest line in flight, and returns the line's
// stamp. If no line is in flight, ok is false.
func (f *flow) answer(refused bool) (stamp int64, ok bool) {
	n := f.answered.Load()
	if n == f.sent.Load() {
		return 0, false
	}
	if refused {
		f.mu.Lock()
		f.refused = append(f.refused, n)
		f.mu.Unlock()
	}
	stamp = f.stamps[n&int64(len(f.stamps)-1)].Load()
	f.answered.Store(n + 1)
	return stamp, true
}

// refusals returns the numbers of the refused lines.
func (f *flow) refusals() []int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.refused)
}

// nudge makes the writer check the window again.
func (f *flow) nudge() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// receivedBy notes that one more client has advanced from line before to line after.
func (f *flow) receivedBy(before, after int64, receivers *atomic.Int64) {
	// The server can invent any number.
	for e := before >> f.shift; e < after>>f.shift && e < f.sent.Load()>>f.shift; e++ {
		if f.epochs[e&7].Add(1) >= receivers.Load() {
			f.epochs[e&7].Store(0)
			f.receivedUpTo((e + 1) << f.shift)
			f.nudge()
		}
	}
}

func (f *flow) receivedUpTo(n int64) {
	for {
		old := f.received.Load()
		if old >= n || f.received.CompareAndSwap(old, n) {
			return
		}
	}
}

// giveUp stops waiting for clients that have not received all lines within patience.
// Such a client has left, or the line is lost. Both are counted elsewhere.
func (f *flow) giveUp() {
	if f.answered.Load() < f.sent.Load() {
		return // answers are missing
	}
	for i := range f.epochs {
		f.epochs[i].Store(0)
	}
	f.receivedUpTo(f.sent.Load() >> f.shift << f.shift)
	f.gaveUp++
}

// patience is the time in which a line should reach all clients (P-71).
const patience = time.Second
