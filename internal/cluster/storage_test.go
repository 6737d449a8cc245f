package cluster_test

import (
	"strings"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"parley/internal/cluster"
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
