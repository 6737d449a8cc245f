package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"parley/internal/cluster"
	"parley/proto"
)

// NATS allows a limited number of consumers, and nodes need them to follow the log. So clients
// that leave during a query must not leave any behind.
func TestCancelledQueriesLeaveNoConsumers(t *testing.T) {
	one := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{Remember: 1})
	a := join(t, one)
	for range 100 {
		a.says("hello")
	}
	for wait := 100 * time.Microsecond; wait < 100*time.Millisecond; wait += wait / 4 {
		ctx, cancel := context.WithTimeout(t.Context(), wait)
		_, _ = one.History().Page(ctx, proto.MaxBlock, proto.Page{N: 100}, one.History().Newest())
		cancel()
	}
	if n := one.Consumers(); n > 2 { // the node's own, and perhaps one that it has replaced
		t.Errorf("%d consumers", n)
	}
}

// A session ends only after its query. So that must not wait for the library's timeout.
//
// Rules: P-11, X-10
func TestCancelledReadWaitsForNothing(t *testing.T) {
	wire := newCable(t, startNATS(t, t.TempDir(), 0))
	one := open(t, nil, cluster.Options{URLs: wire.url()})
	wire.frozen.Lock()
	defer wire.frozen.Unlock()
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, cancel)
	if _, err := one.ReadMessages(ctx, 1); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// A query holds one of few places. So it must not spend a round trip on cleaning up.
func TestReadDoesNotWaitForItsCleanup(t *testing.T) {
	wire := newCable(t, startNATS(t, t.TempDir(), 0))
	one := open(t, nil, cluster.Options{URLs: wire.url()})
	join(t, one).says("hello")
	wire.curt.Store(true)
	eventually(t, "a read ends before the library gives up on the deletion", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		entries, err := one.ReadMessages(ctx, 1)
		return err == nil && len(entries) == 1
	})
}

// Each read costs round trips, so short messages come in few reads.
func TestPageOfShortMessagesTakesFewReads(t *testing.T) {
	nats, reads := startNATS(t, t.TempDir(), 0), new(atomic.Int64)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Remember: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return counting{conn, reads}, err
	}
	one := open(t, nats, opts)
	a := join(t, one)
	for range 600 {
		a.says("hello")
	}
	for _, page := range []proto.Page{{N: 1000}, {Range: proto.Since, ID: 1, N: 1000}} {
		reads.Store(0)
		if got := history(t, one, page); !strings.HasPrefix(got, "history 600") || reads.Load() > 2 {
			t.Errorf("%+v: %d reads for %.20q", page, reads.Load(), got)
		}
	}
}

// counting is NATS that counts its successful reads.
type counting struct {
	cluster.NATS
	reads *atomic.Int64
}

func (n counting) Read(ctx context.Context, from uint64, count int) ([]cluster.Entry, error) {
	entries, err := n.NATS.Read(ctx, from, count)
	if err == nil {
		n.reads.Add(1)
	}
	return entries, err
}

// A query reads little more than its answer, because answers to senders wait behind that.
func TestPageReadsLittle(t *testing.T) {
	const size, more = 16_000, 30
	nats := startNATS(t, t.TempDir(), 0)
	one := open(t, nats, cluster.Options{Remember: 1})
	a := join(t, one)
	var ids []int64
	for range 300 {
		a.says(strings.Repeat("x", size))
		ids = append(ids, one.History().Newest())
	}
	for n, lines := range map[int]int64{1: 1, 1000: proto.MaxBlock / size} {
		for _, page := range []proto.Page{{Range: proto.Before, ID: ids[200], N: n}, {Range: proto.Since, ID: ids[200], N: n}} {
			before := sentBy(t, nats)
			got := history(t, one, page)
			if read := sentBy(t, nats) - before; read > (lines+min(14*lines, more))*size || !strings.HasPrefix(got, fmt.Sprintln("history", lines)) {
				t.Errorf("%+v: %d bytes for %.20q", page, read, got)
			}
			before = sentBy(t, nats)
			short, err := one.History().Page(t.Context(), size, page, one.History().Newest())
			if read := sentBy(t, nats) - before; err != nil || read > 2*more*size || !strings.HasPrefix(string(short), "history 1\n") {
				t.Errorf("%+v with little room: %d bytes for %.20q, %v", page, read, short, err)
			}
		}
	}
}

