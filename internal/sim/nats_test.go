package sim_test

import (
	"context"
	"errors"
	"hash/fnv"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"parley/internal/cluster"
)

// fakeNATS replaces the NATS of a cluster. It loses nothing that it has accepted. But
// requests and answers take time or get lost, nodes are partitioned, and NATS may be
// away for a while.
//
// Delays depend on the seed and on the request, not on the order of goroutines. So a
// seed always means the same.
type fakeNATS struct {
	seed byte
	took func(e cluster.Entry) // called for each change of a key
	slow string                // the node that gets entries late

	mu       sync.Mutex // guards all below
	lose     int        // one in so many requests or answers is lost; 0: none
	logs     [2][]cluster.Entry
	ids      map[string]uint64 // of messages
	newest   map[string]uint64 // sequences of names
	more     chan struct{}     // closed when a log grows, or something else changes
	away     bool
	cut      map[string]bool // nodes, for a while
	gone     map[*server]bool
	services map[string]service
	asked    map[string]uint64 // how often something was asked
}

func newFakeNATS(seed byte, slow string, took func(e cluster.Entry)) *fakeNATS {
	return &fakeNATS{
		seed: seed, slow: slow, took: took, ids: map[string]uint64{}, newest: map[string]uint64{}, more: make(chan struct{}),
		cut: map[string]bool{}, gone: map[*server]bool{}, services: map[string]service{}, asked: map[string]uint64{},
	}
}

// change does something to NATS, and wakes all who wait for it.
func (f *fakeNATS) change(what func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	what()
	close(f.more)
	f.more = make(chan struct{})
}

func (f *fakeNATS) disturbed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, cut := range f.cut {
		if cut {
			return true
		}
	}
	return f.away
}

// chance decides how long something takes, and whether it is lost. That depends on the seed,
// on what it is, and on how often there was the same.
func (f *fakeNATS) chance(what ...string) (delay time.Duration, lost bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := strings.Join(what, " ")
	f.asked[key]++
	h := fnv.New64a()
	_, _ = h.Write(append([]byte(key), f.seed))
	chances := rand.New(rand.NewPCG(h.Sum64(), f.asked[key]))
	return time.Duration(chances.IntN(int(5 * time.Millisecond))), f.lose > 0 && chances.IntN(f.lose) == 0
}

// wire is the connection of a node.
type wire struct {
	*fakeNATS
	from   *server
	node   string
	closed context.Context
	close  context.CancelFunc
}

// service is what answers at an address.
type service struct {
	*wire
	answer func(question string) string
}

var errNoAnswer = errors.New("no answer")

func (f *fakeNATS) dial(from *server) func(context.Context, int64) (cluster.NATS, error) {
	return func(_ context.Context, _ int64) (cluster.NATS, error) {
		w := &wire{fakeNATS: f, from: from, node: from.name}
		if !w.Connected() {
			return nil, errors.New("no server can be reached")
		}
		w.closed, w.close = context.WithCancel(context.Background())
		return w, nil
	}
}

func (w *wire) Connected() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.away && !w.cut[w.node] && !w.gone[w.from]
}

func (w *wire) Known() uint64  { return 0 }
func (w *wire) Server() string { return "fake" }
func (w *wire) Close()         { w.close() }

// travel takes something from or to a node, unless it is lost.
func (w *wire) travel(ctx context.Context, what ...string) error {
	delay, lost := w.chance(append(what, w.node)...) // no two take the same time
	if what[0] != "bring" {
		if lost {
			<-ctx.Done()
			return ctx.Err()
		}
	} else if w.node == w.slow {
		delay *= 10
	}
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		return ctx.Err()
	case <-w.closed.Done():
		return errNoAnswer
	}
	if !w.Connected() {
		return errNoAnswer
	}
	return nil
}

// ask does something in NATS between a request and its answer.
func (w *wire) ask(ctx context.Context, do func(), what ...string) error {
	if err := w.travel(ctx, what...); err != nil {
		return err
	}
	do()
	return w.travel(ctx, what...)
}

func (w *wire) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (sequence uint64, err error) {
	lost := w.ask(ctx, func() {
		w.change(func() { sequence, err = w.add(to, e) })
	}, "append", e.Key, e.ID)
	return sequence, errors.Join(lost, err)
}

