package faults_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const inUse = "loginerr username already in use"

func anyNumber(int) bool { return true }

// TestKilledNode kills a node while clients send messages. The others miss none. The names
// of the killed node become free when its lease ends, and not before.
//
// Rules: P-24, P-82
func TestKilledNode(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	k := begin(c, c.nodes...)
	witness := c.nodes[0].join("witness")
	gone := c.nodes[2].join("gone")
	witness.must("privmsg gone hi", "msgok 1")
	k.lap(30, func(n int) bool { return n == k.size()+1 })
	began := time.Now()
	c.nodes[2].kill()
	if got := gone.answer(); got != theEnd {
		t.Errorf("a client of the killed node: %q", got)
	}
	witness.must("login gone", inUse)
	// The lease is 10 s, renewed every 3 s. A grace period of 2 s follows.
	eventually(t, "the name of one on a killed node", func() (string, bool) {
		got := witness.ask("login gone")
		return got, got == "loginok"
	})
	if took := time.Since(began); took < 8*time.Second || took > 15*time.Second {
		t.Errorf("the names of a killed node became free after %v", took)
	}
	witness.name = "gone"
	k.lose(2)
	want := []string{"Listener1", "Listener2", "Sender1", "Sender2", "gone"}
	for _, p := range []*peer{witness, k.listeners[1]} {
		if got := p.users(); !slices.Equal(got, want) {
			t.Errorf("%s sees %q", p.name, got)
		}
	}
	k.lap(30, func(n int) bool { return n == k.size() })
	k.end("end")
	k.verify(anyNumber)
	c.nodes = c.nodes[:2]
	c.neverPartitioned()
}

// TestStoppedNode checks that an orderly stop frees all names at once.
//
// Rules: P-26, P-73, P-84
func TestStoppedNode(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	k := begin(c, c.nodes[:2]...)
	for i := range 20 {
		c.nodes[2].join(fmt.Sprintf("visitor%d", i))
	}
	c.nodes[2].connect() // and one without a name
	k.lap(6, func(n int) bool { return n == k.size()+20 })
	if code := c.nodes[2].stop(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	if _, got, found := strings.Cut(c.nodes[2].log.all(), "stopping"); !found || strings.Contains(got, "level=WARN") {
		t.Errorf("an orderly stop logs a warning: %s", got)
	}
	want := []string{"Listener1", "Listener2", "Sender1", "Sender2"}
	for _, p := range k.listeners {
		if got := p.users(); !slices.Equal(got, want) {
			t.Errorf("%s sees %q", p.name, got)
		}
	}
	for i := range 20 {
		c.nodes[i%2].join(fmt.Sprintf("visitor%d", i))
	}
	c.nodes[2].again()
	back := c.nodes[2].join("back")
	if got := len(back.users()); got != 25 {
		t.Errorf("%d users", got)
	}
	k.lap(6, func(n int) bool { return n == k.size()+20 })
	k.end("end")
	k.verify(anyNumber)
	c.neverPartitioned()
}

// TestFrozenNodeLosesName freezes a node for longer than its lease. Meanwhile another
// client takes the name of one of its users. After the freeze, that user is disconnected,
// and the others stay.
//
// Rules: P-26, P-82
func TestFrozenNodeLosesName(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	loser, stayer := c.nodes[2].join("loser"), c.nodes[2].join("stayer")
	k := begin(c, c.nodes[:2]...)
	loser.must("privmsg stayer hi", "msgok 1")
	c.nodes[2].freeze()
	taker := c.nodes[0].connect()
	taker.must("login loser", inUse)
	eventually(t, "the name of one on a frozen node", func() (string, bool) {
		got := taker.ask("login loser")
		return got, got == "loginok"
	})
	taker.name = "loser"
	k.lap(30, func(n int) bool { return n == k.size() })
	c.nodes[2].thaw()
	if got := loser.answer(); got != theEnd {
		t.Errorf("the client that lost its name got %q", got)
	}
	c.nodes[2].await(1, "reason=name_lost")
	want := []string{"Listener1", "Listener2", "Sender1", "Sender2", "loser", "stayer"}
	for _, p := range []*peer{stayer, taker, k.listeners[1]} {
		eventually(t, p.name+" sees", func() (string, bool) {
			got := p.users()
			return fmt.Sprint(got), slices.Equal(got, want)
		})
	}
	k.lap(30, func(n int) bool { return n == k.size()+1 })
	taker.must("privmsg stayer welcome", "msgok 1")
	stayer.awaitMessage("privmsg loser welcome")
	k.listeners = append(k.listeners[:2:2], stayer)
	k.end("end")
	k.verify(anyNumber)
	if n := c.nodes[2].log.count("reason=name_lost"); n != 1 {
		t.Errorf("%d clients lost their names", n)
	}
}

// TestSlowNode freezes a node for 9/10 of the time. Clients of other nodes are not slower.
//
// Rules: P-71, P-82
func TestSlowNode(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	far := c.nodes[2].join("far")
	k := begin(c, c.nodes[:2]...)
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			c.nodes[2].freeze()
			done := wait(stop, 900*time.Millisecond)
			c.nodes[2].thaw()
			if done || wait(stop, 100*time.Millisecond) {
				return
			}
		}
	}()
	k.lap(300, func(n int) bool { return n == k.size() })
	close(stop)
	<-stopped
	k.listeners = append(k.listeners, far)
	k.end("end")
	k.verify(anyNumber)
	slices.Sort(k.delays)
	median := k.delays[len(k.delays)/2]
	t.Logf("half the answers took less than %v", median)
	if median > 300*time.Millisecond {
		t.Errorf("half the answers took longer than %v", median)
	}
	c.neverPartitioned()
}

// wait returns true if stop is closed before the time has passed.
func wait(stop <-chan struct{}, d time.Duration) bool {
	select {
	case <-stop:
		return true
	case <-time.After(d):
		return false
	}
}

// TestCheckerWhileAnotherNodeIsKilled runs the full checker against a node. Meanwhile
// another node of the cluster is killed and started again, over and over.
//
// Rules: P-26, P-81, P-82, P-84
func TestCheckerWhileAnotherNodeIsKilled(t *testing.T) {
	t.Parallel()
	long(t)
	c := newLab(t, 1, 2)
	// The checker also tests the spam filter, so this node has the default limit.
	judged := startNode(t, "node-3", c.nats[0].url, "--spam-rate", "10")
	check := run(t, "check", binary("parley"), "check", "server", judged.address)
	var killing sync.WaitGroup
	kills := 0
	killing.Go(func() {
		for !wait(check.ended, 3*time.Second) {
			c.nodes[1].kill()
			kills++
			c.nodes[1].again()
		}
	})
	killing.Wait()
	if code := check.cmd.ProcessState.ExitCode(); code != 0 {
		t.Errorf("the checker ends with %d", code)
	}
	if kills < 3 {
		t.Errorf("the other node was killed only %d times", kills)
	}
	t.Logf("the other node was killed %d times", kills)
	c.nodes = append(c.nodes[:1], judged)
	c.neverPartitioned()
}