// The size of the next blocks is only a guess. A wrong one must not make a query read the same
// blocks again and again.
func TestPageAfterLongMessagesReadsLittle(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	one := open(t, nats, cluster.Options{Remember: 1})
	a := join(t, one)
	for i := range 180 {
		a.says(strings.Repeat("x", map[bool]int{true: 60_000, false: 10}[i < 130]))
	}
	for _, page := range []proto.Page{{N: 1000}, {Range: proto.Before, ID: one.History().Newest(), N: 1000}} {
		before := sentBy(t, nats)
		got := history(t, one, page)
		if read := sentBy(t, nats) - before; read > 3*proto.MaxBlock || len(got) < proto.MaxBlock-60_100 {
			t.Errorf("%+v: %d bytes for %.20q", page, read, got)
		}
	}
}

func sentBy(t *testing.T, nats *natsserver.Server) int64 {
	t.Helper()
	stats, err := nats.Varz(nil)
	if err != nil {
		t.Fatal(err)
	}
	return stats.OutBytes
}

// Long messages arrive in pieces, so that other answers can pass. A page still has all that fit,
// without a hole.
//
// Rules: X-6
func TestLongMessagesAreReadInPieces(t *testing.T) {
	one := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{Remember: 1})
	a := join(t, one)
	for i := range 100 {
		a.says(fmt.Sprintf("<%d>%s", i, strings.Repeat("x", 45_000)))
	}
	if entries, err := one.ReadMessages(t.Context(), 100); err != nil || len(entries) == 0 || len(entries) > 6 {
		t.Errorf("one read has %d entries: %v", len(entries), err)
	}
	for first, page := range map[int]proto.Page{0: {Range: proto.Since, ID: 1, N: 100}, 77: {N: 100}} {
		lines := strings.Split(history(t, one, page), "\n")
		for i := range 23 {
			if len(lines) != 25 || !strings.Contains(lines[1+i], fmt.Sprintf("<%d>", first+i)) {
				t.Fatalf("%+v: %d lines: %.70q", page, len(lines), lines)
			}
		}
	}
}

// NATS does not repeat an entry that was lost on its way, for example between two of its servers.
//
// Rules: X-7
func TestLostEntryIsReadAgain(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	cable := newCable(t, nats)
	one := open(t, nats, cluster.Options{Remember: 1, URLs: cable.url()})
	a := join(t, one)
	for i := range 30 { // more than one read, or the library would notice by their number
		a.says(fmt.Sprintf("<%d>%s", i, strings.Repeat("x", 45_000)))
	}
	eventually(t, "a read loses an entry", func() bool { // the log of names has entries too
		retries := one.Stats.Retries.Load()
		cable.losing.Store(true)
		if got := history(t, one, proto.Page{Range: proto.Since, ID: 1, N: 30}); !strings.Contains(got, "<0>") {
			t.Fatalf("got %.80q", got)
		}
		return one.Stats.Retries.Load() > retries
	})
}

// Clients take an empty block for the start of the history, so a partitioned node refuses instead.
//
// Rules: X-6
func TestOlderMessagesWhilePartitioned(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	one := open(t, nats, cluster.Options{Remember: 1, Grace: 100 * time.Millisecond})
	a := join(t, one)
	a.says("only in NATS")
	a.says("in memory")
	newest := one.History().Newest()
	nats.Shutdown()
	eventually(t, "the node is partitioned", func() bool { return one.Partitioned() != nil })
	for _, page := range []proto.Page{{N: 10}, {Range: proto.Before, ID: newest + 1, N: 10}} {
		if got := history(t, one, page); !strings.HasPrefix(got, "history 1\n") {
			t.Errorf("%+v: got %q", page, got)
		}
	}
	if got, err := one.History().Page(t.Context(), proto.MaxBlock, proto.Page{Range: proto.Before, ID: newest, N: 10}, newest); err == nil {
		t.Errorf("got %q", got)
	}
}

