package cluster_test

import (
	"context"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"parley/internal/cluster"
	"parley/internal/hub"
	"parley/proto"
)

// counter notes which names are claimed, and how many at a time.
type counter struct {
	cluster.NATS
	begun chan string   // the names
	stuck chan struct{} // claims wait until it is closed, or for something from it

	mu        sync.Mutex
	now, most int
}

// count counts n more.
func (c *counter) count(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now += n
	c.most = max(c.most, c.now)
}

func (c *counter) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (uint64, error) {
	if to == cluster.Names && !e.Deleted && proto.ValidName([]byte(e.Key)) {
		c.count(1)
		defer c.count(-1)
		c.begun <- e.Key
		<-c.stuck
	}
	return c.NATS.Append(ctx, to, e)
}

// openCounted opens a node with a counter.
func openCounted(t *testing.T) (*cluster.Room, *counter) {
	t.Helper()
	nats, names := startNATS(t, t.TempDir(), 0), &counter{begun: make(chan string, 1000), stuck: make(chan struct{})}
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1}
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		names.NATS = conn
		return names, err
	}
	return open(t, nats, opts), names
}

// TestCrowdLeavesRoomForMessages has hundreds of clients connect at once. Their names do not fill
// the queue to NATS, where the messages of others would wait behind them.
//
// Rules: P-71
func TestCrowdLeavesRoomForMessages(t *testing.T) {
	r, names := openCounted(t)
	close(names.stuck)
	var joining sync.WaitGroup
	r.Do(func() {
		for range 500 {
			joining.Add(1)
			r.Join(new(ear), staying, func(*hub.Member, string) { joining.Done() })
		}
	})
	joining.Wait()
	names.mu.Lock()
	defer names.mu.Unlock()
	if names.most == 0 || names.most > 32 {
		t.Errorf("%d names at a time, want at most 32", names.most)
	}
}

// TestCrowdThatHasLeft has hundreds of clients connect and leave while NATS is slow. Most of them
// leave before their turn, so nobody ever sees their names. The name of a member who leaves does not
// wait behind them.
//
// Rules: P-11
func TestCrowdThatHasLeft(t *testing.T) {
	r, names := openCounted(t)
	var others sync.WaitGroup
	others.Go(func() { names.stuck <- struct{}{} })
	member := join(t, r)
	seen := map[string]bool{<-names.begun: true}
	left := false
	r.Do(func() {
		for range 500 {
			others.Add(1)
			r.Join(new(ear), func() bool { return left }, func(m *hub.Member, _ string) { r.Leave(m, others.Done) })
		}
	})
	for range 32 {
		seen[<-names.begun] = true
	}
	gone := make(chan struct{})
	r.Do(func() { r.Leave(member.in, func() { close(gone) }) })
	member.in = nil
	select {
	case <-gone:
	case <-time.After(20 * time.Second):
		t.Error("the name of a member who has left waits behind those of new clients")
	}
	r.Do(func() { left = true })
	close(names.stuck)
	others.Wait()
	for close(names.begun); len(names.begun) > 0; {
		seen[<-names.begun] = true
	}
	if len(seen) != 33 {
		t.Errorf("%d names were claimed, want 33", len(seen))
	}
	if users := usersOf(r); users != "users\n" {
		t.Errorf("got %q", users)
	}
}

// TestCrowdThatGivesUp has clients connect and reset while NATS stands still. The node holds only
// those whose names are on their way.
//
// Rules: P-74
func TestCrowdThatGivesUp(t *testing.T) {
	r, names := openCounted(t)
	defer close(names.stuck)
	for range 32 {
		r.Do(func() { r.Join(new(ear), staying, func(*hub.Member, string) {}) })
		<-names.begun
	}
	left, gone := false, make(chan struct{})
	r.Do(func() {
		giveUp := r.Join(new(ear), func() bool { return left }, func(m *hub.Member, _ string) { r.Leave(m, func() { close(gone) }) })
		left = true
		giveUp()
	})
	select {
	case <-gone:
	case <-time.After(10 * time.Second):
		t.Error("a client that has given up still waits for NATS")
	}
}

