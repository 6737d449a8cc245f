package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"parley/internal/cluster"
	"parley/internal/hub"
)

// jam holds back all messages of a node until it is opened.
type jam struct {
	cluster.NATS
	open func()
	over <-chan struct{}
	turn atomic.Int64 // the most bytes of messages in one turn of the loop
}

func (j *jam) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (uint64, error) {
	if to == cluster.Messages {
		<-j.over
	}
	return j.NATS.Append(ctx, to, e)
}

func (j *jam) Request(ctx context.Context, address, question string) (string, error) {
	<-j.over
	return j.NATS.Request(context.WithoutCancel(ctx), address, question)
}

// openJammed opens two nodes. The first one has a jam, and little memory.
func openJammed(t *testing.T, memory int) (one, two *cluster.Room, j *jam) {
	t.Helper()
	nats := startNATS(t, t.TempDir(), 0)
	over, end := context.WithCancel(t.Context())
	j = &jam{open: end, over: over.Done()}
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Node: "one", ReadAhead: memory}
	opts.Dial = func(ctx context.Context, firstID int64) (_ cluster.NATS, err error) {
		j.NATS, err = cluster.Dial(ctx, &opts, firstID)
		return j, err
	}
	opts.Do = newLoop()
	opts.DoInTurn = func(_ string, f func() int) {
		opts.Do(func() { j.turn.Store(max(j.turn.Load(), int64(f()))) })
	}
	return open(t, nats, opts), open(t, nats, cluster.Options{Node: "two"}), j
}

// Only a few public messages are on their way to NATS. The others wait, and end with their senders.
// So a disconnect at the memory limit frees them.
//
// Rules: P-74
func TestMessagesWaitForTheirTurn(t *testing.T) {
	one, two, jam := openJammed(t, 1000)
	listener := join(t, two)
	senders := []*ear{join(t, one), join(t, one), join(t, one)}
	line := func(i int) string { return fmt.Sprintf("msg a %d%s", i, strings.Repeat("x", 1000)) }
	var replies sync.WaitGroup
	replies.Add(len(senders))
	one.Do(func() {
		for i, e := range senders {
			one.Publish(e.in, hub.NewBlock([]byte(line(i)+"\n"), 1), func(int) { replies.Done() })
		}
		one.Drop(senders[0].in) // too late for its message
		one.Drop(senders[1].in)
	})
	jam.open()
	replies.Wait()
	settle(two)
	listener.hears(line(0), line(2))
}

// However much memory there is, little is on its way. A slow link would need so long for more that
// requests time out.
func TestBurstWaitsOnTheNode(t *testing.T) {
	one, two, jam := openJammed(t, 1<<30)
	listener, first, last := join(t, two), join(t, one), join(t, one)
	long := "msg a " + strings.Repeat("x", 600<<10)
	var replies sync.WaitGroup
	replies.Add(3)
	one.Do(func() {
		for _, e := range []*ear{first, first, last} {
			one.Publish(e.in, hub.NewBlock([]byte(long+"\n"), 1), func(int) { replies.Done() })
		}
		one.Drop(last.in) // its message has not left
	})
	jam.open()
	replies.Wait()
	first.says("end")
	listener.hears(long, long, "msg "+first.name+" end")
}

// A node that loses NATS delivers the messages on their way itself, one in each turn. All at once
// could be more than may wait for a member.
//
// Rules: P-71
func TestPartitionDeliversInTurns(t *testing.T) {
	one, _, jam := openJammed(t, 1000)
	listener, line := join(t, one), "msg a "+strings.Repeat("x", 1000)
	senders := []*ear{join(t, one), join(t, one)}
	one.Do(func() {
		for _, e := range senders {
			one.Publish(e.in, hub.NewBlock([]byte(line+"\n"), 1), func(int) {})
		}
	})
	one.Disconnect()
	listener.hears(line, line)
	one.Do(func() {}) // the last turn has ended
	if n := jam.turn.Load(); n != int64(len(line)+1) {
		t.Errorf("the largest turn had %d bytes", n)
	}
	if !adjoin(listener.wires[0], listener.wires[1]) {
		t.Error("the blocks are apart, so each takes an entry of every outbox")
	}
}

// Private messages to other nodes wait for their turn too. So a crowd of senders loses none.
//
// Rules: P-51, P-74
func TestPrivateMessagesWaitForTheirTurn(t *testing.T) {
	one, two, jam := openJammed(t, 1000)
	bob, local := join(t, two), join(t, one)
	senders := []*ear{join(t, one), join(t, one), join(t, one)}
	usersOf(one) // now it knows bob
	line := func(i int) string { return fmt.Sprintf("privmsg a %d%s", i, strings.Repeat("x", 1000)) }
	var replies sync.WaitGroup
	replies.Add(len(senders))
	one.Do(func() {
		for i, e := range senders {
			one.Whisper(e.in, bob.name, hub.NewBlock([]byte(line(i)+"\n"), 1), func(err error) {
				if dropped := i == 1; dropped != errors.Is(err, hub.ErrNoRecipient) {
					t.Errorf("message %d: %v", i, err)
				}
				replies.Done()
			})
		}
		one.Drop(senders[1].in)
	})
	if err := local.whispers(local.name, "no turn needed"); err != nil {
		t.Error(err)
	}
	jam.open()
	replies.Wait()
	bob.hears(line(0), line(2))
}

