package cluster

import (
	"container/list"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

// position is the sequence up to which a log has been applied. Only the loop moves it.
type position struct {
	mu      sync.Mutex // guards all below
	at      uint64
	waiting []waiter
}

type waiter struct {
	until   uint64
	reached chan struct{} // closed when that is reached
}

func (p *position) now() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.at
}

// move moves the position, and wakes those who have waited for it.
func (p *position) move(to uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at = to
	p.waiting = slices.DeleteFunc(p.waiting, func(w waiter) bool {
		if w.until > to {
			return false
		}
		close(w.reached)
		return true
	})
}

// wait returns a channel that is closed when the position is at least at.
func (p *position) wait(at uint64) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	reached := make(chan struct{})
	if p.at >= at {
		close(reached)
	} else {
		p.waiting = append(p.waiting, waiter{at, reached})
	}
	return reached
}

// forget removes a waiter. The position may never get there, and move reads the whole list.
func (p *position) forget(reached <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, func(w waiter) bool { return w.reached == reached })
}

// reached waits until a position is at least at. It returns false if the link ends first, or
// after the time in within.
func (l *link) reached(p *position, at uint64, within time.Duration) bool {
	late := time.NewTimer(within)
	defer late.Stop()
	reached := p.wait(at)
	select {
	case <-reached:
		return true
	case <-late.C:
	case <-l.ctx.Done():
	}
	p.forget(reached)
	return false
}

// await waits until a position is at least at, which NATS has acknowledged. If that takes too
// long, the link ends. The error is errPartitioned.
func (l *link) await(p *position, at uint64) error {
	before := p.now()
	switch {
	case l.reached(p, at, Patience):
		return nil
	case p.now() > before:
		l.fail(errors.New("this node is too far behind: it is overloaded, or NATS delivers slowly"))
	default:
		l.fail(errors.New("NATS does not deliver what it has acknowledged"))
	}
	return errPartitioned
}

// fence lets many callers share one call that begins after they have arrived.
type fence struct {
	rounds singleflight.Group
	turn   chan struct{} // full during a round
}

func newFence() *fence { return &fence{turn: make(chan struct{}, 1)} }

// pass waits for a whole round: its own, or that of an earlier caller.
func (f *fence) pass(round func() error) error {
	_, err, _ := f.rounds.Do("", func() (any, error) {
		f.turn <- struct{}{}
		defer func() { <-f.turn }()
		f.rounds.Forget("") // later callers share the next round
		return nil, round()
	})
	return err
}

// waiters wait for a fence without a goroutine each. A round can take seconds on a node that is
// behind, and clients that come and go meanwhile must leave nothing behind (P-74).
type waiters struct {
	next *list.List // of func(), for the next round; nil if no round runs
}

// behind calls reply in the loop after a call of settle that begins later, even if that fails.
// Only the loop calls behind and giveUp.
func (l *link) behind(w *waiters, settle func() error, reply func()) (giveUp func()) {
	round := w.next
	if round == nil {
		round = list.New()
		defer l.beginRound(w, round, settle)
	}
	place := round.PushBack(reply)
	return func() { round.Remove(place) }
}

// beginRound serves the waiters in round, and then those that have come meanwhile.
func (l *link) beginRound(w *waiters, round *list.List, settle func() error) {
	if w.next = nil; round.Len() == 0 {
		return
	}
	w.next = list.New()
	l.after(func() { _ = settle() }, func() {
		for round.Len() > 0 {
			round.Remove(round.Front()).(func())() //nolint:forcetypeassert // see next
		}
		l.beginRound(w, w.next, settle)
	})
}
