package cluster_test

import (
	"strings"
	"testing"

	"parley/internal/cluster"
	"parley/proto"
)

// Retention has made the log short, so it no longer begins with its first ID.
func TestShortHistoryIsNotReadFromNATS(t *testing.T) {
	const queries = 50
	nats := startNATS(t, t.TempDir(), 0)
	var opts cluster.Options
	opts.Retention.Lines = 2
	a := join(t, open(t, nats, opts))
	for range 5 {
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
		t.Errorf("%d requests to NATS for %d queries", n, queries)
	}
}