// Each page begins with such a query, and a class opens the page at once. A log is short while it is
// young, and when its retention has dropped the rest.
func TestShortHistoryIsNotReadFromNATS(t *testing.T) {
	const queries = 50
	for _, said := range []int{2, 5} {
		nats := startNATS(t, t.TempDir(), 0)
		var opts cluster.Options
		opts.Retention.Lines = 2
		a := join(t, open(t, nats, opts))
		for range said {
			a.says("hello")
		}
		later := open(t, nats, opts)
		requests := func() int64 {
			stats, err := nats.Varz(nil)
			if err != nil {
				t.Fatal(err)
			}
			return stats.InMsgs
		}
		before := requests()
		for range queries {
			if got := history(t, later, proto.Page{N: 100}); !strings.HasPrefix(got, "history 2\n") {
				t.Fatalf("got %q", got)
			}
		}
		if n := requests() - before; n >= 2*queries { // one is the fence of P-84
			t.Errorf("after %d messages: %d requests to NATS for %d queries", said, n, queries)
		}
	}
}

// A node that keeps running forgets old messages too.
func TestRetentionAppliesToMemory(t *testing.T) {
	var opts cluster.Options
	opts.Retention.For = time.Second
	one := open(t, startNATS(t, t.TempDir(), 0), opts)
	join(t, one).says("secret")
	eventually(t, "the message is gone", func() bool { return history(t, one, proto.Page{N: 10}) == "history 0\n" })
	if got := history(t, one, proto.Page{Range: proto.Since, ID: one.History().Newest() - 1, N: 10}); got != "history 0 gap\n" {
		t.Errorf("got %q", got)
	}
	if got := history(t, one, proto.Page{Range: proto.Since, ID: one.History().Newest(), N: 10}); got != "history 0\n" {
		t.Errorf("a client that has seen all got %q", got)
	}
}

// After NATS has lost many messages, all blocks that a new node fetches may be empty.
//
// Rules: X-5
func TestHistoryBehindEmptyBlocks(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	one := open(t, nats, cluster.Options{Node: "one"})
	join(t, one).says("before the loss")
	one.Inject(nil)
	two := open(t, nats, cluster.Options{Node: "two", Remember: 1})
	if got := history(t, two, proto.Page{N: 10}); !strings.Contains(got, "before the loss") {
		t.Errorf("got %q", got)
	}
}

// lagging is NATS in which a replica without messages gives the next answer of one kind.
type lagging struct {
	cluster.NATS
	read, extent *atomic.Bool
}

func (n lagging) Read(ctx context.Context, from uint64, count int) ([]cluster.Entry, error) {
	if n.read.Swap(false) {
		return nil, nil
	}
	return n.NATS.Read(ctx, from, count)
}

func (n lagging) Extent(ctx context.Context) (cluster.Extent, error) {
	if n.extent.Swap(false) {
		return emptyReplica{n.NATS}.Extent(ctx)
	}
	return n.NATS.Extent(ctx)
}

// Rules: X-7
func TestLaggingReplicaHidesNoHistory(t *testing.T) {
	nats, read, extent := startNATS(t, t.TempDir(), 0), new(atomic.Bool), new(atomic.Bool)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Remember: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return lagging{conn, read, extent}, err
	}
	one := open(t, nats, opts)
	a := join(t, one)
	a.says("only in NATS")
	a.says("in memory")
	for kind, lags := range map[string]*atomic.Bool{"read": read, "extent": extent} {
		lags.Store(true)
		if got := history(t, one, proto.Page{N: 10}); !strings.Contains(got, "only in NATS") {
			t.Errorf("%s: got %q", kind, got)
		}
	}
}
