package session

import "unsafe"

// fifo is a queue in one slice. The zero value is an empty queue. An empty queue holds
// next to no memory.
type fifo[T any] struct {
	items []T // those before head are zero
	head  int
}

// minCap is the capacity that an emptied queue retains. So a queue that often holds a
// few items does not allocate each time.
const minCap = 4

func (q *fifo[T]) len() int { return len(q.items) - q.head }

// all returns the queued items, oldest first; valid until the next push or pop.
func (q *fifo[T]) all() []T { return q.items[q.head:] }

// oldest and newest require a queue that is not empty.
func (q *fifo[T]) oldest() *T { return &q.items[q.head] }
func (q *fifo[T]) newest() *T { return &q.items[len(q.items)-1] }

func (q *fifo[T]) push(v T) {
	// Moving the rest only when most is free costs each item one move.
	if len(q.items) == cap(q.items) && q.head > len(q.items)/2 {
		n := copy(q.items, q.items[q.head:])
		clear(q.items[n:])
		q.items, q.head = q.items[:n], 0
	}
	q.items = append(q.items, v)
}

// pop removes the oldest item.
func (q *fifo[T]) pop() {
	var zero T
	q.items[q.head] = zero
	q.head++
	if q.len() == 0 {
		q.reset()
	}
}

// reset removes everything.
func (q *fifo[T]) reset() {
	if cap(q.items) > minCap {
		q.items = nil
	}
	q.items, q.head = q.items[:0], 0
}

// size returns the memory of the slice, without what its items refer to.
func (q *fifo[T]) size() int { return cap(q.items) * int(unsafe.Sizeof(*new(T))) }
