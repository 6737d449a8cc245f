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
