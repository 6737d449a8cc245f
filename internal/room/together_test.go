package room_test

import (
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

// nodes is a cluster with a single member. It records requests to wait, and replies
// when the test says so.
type nodes struct {
	room.Cluster
	waited  string
	dropped bool
	left    bool
	gaveUp  bool
	unnamed bool // the member has lost its name
	replies []func()
}

// Join gives every member the same name.
func (*nodes) Join(_ hub.Recipient, _ func() bool, reply func(*hub.Member, string)) (giveUp func()) {
	reply(new(hub.Member), "amy")
	return func() {}
}

func (n *nodes) Users() []byte {
	if n.unnamed {
		return nil
	}
	return []byte("users amy\n")
}

func (n *nodes) SettleNames(reply func()) (giveUp func())    { return n.wait("names", reply) }
func (n *nodes) SettleMessages(reply func()) (giveUp func()) { return n.wait("messages", reply) }

func (n *nodes) wait(what string, reply func()) (giveUp func()) {
	n.waited += what + ", "
	n.replies = append(n.replies, reply)
	return func() { n.gaveUp = true }
}

// All lines of one read were sent before that read, so a node waits for the other nodes
// once. Input that arrives meanwhile needs another wait.
//
// Rules: P-84
func TestOneReadWaitsOnce(t *testing.T) {
	now := time.Unix(0, 0)
	n := new(nodes)
	var m room.Member
	out := room.Outside{Now: func() time.Time { return now }}
	m.Join(room.NewTogether(out, n, nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
	m.Receive(now, []byte("users\nusers\ninbox\nusers\ninbox\n"))
	m.Receive(now, []byte("users\ninbox\n"))
	for len(n.replies) > 0 {
		reply := n.replies[0]
		n.replies = n.replies[1:]
		reply()
		m.Proceed(now)
	}
	if want := "names, names, messages, "; n.waited != want {
		t.Errorf("it waited for %q, want %q", n.waited, want)
	}
}

// A node can stand still between the fence and the turn of a list, and lose its names meanwhile.
//
// Rules: P-55
func TestListWaitsAgainForLostNames(t *testing.T) {
	n, c := new(nodes), new(patient)
	var m room.Member
	m.Join(room.NewTogether(room.Outside{Now: time.Now}, n, nil), c, &session.Options{MaxLine: 100, OutboxLimit: 100}, new(session.Stats))
	m.Receive(time.Now(), []byte("users\n"))
	n.replies[0]()
	n.unnamed = true
	if c.turns[0](); len(n.replies) != 2 {
		t.Fatal("the list has not waited again")
	}
	n.unnamed = false
	n.replies[1]()
	if c.turns[1](); output(&m) != "users amy\n" {
		t.Errorf("got %q", output(&m))
	}
}

// A message that another node has acknowledged arrives in the mode that the client had then.
//
// Rules: P-42, P-84
func TestModeChangesAfterTheWait(t *testing.T) {
	n := new(nodes)
	var m room.Member
	opts := &session.Options{MaxLine: 100, OutboxLimit: 100, InboxLimit: 1, InboxBytes: 100}
	m.Join(room.NewTogether(room.Outside{Now: time.Now}, n, nil), conn{}, opts, new(session.Stats))
	for i, line := range []string{"sync\n", "async\nasync\ninbox\n"} {
		if m.Receive(time.Now(), []byte(line)); len(n.replies) != i+1 {
			t.Fatalf("%q has not waited for the other nodes", line)
		}
		m.Deliver(hub.NewBlock([]byte("msg bob "+strings.Fields(line)[0]+"\n"), 1))
		n.replies[i]()
		m.Proceed(time.Now())
	}
	if got, want := output(&m), "msg bob sync\nmodeok\nmodeok\nmodeok\ninbox 1\nmsg bob async\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Thousands can wait for one fence. If all got their inbox at once, the memory limit would act too late.
// The name of a client that closes meanwhile does not wait.
//
// Rules: P-74, P-11
func TestInboxWaitsForItsTurn(t *testing.T) {
	n, c := new(nodes), new(patient)
	var m room.Member
	opts := &session.Options{MaxLine: 100, OutboxLimit: 100}
	m.Join(room.NewTogether(room.Outside{Now: time.Now}, n, nil), c, opts, new(session.Stats))
	m.Receive(time.Now(), []byte("inbox\n"))
	if n.replies[0](); output(&m) != "" || len(c.turns) != 1 {
		t.Fatal("the answer has not waited")
	}
	if m.EOF(time.Now()); !n.left {
		t.Error("the name waits for the turn")
	}
	if c.turns[0](); output(&m) != "inbox 0\n" {
		t.Errorf("got %q", output(&m))
	}
}

func (n *nodes) Leave(_ *hub.Member, reply func()) {
	n.left = true
	reply()
}

// A client that has left needs no other mode, so its name must not wait for the node.
//
// Rules: P-11
func TestLeaveWhileTheModeWaits(t *testing.T) {
	var m room.Member
	var posted []func()
	n, out := new(nodes), room.Outside{Now: time.Now, Post: func(f func()) { posted = append(posted, f) }}
	opts := &session.Options{MaxLine: 100, OutboxLimit: 100}
	m.Join(room.NewTogether(out, n, nil), conn{}, opts, new(session.Stats))
	m.Receive(time.Now(), []byte("sync\n"))
	n.replies[0]()
	m.Receive(time.Now(), []byte("async\nhistory 1\n"))
	m.EOF(time.Now())
	for _, f := range posted {
		f()
	}
	if m.Proceed(time.Now()); n.waited != "messages, messages, messages, " {
		t.Errorf("waited for %q; history needs its own wait", n.waited)
	}
	if got := output(&m); got != "modeok\nmodeok\n" || !m.Leaving() {
		t.Errorf("got %q, leaving: %v; want modeok, and the end of the membership", got, m.Leaving())
	}
}

// A half-close does not end the wait of sync: messages, and the lines behind it, still count.
//
// Rules: P-10, P-42
func TestSyncOutlastsTheEnd(t *testing.T) {
	var m room.Member
	var posted []func()
	n, out := new(nodes), room.Outside{Now: time.Now, Post: func(f func()) { posted = append(posted, f) }}
	opts := &session.Options{MaxLine: 100, OutboxLimit: 100}
	m.Join(room.NewTogether(out, n, nil), conn{}, opts, new(session.Stats))
	m.Receive(time.Now(), []byte("sync\n"))
	m.EOF(time.Now())
	for _, f := range posted {
		f()
	}
	m.Deliver(hub.NewBlock([]byte("msg bob hi\n"), 1))
	n.replies[0]()
	if got, want := output(&m), "msg bob hi\nmodeok\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Publish never replies.
func (*nodes) Publish(*hub.Member, *hub.Block, func(int)) {}

// Drop records the end of deliveries.
func (n *nodes) Drop(*hub.Member) { n.dropped = true }

// A session that has ended discards private messages. Nobody may get an acknowledgement for one
// while the session still waits for the cluster.
//
// Rules: P-11, P-51
func TestEndedMemberIsNotARecipient(t *testing.T) {
	n := new(nodes)
	var m room.Member
	m.Join(room.NewTogether(room.Outside{Now: time.Now}, n, nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
	m.Receive(time.Now(), []byte("msg hi\n"))
	if m.Expel(session.Kicked, proto.CmdKicked); !n.dropped {
		t.Error("the cluster still delivers to it")
	}
}

// The peer's EOF may arrive before the query begins to wait for its turn. The query must not hold the
// name for as long as it waits.
//
// Rules: P-11
func TestQueryAfterEOFIsProbed(t *testing.T) {
	n := new(nodes)
	var m room.Member
	m.Join(room.NewTogether(room.Outside{Now: time.Now, Go: func(func()) {}}, n, nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
	m.Receive(time.Now(), []byte("history\nmsg hi\n"))
	m.EOF(time.Now())
	m.Probe()
	if n.replies[0](); m.Deadline().IsZero() {
		t.Error("the query has no deadline")
	}
}

// stalled is a cluster in which nobody gets a name.
type stalled struct{ nodes }

func (s *stalled) Join(hub.Recipient, func() bool, func(*hub.Member, string)) (giveUp func()) {
	return func() { s.dropped = true }
}

// A connection that has ended counts nowhere, so it must not wait for a name.
//
// Rules: P-74
func TestEndedMemberStopsJoining(t *testing.T) {
	s := new(stalled)
	var m room.Member
	m.Join(room.NewTogether(room.Outside{Now: time.Now}, s, nil), conn{}, new(session.Options), new(session.Stats))
	if m.Lost(time.Now()); !s.dropped {
		t.Error("it still waits")
	}
}

// A member that has lost its name must not receive or send under it, even if lines of it still wait.
// A login among them would never end, because the cluster has forgotten the connection.
//
// Rules: P-11, P-21
func TestLostNameEndsTheSessionAtOnce(t *testing.T) {
	n := new(nodes)
	var m room.Member
	m.Join(room.NewTogether(room.Outside{Now: time.Now}, n, nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
	m.Receive(time.Now(), []byte("msg hi\nlogin bob\n"))
	if m.NameLost(); !n.dropped || m.State() != session.Draining {
		t.Errorf("dropped: %v, state %v", n.dropped, m.State())
	}
}

// After the wait for other nodes, a list waits for its turn.
func TestListsOfAClusterTakeTurns(t *testing.T) {
	n, c := new(nodes), new(patient)
	var m room.Member
	m.Join(room.NewTogether(room.Outside{Now: time.Now}, n, nil), c, &session.Options{MaxLine: 100}, new(session.Stats))
	m.Receive(time.Now(), []byte("users\n"))
	if n.replies[0](); output(&m) != "" || len(c.turns) != 1 {
		t.Errorf("%q and %d turns", output(&m), len(c.turns))
	}
}

// slow is a cluster that replies to each block when the test says so.
type slow struct {
	nodes
	said    string
	skipped bool
}

func (s *slow) Publish(_ *hub.Member, b *hub.Block, reply func(int)) {
	s.said += string(b.Wire())
	s.replies = append(s.replies, func() { reply(0) })
}

func (s *slow) Skip(*hub.Member)                { s.skipped = true }
func (*slow) Leave(_ *hub.Member, reply func()) { reply() }

// closedEarly returns a member that has closed in order while its messages wait for the cluster.
func closedEarly(now time.Time, memory *session.Memory, rest string) (*room.Member, *slow) {
	m, s := new(room.Member), new(slow)
	opts := &session.Options{MaxLine: 100, Memory: memory}
	m.Join(room.NewTogether(room.Outside{Now: func() time.Time { return now }}, s, nil), conn{}, opts, new(session.Stats))
	m.Receive(now, []byte("msg one\n"))
	m.Receive(now, []byte(rest))
	m.Broken(now)
	m.EOF(now)
	return m, s
}

// Lines before an orderly close take effect, even if the cluster is slow and their answers are
// lost. Meanwhile they count against the memory limit, and their sender is not a recipient.
//
// Rules: P-11, P-74, P-90
func TestLinesBeforeACloseWaitForTheCluster(t *testing.T) {
	now, memory := time.Unix(0, 0), session.NewMemory(1<<20, nil)
	m, s := closedEarly(now, memory, "msg two\n")
	if m.Timeout(now.Add(15 * time.Second)); s.dropped || !s.skipped || memory.Held() == 0 {
		t.Fatalf("dropped: %v, skipped: %v, %d bytes count", s.dropped, s.skipped, memory.Held())
	}
	s.replies[0]()
	m.Proceed(now)
	s.replies[1]()
	if s.said != "msg amy one\nmsg amy two\n" || m.State() != session.Gone {
		t.Errorf("it said %q, state %v", s.said, m.State())
	}
}

// Such lines do not hold the name for ever.
//
// Rules: P-11
func TestLinesBeforeACloseHaveADeadline(t *testing.T) {
	now := time.Unix(0, 0)
	m, s := closedEarly(now, nil, "msg two\n")
	if m.Timeout(now.Add(20 * time.Second)); !s.dropped || m.State() != session.Gone {
		t.Errorf("dropped: %v, state %v", s.dropped, m.State())
	}
}

// Rename succeeds when the test says so.
func (s *slow) Rename(_ *hub.Member, _ string, reply func(error)) {
	s.replies = append(s.replies, func() { reply(nil) })
}

// That time is for messages. A client that has gone cannot make the cluster run logins for so long.
//
// Rules: P-10, P-11, P-71
func TestOnlyMessagesGoOnAfterAClose(t *testing.T) {
	now := time.Unix(0, 0)
	for lines, want := range map[string]int{"msg more\nasync\n": 101, "login a\nlogin b\n": 4} {
		m, s := closedEarly(now, nil, strings.Repeat(lines, 100))
		for i := 0; i < len(s.replies) && m.State() != session.Gone; i++ {
			s.replies[i]()
			m.Proceed(now)
			m.Timeout(now.Add(time.Second))
		}
		if len(s.replies) != want {
			t.Errorf("%q: the cluster has got %d requests, want %d", lines, len(s.replies), want)
		}
	}
}

// leaver is a cluster that notes a member's departure.
type leaver struct {
	nodes
	left int
}

func (*leaver) Skip(*hub.Member) {}

func (l *leaver) Leave(_ *hub.Member, reply func()) { l.left++; reply() }

// A node that is behind takes long for users and inbox. They have no effect, so a client that has
// gone does not keep its name for them, and the cluster does not keep its session.
//
// Rules: P-11, P-74
func TestEndedMemberStopsWaitingForOtherNodes(t *testing.T) {
	for _, line := range []string{"users\n", "inbox\n", "history\n"} {
		var m room.Member
		var posted []func()
		l, out := new(leaver), room.Outside{Now: time.Now, Post: func(f func()) { posted = append(posted, f) }, Go: func(func()) {}}
		m.Join(room.NewTogether(out, l, nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
		m.Receive(time.Now(), []byte(line))
		m.Lost(time.Now())
		m.Closing()
		for _, f := range posted {
			f()
		}
		if l.left != 1 || !l.gaveUp {
			t.Errorf("%q: it has left %d times; it has given up: %v", line, l.left, l.gaveUp)
		}
	}
}

// The same holds after a close frame, which is an orderly end.
//
// Rules: P-11, P-90
func TestBrokenMemberStopsWaitingForOtherNodes(t *testing.T) {
	for _, line := range []string{"users\n", "inbox\n"} {
		var m room.Member
		var posted []func()
		l, out := new(leaver), room.Outside{Now: time.Now, Post: func(f func()) { posted = append(posted, f) }}
		m.Join(room.NewTogether(out, l, nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
		m.Receive(time.Now(), []byte(line))
		m.Broken(time.Now())
		m.EOF(time.Now())
		for _, f := range posted {
			f()
		}
		if l.left != 1 {
			t.Errorf("%q: it has left %d times", line, l.left)
		}
	}
}

// After a close frame, the driver gives up answers. A message must still wait for the cluster, with
// all lines behind it.
//
// Rules: P-90
func TestOnlyQueriesWaitToAnswer(t *testing.T) {
	for line, want := range map[string]bool{"inbox\n": true, "users\n": true, "msg hi\n": false, "login bob\n": false} {
		var m room.Member
		m.Join(room.NewTogether(room.Outside{Now: time.Now}, new(slow), nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
		if m.Receive(time.Now(), []byte(line)); m.WaitsToAnswer() != want {
			t.Errorf("%q: want %v", line, want)
		}
	}
}

// A query that waits for other nodes has the same limit after EOF as one that waits for its turn.
//
// Rules: P-11, X-10
func TestQueryStopsWaitingForOtherNodes(t *testing.T) {
	n, now, begun := new(nodes), time.Unix(0, 0), 0
	var m room.Member
	out := room.Outside{Now: func() time.Time { return now }, Go: func(func()) { begun++ }}
	m.Join(room.NewTogether(out, n, nil), conn{}, &session.Options{MaxLine: 100}, new(session.Stats))
	m.Receive(now, []byte("history\nusers\n"))
	m.EOF(now)
	m.Probe()
	if m.Timeout(now.Add(time.Second)); !n.gaveUp || begun != 1 {
		t.Errorf("it has given up: %v; %d queries have begun", n.gaveUp, begun)
	}
}

// queueing is a cluster that holds only the reply to a message, as the real one does after Drop.
type queueing struct {
	nodes
	block weak.Pointer[hub.Block]
	reply any
}

func (*queueing) Rename(_ *hub.Member, _ string, reply func(error)) { reply(nil) }

func (q *queueing) Publish(_ *hub.Member, b *hub.Block, reply func(int)) {
	q.block, q.reply = weak.Make(b), reply
}

func (q *queueing) Whisper(_ *hub.Member, _ string, b *hub.Block, reply func(error)) {
	q.block, q.reply = weak.Make(b), reply
}

// The message of a disconnected client counts nowhere, so the reply that it waits for must not hold it.
//
// Rules: P-74
func TestReplyHoldsNoMessage(t *testing.T) {
	for _, lines := range []string{"msg hi\n", "login amy\nprivmsg bob hi\n"} {
		var m room.Member
		q := new(queueing)
		opts := &session.Options{MaxLine: 100, OutboxLimit: 100}
		m.Join(room.NewTogether(room.Outside{Now: time.Now}, q, nil), conn{}, opts, new(session.Stats))
		if m.Receive(time.Now(), []byte(lines)); q.reply == nil {
			t.Fatalf("%q has not reached the cluster: %q", lines, output(&m))
		}
		m.Kill(session.OverMemory)
		if runtime.GC(); q.block.Value() != nil {
			t.Errorf("%q: the message is still in memory", lines)
		}
		runtime.KeepAlive(&m)
	}
}
