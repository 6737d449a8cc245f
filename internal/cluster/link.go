package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// attempt is how long one request to NATS may take before it is repeated.
	attempt = 2 * time.Second
	// Pauses before that.
	minPause = 20 * time.Millisecond
	maxPause = 500 * time.Millisecond
	// retryPause is the pause between two attempts to join or to connect.
	retryPause = 250 * time.Millisecond
	// joinTime is how long joining may take, without catching up.
	joinTime = 10 * time.Second
	// farewell is how long returning the lease may take: P-73 bounds a stop.
	farewell = time.Second
)

// link is one period in which the node is connected to the others. It ends when NATS
// has failed for too long. Then the node is partitioned, until the supervisor has made
// another link.
type link struct {
	// Fixed after joining.
	room *Room
	ctx  context.Context //nolint:containedctx // it is the life of the link
	fail context.CancelCauseFunc
	nats NATS

	names, messages *fence   // for commands that wait for other nodes
	applied         position // of this node in the log of names

	// Full while claimsAtOnce names are being written. Releases have a separate queue: names of clients
	// that have left must not wait behind those of new ones (P-11).
	claims, releases chan struct{}

	running   sync.WaitGroup // all goroutines of the link
	regaining atomic.Int64   // how many of them claim a name again; see [link.lost]

	// Owned by the loop.
	presence              *presence
	renewed               time.Time                // when NATS stored our newest lease, by its own clock
	forNames, forMessages waiters                  // the commands of our members at the two fences
	newestSent            map[string]time.Duration // of the private messages from each node
}

// supervise makes a new link whenever one ends, until ctx ends.
func (r *Room) supervise(ctx context.Context, l *link) {
	for {
		<-l.ctx.Done()
		r.partition(l)
		var warned time.Time
		for l = nil; l == nil; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(retryPause):
			}
			var err error
			if l, err = r.join(ctx); err != nil && ctx.Err() == nil && time.Since(warned) > time.Minute {
				warned = time.Now()
				r.opts.Log.Warn("could not join the cluster again", "error", err)
			}
		}
		r.opts.Log.Info("connected to the cluster again", "cluster", r.opts.Name)
	}
}

// errStopping ends the last link.
var errStopping = errors.New("the server stops")

// partition ends a link. Our own members can still talk to each other.
func (r *Room) partition(l *link) {
	cause := context.Cause(l.ctx)
	r.publishPending()
	if errors.Is(cause, errStopping) {
		l.returnLease()
	} else {
		r.Stats.Partitions.Add(1)
		r.opts.Log.Warn("partitioned from the cluster: serving local users only", "cause", cause, "nats", l.nats.Server())
	}
	l.end()
}

// returnLease frees all our names at once when the server stops. If that fails, the lease
// expires.
func (l *link) returnLease() {
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	_, _ = l.nats.Append(ctx, Names, Entry{Key: l.room.self.lease(), Deleted: true, TTL: tombstone})
}

func (l *link) end() {
	if l.nats != nil {
		l.nats.Close()
	}
	l.running.Wait()
}

// join makes a link, which ends with ctx at the latest. When join returns, each of our members
// has its name in the log of names or has lost it.
func (r *Room) join(ctx context.Context) (*link, error) {
	l := &link{room: r, names: newFence(), messages: newFence(), newestSent: make(map[string]time.Duration)}
	l.claims, l.releases = make(chan struct{}, claimsAtOnce), make(chan struct{}, claimsAtOnce)
	l.ctx, l.fail = context.WithCancelCause(ctx)
	if err := l.begin(); err != nil {
		l.fail(err)
		l.end()
		return nil, err
	}
	return l, nil
}

func (l *link) begin() error {
	r := l.room
	late := time.AfterFunc(joinTime, func() { l.fail(errors.New("joining takes too long")) })
	defer late.Stop()
	conn, err := r.opts.Dial(l.ctx, max(time.Now().UnixMicro(), r.history.Newest()+1))
	if err != nil {
		return err
	}
	l.nats = conn
	if l.measure() != nil || l.attend() != nil || l.rehearse() != nil {
		return context.Cause(l.ctx)
	}
	late.Stop()
	if r.leftovers != nil {
		select {
		case <-r.leftovers: // first, because the backlog may have answers to them
		case <-l.ctx.Done():
			return context.Cause(l.ctx)
		}
	}
	l.follow(Messages, r.delivered.now()+1, l.deliver)
	if l.catchUp() != nil {
		return context.Cause(l.ctx)
	}
	l.every(Patience/4, l.checkMessages) // not earlier, because a backlog may take longer
	if l.enter() != nil {
		return context.Cause(l.ctx)
	}
	return nil
}

// attend begins to follow the log of names, to renew the lease and to answer other nodes. When it
// returns, the node knows who is present.
func (l *link) attend() error {
	r := l.room
	r.opts.Do(func() {
		l.presence = newPresence(r.self)
		for _, c := range r.conns {
			c.sequence = 0
		}
	})
	l.follow(Names, 0, l.apply)
	l.watch() // first, because the answer to a lease may come only when that lease is nearly over
	if err := l.lease(); err != nil {
		return err
	}
	if err := l.settleNames(); err != nil {
		return err
	}
	if r.opts.Replicas > 1 {
		l.running.Go(l.forgetStray)
	}
	if err := errors.Join(l.nats.Serve(r.self.address(), l.receive), l.nats.Serve(r.self.status(), l.tell)); err != nil {
		l.fail(err)
		return err
	}
	return nil
}

