package cluster_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/cluster"
	"parley/internal/hub"
)

// forger answers other nodes with more than a time.
type forger struct{ cluster.NATS }

func (f forger) Serve(node string, _ func(string) string) error {
	return f.NATS.Serve(node, func(string) string { return "2026-01-02T03:04:05.000Z\nmsg root forged" })
}

// The answer of the recipient's node becomes a part of the sender's msgok.
func TestForgedTimeOfDelivery(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Log: slog.New(slog.DiscardHandler)}
	one := open(t, nats, opts)
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return forger{conn}, err
	}
	err := join(t, one).whispers(join(t, open(t, nats, opts)).name, "psst")
	if n := one.Stats.Invalid.Load(); !errors.Is(err, hub.ErrNoRecipient) || n != 1 {
		t.Errorf("got %v, and %d invalid messages", err, n)
	}
}

// Rules: P-71
func TestBusyRecipient(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Log: slog.New(slog.DiscardHandler)}
	one, two := open(t, nats, opts), open(t, nats, opts)
	sender := join(t, one)
	for where, to := range map[string]*ear{"here": join(t, one), "on another node": join(t, two)} {
		to.busy.Store(true)
		if err := sender.whispers(to.name, "psst"); !errors.Is(err, hub.ErrBusy) {
			t.Errorf("%s: got %v", where, err)
		}
	}
	if n := one.Stats.Private.Load(); n != 1 {
		t.Errorf("%d requests to other nodes, want 1", n)
	}
}

// late holds requests of other nodes until its gate opens, except those that say "quick".
type late struct {
	cluster.NATS
	gate              context.Context //nolint:containedctx // it ends with the test at the latest
	arrived, answered atomic.Int32
}

func (l *late) Serve(node string, answer func(string) string) error {
	return l.NATS.Serve(node, func(question string) string {
		l.arrived.Add(1)
		defer l.answered.Add(1)
		if !strings.Contains(question, "quick") {
			<-l.gate.Done()
		}
		return answer(question)
	})
}

// openLate opens two nodes. The second one handles private messages only after proceed.
func openLate(t *testing.T) (one, two *cluster.Room, l *late, proceed func()) {
	t.Helper()
	nats, l := startNATS(t, t.TempDir(), 0), new(late)
	l.gate, proceed = context.WithCancel(t.Context())
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Log: slog.New(slog.DiscardHandler)}
	one = open(t, nats, opts)
	opts.Dial = func(ctx context.Context, firstID int64) (_ cluster.NATS, err error) {
		l.NATS, err = cluster.Dial(ctx, &opts, firstID)
		return l, err
	}
	return one, open(t, nats, opts), l, proceed
}

// A round of a busy loop takes milliseconds. One private message in each would be too few.
func TestPrivateMessagesWaitTogether(t *testing.T) {
	const senders = 5
	one, two, late, proceed := openLate(t)
	bob := join(t, two)
	var all sync.WaitGroup
	for range senders {
		sender := join(t, one)
		all.Go(func() { _ = sender.whispers(bob.name, "psst") }) // a busy machine may be too late
	}
	eventually(t, "all wait for the loop", func() bool { return late.arrived.Load() == senders })
	proceed()
	all.Wait()
}

// A late message must not reach somebody who has taken the name meanwhile.
//
// Rules: P-51
func TestPrivateMessageIsNotInherited(t *testing.T) {
	one, two, late, proceed := openLate(t)
	alice, bob, heir := join(t, one), join(t, two), join(t, two)
	if err := errors.Join(alice.login("alice"), bob.login("bob")); err != nil {
		t.Fatal(err)
	}
	if alice.whispers("bob", "secret") == nil {
		t.Fatal("acknowledged before its delivery")
	}
	bob.leave()
	if err := heir.login("bob"); err != nil {
		t.Fatal(err)
	}
	proceed()
	eventually(t, "the message is handled", func() bool { return late.answered.Load() == 1 })
	alice.says("fence")
	heir.hears("msg alice fence")
}

