package cluster_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/cluster"
	"parley/proto"
)

// NATS has run once with an empty folder, and now has its data again. Members hear each message once,
// also if another node has used the stream meanwhile.
//
// Rules: P-82, X-6
func TestOldStreamComesBack(t *testing.T) {
	first, second := t.TempDir(), t.TempDir()
	nats := startNATS(t, first, 0)
	port := portOf(nats)
	r := open(t, nats, cluster.Options{})
	defer r.Close() // before the last NATS stops
	a := join(t, r)
	r.Inject([]byte("msg bob old\n"))
	a.hears("msg bob old")
	for i, dir := range []string{second, first, second, first} {
		line := fmt.Sprint("msg bob ", i)
		nats.Shutdown()
		nats.WaitForShutdown()
		sayIn(t, dir, line)
		nats = startNATS(t, dir, port)
		a.hears(line)
	}
	eventually(t, "the history is that of the first folder", func() bool {
		return strings.HasPrefix(history(t, r, proto.Page{N: 10}), "history 3\n")
	})
}

// sayIn adds a line to the stream in a folder of NATS.
func sayIn(t *testing.T, dir, line string) {
	t.Helper()
	nats := startNATS(t, dir, 0)
	other := open(t, nats, cluster.Options{Node: "other"})
	other.Inject([]byte(line + "\n"))
	other.Close()
	nats.Shutdown()
	nats.WaitForShutdown()
}

// A node that has started while NATS had an empty folder does not know the old stream.
//
// Rules: P-82
func TestUnknownOldStreamIsNotDelivered(t *testing.T) {
	dir := t.TempDir()
	sayIn(t, dir, "msg bob old")
	nats := startNATS(t, t.TempDir(), 0)
	port := portOf(nats)
	r := open(t, nats, cluster.Options{})
	defer r.Close() // as above
	a := join(t, r)
	nats.Shutdown()
	nats.WaitForShutdown()
	startNATS(t, dir, port)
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
