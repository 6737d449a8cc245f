package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Partitioned returns why the node is partitioned from the others, or nil. The loop must not
// call this, Others or Lag.
func (r *Room) Partitioned() (why error) {
	r.opts.Do(func() { why = context.Cause(r.link.ctx) })
	return why
}

// Others returns the number of other nodes and of their connections, as far as this node is
// connected to them.
func (r *Room) Others() (nodes, users int) {
	r.opts.Do(func() {
		if l := r.live(); l != nil {
			nodes, users = len(l.presence.leases)-1, l.presence.elsewhere()
		}
	})
	return nodes, users
}

// Lag returns the number of blocks that NATS has and this node has not delivered yet, as of
// the node's latest fetch.
func (r *Room) Lag() (blocks uint64) {
	r.opts.Do(func() { blocks = r.lag })
	return blocks
}

// Report describes a cluster from outside.
type Report struct {
	Cluster string
	NATS    string                // the version of the server that was asked
	Stream  *jetstream.StreamInfo // of the log of messages
	Users   int                   // names of nodes that have a lease
	Nodes   []*NodeStatus         // those nodes, by name
}

// NodeStatus describes one node. The node itself reports the fields in JSON.
type NodeStatus struct {
	Node     string    `json:"-"`
	Started  time.Time `json:"-"`
	Answered bool      `json:"-"`      // if not, Users comes from the log of names
	Users    int       `json:"users"`  // its own connections
	Newest   uint64    `json:"newest"` // the sequence of the newest block that its members have
	NATS     string    `json:"nats"`   // the NATS server it is connected to
}

// tell answers the question for this node's status.
func (l *link) tell(string) (answer string) {
	r := l.room
	own := NodeStatus{Newest: r.delivered.now(), NATS: l.nats.Server()}
	r.opts.Do(func() { own.Users = len(r.members) })
	status, _ := json.Marshal(own) // it can be encoded
	return string(status)
}

var errSilent = errors.New("NATS does not deliver it")

// statusTime is how long nodes have to answer.
const statusTime = time.Second

// Inspect looks at a cluster from outside, for operators.
func Inspect(ctx context.Context, opts Options) (*Report, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTime) // NATS may hang
	defer cancel()
	opts = opts.orDefaults()
	n := &remote{opts: &opts}
	if err := n.connect(ctx); err != nil {
		return nil, fmt.Errorf("NATS at %s: %w", forPeople(opts.URLs), err)
	}
	defer n.Close()
	if err := n.find(ctx); err != nil {
		return nil, err
	}
	present, err := n.present(ctx)
	for errors.Is(err, errSilent) && ctx.Err() == nil { // NATS servers can lose the first request to a new consumer
		present, err = n.present(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("the stream %s: %w", opts.stream(Names), err)
	}
	report := &Report{Cluster: opts.Name, NATS: n.conn.ConnectedServerVersion(), Stream: n.streams[Messages].CachedInfo()}
	var asking sync.WaitGroup
	for id := range present.leases {
		node := &NodeStatus{Node: id.Node, Started: id.started(), Users: len(present.conns[id])}
		report.Nodes = append(report.Nodes, node)
		asking.Go(func() { n.ask(ctx, id, node) })
	}
	asking.Wait()
	for _, node := range report.Nodes {
		report.Users += node.Users
	}
	slices.SortFunc(report.Nodes, func(a, b *NodeStatus) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), a.Started.Compare(b.Started))
	})
	return report, nil
}

// find looks up both logs, without creating them.
func (n *remote) find(ctx context.Context) (err error) {
	for log := range n.streams {
		name := n.opts.stream(Log(log))
		n.streams[log], err = n.js.Stream(ctx, name)
		switch {
		case errors.Is(err, jetstream.ErrStreamNotFound):
			return fmt.Errorf("there is no cluster called %q: no node of it has ever been started", n.opts.Name)
		case errors.Is(err, nats.ErrNoResponders):
			return fmt.Errorf("NATS at %s: %w", forPeople(n.opts.URLs), errNoJetStream)
		case err != nil:
			return fmt.Errorf("the stream %s: %w", name, err)
		}
	}
	return nil
}

// present reads the log of names.
func (n *remote) present(ctx context.Context) (*presence, error) {
	present := newPresence(identity{})
	delete(present.leases, present.self) // we are not a node
	if n.streams[Names].CachedInfo().State.Msgs == 0 {
		return present, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	entries, err := n.Follow(ctx, Names, 0)
	if err != nil {
		return nil, err
	}
	for e := range entries {
		present.apply(e)
		if e.Pending == 0 {
			return present, nil
		}
	}
	return nil, errSilent
}

// ask adds to a node's status what the node answers.
func (n *remote) ask(ctx context.Context, id identity, status *NodeStatus) {
	ctx, cancel := context.WithTimeout(ctx, statusTime)
	defer cancel()
	answer, err := n.Request(ctx, id.status(), "")
	status.Answered = err == nil && json.Unmarshal([]byte(answer), status) == nil
}
