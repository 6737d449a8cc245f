package session_test

import (
	"strings"
	"testing"

	"parley/internal/session"
)

// privateLine is the size of a message from flood, as its recipient gets it.
const privateLine = 10_000

var flood = "privmsg bob " + strings.Repeat("x", privateLine-len("privmsg eve \n")) + "\n"

// flooded returns bob, who has not read ten private messages from eve. They are just his limit.
func flooded(t *testing.T) (bob, eve *peer) {
	r := newRoom(t)
	r.opts.OutboxLimit, r.opts.SpamRate = 10*privateLine, 0
	bob, eve = r.join(), r.join()
	bob.expect("login bob\n", "loginok")
	eve.expect("login eve\n", "loginok")
	for range 10 {
		eve.expect(flood, "msgok 1")
	}
	return bob, eve
}

// Rules: P-71
func TestPrivateFloodIsRefused(t *testing.T) {
	bob, eve := flooded(t)
	eve.expect("privmsg bob x\n", "msgerr recipient busy")
	bob.take(privateLine)
	eve.expect(flood+flood, "msgok 1", "msgerr recipient busy")
	bob.ends(session.Open, session.Running)
	if got := len(bob.heard()); got != 11*privateLine {
		t.Errorf("bob got %d bytes, want the eleven messages with msgok", got)
	}
}

// Rules: P-71
func TestPrivateFloodLeavesRoomForPublicMessages(t *testing.T) {
	bob, eve := flooded(t)
	public := "msg " + strings.Repeat("x", privateLine-len("msg eve \n")) + "\n"
	for range 10 {
		eve.expect(public, "msgok 1")
	}
	bob.ends(session.Open, session.Running)
	eve.send("msg x\n")
	bob.ends(session.Lingering, session.SlowReader)
}

// Rules: P-71
func TestPrivateFloodSilencesNobody(t *testing.T) {
	bob, eve := flooded(t)
	bob.send("msg stop it\n")
	if got := eve.heard(); got != "msg bob stop it\n" {
		t.Errorf("got %q", got)
	}
}