// A node that is busy holds only a few private messages of other nodes.
//
// Rules: P-74
func TestPrivateMessagesOfOtherNodes(t *testing.T) {
	const memory, size = 42_000, 1000 // a quarter of the memory is for them
	opts := cluster.Options{URLs: startNATS(t, t.TempDir(), 0).ClientURL(), Name: "test", Replicas: 1, ReadAhead: memory, Log: slog.New(slog.DiscardHandler)}
	conn, err := cluster.Dial(t.Context(), &opts, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	busy, got := make(chan struct{}), make(chan int, 101)
	if err := conn.Serve("node", func(question string) string { <-busy; got <- len(question); return "" }); err != nil {
		t.Fatal(err)
	}
	err = cluster.Flood(conn, "node", append(slices.Repeat([]string{strings.Repeat("x", size)}, 100), ""))
	if close(busy); err != nil {
		t.Fatal(err)
	}
	held := 0
	for n := <-got; n > 0; n = <-got {
		held += n
	}
	if held == 0 || held > memory/4+size {
		t.Errorf("it held %d bytes", held)
	}
}

// Long private messages to a silent node use up the room on the link. Short ones pass them.
//
// Rules: P-71
func TestShortPrivateMessagesPass(t *testing.T) {
	one, two, jam := openJammed(t, 1<<30)
	bob, eve, first, second := join(t, two), join(t, two), join(t, one), join(t, one)
	usersOf(one) // now it knows bob and eve
	var replies sync.WaitGroup
	replies.Add(2)
	one.Do(func() {
		long := "privmsg a " + strings.Repeat("x", 1<<20) + "\n"
		one.Whisper(first.in, eve.name, hub.NewBlock([]byte(long), 1), func(error) { replies.Done() })
		one.Whisper(second.in, bob.name, hub.NewBlock([]byte("privmsg b hi\n"), 1), func(err error) {
			if err != nil {
				t.Error(err)
			}
			replies.Done()
		})
		one.Drop(second.in) // too late, unless its message has waited
	})
	jam.open()
	replies.Wait()
}

// Short ones have a limit too, or thousands of them would break a slow link.
func TestShortPrivateMessagesWait(t *testing.T) {
	one, two, jam := openJammed(t, 1<<30)
	bob, second := join(t, two), join(t, one)
	var others []*ear
	for range 10 {
		others = append(others, join(t, two))
	}
	usersOf(one) // now it knows all
	reply := make(chan error, 1)
	one.Do(func() {
		for i := range 300 {
			short := "privmsg a " + strings.Repeat("x", 1000) + "\n"
			one.Whisper(new(hub.Member), others[i%10].name, hub.NewBlock([]byte(short), 1), func(error) {})
		}
		one.Whisper(second.in, bob.name, hub.NewBlock([]byte("privmsg b hi\n"), 1), func(err error) { reply <- err })
		one.Drop(second.in)
	})
	if jam.open(); <-reply == nil {
		t.Error("it has not waited")
	}
}

// Messages to one recipient take only a part of the link, so those to others pass them.
//
// Rules: P-71
func TestPrivateMessagesToOthersPass(t *testing.T) {
	one, two, jam := openJammed(t, 1<<30)
	busy, bob, alice := join(t, two), join(t, two), join(t, one)
	usersOf(one) // now it knows both
	line := hub.NewBlock([]byte("privmsg a "+strings.Repeat("x", 16_000)+"\n"), 1)
	reply := make(chan error, 1)
	one.Do(func() {
		for range 100 {
			gone := new(hub.Member)
			one.Whisper(gone, busy.name, line, func(error) {})
			one.Drop(gone)
		}
		one.Whisper(alice.in, bob.name, hub.NewBlock(line.Wire(), 1), func(err error) { reply <- err })
		one.Drop(alice.in) // too late, unless its message has waited
	})
	jam.open()
	if err := <-reply; err != nil {
		t.Error(err)
	}
}

// An overloaded node needs longer for those turns than its lease lasts. Its users must retain their names,
// even if it loses NATS again meanwhile.
//
// Rules: P-26
func TestLeaseIsRenewedDuringTheTurns(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	over, end := context.WithCancel(t.Context())
	defer end()
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Node: "one", Do: newLoop()}
	var links, renewed atomic.Int64
	wire := []byte("msg a late\n")
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		if n := links.Add(1); n > 1 {
			return fragile{conn, n, &renewed}, err
		}
		return &jam{NATS: conn, over: ctx.Done()}, err
	}
	opts.DoInTurn = func(_ string, f func() int) {
		size := 0
		if opts.Do(func() { size = f() }); size == len(wire) { // the turn of that message does not end
			<-over.Done()
		}
	}
	one := open(t, nats, opts)
	listener, sender := join(t, one), join(t, one)
	one.Do(func() { one.Publish(sender.in, hub.NewBlock(wire, 1), func(int) {}) })
	one.Interrupt()
	eventually(t, "a lease on the third link", func() bool { return renewed.Load() >= 3 })
	end()
	listener.hears("msg a late")
}

// fragile is the connection of a later link. It notes its number when it renews the lease. The second
// one then breaks.
type fragile struct {
	cluster.NATS
	number  int64
	renewed *atomic.Int64
}

func (c fragile) Connected() bool { return c.number != 2 || c.renewed.Load() != 2 }

func (c fragile) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (uint64, error) {
	if strings.HasPrefix(e.Key, cluster.LeasePrefix) {
		c.renewed.Store(c.number)
	}
	return c.NATS.Append(ctx, to, e)
}
