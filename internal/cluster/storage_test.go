package cluster_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"parley/internal/cluster"
	"parley/internal/hub"
	"parley/proto"
)

// Users send more than NATS can store. The oldest messages go, and the cluster continues.
//
// Rules: X-7
func TestMessagesDoNotFillNATS(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	limits := natsserver.JetStreamAccountLimits{MaxMemory: -1, MaxStore: 4 << 20, MaxStreams: -1, MaxConsumers: -1}
	if err := nats.GlobalAccount().UpdateJetStreamLimits(map[string]natsserver.JetStreamAccountLimits{"": limits}); err != nil {
		t.Fatal(err)
	}
	open(t, nats, cluster.Options{Node: "old", Storage: 4 << 20}).Close() // the node that starts last decides
	one := open(t, nats, cluster.Options{Node: "one", Storage: 1 << 20, Remember: 1})
	a := join(t, one)
	a.says("first")
	first := one.History().Newest()
	for range 100 {
		a.says(strings.Repeat("x", 48_000))
	}
	if err := one.Partitioned(); err != nil {
		t.Fatal(err)
	}
	if page := history(t, one, proto.Page{Range: proto.Since, ID: first, N: 1}); !strings.HasPrefix(page, "history 1 gap\n") {
		t.Errorf("got %.40q", page)
	}
	_, err := cluster.Open(t.Context(), cluster.Options{URLs: nats.ClientURL(), Name: "test", Storage: 8 << 20})
	if err == nil || !strings.Contains(err.Error(), "lower --cluster-storage") {
		t.Errorf("more than NATS has: %v", err)
	}
}

// NATS refuses a stream that remembers the IDs of blocks for longer than the blocks.
func TestShortRetention(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	var opts cluster.Options
	for _, opts.Retention.For = range []time.Duration{40 * time.Second, 30 * time.Second} {
		open(t, nats, opts).Close()
	}
}

// laggard follows the log of messages only when the test allows it.
type laggard struct {
	cluster.NATS
	allowed <-chan struct{}
}

func (l laggard) Follow(ctx context.Context, from cluster.Log, sequence uint64) (<-chan cluster.Entry, error) {
	if from == cluster.Messages {
		<-l.allowed
	}
	return l.NATS.Follow(ctx, from, sequence)
}

// The log drops a message before the node of its sender has read it. The sender still gets an
// answer, whether or not another message follows.
//
// Rules: P-43
func TestStreamDropsWhileBehind(t *testing.T) {
	t.Run("replaced", func(t *testing.T) { streamDropsWhileBehind(t, func(e *ear) { e.says("second") }) })
	t.Run("deleted", func(t *testing.T) { streamDropsWhileBehind(t, func(e *ear) { e.room.Delete(1) }) })
}

func streamDropsWhileBehind(t *testing.T, drop func(*ear)) {
	t.Parallel()
	nats := startNATS(t, t.TempDir(), 0)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1}
	opts.Retention.Lines = 1
	quick := join(t, open(t, nats, opts))
	held, allow := context.WithCancel(t.Context())
	defer allow()
	opts.Log = slog.New(slog.DiscardHandler)
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return laggard{conn, held.Done()}, err
	}
	slow := open(t, nats, opts)
	sender, answered := join(t, slow), new(atomic.Bool)
	slow.Do(func() {
		slow.Publish(sender.in, hub.NewBlock([]byte("msg amy first\n"), 1), func(int) { answered.Store(true) })
	})
	quick.hears("msg amy first")
	drop(quick)
	allow()
	eventually(t, "the sender has an answer", answered.Load)
}

// A node that is behind leaves the backlog in NATS.
//
// Rules: P-74
func TestBacklogStaysInNATS(t *testing.T) {
	const size, ahead = 16_000, 10
	nats := startNATS(t, t.TempDir(), 0)
	one := open(t, nats, cluster.Options{MaxBlock: size, ReadAhead: ahead * size})
	a := join(t, one)
	for range 10 * ahead {
		a.says(strings.Repeat("x", size))
	}
	before, _ := nats.Varz(nil)
	entries, err := one.FollowMessages(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "the node has read ahead", func() bool { return len(entries) == min(cap(entries), 10*ahead) })
	settle(one)
	if after, _ := nats.Varz(nil); after.OutBytes-before.OutBytes > 2*ahead*size {
		t.Errorf("NATS has sent %d bytes", after.OutBytes-before.OutBytes)
	}
}

// timeWarp gives the first entry of the log of messages a time in 2040.
type timeWarp struct{ cluster.NATS }

func (w timeWarp) Follow(ctx context.Context, from cluster.Log, sequence uint64) (<-chan cluster.Entry, error) {
	entries, err := w.NATS.Follow(ctx, from, sequence)
	if err != nil || from != cluster.Messages {
		return entries, err
	}
	warped := make(chan cluster.Entry, 10)
	go func() {
		defer close(warped)
		for e := range entries {
			if e.Sequence == 1 {
				e.Time = time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC)
			}
			warped <- e
		}
	}()
	return warped, nil
}

// If the clock of NATS was once far ahead, later messages still get their own times.
//
// Rules: X-2
func TestStreamFromTheFuture(t *testing.T) {
	opts := cluster.Options{URLs: startNATS(t, t.TempDir(), 0).ClientURL(), Name: "test", Replicas: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return timeWarp{conn}, err
	}
	r := open(t, nil, opts)
	a := join(t, r)
	a.says("first")
	a.says("second")
	if page := history(t, r, proto.Page{N: 2}); strings.Count(page, " 2040-") != 1 {
		t.Errorf("got %q", page)
	}
}

