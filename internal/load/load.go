// Package load puts load on any chat server and measures the result: messages that
// are delivered, lost, duplicated or reordered, and all delays. It also measures how
// much of that the load generator causes itself.
//
// Each client is a connection with a goroutine that reads, and owns the client's
// counts. Clients that send have a second goroutine, which writes. Clients share
// only the senders' progress and a few histograms. The report adds up all counts.
package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// ErrInterrupted means that the context of [Run] has ended before there was anything to measure.
var ErrInterrupted = errors.New("interrupted before any client had logged in")

// The causes that end a run.
var (
	errTimeUp  = errors.New("time is up")
	errSpam    = errors.New("the server blocked a client for spam; start it with a higher limit (parley serve --spam-rate 1000000), or lower --rate")
	errFailing = errors.New("too many connections failed")
	errAlone   = errors.New("the server closed every connection")
)

// run is one measurement.
type run struct {
	// Fixed before the first connection.
	opts      Options
	target    netip.AddrPort
	server    *process
	tag       string
	prefix    []byte // of our names
	tallies   []*tally
	slotWidth int64 // of the plots over time, in µs
	grace     time.Duration

	// Fixed before any client listens.
	start   time.Time
	clients []*client // all that are logged in, or will be
	senders []*client // the first of them; a mark's sender is an index into it

	stop      context.CancelCauseFunc // ends the measurement; the first cause counts
	receivers atomic.Int64            // clients that receive what one client sends
	entered   atomic.Int64            // clients that have logged in
	present   atomic.Int64            // of these, clients that the server has not disconnected
	writing   sync.WaitGroup          // the writers
	settled   chan struct{}           // closed when totals are fixed
	totals    []totals                // by sender; read after settled
	measured  time.Duration

	mu       sync.Mutex // guards all below
	failures map[string]int
	notTried int
}

// Run puts load on a server and reports the result. It ends early if ctx ends or
// the server refuses the load, and then reports the results up to then. The error is
// an [*OptionError] for invalid options. Other errors say why there is no report.
func Run(ctx context.Context, opts Options) (*Report, error) {
	r, err := prepare(ctx, opts)
	if err != nil {
		return nil, err
	}
	bar := r.showProgress()
	defer bar.stop()
	switch opts.Scenario {
	case Connect:
		return r.connectScenario(ctx)
	case Class:
		return r.classScenario(ctx)
	}
	return r.roomScenario(ctx)
}

// prepare checks everything that can be checked before the first client connects.
func prepare(ctx context.Context, opts Options) (*run, error) {
	if err := opts.Validate(); err != nil {
		return nil, err
	}
	if err := checkFiles(opts.Clients, raiseFileLimit); err != nil {
		return nil, err
	}
	server, err := watchProcess(opts.PID)
	if err != nil {
		return nil, err
	}
	target, err := reach(ctx, opts)
	if err != nil {
		return nil, err
	}
	r := newRun(opts, target)
	r.server = server
	return r, nil
}

func newRun(opts Options, target netip.AddrPort) *run {
	tag := newTag()
	return &run{
		opts: opts, target: target, tag: tag, prefix: []byte(namePrefix(tag)),
		tallies:   newTallies(),
		slotWidth: max(opts.total(), slotCount*shortestSlot).Microseconds() / slotCount,
		grace:     min(patience, opts.Timeout),
		settled:   make(chan struct{}),
		failures:  make(map[string]int),
	}
}

// now returns the time since the start, in µs.
func (r *run) now() int64 { return time.Since(r.start).Microseconds() }

// begin starts the clock of the measurement. The measurement ends with the context
// that begin returns.
func (r *run) begin(ctx context.Context) context.Context {
	r.start = time.Now()
	ctx, r.stop = context.WithCancelCause(ctx)
	return ctx
}

// await ends the measurement when its time is up. It measures the server's process from
// the moment when the load is steady. If that moment comes late, so does the end: otherwise
// nothing might be left to measure.
func (r *run) await(measuring context.Context) {
	sleepUntil(measuring, r.start.Add(r.opts.settling()))
	r.server.begin(r.tallies)
	sleepUntil(measuring, time.Now().Add(r.opts.total()-r.opts.settling()))
	r.stop(errTimeUp)
	r.server.end(r.tallies)
	r.measured = time.Since(r.start)
}

// stopCause returns why a measurement ended before its time, or nil. If the user
// ended it, that is [context.Canceled].
func stopCause(user, measuring context.Context) error {
	switch cause := context.Cause(measuring); {
	case errors.Is(cause, errTimeUp):
		return user.Err() // the user may have ended the wait for the last lines
	case cause == context.Cause(user): //nolint:errorlint // it must be the same value
		return context.Canceled
	default:
		return cause
	}
}