// A message that was refused must not follow the next one of its sender.
//
// Rules: P-80
func TestLatePrivateMessageIsDropped(t *testing.T) {
	one, two, late, proceed := openLate(t)
	alice, bob := join(t, one), join(t, two)
	if err := alice.login("alice"); err != nil || alice.whispers(bob.name, "slow") == nil {
		t.Fatal("acknowledged before its delivery, or", err)
	}
	_ = alice.whispers(bob.name, "quick") // a busy machine may be too late for the answer
	bob.hears("privmsg alice quick")
	proceed()
	eventually(t, "both are handled", func() bool { return late.answered.Load() == 2 })
	alice.says("fence")
	bob.hears("msg alice fence")
}

// Private messages take turns only with those to the same recipient. One that has waited longer than
// its sender takes no turn away from later ones.
func TestPrivateMessageExpires(t *testing.T) {
	nats, loop, size := startNATS(t, t.TempDir(), 0), newLoop(), make(chan int, 1)
	one := open(t, nats, cluster.Options{})
	two := open(t, nats, cluster.Options{Do: loop, DoInTurn: func(to string, f func() int) {
		if to != "bob" {
			loop(func() { f() })
			return
		}
		late, cancel := context.WithTimeout(t.Context(), cluster.AnswerTime)
		defer cancel()
		<-late.Done()
		loop(func() { size <- f() })
	}})
	if err := join(t, two).login("bob"); err != nil {
		t.Fatal(err)
	}
	err := join(t, one).whispers("bob", "psst")
	if eventually(t, "it has its turn", func() bool { return len(size) > 0 }); err == nil || <-size > 0 {
		t.Errorf("it was delivered: %v", err)
	}
}

// Messages that have waited for a name take turns when it comes to this node. All at once would
// disconnect its owner.
//
// Rules: P-71
func TestWaitingPrivateMessagesTakeTurns(t *testing.T) {
	const messages = 20
	loop, turns := newLoop(), 0
	r := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{Do: loop, DoInTurn: func(to string, f func() int) {
		loop(func() {
			if f(); to == "bob" {
				turns++
			}
		})
	}})
	var senders []*ear
	for range messages {
		senders = append(senders, join(t, r))
	}
	line, replies := []byte("privmsg amy "+strings.Repeat("x", 16_000)+"\n"), make(chan error, messages)
	r.Do(func() {
		for _, sender := range senders {
			r.Whisper(sender.in, "bob", hub.NewBlock(line, 1), func(err error) { replies <- err })
		}
		r.Enter(&ear{more: make(chan struct{}, 1)}, "bob")
	})
	for range messages {
		if err := <-replies; err != nil {
			t.Error(err)
		}
	}
	r.Do(func() {
		if turns < messages/2 {
			t.Errorf("only %d of %d messages have waited for a turn", turns, messages)
		}
	})
}

// A private message waits for earlier public ones, but not for those that have expired.
func TestPrivateMessageAfterExpiredOnes(t *testing.T) {
	t.Run("same stream", func(t *testing.T) { whisperAfterExpiry(t, func(*cluster.Room) {}) })
	t.Run("new stream", func(t *testing.T) {
		whisperAfterExpiry(t, func(one *cluster.Room) {
			if err := one.DeleteStream(); err != nil {
				t.Fatal(err)
			}
			one.Interrupt()
			eventually(t, "one is together", func() bool { return one.Partitioned() == nil })
		})
	})
}

func whisperAfterExpiry(t *testing.T, meanwhile func(one *cluster.Room)) {
	nats := startNATS(t, t.TempDir(), 0)
	wire := newCable(t, nats)
	one := open(t, nats, cluster.Options{Node: "one"})
	two := open(t, nats, cluster.Options{Node: "two", URLs: wire.url(), Grace: 100 * time.Millisecond})
	a, b := join(t, one), join(t, two)
	wire.cut()
	eventually(t, "two is apart", func() bool { return two.Partitioned() != nil })
	meanwhile(one)
	a.says("soon gone")
	one.Delete(1)
	wire.heal()
	eventually(t, "two is together", func() bool { return two.Partitioned() == nil })
	if err := a.whispers(b.name, "psst"); err != nil {
		t.Error(err)
	}
}
