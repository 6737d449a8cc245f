// Package uplink stays connected to a chat server. It reconnects, logs in again, fetches
// missed messages, and sends at a pace that the spam filter allows.
//
// One goroutine calls [Uplink.Run]. Another one reads [Uplink.Events] and calls the other
// methods, which never wait.
package uplink

import (
	"bytes"
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"parley/client"
)

// DefaultTimeout is longer than a server may take for a search.
const DefaultTimeout = 12 * time.Second

const (
	firstBackoff = 500 * time.Millisecond
	maxBackoff   = 30 * time.Second
	pollPeriod   = 5 * time.Second        // servers announce neither joins nor departures (P-14)
	firstPace    = 105 * time.Millisecond // from an answer to the next message (P-60)
	refill       = 10 * time.Second       // after it, an address has its whole budget again (P-76)
	maxPace      = time.Second            // every spam filter allows this pace
	maxExtra     = 2 * time.Minute        // enough for a block of 1 MiB at 9 KiB/s
	ghostLife    = 30 * time.Second       // a server drops a broken connection within it (P-11)
	lastRead     = 100 * time.Millisecond // between a timeout and the close
	maxUnread    = 100_000                // messages that wait for the reader of events
)

// Options of an [Uplink].
type Options struct {
	Address string
	Name    string         // empty: no login
	Client  client.Options // the uplink sets Trace and MaxMessages; only Address gets the Token
	Timeout time.Duration  // for connecting, and for each answer
	Backlog int            // number of earlier messages to fetch from a new server
	Trace   bool           // report each [client.Segment]

	Dial func(context.Context, string, *client.Options) (*client.Client, error) // default [client.Dial]
}

// Uplink is a series of connections that act as one.
type Uplink struct {
	opts   Options
	events chan Event

	mu      sync.Mutex // guards this group
	address string     // of the server that the user wants; empty: none
	rename  string     // replaces name in the next series, unless it is empty
	queue   []*Request
	hangUp  context.CancelFunc // ends the present series of connections
	wake    context.CancelFunc // ends the wait for a request

	// Owned by Run.
	done   <-chan struct{}
	status Status
	name   string // that the user wants
	place
	own   []ownMessage  // the newest own messages with ID 0
	inbox bool          // the server's inbox may have messages, which end with the connection
	extra time.Duration // added to Timeout until a catch-up succeeds
}

// New returns an uplink that connects when it runs.
func New(opts Options) *Uplink {
	u := &Uplink{
		opts: opts, address: opts.Address, name: opts.Name, status: Status{Address: opts.Address},
		events: make(chan Event, 64), hangUp: func() {}, wake: func() {},
	}
	if opts.Dial == nil {
		u.opts.Dial = client.Dial
	}
	u.opts.Client.MaxMessages = maxUnread
	if opts.Trace {
		u.opts.Client.Trace = func(s client.Segment) {
			s.Bytes = bytes.Clone(s.Bytes)
			u.emit(s)
		}
	}
	return u
}

// Events returns everything that happens, in order. Run waits for the reader, and closes
// the channel at its end.
func (u *Uplink) Events() <-chan Event { return u.events }

// Send queues a request, which gets one [Answer]. It stays queued during a reconnect.
func (u *Uplink) Send(r *Request) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.queue = append(u.queue, r)
	u.wake()
}

// Withdraw removes a request from the queue, so that it gets no answer. It reports false
// if it is too late.
func (u *Uplink) Withdraw(r *Request) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	i := slices.Index(u.queue, r)
	if i >= 0 {
		u.queue = slices.Delete(u.queue, i, i+1)
	}
	return i >= 0
}

// SplitName splits [NAME@]HOST[:PORT].
func SplitName(target string) (name, address string) {
	if name, address, ok := strings.Cut(target, "@"); ok {
		return name, address
	}
	return "", target
}

// Connect ends the present connection and connects to [NAME@]HOST[:PORT] at once.
func (u *Uplink) Connect(target string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.rename, u.address = SplitName(target)
	u.hangUp()
}

// Disconnect ends the present connection. The uplink stays offline until Connect.
func (u *Uplink) Disconnect() { u.Connect("") }

// Run does the uplink's work until ctx ends.
func (u *Uplink) Run(ctx context.Context) {
	defer close(u.events)
	u.done = ctx.Done()
	for ctx.Err() == nil {
		series, hangUp := context.WithCancel(ctx)
		u.mu.Lock()
		address := u.address
		u.name, u.hangUp = cmp.Or(u.rename, u.name), hangUp
		u.mu.Unlock()
		if address == "" {
			u.enter(Offline, nil)
		} else {
			u.persist(series, address)
		}
		<-series.Done()
	}
}

// persist connects again and again, until ctx ends or the server sends us away.
func (u *Uplink) persist(ctx context.Context, address string) {
	if address != u.status.Address {
		u.status, u.place, u.extra = Status{Address: address}, place{}, 0
	}
	for backoff := firstBackoff; ctx.Err() == nil; backoff = min(2*backoff, maxBackoff) {
		u.enter(Connecting, nil)
		began := time.Now()
		err := u.visit(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case client.Unwelcome(err):
			u.enter(Offline, diagnose(err))
			return
		case u.status.State == Online && time.Since(began) > pollPeriod:
			backoff = firstBackoff
		}
		// Without jitter, a whole class would return at the same moment.
		wait := backoff/2 + rand.N(backoff/2)
		u.status.Retry = time.Now().Add(wait)
		u.enter(Waiting, diagnose(err))
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// enter reports a state without a connection.
func (u *Uplink) enter(state State, why error) {
	u.status.State, u.status.Err, u.status.Users = state, why, nil
	u.emit(u.status)
}

func (u *Uplink) emit(e Event) {
	select {
	case u.events <- e:
	case <-u.done:
	}
}

// peek returns the oldest request, or nil. The next Send calls wake.
func (u *Uplink) peek(wake context.CancelFunc) *Request {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.wake = wake
	if len(u.queue) == 0 {
		return nil
	}
	return u.queue[0]
}

// requeue makes r the oldest request again.
func (u *Uplink) requeue(r *Request) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.queue = slices.Insert(u.queue, 0, r)
}

// failMessages answers all queued messages with err. Other requests stay.
func (u *Uplink) failMessages(err error) {
	u.mu.Lock()
	queue := u.queue
	u.queue = slices.DeleteFunc(slices.Clone(queue), (*Request).isMessage)
	u.mu.Unlock()
	for _, r := range queue {
		if r.isMessage() {
			u.emit(Answer{Request: r, Err: err})
		}
	}
}
