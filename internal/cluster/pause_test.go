package cluster_test

import (
	"context"
	"errors"
	"strings"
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

// The others delete the names of a node that has stood still. While it claims them again, its list
// of users must not lack the one who asks.
//
// Rules: P-12, P-55
func TestUsersWaitsForLostNames(t *testing.T) {
	nats, slow := startNATS(t, t.TempDir(), 0), &slowClaims{}
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Node: "one", Replicas: 1, Grace: time.Minute}
	opts.Dial = func(ctx context.Context, firstID int64) (_ cluster.NATS, err error) {
		slow.NATS, err = cluster.Dial(ctx, &opts, firstID)
		return slow, err
	}
	one := open(t, nats, opts)
	if err := join(t, one).login("amy"); err != nil {
		t.Fatal(err)
	}
	slow.fences.Store(2)
	one.Write(cluster.Entry{Key: "amy", Deleted: true})
	eventually(t, "there is no list", func() (none bool) {
		one.Do(func() { none = one.Users() == nil })
		return none
	})
	if got := usersOf(one); got != "users amy\n" {
		t.Errorf("got %q", got)
	}
}

// slowClaims refuses claims until a number of fences have passed.
type slowClaims struct {
	cluster.NATS
	fences atomic.Int64
}

func (c *slowClaims) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (uint64, error) {
	if strings.HasPrefix(e.Key, "fence.") {
		c.fences.Add(-1)
	} else if e.Guarded && c.fences.Load() > 0 {
		return 0, errors.New("not yet")
	}
	return c.NATS.Append(ctx, to, e)
}

// If the clock of NATS steps forward, all leases expire at once. The other nodes do not wait until
// the next renewal is due.
//
// Rules: P-21
func TestExpiredLeaseIsRenewedAtOnce(t *testing.T) {
	one := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{Lease: time.Hour})
	one.Write(cluster.Entry{Key: one.Self().Lease(), TTL: time.Second})
	eventually(t, "the lease is renewed", func() bool { return one.LeaseLeft(one.Self().Node) == " 1h0m0s" })
}
