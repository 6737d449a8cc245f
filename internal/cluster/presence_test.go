package cluster_test

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"parley/internal/cluster"
)

var (
	here  = cluster.Identity{Node: "here", Start: "1"}
	there = cluster.Identity{Node: "there", Start: "1"}
)

// logOfNames makes entries as NATS would bring them.
type logOfNames struct {
	to       *cluster.Presence
	sequence uint64
}

func newLogOfNames() *logOfNames { return &logOfNames{to: cluster.NewPresence(here)} }

func (b *logOfNames) put(key string, value []byte) {
	b.sequence++
	b.to.Apply(cluster.Entry{Key: key, Value: value, Sequence: b.sequence})
}

func (b *logOfNames) gone(key string) {
	b.sequence++
	b.to.Apply(cluster.Entry{Key: key, Deleted: true, Sequence: b.sequence})
}

func (b *logOfNames) name(name string, at cluster.Identity, conn, place uint64) {
	b.put(name, cluster.HolderOf(at, conn, place).Encode())
}

// Rules: P-12, P-22, P-55
func TestPresenceFollowsTheBucket(t *testing.T) {
	b := newLogOfNames()
	want := func(users string, elsewhere int) {
		t.Helper()
		if got := b.to.Answer(); got != users+"\n" || b.to.Elsewhere() != elsewhere {
			t.Errorf("%q, %d elsewhere; want %q, %d", got, b.to.Elsewhere(), users, elsewhere)
		}
	}
	b.name("Anonymous1", here, 1, 0)  // place 1
	b.name("Anonymous2", there, 1, 0) // place 2; its node has no lease yet
	want("users Anonymous1", 0)
	b.put(there.Lease(), nil)
	want("users Anonymous1 Anonymous2", 1)
	b.name("Anonymous3", here, 2, 0)
	b.name("bob", there, 1, 2)
	want("users Anonymous1 bob Anonymous3", 1)
	if _, found := b.to.Find("Anonymous2"); found {
		t.Error("the old name is still there")
	}
	b.gone("Anonymous2")
	want("users Anonymous1 bob Anonymous3", 1)
	if at, found := b.to.Find("bob"); !found || at != there {
		t.Errorf("bob is at %v", at)
	}
	b.put("fence.there.1", nil)
	b.put("somebody", []byte("nothing of ours"))
	want("users Anonymous1 bob Anonymous3", 1)
	b.name("bob", here, 3, 0) // somebody else has it now
	want("users Anonymous1 Anonymous3 bob", 0)
	b.gone(there.Lease())
	b.to.Bury(there, b.sequence)
	b.gone("Anonymous1")
	b.gone("Anonymous1")
	want("users Anonymous3 bob", 0)
}

// A claim whose node has forgotten it, because the link broke, leaves the connection
// the name that it has.
//
// Rules: P-22, P-27, P-55
func TestPresenceAfterARenameThatCameToNothing(t *testing.T) {
	b := newLogOfNames()
	b.put(there.Lease(), nil)
	b.name("amy", there, 1, 0)
	b.name("ann", there, 1, 1)
	b.name("abe", there, 1, 1)
	b.gone("ann")
	b.gone("abe")
	if got := b.to.Answer(); got != "users amy\n" || b.to.Elsewhere() != 1 {
		t.Errorf("%q, %d elsewhere", got, b.to.Elsewhere())
	}
	if at, found := b.to.Find("amy"); !found || at != there {
		t.Errorf("amy is at %v", at)
	}
	b.name("ann", there, 1, 1)
	b.gone("amy")
	b.gone("ann")
	if got := b.to.Answer(); got != "users\n" || b.to.Elsewhere() != 0 {
		t.Errorf("%q, %d elsewhere", got, b.to.Elsewhere())
	}
}

// The order holds whatever the log brings: early places late, equal places, and a connection whose
// names have different ones.
//
// Rules: P-55
func TestPresenceStaysInOrder(t *testing.T) {
	b := newLogOfNames()
	want := func(users string) {
		t.Helper()
		if got := b.to.Answer(); got != users+"\n" {
			t.Errorf("got %q, want %q", got, users)
		}
	}
	b.put(there.Lease(), nil)
	b.name("cat", there, 1, 20)
	b.name("bob", here, 1, 20)
	b.name("amy", here, 2, 10)
	want("users amy bob cat")
	b.name("ann", here, 2, 30)
	want("users bob cat ann")
	b.gone("ann")
	b.gone("cat")
	want("users amy bob")
}

// A lease that is missing for a moment costs nobody the name.
func TestPresenceHasMercy(t *testing.T) {
	b := newLogOfNames()
	b.put(there.Lease(), nil)
	b.name("bob", there, 1, 0)
	present := func(want bool) {
		t.Helper()
		if _, found := b.to.Find("bob"); found != want {
			t.Errorf("bob is found: %v", found)
		}
	}
	b.gone(there.Lease())
	missing := b.sequence
	present(true)
	b.put(there.Lease(), nil)
	b.to.Bury(there, missing)
	present(true)
	b.gone(there.Lease())
	b.to.Bury(there, b.sequence)
	present(false)
	b.put(there.Lease(), nil)
	present(true)
}

// Callers that arrive during a round wait for a later one, and many share it.
func TestFence(t *testing.T) {
	f := cluster.NewFence()
	var begun, ended atomic.Int32
	round := func() error {
		begun.Add(1)
		runtime.Gosched()
		ended.Add(1)
		return nil
	}
	const passers, times = 20, 200
	var all sync.WaitGroup
	for range passers {
		all.Go(func() {
			for range times {
				before := begun.Load()
				if err := f.Pass(round); err != nil || ended.Load() <= before {
					t.Errorf("%v, %d rounds had begun, and %d have ended", err, before, ended.Load())
				}
			}
		})
	}
	all.Wait()
	if begun.Load() >= passers*times {
		t.Error("nobody shared a round")
	}
}

// A round that fails has failed for all who waited for it.
func TestFenceFails(t *testing.T) {
	f := cluster.NewFence()
	broken := errors.New("broken")
	if err := f.Pass(func() error { return broken }); !errors.Is(err, broken) {
		t.Error(err)
	}
	if err := f.Pass(func() error { return nil }); err != nil {
		t.Error(err)
	}
}
