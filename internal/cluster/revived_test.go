package cluster_test

import (
	"context"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/cluster"
)

// edited is NATS whose entries pass through edit, which may drop them.
type edited struct {
	cluster.NATS
	edit func(*cluster.Entry) (keep bool)
}

func (n edited) Follow(ctx context.Context, from cluster.Log, sequence uint64) (<-chan cluster.Entry, error) {
	all, err := n.NATS.Follow(ctx, from, sequence)
	if err != nil {
		return nil, err
	}
	left := make(chan cluster.Entry)
	go func() {
		defer close(left)
		for e := range all {
			if n.edit(&e) {
				left <- e
			}
		}
	}()
	return left, nil
}

func editing(url string, edit func(*cluster.Entry) bool) cluster.Options {
	opts := cluster.Options{URLs: url, Name: "test", Node: "one", Replicas: 1, Lease: 2 * time.Second, Grace: time.Minute}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return edited{conn, edit}, err
	}
	return opts
}

// After a crash, NATS may have the lease of a node that died long ago, and never deletes it.
//
// Rules: P-11, P-55
func TestRevivedLease(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	one := open(t, nats, editing(nats.ClientURL(), func(e *cluster.Entry) bool {
		if e.Key == there.Lease() {
			e.Time = e.Time.Add(-time.Hour)
		}
		return true
	}))
	one.Write(cluster.Entry{Key: there.Lease()})
	one.Write(cluster.Entry{Key: "ghost", Value: cluster.HolderOf(there, 1, 0).Encode()})
	eventually(t, "the ghost is gone", func() bool { return usersOf(one) == "users\n" })
	two := open(t, nats, cluster.Options{Node: "two"})
	eventually(t, "the lease is gone", func() bool { return two.LeaseLeft(there.Node) == "PURGE 1m0s" })
}

// After a crash, NATS may have a name whose deletion this node has seen. Later nodes would believe it.
//
// Rules: P-11, P-55
func TestRevivedName(t *testing.T) {
	dir := t.TempDir()
	nats := startNATS(t, dir, 0)
	hidden := make(chan struct{}, 1)
	one := open(t, nats, editing(nats.ClientURL(), func(e *cluster.Entry) bool {
		if e.Key == "ghost" && len(hidden) == 0 {
			hidden <- struct{}{}
			return false
		}
		return true
	}))
	defer one.Close() // before the second NATS stops
	if err := join(t, one).login("amy"); err != nil {
		t.Fatal(err)
	}
	one.Write(cluster.Entry{Key: "ghost", Value: cluster.HolderOf(one.Self(), 7, 0).Encode()})
	usersOf(one)
	port := portOf(nats)
	nats.Shutdown()
	nats.WaitForShutdown()
	two := open(t, startNATS(t, dir, port), cluster.Options{Node: "two"})
	eventually(t, "the ghost is gone", func() bool { return usersOf(two) == "users amy\n" })
}

// Only the replica that a new node follows may have a revived name.
//
// Rules: P-11, P-55
func TestNameRevivedOnOneReplica(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	two := open(t, nats, cluster.Options{Node: "two"})
	if err := join(t, two).login("amy"); err != nil {
		t.Fatal(err)
	}
	two.Write(cluster.Entry{Key: "disguise"})
	opts := editing(nats.ClientURL(), func(e *cluster.Entry) bool {
		if e.Key == "disguise" {
			e.Key, e.Value = "ghost", cluster.HolderOf(two.Self(), 7, 0).Encode()
		}
		return true
	})
	opts.Replicas = 3 // its Dial still asks for one
	one := open(t, nats, opts)
	eventually(t, "the ghost is gone", func() bool { return usersOf(one) == "users amy\n" })
}

// returning is NATS in which the node there comes back just before its first name is deleted.
type returning struct{ cluster.NATS }

func (n returning) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (uint64, error) {
	if e.Key == "first" && e.Deleted {
		if _, err := n.NATS.Append(ctx, to, cluster.Entry{Key: there.Lease()}); err != nil {
			return 0, err
		}
	}
	return n.NATS.Append(ctx, to, e)
}

// Deleting thousands of names takes long. If their node comes back meanwhile, it keeps the rest.
//
// Rules: P-55
func TestNodeComesBackInTime(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Node: "one", Replicas: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return returning{conn}, err
	}
	one, dead := open(t, nats, opts), cluster.Identity{Node: "zombie", Start: "1"}
	one.Write(cluster.Entry{Key: "first", Value: cluster.HolderOf(there, 1, 0).Encode()})
	one.Write(cluster.Entry{Key: "second", Value: cluster.HolderOf(there, 2, 0).Encode()})
	one.Write(cluster.Entry{Key: "last", Value: cluster.HolderOf(dead, 1, 0).Encode()})
	one.Write(cluster.Entry{Key: there.Lease(), Deleted: true})
	eventually(t, "the last name is deleted", func() bool { return !one.Stores("last") })
	if users := usersOf(one); users != "users second\n" {
		t.Errorf("got %q", users)
	}
}

