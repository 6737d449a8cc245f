package chat

import (
	"fmt"
	"strings"
	"time"

	"parley/internal/conform"
)

// voice is a client and its kind of messages. A server may have separate code for each kind, so the
// times of the spam filter are checked with both.
type voice struct {
	*conform.Peer
	start string // of each message's line
}

func inPublic(p *conform.Peer) voice { return voice{p, "msg "} }

// toItself connects a client that writes to itself in sync mode, so that it only gets answers.
func toItself(t *conform.ServerT, who string) voice {
	p := member(t, who)
	mode(p, "sync")
	return voice{p, privmsg(p.Name, "")}
}

func (v voice) say(t *conform.ServerT, text string) { v.Send(v.start + t.Text(text)) }

// lets fails the check unless a message from v is accepted now.
func lets(t *conform.ServerT, v voice, text string) {
	v.say(t, text)
	v.Expect(msgok)
}

// letsAll sends n messages from v at once. The server must accept them.
func letsAll(t *conform.ServerT, v voice, n int) {
	var lines []string
	for i := range n {
		lines = append(lines, v.start+burstText(t, v.Peer, i+1))
	}
	v.SendTogether(lines...)
	for range lines {
		v.Expect(msgok)
	}
}

// outwaitBurst waits until a burst no longer counts. Before that, a server that has ended
// the block by mistake would begin a new one.
func outwaitBurst(t *conform.ServerT) {
	if t.SpamBlock() >= conform.DefaultSpamBlock { // a shorter one may be over afterwards
		t.Note("The next message comes a second later, so that it cannot cause a new block.")
		t.Pause(time.Second + conform.Gap)
	}
}

// between sends a command between two messages. Other checks judge its answer, which may have too
// many lines. So p then passes over all but the answers to messages.
func between(t *conform.ServerT, p *conform.Peer, command string) {
	p.PassOver(isMessage)
	usual(t, p, command)
	p.PassOver(func(line string) bool { return !isMessageError(line) && !strings.HasPrefix(line, "msgok") })
}

func spamSecond(t *conform.ServerT) {
	countsASecond(t, func(who string) voice {
		p := chatter(t, who)
		p.PassOver(isMessage)
		return inPublic(p)
	})
}

func spamSecondPrivate(t *conform.ServerT) {
	if canTimePrivate(t) {
		countsASecond(t, func(who string) voice { return toItself(t, who) })
	}
}

// canTimePrivate reports whether private messages get `msgok`, and remarks if not. Ten waits for a
// missing answer do not fit into a second.
func canTimePrivate(t *conform.ServerT) bool {
	if t.Learned("msg-answered") == noAnswer || t.Learned("privmsg-delivered") == noAnswer {
		t.Remark("without `msgok`, the times of private messages cannot be checked")
		return false
	}
	return true
}

// countsASecond only sends messages whose verdict does not depend on the server's clock. They
// are sent more than a second after an answer, or answered within a second of the first.
func countsASecond(t *conform.ServerT, connect func(who string) voice) {
	alice := connect("alice")
	t.Note("Alice sends ten messages at once, and ten more when the last of them is a second old.")
	for range 2 {
		letsAll(t, alice, rate)
		t.Pause(time.Second + conform.Gap)
	}
	t.Note("Bob sends one message, and nine later. When only the first is a second old, he may send one more, but not two.")
	for attempt, ms := range []time.Duration{950, 900, 800, 700, 600, 600} { // a busy machine needs a wider margin
		bob := connect(fmt.Sprintf("bob%d", attempt+1))
		lets(t, bob, "early")
		t.Pause(time.Second - ms*time.Millisecond + conform.Silence)
		began := time.Now()
		letsAll(t, bob, rate-1)
		t.Pause(ms*time.Millisecond - time.Since(began))
		lets(t, bob, "ten")
		bob.say(t, "eleven")
		line := answer(t, bob.Peer)
		switch {
		case isMessageError(line):
			return
		case time.Since(began) < time.Second:
			t.FailBecause(acceptsEleven, conform.WrongLine, refusal(t).Says+", to the eleventh message within a second", "bob got %s", conform.Quote(line+"\n"))
		}
		t.Note("The answers came too late for this test, so it is repeated.")
	}
	t.Remark("the answers came too late to tell whether the server counts a whole second")
}

func spamBlockPrivate(t *conform.ServerT) {
	if !canTimePrivate(t) {
		return
	}
	var first time.Time
	for _, who := range []string{"alice", "alicia", "alina"} { // on a busy machine, the second may be over
		v := toItself(t, who)
		first = time.Now()
		letsAll(t, v, rate)
		begun := time.Now()
		v.say(t, "one too many")
		if isMessageError(answer(t, v.Peer)) {
			b := block{v, begun, time.Now(), rate + 1}
			refusedToTheEnd(t, b)
			isLifted(t, b)
			return
		}
	}
	noBlock(t, first, "spam-counts-messages")
}