// A stream that another node has created again may already be as long as the lost one.
//
// Rules: P-21, X-2
func TestReplacedStreamsAreNotFollowed(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	port := portOf(nats)
	opts := &cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Log: slog.New(slog.DiscardHandler)}
	old, err := cluster.Dial(t.Context(), opts, 1000)
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	nats.Shutdown()
	nats.WaitForShutdown()
	open(t, startNATS(t, t.TempDir(), port), cluster.Options{})
	for _, log := range []cluster.Log{cluster.Names, cluster.Messages} {
		eventually(t, "the log is lost", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := old.Follow(ctx, log, 1)
			return errors.Is(err, cluster.ErrLost)
		})
	}
}

// Only a node that starts sets the limits. Otherwise a short partition would undo a newer setting, and
// delete messages.
func TestReturningNodeKeepsLimits(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	var opts cluster.Options
	opts.Retention.Lines = 2
	old := open(t, nats, opts)
	opts.Retention.Lines = 100
	newer := open(t, nats, opts)
	a := join(t, newer)
	for range 10 {
		a.says("hello")
	}
	old.Interrupt()
	eventually(t, "the node is back", func() bool { return old.Partitioned() == nil })
	if entries, err := newer.ReadMessages(t.Context(), 100); len(entries) != 10 {
		t.Errorf("%d messages are left: %v", len(entries), err)
	}
}

// choked is NATS whose log of messages takes nothing while it is broken.
type choked struct {
	cluster.NATS
	broken  *atomic.Bool
	refused *atomic.Int32
}

func (c choked) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (uint64, error) {
	if to == cluster.Messages && c.broken.Load() {
		c.refused.Add(1)
		return 0, cluster.ErrLost // unlike a timeout, it ends the link at once
	}
	return c.NATS.Append(ctx, to, e)
}

// After a full disk, NATS may take names but no messages. If the node came back, each message would
// wait for the next partition, and the node would look healthy in between.
func TestPartitionLastsWhileMessagesAreRefused(t *testing.T) {
	nats, broken, refused := startNATS(t, t.TempDir(), 0), new(atomic.Bool), new(atomic.Int32)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return choked{conn, broken, refused}, err
	}
	one := open(t, nats, opts)
	a := join(t, one)
	broken.Store(true)
	a.says("refused")
	eventually(t, "the node tries again", func() bool { return refused.Load() > 2 || one.Partitioned() == nil })
	if one.Partitioned() == nil {
		t.Error("the partition has ended")
	}
	broken.Store(false)
	eventually(t, "the node is back", func() bool { return one.Partitioned() == nil })
}

// A node does not wait for a deleted stream as long as for a busy NATS.
func TestDeletedStreamIsNoticed(t *testing.T) {
	r := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{Grace: 100 * time.Millisecond})
	if err := r.DeleteStream(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "it has a new stream", func() bool { return r.Stats.Partitions.Load() > 0 && r.Partitioned() == nil })
	if retries := r.Stats.Retries.Load(); retries > 20 {
		t.Errorf("it has repeated %d requests", retries)
	}
}

// emptyReplica reports the extent as a server does that has restarted without its data.
type emptyReplica struct{ cluster.NATS }

func (n emptyReplica) Extent(ctx context.Context) (cluster.Extent, error) {
	has, err := n.NATS.Extent(ctx)
	return cluster.Extent{FirstID: has.FirstID}, err
}

// Each entry that a node adds for a lost one counts for retention.
//
// Rules: X-4
func TestEmptyReplicaDisplacesNoHistory(t *testing.T) {
	const said = 20
	nats := startNATS(t, t.TempDir(), 0)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return emptyReplica{conn}, err
	}
	one := open(t, nats, opts)
	a := join(t, one)
	for range said {
		a.says("hello")
	}
	one.Interrupt()
	eventually(t, "the node has joined again", func() bool { return one.Partitioned() == nil })
	if added := one.Stats.Heard.Load() - said; added > 2 { // one asks for the sequence, and one may be a rehearsal
		t.Errorf("it has added %d entries", added)
	}
}

// congested is NATS whose acknowledgements of messages all come too late.
type congested struct {
	cluster.NATS
	sent *atomic.Int32
}

func (c congested) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (uint64, error) {
	sequence, err := c.NATS.Append(ctx, to, e)
	if to == cluster.Messages {
		if strings.Contains(string(e.Value), "first") {
			c.sent.Add(1)
		}
		return 0, context.DeadlineExceeded
	}
	return sequence, err
}

// On a slow link, repeats delay each other's acknowledgements until the node is partitioned.
func TestDeliveredBlockIsNotRepeated(t *testing.T) {
	nats, sent := startNATS(t, t.TempDir(), 0), new(atomic.Int32)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return congested{conn, sent}, err
	}
	one := open(t, nats, opts)
	join(t, one).says("first")
	most, retries := sent.Load()+1, one.Stats.Retries.Load() // one may be on its way
	go one.TryInject()
	eventually(t, "a later entry has been repeated often", func() bool { return one.Stats.Retries.Load() > retries+6 })
	if sent.Load() > most {
		t.Errorf("it was sent %d times", sent.Load())
	}
}
