package wire

import (
	"container/heap"
	"runtime"
	"slices"
	"sync"
	"time"
)

// Turns shares the processors among the connections that are not polled by the loop.
//
// Go's scheduler has no priorities. If thousands of connections send key updates, tiny frames or
// requests, the loop waits behind all of them, and so does the whole chat. Here they wait outside
// the scheduler, and enter it a few at a time. Their order is that of fair queueing (Demers, Keshav
// and Shenker, 1989): all get equally many bytes, so a short line passes a flood.
//
// The zero value is ready for use.
type Turns struct {
	mu       sync.Mutex // guards the fields below, and every Share
	starting int        // admitted goroutines that have not run yet
	clock    float64    // bytes that a connection would have got if it had always waited
	waiting  queue
	crowd    int // the most that have waited lately
	since    int // turns since that many waited

	// yieldAt is when other goroutines must run again. The last to start of a batch owns it.
	yieldAt time.Time
}

// Share is the part of one connection in its [Turns].
type Share struct {
	turns *Turns
	end   float64 // of its latest turn, on the clock
	waits int     // goroutines in the queue
	left  bool    // see Leave
}

// Share returns the share of a new connection.
func (t *Turns) Share() *Share { return &Share{turns: t} }

const (
	// batch is how many bytes are admitted at once. Of key updates, the most costly input, that is 3 ms.
	batch = 4 << 10
	// overhead is added to each turn, because even one byte needs a system call.
	overhead = 32
	// handshakeSize is what the key exchange and the signature of a handshake count.
	handshakeSize = 1 << 10
)

// Batches follow each other for as long as other goroutines took last, within these bounds. So
// neither side starves the other, however many goroutines it has.
const (
	minSlice = 2 * time.Millisecond
	maxSlice = 100 * time.Millisecond
)

// Wait returns when the caller may work on size bytes. Nothing needs to be released afterwards, so
// a caller that blocks delays nobody. The last to start of a batch admits the next batch. Wait reports
// false if [Share.Leave] has ended the wait. The caller must not do that work then.
func (s *Share) Wait(size int) bool {
	t := s.turns
	if admitted := s.join(size + overhead); admitted != nil && !<-admitted {
		return false
	}
	if !t.startsLast() {
		return true
	}
	if began := time.Now(); began.After(t.yieldAt) {
		runtime.Gosched()
		now := time.Now()
		t.yieldAt = now.Add(min(max(now.Sub(began), minSlice), maxSlice))
	}
	t.admit()
	return true
}

// Leave ends all waits of a closed connection, also later ones. It counts nowhere any more, and its
// turn can be seconds away (P-74).
func (s *Share) Leave() {
	t := s.turns
	t.mu.Lock()
	defer t.mu.Unlock()
	for s.left = true; s.waits > 0; s.waits-- {
		i := slices.IndexFunc(t.waiting, func(w waiter) bool { return w.share == s })
		close(heap.Remove(&t.waiting, i).(waiter).admitted)
	}
}

// WaitForHandshake is Wait for the costly step of a TLS handshake. The connection then starts again, so
// that its last step passes the handshakes of others. Otherwise a crowd would time out together.
func (s *Share) WaitForHandshake() bool {
	admitted := s.Wait(handshakeSize)
	s.turns.mu.Lock()
	defer s.turns.mu.Unlock()
	s.end = 0
	return admitted
}

// join returns a channel that tells whether the caller is admitted, or nil if that is now.
func (s *Share) join(size int) <-chan bool {
	t := s.turns
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.starting == 0 {
		t.starting = 1
		return nil
	}
	s.end = max(s.end, t.clock) + float64(size)
	w := waiter{s, s.end, size, make(chan bool, 1)}
	if s.left {
		close(w.admitted)
		return w.admitted
	}
	s.waits++
	heap.Push(&t.waiting, w)
	return w.admitted
}

// startsLast counts a goroutine as started, unless it is the last one. That counts until admit.
func (t *Turns) startsLast() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.starting == 1 {
		return true
	}
	t.starting--
	return false
}

func (t *Turns) admit() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.starting = 0
	for room := batch; room > 0 && len(t.waiting) > 0; t.starting++ {
		if t.since++; len(t.waiting) > t.crowd || t.since > 2*t.crowd { // by now the old crowd is served
			t.crowd, t.since = len(t.waiting), 0
		}
		w := heap.Pop(&t.waiting).(waiter)
		// Those who were served early still count, or the clock would pass all who wait. If most of them
		// have left, that is too slow, so the clock also follows the turns.
		t.clock = max(t.clock+float64(w.size)/float64(t.crowd), w.end-float64(w.size+batch))
		room -= w.size
		w.share.waits--
		w.admitted <- true
	}
}

type waiter struct {
	share    *Share
	end      float64
	size     int
	admitted chan bool
}

// queue is a [heap.Interface] of waiters, the earliest end first.
type queue []waiter

func (q queue) Len() int           { return len(q) }
func (q queue) Less(i, j int) bool { return q[i].end < q[j].end }
func (q queue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(w any)        { *q = append(*q, w.(waiter)) }

func (q *queue) Pop() any {
	last := len(*q) - 1
	w := (*q)[last]
	(*q)[last], *q = waiter{}, (*q)[:last]
	return w
}
