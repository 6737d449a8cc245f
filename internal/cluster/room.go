package cluster

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"parley/internal/history"
	"parley/internal/hub"
)

// errPartitioned is why there is no link to the other nodes, or no longer.
var errPartitioned = errors.New("partitioned from the cluster")

// Room is the public room of all nodes, as the sessions of this one meet it. Make it
// with [Open].
//
// The loop owns it and calls the methods that a session's room needs. They reply at once or
// later, always in the loop. Other methods say who may call them.
type Room struct {
	// Fixed after Open.
	opts    Options
	self    identity
	opened  time.Time
	history *history.History
	stop    func()
	running sync.WaitGroup // the supervisor of the link, and publishPending

	leftovers <-chan struct{} // closed when the last publishPending has delivered all; the supervisor owns it

	Stats     Stats
	delivered position    // of our members in the log of messages
	refused   atomic.Bool // that log has not taken a block of ours; see [link.rehearse]

	// Owned by the loop; others use [Options.Do].
	hub     *hub.Hub // our own members
	link    *link    // the newest one; when it has ended, the node is partitioned
	early   *link    // the next one, while it claims the names of our members; else nil
	members map[*hub.Member]*member
	conns   map[uint64]*member // the same, and those that are joining
	joined  uint64             // number of connections so far
	given   int                // the number in the newest given name

	base    int64                    // the ID of the first line in that log
	former  map[int64]uint64         // where our members were in the logs that it has replaced, by their base
	first   int64                    // that log has dropped all smaller IDs, and perhaps more
	lag     uint64                   // entries that have not been delivered
	pending map[string]*pendingBlock // our own blocks on their way through the log, by ID
	count   uint64                   // of our own blocks so far
	latest  time.Time                // of the entries delivered
	spool   hub.Spool                // their lines

	publishing int                           // bytes in pending
	queue      []*pendingBlock               // our own blocks that wait for room in pending, oldest first
	queued     map[*hub.Member]*pendingBlock // the same, and private ones that wait, by sender

	// Private messages on their way.
	recipients                  map[string]*window // by name, in bytes of text
	shortWhispers, longWhispers window             // to all of them, in bytes of memory
}

// Open joins a cluster, or creates it if this is the first node. The error says what is
// wrong with the options or with NATS.
func Open(ctx context.Context, opts Options) (*Room, error) {
	r := &Room{
		opts:    opts.orDefaults(),
		opened:  time.Now(),
		hub:     hub.New(),
		members: make(map[*hub.Member]*member),
		conns:   make(map[uint64]*member),
		former:  make(map[int64]uint64),
		pending: make(map[string]*pendingBlock),
		queued:  make(map[*hub.Member]*pendingBlock),

		recipients: make(map[string]*window),
	}
	r.longWhispers.limit = r.opts.sending(copies)
	r.shortWhispers.limit = r.longWhispers.limit / 4
	r.self = identity{r.opts.Node, strconv.FormatInt(r.opened.UnixMicro(), 36)}
	r.history = history.New(archive{r}, r.opts.Remember, r.opts.Memory, r.opts.Log)
	r.history.MaxAge = r.opts.Retention.For
	living, stop := context.WithCancelCause(context.Background())
	r.stop = func() { stop(errStopping) }
	defer context.AfterFunc(ctx, r.stop)()
	l, err := r.join(living)
	if err != nil {
		r.stop()
		return nil, fmt.Errorf("NATS at %s: %w", forPeople(opts.URLs), err)
	}
	r.given, _ = l.number() // without it, the names of other nodes are skipped
	r.running.Go(func() { r.supervise(living, l) })
	return r, nil
}

// Disconnect leaves the cluster for good, so that no member waits for NATS any longer.
// Members that are still there can talk to each other. Anybody may call it; it does not
// wait.
func (r *Room) Disconnect() { r.stop() }

// Close leaves the cluster. Every member has left before. The loop must not call it.
func (r *Room) Close() {
	r.stop()
	r.running.Wait()
}

// History returns the public messages of all nodes.
func (r *Room) History() *history.History { return r.history }

// live returns the link to the others, or nil while the node is partitioned.
func (r *Room) live() *link {
	if r.link == nil || r.link.ctx.Err() != nil {
		return nil
	}
	return r.link
}

// Users returns the line that lists the connections of all nodes (P-55), or of this node while
// it is partitioned. It returns nil while our members claim lost names again, because the list
// would lack them. [Room.SettleNames] waits for that.
func (r *Room) Users() []byte {
	switch l := r.live(); {
	case l == nil:
		return r.hub.Users()
	case l.regaining.Load() > 0:
		return nil
	default:
		return l.presence.answer()
	}
}

// SettleNames replies when this node knows every name that any node has answered with (P-84).
// While the node is partitioned, it replies at once. After giveUp, it does not reply.
func (r *Room) SettleNames(reply func()) (giveUp func()) {
	if l := r.live(); l != nil {
		return l.behind(&l.forNames, l.settleUsers, reply)
	}
	reply()
	return func() {}
}

// SettleMessages is [Room.SettleNames] for messages: it replies when this node's members have
// every one that any node has acknowledged.
func (r *Room) SettleMessages(reply func()) (giveUp func()) {
	if l := r.live(); l != nil {
		return l.behind(&l.forMessages, l.settleMessages, reply)
	}
	reply()
	return func() {}
}
