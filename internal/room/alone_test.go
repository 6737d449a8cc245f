package room_test

import (
	"bytes"
	"runtime"
	"strings"
	"testing"
	"time"
	"weak"

	"parley/internal/hub"
	"parley/internal/room"
	"parley/internal/session"
	"parley/proto"
)

// slowDisk confirms nothing until the test says so.
type slowDisk struct {
	past
	id int64
}

func (d *slowDisk) Append([]byte, int) (first proto.Stamp, kept, waits bool) {
	d.id++
	return proto.Stamp{ID: d.id}, false, true
}

// A room does not hold senders that have ended, although their messages still wait for the disk.
// They count nowhere, and each holds the buffers of its connection.
//
// Rules: P-74
func TestEndedSendersAreForgotten(t *testing.T) {
	now := time.Unix(0, 0)
	out := room.Outside{Now: func() time.Time { return now }, Post: func(f func()) { f() }}
	opts := &session.Options{MaxLine: 100, OutboxLimit: 1000}
	disk := new(slowDisk)
	r := room.NewAlone(out, disk)
	var all []weak.Pointer[room.Member]
	for range 10 {
		m := new(room.Member)
		m.Join(r, conn{}, opts, new(session.Stats))
		m.Receive(now, []byte("stamp\nmsg hi\n"))
		m.Kill(session.Left)
		all = append(all, weak.Make(m))
	}
	runtime.GC()
	for i, m := range all {
		if m.Value() != nil {
			t.Errorf("member %d is still held", i)
		}
	}
	r.Settled(disk.id, true)
}

// Inboxes and stamps need copies of a block. They count nowhere, so they end with their last
// recipient, however long the sender waits for the disk.
//
// Rules: P-74
func TestWaitingSendersHoldNoBlocks(t *testing.T) {
	const messages = 200
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	now, line := time.Unix(0, 0), []byte("msg "+strings.Repeat("x", 16_000)+"\n")
	opts := &session.Options{MaxLine: proto.MaxLine, InboxLimit: 1, InboxBytes: 1 << 20}
	r := room.NewAlone(room.Outside{Now: func() time.Time { return now }}, new(slowDisk))
	var sender, listener room.Member
	for _, m := range []*room.Member{&sender, &listener} {
		m.Join(r, conn{}, opts, new(session.Stats))
		m.Receive(now, []byte("sync\nstamp\n"))
	}
	before := heap()
	for range messages {
		sender.Receive(now, line)
	}
	if each := (heap() - before) / messages; each > len(line)/4 {
		t.Errorf("each message holds %d bytes", each)
	}
	runtime.KeepAlive(r)
}

// patient is a connection whose turns come when the test says so.
type patient struct {
	conn
	turns []func()
}

func (p *patient) InTurn(answer func()) { p.turns = append(p.turns, answer) }

// crowd returns the first two of thousands of members.
func crowd(c room.Conn) (first, second *room.Member) {
	opts := &session.Options{MaxLine: 100, OutboxLimit: 1000}
	r := room.NewAlone(room.Outside{Now: time.Now}, new(past))
	all := make([]room.Member, 2000)
	for i := range all {
		all[i].Join(r, c, opts, new(session.Stats))
	}
	return &all[0], &all[1]
}

func output(m *room.Member) string { return string(bytes.Join(m.Output(make([][]byte, 0, 10)), nil)) }

