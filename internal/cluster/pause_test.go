package cluster_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/cluster"
)

// A node that has stood still finds NATS as it was, so no request fails. It must still learn who
// has left meanwhile.
//
// Rules: P-11, P-55
func TestNodeThatHasStoodStill(t *testing.T) {
	nats, slept := startNATS(t, t.TempDir(), 0), new(atomic.Bool)
	opts := editing(nats.ClientURL(), func(e *cluster.Entry) bool {
		if !slept.Load() {
			return true
		}
		e.Time = e.Time.Add(2 * time.Minute) // and so tombstones have expired
		return !e.Deleted || e.Key != "ghost"
	})
	opts.Node, opts.Lease, opts.Grace = "sleeper", 3*time.Second, 0
	one, two := open(t, nats, cluster.Options{Node: "one"}), open(t, nats, opts)
	ghost := join(t, one)
	if err := errors.Join(join(t, one).login("amy"), ghost.login("ghost")); err != nil {
		t.Fatal(err)
	}
	usersOf(two)
	slept.Store(true)
	ghost.leave()
	eventually(t, "the ghost is gone", func() bool { return usersOf(two) == "users amy\n" })
}
