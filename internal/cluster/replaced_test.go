package cluster_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/cluster"
	"parley/proto"
)

// If the clock of NATS steps forward, all leases expire at once. The other nodes do not wait until
// the next renewal is due.
//
// Rules: P-21
func TestExpiredLeaseIsRenewedAtOnce(t *testing.T) {
	one := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{Lease: time.Hour})
	one.Write(cluster.Entry{Key: one.Self().Lease(), TTL: time.Second})
	eventually(t, "the lease is renewed", func() bool { return one.LeaseLeft(one.Self().Node) == " 1h0m0s" })
}

// NATS has run once with an empty folder, and now has its data again. Members have heard these messages.
//
// Rules: P-81, X-6
func TestOldStreamComesBack(t *testing.T) {
	dir := t.TempDir()
	nats := startNATS(t, dir, 0)
	port := portOf(nats)
	r := open(t, nats, cluster.Options{})
	defer r.Close() // before the last NATS stops
	a := join(t, r)
	r.Inject([]byte("msg bob old\n")) // as from another node
	a.hears("msg bob old")
	old := r.History().Newest()
	restart := func(dir string, isBack func(newest int64) bool) {
		nats.Shutdown()
		nats.WaitForShutdown()
		nats = startNATS(t, dir, port)
		eventually(t, "the node has the other stream", func() bool { settle(r); return isBack(r.History().Newest()) })
	}
	restart(t.TempDir(), func(newest int64) bool { return newest > old })
	replaced := r.History().Newest()
	restart(dir, func(newest int64) bool { return newest < replaced })
	eventually(t, "the history has the old message", func() bool {
		return strings.Contains(history(t, r, proto.Page{N: 10}), "old")
	})
	r.Inject([]byte("msg bob new\n"))
	a.hears("msg bob new")
}

// The clock that has created the lost stream was ahead, so the new one has lower IDs.
//
// Rules
func TestNewStreamWithLowerIDs(t *testing.T) {
	var firstID atomic.Int64
	firstID.Store(time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro())
	opts := cluster.Options{URLs: startNATS(t, t.TempDir(), 0).ClientURL(), Name: "test", Replicas: 1}
	opts.Dial = func(ctx context.Context, _ int64) (cluster.NATS, error) {
		return cluster.Dial(ctx, &opts, firstID.Load())
	}
	r := open(t, nil, opts)
	a := join(t, r)
	a.says("old")
	old := r.History().Newest()
	firstID.Store(1000)
	if err := r.DeleteStream(); err != nil {
		t.Fatal(err)
	}
	r.Interrupt()
	eventually(t, "the new stream has a message", func() bool {
		a.says("ready?")
		id := r.History().Newest()
		return id >= firstID.Load() && id < old
	})
	a.says("first")
	first := r.History().Newest()
	a.says("second")
	if page := history(t, r, proto.Page{N: proto.MaxPage}); strings.Count(page, "second") != 1 || strings.Contains(page, "old") {
		t.Errorf("the newest page is %q", page)
	}
	for id, want := range map[int64]string{first: "history 1\n", old: "history 0 gap\n"} {
		if page := history(t, r, proto.Page{Range: proto.Since, ID: id, N: 10}); !strings.HasPrefix(page, want) {
			t.Errorf("since %d: got %q, want %q", id, page, want)
		}
	}
}
