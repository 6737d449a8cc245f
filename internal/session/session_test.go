package session_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/hub"
	"parley/internal/session"
	"parley/proto"
)

// The eleventh message within a second is refused, and so are all messages in the next
// ten seconds. Neither refusals nor logins prolong the block. Then counting starts from
// zero.
//
// Rules: P-60, P-61
func TestSpamBlock(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	p.expect("login bob\n", "loginok")
	for range 10 {
		p.expect("msg hi\n", "msgok 0")
		r.pass(99 * time.Millisecond)
	}
	p.expect("msg hi\n", "msgerr spam, blocked for 10 s")
	r.pass(time.Millisecond)
	p.expect("login bill\n", "loginok")
	p.expect("privmsg bill hi\n", "msgerr spam, blocked for 10 s")
	r.pass(8999 * time.Millisecond)
	p.expect("privmsg nobody hi\n", "msgerr spam, blocked for 1 s")
	r.pass(999 * time.Millisecond)
	p.expect("msg hi\n", "msgerr spam, blocked for 1 s")
	p.expect("privmsg bill\n", "cmderr command not supported") // not a message, so it is not refused
	r.pass(time.Millisecond)
	for range 10 {
		p.expect("msg hi\n", "msgok 0")
	}
	p.expect("msg hi\n", "msgerr spam, blocked for 10 s")
}

// Rules: P-60
func TestSpamWindowSlides(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	for range 100 {
		p.expect("msg hi\n", "msgok 0")
		r.pass(100 * time.Millisecond) // ten in each second, never eleven
	}
	for range 50 {
		r.pass(300 * time.Millisecond)
		p.expect("msg hi\nmsg ho\n", "msgok 0", "msgok 0")
	}
}

// Rules: P-60, P-61
func TestSpamNumbersAreOptions(t *testing.T) {
	r := newRoom(t)
	r.opts.SpamRate, r.opts.SpamBlock = 1, 1500*time.Millisecond
	p := r.join()
	p.expect("msg a\nmsg b\n", "msgok 0", "msgerr spam, blocked for 2 s")
	r.pass(600 * time.Millisecond)
	p.expect("msg c\n", "msgerr spam, blocked for 1 s")

	r.opts.SpamRate = 0
	q := r.join()
	q.send(strings.Repeat("msg x\n", 5000))
	if got := q.heard(); got != strings.Repeat("msgok 1\n", 5000) {
		t.Errorf("without a limit: %d bytes", len(got))
	}
	for _, a := range q.asked {
		if a.Block != nil && a.Block.Len() > hub.MaxLines {
			t.Errorf("a block has %d lines", a.Block.Len())
		}
	}
}

// Rules: P-70
func TestIdle(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	p.expect("help\n", strings.TrimSpace(proto.HelpAnswer))
	r.pass(59 * time.Minute)
	p.expect("m") // any byte counts
	p.timeout(time.Hour)
	if got := p.heard(); got != "" {
		t.Errorf("read %q before the end", got)
	}
	p.ends(session.Lingering, session.Idle)
	p.timeout(time.Second)
	p.ends(session.Gone, session.Idle)
}

// The driver does not read while lines wait for their turn, so the peer cannot show that it is there.
func TestTurnIsNotIdle(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	r.later(session.Rename)
	p.send("login bob\nhelp\nhelp\n")
	p.Session.Replied(r.now, session.Reply{})
	r.pass(time.Second)
	p.TakeTurn(r.now, 1)
	p.heard()
	p.timeout(time.Hour)
}

// A peer that takes nothing for ten seconds although output waits is disconnected. Each
// byte that it takes restarts the timeout.
//
// Rules: P-71
func TestSilentReaderIsCut(t *testing.T) {
	r := newRoom(t)
	silent, talker := r.join(), r.join()
	talker.expect("msg hi\n", "msgok 1")
	silent.Wrote(r.now, 0)
	r.pass(9 * time.Second)
	silent.take(1)
	silent.heard()
	if in := silent.Deadline().Sub(r.now); in < time.Minute {
		t.Errorf("it has taken everything, and ends in %v", in)
	}
	talker.expect("msg hi\n", "msgok 1")
	silent.take(1)
	r.pass(time.Second)
	silent.Wrote(r.now, 0)
	silent.timeout(9 * time.Second)
	silent.ends(session.Lingering, session.SlowReader)
	talker.expect("users\n", "users Anonymous2")
	if iov := silent.Output(make([][]byte, 0, 8)); len(iov) > 0 {
		t.Errorf("%q waits", iov)
	}
}