// The clock of NATS may step back, or its next leader may have another one.
//
// Rules: P-22, P-55
func TestClockOfNATSStepsBack(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	var stepped bool
	var renewals atomic.Int32
	one := open(t, nats, editing(nats.ClientURL(), func(e *cluster.Entry) bool {
		if stepped = stepped || e.Key == there.Lease(); stepped {
			e.Time = e.Time.Add(-time.Minute)
			if isLeaseOfOne(e) {
				renewals.Add(1)
			}
		}
		return true
	}))
	one.Write(cluster.Entry{Key: there.Lease()})
	one.Write(cluster.Entry{Key: "amy", Value: cluster.HolderOf(there, 1, 0).Encode()})
	eventually(t, "the node renews its lease", func() bool { return renewals.Load() > 1 })
	if users := usersOf(one); users != "users amy\n" {
		t.Errorf("got %q", users)
	}
}

// After a power cut, NATS may start with a clock that is behind the last lease of a dead node.
//
// Rules: P-11, P-55
func TestLeaseFromTheFuture(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	var skipped time.Duration // so that the test need not wait
	one := open(t, nats, editing(nats.ClientURL(), func(e *cluster.Entry) bool {
		if e.Key == there.Lease() {
			e.Time = e.Time.Add(24 * time.Hour)
		} else if isLeaseOfOne(e) {
			skipped += 20 * time.Second
			e.Time = e.Time.Add(skipped)
		}
		return true
	}))
	one.Write(cluster.Entry{Key: there.Lease()})
	one.Write(cluster.Entry{Key: "ghost", Value: cluster.HolderOf(there, 1, 0).Encode()})
	eventually(t, "the ghost is gone", func() bool { return usersOf(one) == "users\n" })
}

func isLeaseOfOne(e *cluster.Entry) bool {
	return strings.HasPrefix(e.Key, strings.TrimSuffix(cluster.Identity{Node: "one"}.Lease(), "."))
}

// After a power cut, NATS may lack a name that this node has seen. New entries can hide the gap.
//
// Rules: P-11, P-55
func TestNameThatNATSHasLost(t *testing.T) {
	dir := t.TempDir()
	nats := startNATS(t, dir, 0)
	var seen atomic.Bool
	one := open(t, nats, editing(nats.ClientURL(), func(e *cluster.Entry) bool {
		if e.Key == "disguise" && !seen.Swap(true) {
			e.Key, e.Value = "ghost", cluster.HolderOf(there, 7, 0).Encode()
		}
		return true
	}))
	defer one.Close() // before the second NATS stops
	one.Write(cluster.Entry{Key: there.Lease()})
	one.Write(cluster.Entry{Key: "disguise"})
	if users := usersOf(one); users != "users ghost\n" {
		t.Fatalf("got %q", users)
	}
	port := portOf(nats)
	nats.Shutdown()
	nats.WaitForShutdown()
	startNATS(t, dir, port)
	eventually(t, "the node joins again", func() bool { return one.Stats.Partitions.Load() > 0 })
}

// scripted is NATS whose scans of the names bring only these entries, once they are set.
type scripted struct {
	cluster.NATS
	scan    atomic.Pointer[[]cluster.Entry]
	lookups atomic.Int32 // of the name amy
}

func (n *scripted) Follow(ctx context.Context, from cluster.Log, sequence uint64) (<-chan cluster.Entry, error) {
	scan := n.scan.Load()
	if scan == nil || sequence > 0 {
		return n.NATS.Follow(ctx, from, sequence)
	}
	entries := make(chan cluster.Entry, len(*scan))
	defer close(entries)
	for _, e := range *scan {
		entries <- e
	}
	return entries, nil
}

func (n *scripted) Newest(ctx context.Context, in cluster.Log, key string) (cluster.Entry, error) {
	if key == "amy" {
		n.lookups.Add(1)
	}
	return n.NATS.Newest(ctx, in, key)
}

// A scan that breaks off says nothing about the other names. On a link that often breaks, the
// lookups of thousands would pile up.
//
// Rules: P-11, P-73
func TestAuditLooksUpOnlyDoubtfulNames(t *testing.T) {
	nats := new(scripted)
	opts := cluster.Options{URLs: startNATS(t, t.TempDir(), 0).ClientURL(), Name: "test", Replicas: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (_ cluster.NATS, err error) {
		nats.NATS, err = cluster.Dial(ctx, &opts, firstID)
		return nats, err
	}
	one := open(t, nil, opts)
	err := join(t, one).login("amy")
	claim, _ := nats.Newest(t.Context(), cluster.Names, "amy")
	if claim.Key = "amy"; err != nil {
		t.Fatal(err)
	}
	last := cluster.Entry{Key: there.Lease(), Sequence: math.MaxUint64}
	for name, c := range map[string]struct {
		scan    []cluster.Entry
		lookups int32
	}{
		"broken off":    {nil, 0},
		"with the name": {[]cluster.Entry{claim, last}, 0},
		"without it":    {[]cluster.Entry{last}, 1},
		"with its end":  {[]cluster.Entry{claim, {Key: "amy", Deleted: true}, last}, 1},
	} {
		nats.scan.Store(&c.scan)
		nats.lookups.Store(0)
		if one.AuditNames(); nats.lookups.Load() != c.lookups {
			t.Errorf("a scan %s leads to %d lookups", name, nats.lookups.Load())
		}
	}
}
