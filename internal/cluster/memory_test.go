package cluster_test

import (
	"context"
	"errors"
	"fmt"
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
	open  func()
	over  <-chan struct{}
	asked atomic.Int64 // bytes of requests to other nodes
	turn  atomic.Int64 // the most bytes of messages in one turn of the loop
}

func (j *jam) Append(ctx context.Context, to cluster.Log, e cluster.Entry) (uint64, error) {
	if to == cluster.Messages {
		<-j.over
	}
	return j.NATS.Append(ctx, to, e)
}

func (j *jam) Request(ctx context.Context, address, question string) (string, error) {
	j.asked.Add(int64(len(question)))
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
	opts.DoInTurn = func(f func() int) {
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
}

// Private messages cannot wait for long, so those beyond the limit get an error at once.
//
// Rules: P-74
func TestPrivateMessagesOnTheirWay(t *testing.T) {
	const memory, senders = 100_000, 200
	one, two, jam := openJammed(t, memory)
	bob, text := join(t, two), strings.Repeat("<", 1000)
	usersOf(one) // now it knows bob
	var replies sync.WaitGroup
	replies.Add(senders)
	refused := 0
	one.Do(func() {
		atOnce := true
		for range senders {
			one.Whisper(bob.name, hub.NewBlock([]byte("privmsg a "+text+"\n"), 1), func(err error) {
				if atOnce && errors.Is(err, hub.ErrNoRecipient) {
					refused++
				}
				replies.Done()
			})
		}
		atOnce = false
	})
	jam.open()
	replies.Wait()
	if n := jam.asked.Load(); n > memory/4 || refused == 0 || refused == senders {
		t.Errorf("%d bytes were on their way, and %d messages were refused", n, refused)
	}
	if err := join(t, one).whispers(bob.name, text); err != nil {
		t.Errorf("afterwards: %v", err)
	}
}