// Unread messages of others beyond the limit end a session at once. Its own answers
// never do.
//
// Rules: P-71
func TestOutboxLimitCountsOthersOnly(t *testing.T) {
	r := newRoom(t)
	r.opts.SpamRate = 0
	r.opts.OutboxLimit = 100 << 10
	slow, talker := r.join(), r.join()
	text := strings.Repeat("x", 9000)
	for range 20 { // 180 KB, all taken
		talker.expect("msg "+text+"\n", "msgok 1")
		slow.heard()
	}
	slow.expect("sync\n", "modeok")
	for range 50 { // 450 KB, into the inbox
		talker.expect("msg "+text+"\n", "msgok 1")
	}
	slow.send("inbox\nasync\n")
	slow.take(300 << 10)
	if got := slow.got; !strings.HasPrefix(got, "inbox 50\n") {
		t.Fatalf("%.20q", got)
	}
	slow.take(1 << 30)
	if !strings.HasSuffix(slow.got, "modeok\n") {
		t.Fatal("no answer to async")
	}
	for range 11 { // 99 KB
		talker.expect("msg "+text+"\n", "msgok 1")
	}
	slow.take(8000) // less than one message
	talker.expect("msg "+text+"\n", "msgok 1")
	talker.expect("users\n", "users Anonymous1 Anonymous2")
	talker.expect("msg "+text+"\n", "msgok 1")
	slow.ends(session.Lingering, session.SlowReader)
	talker.expect("users\n", "users Anonymous2")
	talker.expect("msg x\n", "msgok 0")
}

// While more than 64 KiB waits for a peer, its commands wait and nothing more is read.
// So a peer that never reads costs no more than that and one answer.
//
// Rules: P-71
func TestCommandsWaitForTheirAnswersToBeTaken(t *testing.T) {
	r := newRoom(t)
	greedy, other := r.join(), r.join()
	const asked = 10_000
	greedy.send(strings.Repeat("help\n", asked) + "login greedy\n")
	if greedy.Reads() || greedy.State() != session.Full || greedy.Queued() > 100<<10 {
		t.Errorf("state %d, %d bytes wait", greedy.State(), greedy.Queued())
	}
	other.expect("users\n", "users Anonymous1 Anonymous2") // the login was not handled
	r.pass(time.Hour)                                      // is no idle time
	if got := greedy.heard(); got != strings.Repeat(proto.HelpAnswer, asked)+"loginok\n" {
		t.Errorf("%d bytes", len(got))
	}
	greedy.timeout(time.Hour)
}

// Before the end, the output is sent.
//
// Rules: P-73
func TestStop(t *testing.T) {
	r := newRoom(t)
	p, talker := r.join(), r.join()
	talker.expect("msg last\n", "msgok 1")
	p.Stop(r.now, session.Stopping)
	p.ends(session.Draining, session.Stopping)
	talker.expect("users\n", "users Anonymous2")
	if got := p.heard(); got != "msg Anonymous2 last\n" {
		t.Errorf("read %q", got)
	}
	p.ends(session.Lingering, session.Stopping)
	p.EOF(r.now)
	p.ends(session.Gone, session.Stopping)
}

// A stop waits for the answer to a command whose effect is on its way.
//
// Rules: P-73
func TestStopWhileAsking(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	r.later(session.Rename, session.Settle)
	p.send("login bob\nhistory\nhelp\n")
	p.Stop(r.now, session.Stopping)
	p.ends(session.Asking, session.Stopping)
	p.replied()
	if got := p.heard(); got != "loginok\n" {
		t.Errorf("read %q", got)
	}
	p.ends(session.Lingering, session.Stopping)
}

