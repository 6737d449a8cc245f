package wire

import (
	"container/heap"
	"runtime"
	"sync"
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
	mu      sync.Mutex // guards all below, and every Share
	leading bool       // a goroutine is about to admit the next ones
	clock   float64    // bytes that a connection would have got if it had always waited
	waiting queue
}

// Share is the part of one connection in its [Turns].
type Share struct {
	turns *Turns
	end   float64 // of its latest turn, on the clock
}

// Share returns the share of a new connection.
func (t *Turns) Share() *Share { return &Share{turns: t} }

const (
	// batch is how many bytes are admitted at once. Of key updates, the most costly input, that is 3 ms.
	batch = 4 << 10
	// overhead is added to each turn, because even one byte needs a system call.
	overhead = 32
)

// Wait returns when the caller may work on size bytes. Nothing needs to be released afterwards, so
// a caller that blocks delays nobody.
//
// One caller leads. It lets all goroutines run that are ready, and so the previous batch. Then it
// admits the next batch, and makes the first one behind that the leader.
func (s *Share) Wait(size int) {
	size += overhead
	if leads := s.join(size); leads != nil && !<-leads {
		return
	}
	runtime.Gosched()
	s.turns.admit(batch - size)
}

// join returns nil if the caller leads. Otherwise the channel tells later whether it does.
func (s *Share) join(size int) <-chan bool {
	t := s.turns
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.leading {
		t.leading = true
		return nil
	}
	s.end = max(s.end, t.clock) + float64(size)
	w := waiter{s.end, size, make(chan bool, 1)}
	heap.Push(&t.waiting, w)
	return w.leads
}

func (t *Turns) admit(room int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(t.waiting) > 0 {
		w := heap.Pop(&t.waiting).(waiter)
		t.clock += float64(w.size) / float64(len(t.waiting)+1)
		room -= w.size
		if w.leads <- room < 0; room < 0 {
			return
		}
	}
	t.leading = false
}

type waiter struct {
	end   float64
	size  int
	leads chan bool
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
