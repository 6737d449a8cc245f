package session_test

import (
	"strings"
	"testing"

	"parley/internal/session"
)

// privateLine is the size of a message from flood, as its recipient gets it.
const privateLine = 10_000

var flood = "privmsg bob " + strings.Repeat("x", privateLine-len("privmsg eve \n")) + "\n"

// flooded returns bob, who has not read 27 private messages from eve. That is just over 256 KiB.
func flooded(t *testing.T) (bob, eve *peer) {
	r := newRoom(t)
	r.opts.SpamRate = 0
	bob, eve = r.join(), r.join()
	bob.expect("login bob\n", "loginok")
	eve.expect("login eve\n", "loginok")
	for range 27 {
		eve.expect(flood, "msgok 1")
	}
	return bob, eve
}

const busy = "msgerr recipient busy"

// Rules: P-71
func TestPrivateFloodIsRefused(t *testing.T) {
	bob, eve := flooded(t)
	eve.expect("privmsg bob x\n", busy)
	bob.take(27*privateLine - 32<<10 - 1)
	eve.expect(flood, busy)
	bob.take(1)
	eve.expect(flood, "msgok 1")
	bob.ends(session.Open, session.Running)
	if got := bob.r.stats.Busy.Load(); got != 2 {
		t.Errorf("%d refusals are counted", got)
	}
	if got := len(bob.heard()); got != 28*privateLine {
		t.Errorf("bob got %d bytes, want all messages with msgok", got)
	}
}

// The link carries each public message, and a little more. The flood takes all the room that it gets.
//
// Rules: P-71
func TestPrivateFloodSilencesNobody(t *testing.T) {
	bob, eve := flooded(t)
	bob.send("msg stop it\n")
	for range 3000 {
		eve.send("msg " + strings.Repeat("x", 900) + "\n" + flood + flood)
		bob.take(1000)
		eve.take(1000)
	}
	bob.ends(session.Open, session.Running)
	if !strings.Contains(eve.got, "msg bob stop it\n") {
		t.Error("bob's message still waits")
	}
}

// Rules: P-52, P-71
func TestMessagesToOneselfWait(t *testing.T) {
	bob := newRoom(t).join()
	bob.expect("login bob\n", "loginok")
	bob.r.opts.SpamRate = 0
	bob.send(strings.Repeat(flood, 200))
	if got := strings.Count(bob.heard(), "msgok 1\n"); got != 200 {
		t.Errorf("%d of 200 were accepted", got)
	}
}

// Messages behind the answer to a query count too, or a flood could queue megabytes meanwhile.
//
// Rules: P-71
func TestPrivateFloodBehindAPlace(t *testing.T) {
	r := newRoom(t)
	r.opts.SpamRate = 0
	bob, eve := r.join(), r.join()
	bob.expect("login bob\n", "loginok")
	eve.expect("login eve\n", "loginok")
	r.later(session.Page)
	bob.send("history\n")
	for range 27 {
		eve.expect(flood, "msgok 1")
	}
	eve.expect(flood, busy)
	bob.Replied(r.now, session.Reply{Lines: []byte("history 0\n")})
	bob.heard()
	eve.expect(flood, "msgok 1")
}