// Lines that wait have no effect after a stop. A message would get msgok, but miss the members that have left.
//
// Rules: P-73
func TestStopDropsWaitingLines(t *testing.T) {
	for name, lines := range map[string]string{
		"a full outbox": strings.Repeat("help\n", 10_000), "a request": "login bob\n", "a change of the mode": "sync\n",
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t)
			p := r.join()
			r.later(session.Rename, session.Switch)
			p.send(lines + "msg late\n")
			p.Stop(r.now, session.Stopping)
			if p.Receive(r.now, []byte("msg later\n")); p.State() == session.Asking {
				p.replied()
			}
			if strings.Contains(p.heard(), "msgok") {
				t.Error("a message is acknowledged")
			}
			p.ends(session.Lingering, session.Stopping)
		})
	}
}

// A killed session is over, whatever waits.
func TestKill(t *testing.T) {
	r := newRoom(t)
	p, talker := r.join(), r.join()
	talker.expect("msg hi\n", "msgok 1")
	p.Kill(session.Stopping)
	p.ends(session.Gone, session.Stopping)
	talker.expect("users\n", "users Anonymous2")
}

// Rules: P-27
func TestNamesOutOfReach(t *testing.T) {
	r := newRoom(t)
	r.instead = func(a session.Ask) (session.Reply, bool, bool) {
		return session.Reply{Err: hub.ErrNamesUnavailable}, true, a.Kind == session.Rename
	}
	p := r.join()
	p.expect("login bob\n", "loginerr not possible at the moment")
	p.expect("users\n", "users Anonymous1")
	p.expect("privmsg Anonymous1 x\n", "msgerr unauthorized")
}

// A browser that posts here is disconnected, however long its path is and wherever the
// request is split.
//
// Rules: P-17
func TestLongHTTPRequest(t *testing.T) {
	path := strings.Repeat("a", 20_000)
	evil := "login evil\nmsg hi\n"
	for name, pieces := range map[string][]string{
		"long path":        {"POST /" + path + " HTTP/1.1\r\nHost: x\r\n\r\n" + evil},
		"no second line":   {"POST /" + path + " HTTP/1.1\r\n"},
		"late end":         {"POST /" + path, " HTTP/1.1\r\n"},
		"long second line": {"POST /" + path + " HTTP/1.1\r\n", "Host: " + path + "\r\n", evil},
		"cut in the end":   {"POST /" + path[:proto.MaxLine-15] + " HTTP/1.", "1\r\n", "Host: x\r\n" + evil},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t)
			other, p := r.join(), r.join()
			for _, piece := range pieces {
				p.send(piece)
			}
			if got := p.heard(); got != "cmderr line too long\n" {
				t.Error(got)
			}
			p.ends(session.Lingering, session.HTTP)
			other.expect("users\n", "users Anonymous1")
		})
	}
}

// Nothing in a browser's binary requests runs, and the browser gets an answer.
//
// Rules: P-17
func TestBinaryRequests(t *testing.T) {
	for head, reason := range map[string]session.Reason{
		"\x16\x03\x01": session.TLSHello, "\x00\x03": session.TURNRequest,
		"\x01\x64\x00\x01": session.TURNRequest, "\n\x64\x00\x01": session.TURNRequest, // to a peer
	} {
		for cut := range len(head) {
			p := newRoom(t).join()
			p.Receive(p.r.now, []byte(head[:cut]))
			p.expect(head[cut:]+"\nlogin evil\n", "cmderr command not supported")
			p.ends(session.Lingering, reason)
		}
	}
}

// Rules: P-17
func TestPrefaceOfHTTP2(t *testing.T) {
	const refused = "cmderr command not supported"
	r := newRoom(t)
	browser, person := r.join(), r.join()
	browser.expect("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\nmsg planted\n", refused, refused, refused)
	browser.ends(session.Lingering, session.HTTP)
	person.expect("PRINT\n\nSM\nmsg hi\n", refused, refused, refused, "msgok 0")
	r.join().expect("PRI x\nmsg before\nSM\n", refused, "msgok 1", refused) // P-43
}

// later postpones the replies to these kinds of requests.
func (r *room) later(kinds ...session.Kind) {
	r.instead = func(a session.Ask) (session.Reply, bool, bool) {
		return session.Reply{}, false, slices.Contains(kinds, a.Kind)
	}
}