// add is called with the lock held.
func (f *fakeNATS) add(to cluster.Log, e cluster.Entry) (uint64, error) {
	if e.Guarded && f.newest[e.Key] != e.After {
		return 0, cluster.ErrConflict
	}
	if sequence, ok := f.ids[e.ID]; ok && e.ID != "" {
		return sequence, nil
	}
	e.Sequence, e.Time = uint64(len(f.logs[to])+1), time.Now()
	f.logs[to] = append(f.logs[to], e)
	if to == cluster.Messages {
		f.ids[e.ID] = e.Sequence
		return e.Sequence, nil
	}
	f.newest[e.Key] = e.Sequence
	f.took(e)
	if e.TTL > 0 {
		time.AfterFunc(e.TTL, func() { f.change(func() { f.expire(e) }) })
	}
	return e.Sequence, nil
}

func (f *fakeNATS) expire(e cluster.Entry) {
	switch {
	case f.newest[e.Key] != e.Sequence: // there is a newer one
	case e.Deleted:
		delete(f.newest, e.Key)
	default:
		_, _ = f.add(cluster.Names, cluster.Entry{Key: e.Key, Deleted: true, Expired: true, TTL: time.Minute})
	}
}

func (w *wire) Newest(ctx context.Context, in cluster.Log, key string) (e cluster.Entry, err error) {
	err = w.ask(ctx, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		at := w.newest[key]
		if in == cluster.Messages {
			at = uint64(len(w.logs[in]))
		}
		if at > 0 {
			e = w.logs[in][at-1]
		}
	}, "newest", key)
	return e, err
}

func (w *wire) Extent(ctx context.Context) (has cluster.Extent, err error) {
	err = w.ask(ctx, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		has = cluster.Extent{FirstID: firstID, First: 1, Last: uint64(len(w.logs[cluster.Messages]))}
	}, "extent")
	return has, err
}

const firstID = 1_000_000

func (w *wire) Read(ctx context.Context, from uint64, n int) (found []cluster.Entry, err error) {
	err = w.ask(ctx, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		all := w.logs[cluster.Messages][from-1:]
		found = append(found, all[:min(n, len(all))]...)
	}, "read")
	return found, err
}

func (w *wire) Follow(ctx context.Context, from cluster.Log, sequence uint64) (<-chan cluster.Entry, error) {
	asked, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	if err := w.travel(asked, "follow"); err != nil {
		return nil, err
	}
	entries := make(chan cluster.Entry, 16)
	go func() {
		defer close(entries)
		for at := max(sequence, 1); ; at++ {
			e, ok := w.next(ctx, from, at)
			if !ok || w.travel(ctx, "bring", e.Key, e.ID) != nil {
				return
			}
			at = e.Sequence
			select {
			case entries <- e:
			case <-ctx.Done():
				return
			}
		}
	}()
	return entries, nil
}

// next waits for the next entry from a sequence on. Of a name there is only the newest.
func (w *wire) next(ctx context.Context, from cluster.Log, at uint64) (e cluster.Entry, ok bool) {
	for ; w.Connected(); at++ {
		w.mu.Lock()
		more, there := w.more, at <= uint64(len(w.logs[from]))
		if there {
			e = w.logs[from][at-1]
			ok = from == cluster.Messages || w.newest[e.Key] == at
		}
		w.mu.Unlock()
		if ok {
			return e, true
		}
		if !there {
			at--
			select {
			case <-more:
			case <-ctx.Done():
				return e, false
			case <-w.closed.Done():
				return e, false
			}
		}
	}
	return e, false
}

func (w *wire) Serve(address string, answer func(string) string) error {
	w.change(func() { w.services[address] = service{w, answer} })
	return nil
}

func (w *wire) Request(ctx context.Context, address, question string) (answer string, err error) {
	if err := w.travel(ctx, "request", question); err != nil {
		return "", err
	}
	w.mu.Lock()
	to := w.services[address]
	w.mu.Unlock()
	if to.wire == nil || to.closed.Err() != nil {
		return "", cluster.ErrNobody
	}
	if err := to.travel(ctx, "question", question); err != nil {
		<-ctx.Done() // nobody says that it did not arrive
		return "", err
	}
	if answer = to.answer(question); answer == "" {
		<-ctx.Done()
		return "", ctx.Err()
	}
	return answer, w.travel(ctx, "answer", question)
}
