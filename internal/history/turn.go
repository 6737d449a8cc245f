package history

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"parley/proto"
)

// lookTime limits one query of the history. Messages of others wait behind its answer
// . SQLite's log of changes only grows while somebody reads the file.
const lookTime = proto.QuerySeconds * time.Second

// quickTime is how long one search may keep the next one waiting.
const quickTime = 200 * time.Millisecond

// slowWait is how long a slow search waits for its place. It leaves a second for the search itself.
// Otherwise, each one in a long queue would begin just before its time ends, and run in vain.
const slowWait = lookTime - quickTime - time.Second

// slowHold is how long a slow search keeps its place if another one waits. That one then gets the
// place in time, with a second left, whatever a single client does.
const slowHold = slowWait - quickTime

// errCostly ends a search that takes too long. Any client can cause that with a healthy file.
var errCostly = errors.New("the search takes too long")

// turns are the places of those who look into the history. They wait for one in the order in
// which they came. A session has one look at a time, so however much a client asks for, others
// get their turn after one of its looks.
type turns struct {
	pages, searches, slow chan struct{}
	slowOnes              *atomic.Int32 // slow searches that run or wait
}

// How many pages, searches and slow searches run at a time, at most.
const maxPages, maxSearches, maxSlow = 2, 4, 1

// newTurns lets few search at a time: a search takes a processor for as long as it lasts.
func newTurns() turns {
	searches := min(max(1, runtime.GOMAXPROCS(0)/4), maxSearches)
	return turns{make(chan struct{}, maxPages), make(chan struct{}, searches), make(chan struct{}, maxSlow), new(atomic.Int32)}
}

// Turn waits for a place to do what a command asks for: proto.History or proto.Search. The
// caller ends its turn with done, once or more often. The error is that of ctx, or says that the
// wait took longer than an answer may.
func (h *History) Turn(ctx context.Context, verb proto.Verb) (done func(), err error) {
	places := h.turns.pages
	if verb == proto.Search {
		places = h.turns.searches
	}
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	select {
	case places <- struct{}{}:
		return sync.OnceFunc(func() { <-places }), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// quickOrSlow runs a search in the caller's turn. After quickTime it cancels the search, ends the
// turn with done, and begins again among the slow ones. So those delay only each other.
func (t turns) quickOrSlow(ctx context.Context, done func(), search func(context.Context) error) error {
	quick, cancel := context.WithTimeout(ctx, quickTime)
	defer cancel()
	if err := search(quick); err == nil || quick.Err() == nil {
		return err
	}
	done()
	return t.slowly(ctx, search)
}

// slowly runs a search in the place of the slow ones.
func (t turns) slowly(ctx context.Context, search func(context.Context) error) error {
	t.slowOnes.Add(1)
	defer t.slowOnes.Add(-1)
	select {
	case t.slow <- struct{}{}:
		defer func() { <-t.slow }()
		ctx, giveWay := context.WithCancel(ctx)
		defer giveWay()
		defer time.AfterFunc(slowHold, func() {
			if t.slowOnes.Load() > maxSlow {
				giveWay()
			}
		}).Stop()
		if err := search(ctx); err == nil || ctx.Err() == nil {
			return err
		}
	case <-time.After(slowWait):
	case <-ctx.Done():
	}
	return errCostly
}

// all takes all places, one after the other, until done: then nobody looks.
func (t turns) all() (done func()) {
	for _, places := range []chan struct{}{t.slow, t.searches, t.pages} {
		for range cap(places) {
			places <- struct{}{}
		}
	}
	return func() {
		for _, places := range []chan struct{}{t.slow, t.searches, t.pages} {
			for range cap(places) {
				<-places
			}
		}
	}
}