// replied gives the hub's reply to the request that p waits for.
func (p *peer) replied() {
	for _, a := range slices.Backward(p.asked) {
		if a.Kind == p.Pending() {
			p.Replied(p.r.now, p.reply(a))
			return
		}
	}
	p.r.t.Fatal("waits for nothing")
}

// While a session waits for a reply, its lines wait in order, wherever the stream is
// split. The session does not hold on to the driver's memory.
//
// Rules: P-6, P-43, P-83
func TestLinesWaitForTheReply(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	r.later(session.Rename, session.Publish)
	buf := []byte("login bob\nmsg a\nmsg b\nhelp\nms")
	p.Receive(r.now, buf)
	clear(buf)
	if p.State() != session.Asking || p.heard() != "" {
		t.Fatalf("state %d", p.State())
	}
	copy(buf, "g c\njoke\n")
	p.Receive(r.now, buf[:9])
	clear(buf)
	p.replied()
	if got := p.heard(); got != "loginok\n" {
		t.Errorf("read %q", got)
	}
	p.replied()
	if got := p.heard(); got != "msgok 0\nmsgok 0\n"+proto.HelpAnswer {
		t.Errorf("read %q", got)
	}
	p.replied()
	if got := p.heard(); got != "msgok 0\njoke ha\n" {
		t.Errorf("read %q", got)
	}
	p.send("login bill\n")
	ahead := 0
	for ; p.Reads() && ahead < 1<<20; ahead += 1000 {
		p.send(strings.Repeat("x", 999) + "\n")
	}
	if ahead < 64<<10 || ahead > 65<<10 {
		t.Errorf("%d bytes are read while the session waits", ahead)
	}
}

// The refusal of a message follows the answers to earlier messages.
//
// Rules: P-61, P-83
func TestRefusalBehindAPendingBlock(t *testing.T) {
	r := newRoom(t)
	r.opts.SpamRate = 2
	p := r.join()
	r.later(session.Publish)
	p.send("msg a\nmsg b\nmsg c\nhelp\n")
	p.replied()
	if got := p.heard(); got != "msgok 0\nmsgok 0\nmsgerr spam, blocked for 10 s\n"+proto.HelpAnswer {
		t.Errorf("read %q", got)
	}
	r.pass(10 * time.Second)
	p.send("msg d\n")
	p.replied()
	p.expect("", "msgok 0")
}

// After EOF, a peer stops being a member once its last line has taken effect, even if
// the answer is still to come. While lines other than queries wait, it remains a member.
//
// Rules: P-10, P-11
func TestEndWhileAsking(t *testing.T) {
	r := newRoom(t)
	p, q, other := r.join(), r.join(), r.join()
	r.later(session.Page)
	p.send("history\nsync\nhistory\nhistory\n")
	q.send("history\nmsg last\n")
	p.EOF(r.now)
	q.EOF(r.now)
	other.expect("users\n", "users Anonymous1 Anonymous2 Anonymous3")
	p.replied() // two answers are still to come
	other.expect("users\n", "users Anonymous2 Anonymous3")
	p.replied()
	p.replied()
	if got := p.heard(); got != "history 0\nmodeok\nhistory 0\nhistory 0\n" {
		t.Errorf("read %q", got)
	}
	p.ends(session.Gone, session.Left)
	q.replied()
	if got := q.heard(); got != "history 0\nmsgok 1\n" {
		t.Errorf("read %q", got)
	}
	other.expect("users\n", "msg Anonymous2 last", "users Anonymous3")

	last := r.join()
	last.send("history\n")
	last.EOF(r.now)
	other.expect("users\n", "users Anonymous3")
}

// If nothing can be sent any more, input is still read for a moment, because the peer
// may have sent something before it left.
//
// Rules: P-11
func TestLastWords(t *testing.T) {
	r := newRoom(t)
	p, other := r.join(), r.join()
	p.send(strings.Repeat("help\n", 10_000) + "msg waited\n")
	p.Broken(r.now)
	p.proceed()
	p.send("msg farewell\n")
	other.expect("users\n", "msg Anonymous1 waited", "msg Anonymous1 farewell", "users Anonymous1 Anonymous2")
	p.timeout(time.Second / 2)
	p.ends(session.Gone, session.Lost)
	other.expect("users\n", "users Anonymous2")
}