// roomScenario runs the scenarios in which all clients log in before the measurement.
func (r *run) roomScenario(ctx context.Context) (*Report, error) {
	r.gather(ctx)
	if len(r.clients) == 0 {
		return nil, r.nobody(ctx)
	}
	defer r.closeAll()
	r.senders = r.clients[:min(r.opts.senders(), len(r.clients))]
	r.receivers.Store(int64(len(r.clients) - 1))
	for i, c := range r.clients {
		c.index = i
		r.equip(c)
	}
	own := watchOwn()
	measuring := r.begin(ctx)
	for _, c := range r.clients {
		c.listening = true
		go c.listen()
		r.startWriter(measuring, c)
	}
	r.await(measuring)
	use := own.stop()
	r.finish(ctx)
	return r.report(use, stopCause(ctx, measuring)), nil
}

// equip gives a client the messages and requests of the scenario.
func (r *run) equip(c *client) {
	window := r.opts.Window
	if r.opts.Rate > 0 {
		window = openWindow
	}
	if c.index < len(r.senders) {
		c.messages = newFlow(window, r.message(c.index))
		if r.opts.Scenario == Fanout && r.opts.Rate == 0 {
			c.messages.awaitReceivers()
		}
	}
	switch {
	case r.opts.Scenario == Requests:
		c.requests = newFlow(window, func(dst []byte, _, _ int64) []byte { return append(dst, "help\n"...) })
	case r.opts.Scenario == Latency && r.opts.Poll > 0:
		c.requests = newFlow(humanWindow, requestUsers)
	}
}

func requestUsers(dst []byte, _, _ int64) []byte { return append(dst, "users\n"...) }

// openWindow limits the lines in flight of a client in the open loop. Beyond it,
// lines are sent late, and counted as late.
const openWindow = 1024

// message returns a function that appends the messages of a sender.
func (r *run) message(sender int) func(dst []byte, n, stamp int64) []byte {
	padding := slices.Repeat([]byte{'x'}, r.opts.Size-markSize)
	return func(dst []byte, n, stamp int64) []byte {
		dst = appendMark(append(dst, wordMsg...), r.tag, sender, n, stamp)
		return append(append(dst, padding...), '\n')
	}
}

// startWriter starts the writer of a client that has something to send.
func (r *run) startWriter(ctx context.Context, c *client) {
	p, flow := r.pace(c), cmp.Or(c.messages, c.requests)
	switch {
	case flow == nil:
	case r.opts.Rate == 0:
		r.writing.Go(func() { _ = p.asAnswered(ctx, flow) }) // the listener reports errors
	default:
		all := r.schedules(c)
		r.writing.Go(func() { _ = p.onTime(ctx, all) })
	}
}

// schedules returns when a client sends in the open loop.
func (r *run) schedules(c *client) (all []schedule) {
	gap := time.Duration(float64(time.Second) / r.opts.Rate)
	if c.messages != nil {
		all = append(all, steady(c.messages, gap, c.index, len(r.senders)))
	}
	if r.opts.Scenario == Latency {
		gap = r.opts.Poll
	}
	if c.requests != nil {
		all = append(all, steady(c.requests, gap, c.index, len(r.clients)))
	}
	return all
}

// steady returns the i-th of n schedules that take turns. Each is due once in a gap.
func steady(f *flow, gap time.Duration, i, n int) schedule {
	return schedule{f, gap * time.Duration(i) / time.Duration(n), func() time.Duration { return gap }}
}

func (r *run) pace(c *client) *pace {
	return &pace{start: r.start, write: c.write, late: func(d time.Duration) {
		c.batch.tally.record(lateness, d.Microseconds(), 1)
	}}
}

// disconnected notes that the server has ended a connection.
func (r *run) disconnected() {
	r.receivers.Add(-1)
	if r.present.Add(-1) == 0 {
		r.stop(errAlone)
	}
}

// nobody returns the error for a run in which no client logged in.
func (r *run) nobody(ctx context.Context) error {
	switch {
	case ctx.Err() == nil:
		return fmt.Errorf("none of %d clients could log in: %s", r.opts.Clients, r.failureList())
	case r.failed() > 0:
		return fmt.Errorf("%w: %s", ErrInterrupted, r.failureList())
	}
	return ErrInterrupted
}

// hangUp closes all connections, which ends their writers and listeners.
func (r *run) hangUp() {
	for _, c := range r.clients {
		c.close()
	}
}

func (r *run) closeAll() {
	r.hangUp()
	for _, c := range r.clients {
		if c.listening {
			<-c.done
		}
	}
}
