package tap

import (
	"sync"
	"sync/atomic"
	"time"

	"parley/internal/pcapng"
	"parley/proto"
)

// maxBehind is the number of bytes of one connection that may wait for those who watch.
// Beyond it, bytes are reported as lost: the connection itself never waits.
const maxBehind = 4 << 20

// If maxAllBehind bytes wait in all, each connection has room for minBehind. Closed ones count too.
const maxAllBehind, minBehind = 64 << 20, 4 << 10

// shared is common to the watchers of a proxy.
type shared struct {
	turn  sync.Mutex   // held by the one watcher that reports: the others' processors are for the connections
	bytes atomic.Int64 // in all queues
}

// watcher reports the events of one connection in order, from its own goroutine.
type watcher struct {
	to     pcapng.Conversation
	all    *shared
	mu     sync.Mutex // guards the fields below
	queue  []event
	bytes  int
	closed bool
	wake   chan struct{} // holds a value if the queue may have something
	done   chan struct{}
}

// event is a segment, lost bytes, or the end of a stream.
type event struct {
	at    time.Time
	from  proto.Side
	bytes []byte
	lost  int
	end   bool
	reset bool
}

// size returns the bytes of memory that the event needs.
func (e event) size() int { return 80 + len(e.bytes) }

func newWatcher(to pcapng.Conversation, all *shared) *watcher {
	w := &watcher{to: to, all: all, wake: make(chan struct{}, 1), done: make(chan struct{})}
	go w.run()
	return w
}

func (w *watcher) send(from proto.Side, b []byte) {
	e := event{at: time.Now(), from: from}
	w.mu.Lock()
	if behind := w.bytes + len(b); behind > maxBehind || behind > minBehind && w.all.bytes.Load() > maxAllBehind {
		e.lost = len(b)
	} else {
		e.bytes = append([]byte(nil), b...)
	}
	w.mu.Unlock()
	w.add(e)
}

func (w *watcher) end(from proto.Side, reset bool) {
	w.add(event{at: time.Now(), from: from, end: true, reset: reset})
}

func (w *watcher) add(e event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := len(w.queue) - 1; e.lost > 0 && i >= 0 && w.queue[i].lost > 0; i-- { // one for each side
		if w.queue[i].from == e.from {
			w.queue[i].lost += e.lost
			return
		}
	}
	w.queue = append(w.queue, e)
	w.bytes += e.size()
	w.all.bytes.Add(int64(e.size()))
	w.signal()
}

func (w *watcher) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// close waits until everything is reported.
func (w *watcher) close() {
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	w.signal()
	<-w.done
}

func (w *watcher) run() {
	defer close(w.done)
	for range w.wake {
		w.mu.Lock()
		queue, closed := w.queue, w.closed
		w.queue = nil
		w.mu.Unlock()
		for i, e := range queue {
			queue[i] = event{} // its bytes will no longer count
			w.all.turn.Lock()
			w.report(e)
			w.all.turn.Unlock()
			w.mu.Lock()
			w.bytes -= e.size()
			w.all.bytes.Add(-int64(e.size()))
			w.mu.Unlock()
		}
		if closed {
			return
		}
	}
}

func (w *watcher) report(e event) {
	switch {
	case e.end:
		w.to.End(e.at, e.from, e.reset)
	case e.lost > 0:
		w.to.Lose(e.at, e.from, e.lost)
	default:
		w.to.Send(e.at, e.from, e.bytes)
	}
}

// Both passes the events of a connection on to two others.
type Both [2]pcapng.Conversation

// Send implements [pcapng.Conversation].
func (b Both) Send(at time.Time, from proto.Side, bytes []byte) {
	b[0].Send(at, from, bytes)
	b[1].Send(at, from, bytes)
}

// Lose implements [pcapng.Conversation].
func (b Both) Lose(at time.Time, from proto.Side, n int) {
	b[0].Lose(at, from, n)
	b[1].Lose(at, from, n)
}

// End implements [pcapng.Conversation].
func (b Both) End(at time.Time, from proto.Side, reset bool) {
	b[0].End(at, from, reset)
	b[1].End(at, from, reset)
}