// Clients that wait for other nodes cost no goroutine, and those that give up get no reply.
//
// Rules: P-74, P-84
func TestCrowdThatWaitsForOtherNodes(t *testing.T) {
	r := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{})
	replies := 0
	ask(r, func(reply func()) {
		before := runtime.NumGoroutine()
		for i := range 2000 {
			if giveUp := r.SettleMessages(func() { replies++ }); i%2 == 0 {
				giveUp()
			}
		}
		if more := runtime.NumGoroutine() - before; more > 500 {
			t.Errorf("%d more goroutines", more)
		}
		r.SettleMessages(reply)
	})
	if replies != 1000 {
		t.Errorf("%d replies, want 1000", replies)
	}
}

// TestLoginOfADroppedMember has a client reset while its login waits behind those of a crowd. Its
// old name does not wait for that.
//
// Rules: P-11
func TestLoginOfADroppedMember(t *testing.T) {
	r, names := openCounted(t)
	defer close(names.stuck)
	go func() { names.stuck <- struct{}{} }()
	member := join(t, r)
	<-names.begun
	for range 32 {
		r.Do(func() { r.Join(new(ear), staying, func(*hub.Member, string) {}) })
		<-names.begun
	}
	replied := make(chan error, 1)
	r.Do(func() {
		r.Rename(member.in, "amy", func(err error) { replied <- err })
		r.Drop(member.in)
	})
	select {
	case err := <-replied:
		if err == nil {
			t.Error("it has got the name")
		}
	case <-time.After(10 * time.Second):
		t.Error("its login still waits")
	}
}

// With several patterns, NATS needs a minute for the names of 100,000 clients that have left. No
// node could join after such a crowd.
func TestNamesHaveOnePattern(t *testing.T) {
	if got := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{}).Patterns(); len(got) != 1 {
		t.Errorf("the patterns are %q", got)
	}
}

// TestGivenNamesInUseAreSkipped has members of another node take the next given names. A new member
// does not ask NATS for each of them.
//
// Rules: P-20, P-71
func TestGivenNamesInUseAreSkipped(t *testing.T) {
	one, names := openCounted(t)
	close(names.stuck)
	two := open(t, nil, cluster.Options{URLs: names.Server(), Node: "two"})
	for _, name := range []string{"Anonymous1", "Anonymous2"} {
		if err := join(t, two).login(name); err != nil {
			t.Fatal(err)
		}
	}
	usersOf(one) // now it knows them
	if got, first := join(t, one).name, <-names.begun; got != "Anonymous3" || first != got {
		t.Errorf("it has the name %s, and has first claimed %s", got, first)
	}
}

// TestPartitionEndsDuringACrowd has a client connect while the node claims its names again. If the
// node waited for that name too, a stream of clients would keep it partitioned.
//
// Rules: P-11, P-71
func TestPartitionEndsDuringACrowd(t *testing.T) {
	r, names := openCounted(t)
	defer close(names.stuck)
	r.Interrupt()
	join(t, r)
	<-names.begun
	r.Do(func() {
		r.Join(new(ear), staying, func(*hub.Member, string) {})
		names.stuck <- struct{}{} // for the first: the other claim needs the loop
	})
	eventually(t, "the partition has ended", func() bool { return r.Partitioned() == nil })
}

// Entries wait for the loop of a slow node, and each knows only the backlog at its arrival. The lag
// must show how far that has grown since.
func TestLagOfAGrowingBacklog(t *testing.T) {
	const blocks = 20
	nats := startNATS(t, t.TempDir(), 0)
	turns := make(chan struct{})
	defer close(turns)
	wire := []byte("msg a " + strings.Repeat("x", 64<<10) + "\n") // fills a turn
	opts := cluster.Options{Node: "slow", Do: newLoop()}
	opts.DoInTurn = func(_ string, f func() int) {
		size := 0
		if opts.Do(func() { size = f() }); size == len(wire) {
			<-turns
		}
	}
	slow, fast := open(t, nats, opts), open(t, nats, cluster.Options{Node: "fast"})
	for i := range uint64(blocks) {
		fast.Inject(wire)
		eventually(t, "the fetch", func() bool { return slow.Known() > i })
	}
	turns <- struct{}{}
	eventually(t, "the lag after the second block", func() bool { return slow.Lag() == blocks-2 })
}