// The driver limits the turns of a round by the output that they add. So a list must count at once,
// even if more lines wait behind it.
//
// Rules: P-74
func TestListCountsAtOnce(t *testing.T) {
	n := new(nodes)
	var m room.Member
	m.Join(room.NewTogether(room.Outside{Now: time.Now}, n, nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
	m.Receive(time.Now(), []byte("users\nusers\n"))
	if n.replies[0](); m.Queued() == 0 {
		t.Error("nothing is queued")
	}
}

// A long list of users waits for its turn, and other commands pass it. It still has the name of a
// client that has sent EOF meanwhile.
//
// Rules: P-10, P-55
func TestLongListsTakeTurns(t *testing.T) {
	c := new(patient)
	asker, other := crowd(c)
	asker.Receive(time.Now(), []byte("users\n"))
	asker.EOF(time.Now())
	other.Receive(time.Now(), []byte("login bob\n"))
	if output(asker) != "" || output(other) != proto.LoginOK {
		t.Fatalf("before the turn: %.40q and %q", output(asker), output(other))
	}
	c.turns[0]()
	if got := output(asker); !strings.HasPrefix(got, "users Anonymous1 bob ") || !asker.Leaving() {
		t.Errorf("got %.40q; it has left: %v", got, asker.Leaving())
	}
}

// If nobody can get the list, the lines behind it do not wait for its turn.
//
// Rules: P-11, P-90
func TestLostListIsNotAwaited(t *testing.T) {
	c := new(patient)
	asker, other := crowd(c)
	asker.Receive(time.Now(), []byte("users\nmsg bye\n"))
	asker.EOF(time.Now())
	asker.Broken(time.Now())
	asker.Proceed(time.Now())
	if got := output(other); got != "msg Anonymous1 bye\n" || asker.State() != session.Gone {
		t.Errorf("got %q, state %v", got, asker.State())
	}
	for _, turn := range c.turns {
		turn()
	}
}

// A write may fail while a busy loop has not read the last lines yet. They still take effect.
// Meanwhile, nobody gets msgok for a private message to their sender.
//
// Rules: P-11, P-90
func TestLinesBeforeACloseWaitForTheLoop(t *testing.T) {
	now := time.Unix(0, 0)
	opts := &session.Options{MaxLine: 100, OutboxLimit: 1000}
	r := room.NewAlone(room.Outside{Now: func() time.Time { return now }}, new(past))
	var amy, bob room.Member
	amy.Join(r, conn{}, opts, new(session.Stats))
	bob.Join(r, conn{}, opts, new(session.Stats))
	amy.Broken(now)
	amy.Probe()
	amy.Timeout(now.Add(5 * time.Second))
	bob.Receive(now, []byte("login bob\nprivmsg Anonymous1 wait\n"))
	amy.Receive(now, []byte("msg bye\n"))
	got := bytes.Join(bob.Output(make([][]byte, 0, 10)), nil)
	if want := "loginok\n" + proto.MsgNoRecipient + "msg Anonymous1 bye\n"; string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A peer whose lines still wait after its EOF may have closed, and would never get a private message.
// It may also have half-closed, so its own lines work as usual.
//
// Rules: P-10, P-11, P-71
func TestPrivateMessagesLongAfterEOF(t *testing.T) {
	now := time.Unix(0, 0)
	opts := &session.Options{MaxLine: 100, OutboxLimit: 1000}
	r := room.NewAlone(room.Outside{Now: func() time.Time { return now }}, new(past))
	var amy, bob room.Member
	amy.Join(r, conn{}, opts, new(session.Stats))
	bob.Join(r, conn{}, opts, new(session.Stats))
	amy.Receive(now, []byte("login amy\n"))
	bob.Receive(now, []byte("login bob\n"))
	for _, text := range []string{"early", "still", "late"} {
		amy.Probe()
		bob.Receive(now, []byte("privmsg amy "+text+"\n"))
		now = now.Add(time.Second / 2)
	}
	amy.Receive(now, []byte("privmsg amy mine\n"))
	bob.Receive(now, []byte("privmsg amy later\n"))
	if got, want := output(&bob), "loginok\nmsgok 1\nmsgok 1\n"+proto.MsgBusy+proto.MsgBusy; got != want {
		t.Errorf("bob got %q, want %q", got, want)
	}
	if got := output(&amy); !strings.HasSuffix(got, "privmsg bob still\nprivmsg amy mine\nmsgok 1\n") {
		t.Errorf("amy got %q", got)
	}
}

// If thousands got a long inbox as soon as they asked, everybody else would wait for seconds. In a
// cluster, that also holds if an earlier line has waited for the other nodes.
//
// Rules: P-11, P-53
func TestLongInboxesTakeTurns(t *testing.T) {
	n, out := new(slow), room.Outside{Now: time.Now, Post: func(func()) {}}
	for name, r := range map[string]room.Room{"alone": room.NewAlone(out, new(past)), "together": room.NewTogether(out, n, nil)} {
		for _, broken := range []bool{false, true} {
			m, c := new(room.Member), new(patient)
			receive := func(lines string) {
				for m.Receive(time.Now(), []byte(lines)); len(n.replies) > 0; n.replies = nil {
					n.replies[0]()
					m.Proceed(time.Now())
				}
			}
			m.Join(r, c, &session.Options{MaxLine: 100, InboxLimit: 200, InboxBytes: 1 << 20}, new(session.Stats))
			receive("sync\n")
			m.Deliver(hub.NewBlock([]byte(strings.Repeat("msg bob x\n", 200)), 200)) // few bytes, but many lines
			if receive("async\ninbox\n"); output(m) != "modeok\nmodeok\n" || len(c.turns) != 1 {
				t.Fatalf("%s: %.40q and %d turns", name, output(m), len(c.turns))
			}
			if broken {
				m.Broken(time.Now())
			}
			c.turns[0]()
			if taken := m.InboxSize() == 0; taken == broken || strings.Contains(output(m), "inbox 200\nmsg bob x\n") == broken {
				t.Errorf("%s, broken %v: the inbox was taken: %v; got %.40q", name, broken, taken, output(m))
			}
		}
	}
}
