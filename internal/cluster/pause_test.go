package cluster_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/cluster"
)

// sleeper is NATS for a node that has stood still for minutes, once slept is set. Entries are that
// much newer, and their tombstones have expired.
type sleeper struct {
	cluster.NATS
	slept *atomic.Bool
}

func (s sleeper) Follow(ctx context.Context, from cluster.Log, sequence uint64) (<-chan cluster.Entry, error) {
	all, err := s.NATS.Follow(ctx, from, sequence)
	if err != nil {
		return nil, err
	}
	left := make(chan cluster.Entry)
	go func() {
		defer close(left)
		for e := range all {
			if s.slept.Load() {
				e.Time = e.Time.Add(2 * time.Minute)
			}
			if !s.slept.Load() || !e.Deleted || e.Key != "ghost" {
				left <- e
			}
		}
	}()
	return left, nil
}

// A node that has stood still finds NATS as it was, so no request fails. It must still learn who
// has left meanwhile.
//
// Rules: P-11, P-55
func TestNodeThatHasStoodStill(t *testing.T) {
	nats, slept := startNATS(t, t.TempDir(), 0), new(atomic.Bool)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Node: "sleeper", Replicas: 1, Lease: 3 * time.Second}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return sleeper{conn, slept}, err
	}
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
