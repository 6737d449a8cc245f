package load

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// classScenario simulates a class. Its people log in one after the other and send a
// message now and then, while their programs poll users. Some clients vanish without
// closing, and some never read.
func (r *run) classScenario(ctx context.Context) (*Report, error) {
	r.clients = make([]*client, r.opts.Clients)
	for i := range r.clients {
		r.clients[i] = newClient(r, i)
		r.clients[i].role = r.roleOf(i)
	}
	r.senders = r.clients[:r.opts.senders()]
	for _, c := range r.senders {
		c.messages = newFlow(humanWindow, r.message(c.index))
	}
	defer r.closeAll()
	own := watchOwn()
	measuring := r.begin(ctx)
	var arriving sync.WaitGroup
	for _, c := range r.clients {
		arriving.Go(func() { r.arrive(measuring, c) })
	}
	arriving.Wait()
	r.await(measuring)
	use := own.stop()
	r.finish(ctx)
	if r.entered.Load() == 0 {
		return nil, r.nobody(ctx)
	}
	return r.report(use, stopCause(ctx, measuring)), nil
}

// humanWindow limits the lines in flight of one person. Nobody types more without an
// answer.
const humanWindow = 64

// roleOf spreads clients that vanish or never read over the class.
func (r *run) roleOf(i int) role {
	switch {
	case chosen(i, r.opts.Drop):
		return vanishes
	case chosen(r.opts.Clients-1-i, r.opts.Deaf):
		return deaf
	}
	return stays
}

// chosen selects a percentage of all numbers, evenly.
func chosen(i, percent int) bool { return (i+1)*percent/100 > i*percent/100 }

// arrive logs in one client of the class when its time has come, and starts its writer.
func (r *run) arrive(ctx context.Context, c *client) {
	if !sleepUntil(ctx, r.start.Add(r.joinAt(c.index))) {
		return
	}
	if err := r.enter(ctx, c); err != nil {
		if ctx.Err() == nil {
			r.fail(c, err)
		}
		if r.entered.Load() == 0 && r.failed() >= min(enough, r.opts.Clients) {
			r.stop(errFailing)
		}
		return
	}
	if c.role != deaf {
		r.writing.Go(func() { r.attend(ctx, c) })
	}
}

// attend is the writer of one client of the class.
func (r *run) attend(ctx context.Context, c *client) {
	habits := r.habits(c)
	c.listening = true
	go c.listen()
	if c.role == stays {
		_ = r.pace(c).onTime(ctx, habits) // the listener reports errors
		return
	}
	left := r.opts.total() - time.Since(r.start)
	end := time.Now().Add(rand.N(max(left, 1)))
	short, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	if r.pace(c).onTime(short, habits) == nil && !time.Now().Before(end) {
		c.vanished.Store(true)
		c.reset()
	}
}

// enter logs in one client. From now on, the client must receive all new messages
// (P-12, P-84).
func (r *run) enter(ctx context.Context, c *client) error {
	began := time.Now()
	if err := c.dial(ctx, nil); err != nil {
		return err
	}
	if err := c.greet(ctx); err != nil {
		return err
	}
	if err := c.login(ctx); err != nil {
		return err
	}
	c.batch.tally.record(entry, time.Since(began).Microseconds(), 1)
	for i, s := range r.senders {
		c.ledger.expect(i, s.messages.sent.Load())
	}
	r.entered.Add(1)
	r.present.Add(1)
	return nil
}

// habits returns the schedules of a client: it polls users steadily, and sends
// messages as people do.
func (r *run) habits(c *client) []schedule {
	now := time.Since(r.start)
	var all []schedule
	if poll := r.opts.Poll; poll > 0 {
		c.requests = newFlow(humanWindow, requestUsers)
		all = append(all, schedule{c.requests, now + rand.N(poll), func() time.Duration { return poll }})
	}
	if c.messages != nil {
		mean := float64(time.Second) / r.opts.Rate
		gap := func() time.Duration { return pause(mean, rand.ExpFloat64()) }
		all = append(all, schedule{c.messages, now + time.Duration(mean*rand.Float64()), gap})
	}
	return all
}

// pause returns a random time between two messages of one person. It is never close
// to zero, and never very long.
func pause(mean, chance float64) time.Duration {
	return time.Duration(mean * min(max(chance, 0.2), 5))
}
