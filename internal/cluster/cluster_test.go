package cluster_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"parley/internal/cluster"
	"parley/internal/hub"
)

// Two nodes are one chat: names, messages and private ones.
//
// Rules: P-12, P-22, P-24, P-50, P-51, P-55
func TestTwoNodes(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	one, two := open(t, nats, cluster.Options{Node: "one"}), open(t, nats, cluster.Options{Node: "two"})
	a, b := join(t, one), join(t, two)
	if a.name != "Anonymous1" || b.name != "Anonymous1000001" {
		t.Errorf("given %s and %s", a.name, b.name)
	}
	for _, r := range []*cluster.Room{one, two} {
		if users := usersOf(r); users != "users Anonymous1 Anonymous1000001\n" {
			t.Errorf("got %q", users)
		}
	}
	if err := a.login("amy"); err != nil {
		t.Fatal(err)
	}
	if err := b.login("amy"); !errors.Is(err, hub.ErrNameTaken) {
		t.Errorf("amy twice: %v", err)
	}
	if n := a.says("hello", "all"); n != 1 {
		t.Errorf("went to %d", n)
	}
	b.hears("msg amy hello", "msg amy all")
	if err := b.whispers("amy", "psst"); err != nil {
		t.Fatal(err)
	}
	a.hears("privmsg Anonymous1000001 psst")
	if err := b.whispers("Amy", "psst"); !errors.Is(err, hub.ErrNoRecipient) {
		t.Errorf("to nobody: %v", err)
	}
	if err := b.login("bob"); err != nil {
		t.Fatal(err)
	}
	if users := usersOf(one); users != "users amy bob\n" {
		t.Errorf("got %q", users)
	}
	b.leave()
	if users := usersOf(one); users != "users amy\n" {
		t.Errorf("got %q", users)
	}
	if n := a.says("anybody?"); n != 0 {
		t.Errorf("went to %d", n)
	}
}

// Messages that have piled up do not reach the members all at once.
//
// Rules: P-71
func TestMuchAtOnce(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	do, most := newLoop(), 0
	busy, err := cluster.Open(t.Context(), cluster.Options{
		URLs: nats.ClientURL(), Name: "test", Node: "busy", Do: do,
		DoInTurn: func(_ string, f func() int) { do(func() { most = max(most, f()) }) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(busy.Close)
	speaker, listener := join(t, open(t, nats, cluster.Options{Node: "other"})), join(t, busy)
	const messages = 30
	do(func() {
		for range messages {
			speaker.says(strings.Repeat("x", 16_000))
		}
	})
	listener.until("waits for all", func(heard []string) bool { return len(heard) == messages })
	do(func() {
		if most > 100_000 {
			t.Errorf("%d bytes at once", most)
		}
	})
}

// An operator sees all nodes with a lease, whether they answer or not.
func TestInspect(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	one, two := open(t, nats, cluster.Options{Node: "one"}), open(t, nats, cluster.Options{Node: "two"})
	a, _ := join(t, one), join(t, two)
	join(t, two)
	a.says("hello", "all")
	inspect := func() string {
		t.Helper()
		r, err := cluster.Inspect(t.Context(), cluster.Options{URLs: nats.ClientURL(), Name: "test"})
		if err != nil {
			t.Fatal(err)
		}
		seen := fmt.Sprintf("%d messages, %d users", r.Stream.State.Msgs, r.Users)
		for _, n := range r.Nodes {
			seen += fmt.Sprintf(", %s has %d: %v", n.Node, n.Users, n.Answered)
		}
		return seen
	}
	if got := inspect(); got != "1 messages, 3 users, one has 1: true, two has 2: true" {
		t.Error(got)
	}
	two.Crash()
	if got := inspect(); got != "1 messages, 3 users, one has 1: true, two has 2: false" {
		t.Error(got)
	}
}

// A name that arrives for a member whose connection has closed does not stay taken.
//
// Rules: P-11
func TestNameOfADroppedMember(t *testing.T) {
	one := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{})
	ghost, other := join(t, one), join(t, one)
	_ = ghost.fails(func(reply func(error)) {
		one.Rename(ghost.in, "amy", reply)
		one.Drop(ghost.in)
	})
	ghost.leave()
	if err := other.login("amy"); err != nil {
		t.Error(err)
	}
}

// A member that gets no more deliveries still sends, and its names stay its own until it leaves.
//
// Rules: P-11, P-26, P-90
func TestSkippedMember(t *testing.T) {
	one := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{})
	ghost, other := join(t, one), join(t, one)
	one.Do(func() { one.Skip(ghost.in) })
	if err := ghost.login("bob"); err != nil {
		t.Fatal(err)
	}
	if err := other.login("bob"); !errors.Is(err, hub.ErrNameTaken) {
		t.Errorf("login: %v", err)
	}
	if err := other.whispers("bob", "psst"); !errors.Is(err, hub.ErrNoRecipient) {
		t.Errorf("private message: %v", err)
	}
	ghost.says("bye")
	other.hears("msg bob bye")
	ghost.leave()
	if err := other.login("bob"); err != nil {
		t.Errorf("login afterwards: %v", err)
	}
}

// Blocks from all nodes follow each other in memory, so that an outbox holds them as one entry.
//
// Rules: P-74
func TestBlocksShareAnArray(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	one, two := open(t, nats, cluster.Options{Node: "one"}), open(t, nats, cluster.Options{Node: "two"})
	near, listener, far := join(t, one), join(t, one), join(t, two)
	far.says("a")
	near.says("b")
	listener.hears("msg "+far.name+" a", "msg "+near.name+" b")
	if !adjoin(listener.wires[0], listener.wires[1]) {
		t.Error("the blocks are apart")
	}
}

// adjoin reports whether b follows a in the same array.
func adjoin(a, b []byte) bool { return cap(a) > len(a) && &a[:len(a)+1][len(a)] == &b[0] }