// follow applies the entries of a log in order, in the loop, until the link ends. apply
// returns how many bytes of backlog our members got; see [pace].
func (l *link) follow(log Log, from uint64, apply func(Entry) (backlog int)) {
	l.running.Go(func() {
		for {
			entries, err := ask(l.ctx, l, func(context.Context) (<-chan Entry, error) { return l.nats.Follow(l.ctx, log, from) })
			if err != nil {
				return
			}
			from = max(from, l.applyAtPace(entries, apply))
			if l.ctx.Err() != nil {
				return
			}
			if log == Names { // NATS may have crashed
				l.running.Go(l.auditNames)
			}
		}
	})
}

// applyAtPace applies entries until they or the link end. It returns the next sequence, or 0 if
// there was no entry.
func (l *link) applyAtPace(entries <-chan Entry, apply func(Entry) int) (next uint64) {
	var p pace
	for e := range entries {
		newest, backlog := l.applyAll(e, entries, apply)
		next = newest.Sequence + 1
		if d := p.pause(time.Now(), newest, len(entries), backlog); d > 0 && !l.pause(d) || l.ctx.Err() != nil {
			// The next link delivers them. It must begin now, because nobody renews the lease meanwhile.
			for range entries {
			}
		}
	}
	return next
}

// atOnce is how many bytes of a log are applied before members can get them. More would wait
// for each member than may wait for a slow one (P-71).
const atOnce = 64 << 10

// applyAll applies an entry and those that wait behind it, so that messages travel in the same
// writes. It returns the last of them, and the sum of what apply has returned.
func (l *link) applyAll(e Entry, behind <-chan Entry, apply func(Entry) int) (_ Entry, backlog int) {
	l.room.opts.DoInTurn("", func() (size int) {
		for {
			backlog += apply(e)
			if size += len(e.Value); len(behind) == 0 || size >= atOnce {
				return size
			}
			e = <-behind
		}
	})
	return e, backlog
}

// pause waits for d or for the end of the link. It reports whether the link goes on.
func (l *link) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.ctx.Done():
		return false
	}
}

// after calls next in the loop when wait has returned. The link may have ended by then.
func (l *link) after(wait, next func()) {
	l.running.Go(func() {
		wait()
		l.room.opts.Do(next)
	})
}

// every calls do once in each d, until do fails or the link ends. The time that do takes counts, or
// a slow renewal would delay the next one.
func (l *link) every(d time.Duration, do func() error) {
	l.running.Go(func() {
		for began := time.Now(); l.pause(d - time.Since(began)); {
			if began = time.Now(); do() != nil {
				return
			}
		}
	})
}

// watch renews the lease, and ends the link when no server can be reached.
func (l *link) watch() {
	opts := &l.room.opts
	l.every(opts.Lease*3/10, l.lease)
	var lost time.Time // since when no server can be reached, at least; else zero
	l.every(opts.Grace/8, func() error {
		switch {
		case l.nats.Connected():
			lost = time.Time{}
		case lost.IsZero():
			lost = time.Now()
		case time.Since(lost) > opts.Grace:
			l.fail(errors.New("no NATS server can be reached, or it refuses our subscriptions"))
		}
		return nil
	})
}

// lease tells the other nodes that this one is alive.
func (l *link) lease() error {
	return l.write(Entry{Key: l.room.self.lease(), TTL: l.room.opts.Lease})
}

// settleNames waits until this node knows every name that any node has answered with
// (P-84). It writes an entry to the log of names and waits until that comes back.
func (l *link) settleNames() error {
	return l.names.pass(func() error { return l.write(Entry{Key: l.room.self.fence(), TTL: tombstone}) })
}

// settleMessages waits until our members have every message that any node has acknowledged.
func (l *link) settleMessages() error {
	return l.messages.pass(func() error {
		newest, err := l.newest(Messages, "")
		if err != nil {
			return err
		}
		return l.await(&l.room.delivered, newest.Sequence)
	})
}

// write adds an entry to the log of names and waits until this node has applied it. The errors
// are [ErrConflict] and errPartitioned.
func (l *link) write(e Entry) error {
	sequence, err := l.append(Names, e)
	if err != nil {
		return err
	}
	return l.await(&l.applied, sequence)
}

// queue calls write when there is room in writing, which is [link.claims] or [link.releases].
func queue(ctx context.Context, writing chan struct{}, write func() error) error {
	select {
	case writing <- struct{}{}:
		defer func() { <-writing }()
		return write()
	case <-ctx.Done():
		return errPartitioned
	}
}

func (l *link) append(to Log, e Entry) (sequence uint64, err error) {
	return ask(l.ctx, l, func(ctx context.Context) (uint64, error) { return l.nats.Append(ctx, to, e) })
}

func (l *link) newest(in Log, key string) (Entry, error) {
	return ask(l.ctx, l, func(ctx context.Context) (Entry, error) { return l.nats.Newest(ctx, in, key) })
}

// errNoStream gets as much time as a NATS that cannot be reached, which may only be restarting.
var errNoStream = errors.New("a stream was deleted or lost")

// ask repeats a request until it succeeds or ctx ends. If the request fails for longer than
// [Patience], the link ends. The errors are [ErrConflict] and errPartitioned.
func ask[T any](ctx context.Context, l *link, request func(ctx context.Context) (T, error)) (answer T, err error) {
	for pause, began := minPause, time.Now(); ; pause = min(2*pause, maxPause) {
		one, cancel := context.WithTimeout(ctx, attempt)
		answer, err = request(one)
		cancel()
		if err == nil || errors.Is(err, ErrConflict) {
			return answer, err
		}
		waited := time.Since(began)
		if errors.Is(err, ErrLost) || waited > Patience || errors.Is(err, errNoStream) && waited > l.room.opts.Grace {
			l.fail(fmt.Errorf("NATS fails: %w", err))
		}
		l.room.Stats.Retries.Add(1)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return answer, errPartitioned
		}
	}
}
