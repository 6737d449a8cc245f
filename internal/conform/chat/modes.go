package chat

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

// modes has the checks of sync mode and the inbox. The assignment requires these from
// clients only. A server without them, which answers `sync` with an error, gets a remark.
// Inboxes are checked alone, because some servers store only ten messages, including
// those of other clients.
var modes = []*conform.Check{
	{
		ID: "sync-mode", Rule: proto.P41, Step: conform.ExtraStep,
		Title:      "`sync` and `async` are answered with `modeok`, even if that mode is already set",
		Hint:       "Store the mode for each connection. Always answer `modeok`.",
		TestServer: syncMode,
	},
	{
		ID: "inbox-before-sync", Rule: proto.P53, Also: []proto.Rule{proto.P43}, Step: conform.ExtraStep,
		Title:      "`inbox` is answered even if the client has never sent `sync`",
		Hint:       "Create the inbox when the client connects, not when it sends `sync`.",
		Needs:      []string{"sync-mode"},
		TestServer: inboxBeforeSync,
	},
	{
		ID: "sync-holds-messages", Rule: proto.P41, Also: []proto.Rule{proto.P40}, Step: conform.ExtraStep,
		Title:      "After `sync`, messages are held back; after `async`, they are delivered again",
		Hint:       "When you deliver a message, check the recipient's mode, not the sender's.",
		Needs:      []string{"sync-mode", "msg-reaches-others"},
		TestServer: syncHoldsMessages,
	},
	{
		ID: "inbox", Rule: proto.P53, Also: []proto.Rule{proto.P41}, Phase: conform.Alone, Step: conform.ExtraStep,
		Title:      "`inbox` returns the number of messages, then the messages, oldest first, and empties the inbox",
		Hint:       "Store the whole line, with `msg` or `privmsg` and the sender's name. Clear the inbox after you have sent it.",
		Needs:      []string{"sync-mode", "msg-reaches-others", "privmsg-delivered"},
		TestServer: inbox,
	},
	{
		ID: "inbox-own", Rule: proto.P53, Also: []proto.Rule{proto.P51}, Phase: conform.Alone, Step: conform.ExtraStep,
		Title:      "An inbox has only the messages to its own connection",
		Hint:       "Create the list in the constructor. A list in the body of a Python class, or a static one in Java, is shared by all connections.",
		Needs:      []string{"inbox"},
		TestServer: inboxOwn,
	},
	{
		ID: "msg-count-waiting", Rule: proto.P50, Also: []proto.Rule{proto.P41}, Phase: conform.Alone, Step: conform.ExtraStep,
		Title:      "`msgok N` also counts recipients in sync mode",
		Hint:       "A message in an inbox has reached its recipient, so count it like the others.",
		Strict:     true,
		Needs:      []string{"sync-mode", "msg-count"},
		TestServer: msgCountWaiting,
	},
	{
		ID: "inbox-after-async", Rule: proto.P41, Also: []proto.Rule{proto.P53}, Phase: conform.Alone, Step: conform.ExtraStep,
		Title:      "After `async`, messages stay in the inbox until the client asks for them",
		Hint:       "The switch to async mode must neither deliver nor drop the messages in the inbox.",
		Needs:      []string{"sync-mode", "msg-reaches-others"},
		TestServer: inboxAfterAsync,
	},
	{
		ID: "inbox-ten", Rule: proto.P54, Phase: conform.Alone, Step: conform.ExtraStep,
		Title:      "The inbox stores at least the ten newest messages",
		Hint:       "When the inbox is full, drop the oldest message, not the newest.",
		Needs:      []string{"inbox"},
		TestServer: func(t *conform.ServerT) { inboxKeeps(t, 2) },
	},
	{
		ID: "inbox-many", Rule: proto.P54, Phase: conform.Alone, Step: conform.ExtraStep,
		Title:      "The inbox stores more than ten messages",
		Hint:       "Its limit is 1,000 messages.",
		Strict:     true,
		Needs:      []string{"inbox-ten"},
		TestServer: func(t *conform.ServerT) { inboxKeeps(t, 5) },
	},
	{
		ID: "inbox-belongs-to-connection", Rule: proto.P54, Phase: conform.Alone, Step: conform.ExtraStep,
		Title:      "The inbox belongs to the connection: a second login does not change it, and it ends with the connection",
		Hint:       "Store the inbox in the connection's handler, not under the user's name.",
		Strict:     true,
		Needs:      []string{"inbox"},
		TestServer: inboxBelongsToConnection,
	},
	{
		ID: "switch-loses-nothing", Rule: proto.P42, Also: []proto.Rule{proto.P41, proto.P53}, Phase: conform.Last, Step: conform.ExtraStep,
		Title:      "If the mode changes while others publish messages, no message is lost or duplicated",
		Hint:       "Reading the mode, delivering a message, changing the mode and emptying the inbox must use the same lock.",
		Needs:      []string{"inbox", "inbox-after-async", "two-in-one-segment", "crowd-each-once", "crowd-sender-order"},
		TestServer: switchLosesNothing,
	},
}

func syncMode(t *conform.ServerT) {
	alice := t.Connect("alice")
	alice.Send("sync")
	if t.Course() {
		if line, ok := alice.Line(t.Timeout()); ok && strings.HasPrefix(line, "cmderr") {
			t.Excuse("this server has no sync mode, which the assignment does not require")
		} else if ok && line != "modeok" {
			t.Fail(conform.WrongLine, conform.Quote("modeok\n"), "alice got %s", conform.Quote(line+"\n"))
		} else if !ok {
			t.Fail(conform.MissingLine, conform.Quote("modeok\n")+", or an error if the server has no sync mode", "it did not come within %v", t.Timeout())
		}
	} else {
		alice.ExpectLine("modeok")
	}
	for _, again := range []string{"sync", "async", "async"} {
		alice.Send(again)
		alice.ExpectLine("modeok")
	}
}

func inboxBeforeSync(t *conform.ServerT) {
	alice := t.Connect("alice")
	alice.Send("inbox")
	if !t.Course() {
		alice.Block("inbox")
	} else if got := alice.Expect(conform.Matching(`inbox 0|\w+err .*`, conform.Quote("inbox 0\n")+" or an error")); isError(got) {
		t.Remark("it answers `inbox` with %s until the client sends `sync`; parley always returns the inbox", conform.Quote(got+"\n"))
	}
	alice.Quiet()
}

// mode switches p to sync or async mode.
func mode(p *conform.Peer, command string) {
	p.Send(command)
	p.ExpectLine("modeok")
}

func syncHoldsMessages(t *conform.ServerT) {
	alice, bob := chatter(t, "alice"), chatter(t, "bob")
	mode(alice, "sync")
	publish(t, bob, t.Text("while alice is in sync mode"))
	hearsNothing(t, alice, "it delivers messages to a connection in sync mode")
	mode(alice, "async")
	text := t.Text("after alice has left it")
	publish(t, bob, text)
	alice.Expect(publicMessage(text))
}

// read requests the inbox and returns this check's lines.
func read(t *conform.ServerT, p *conform.Peer) []string {
	p.Send("inbox")
	return own(t, p.Block("inbox"))
}

func own(t *conform.ServerT, lines []string) []string {
	token := t.Text("")
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return !strings.HasSuffix(line, token) })
}

// compare fails the check if an inbox differs from what it must contain.
func compare(t *conform.ServerT, p *conform.Peer, got, want []string) {
	for i := range max(len(got), len(want)) {
		switch {
		case i >= len(got):
			t.Fail(conform.MissingLine, fmt.Sprintf("as message %d in %s's inbox: %s", i+1, p.Who, conform.Quote(want[i]+"\n")), "there were %d", len(got))
		case i >= len(want):
			t.Fail(conform.ExtraLine, fmt.Sprintf("%d of this check's messages in %s's inbox", len(want), p.Who), "there was %s too", conform.Quote(got[i]+"\n"))
		case got[i] != want[i]:
			t.Fail(conform.WrongLine, fmt.Sprintf("as message %d in %s's inbox: %s", i+1, p.Who, conform.Quote(want[i]+"\n")), "it was %s", conform.Quote(got[i]+"\n"))
		}
	}
}

func inbox(t *conform.ServerT) {
	peers := members(t, "alice", "bob", "carol")
	alice, bob, carol := peers[0], peers[1], peers[2]
	mode(alice, "sync")
	var want []string
	for i, speaker := range []*conform.Peer{bob, carol, bob} {
		text := t.Text("to all " + strconv.Itoa(i))
		publish(t, speaker, text)
		want = append(want, "msg "+speaker.Name+" "+text)
		text = t.Text("to alice " + strconv.Itoa(i))
		speaker.Send(privmsg(alice.Name, text))
		answer(t, speaker)
		want = append(want, privmsg(speaker.Name, text))
	}
	compare(t, alice, read(t, alice), want)
	t.Note("Now the inbox must be empty.")
	again := read(t, alice)
	if slices.Equal(again, want) {
		t.FailBecause("it does not empty the inbox after sending it", conform.ExtraLine, "an empty inbox", "alice got all messages again")
	}
	compare(t, alice, again, nil)
	settled(peers...)
}

func inboxOwn(t *conform.ServerT) {
	peers := members(t, "alice", "bob", "carol")
	alice, bob, carol := peers[0], peers[1], peers[2]
	mode(alice, "sync")
	mode(bob, "sync")
	toAll, toAlice := t.Text("to all"), t.Text("to alice")
	publish(t, carol, toAll)
	carol.Send(privmsg(alice.Name, toAlice))
	answer(t, carol)
	public := "msg " + carol.Name + " " + toAll
	ofBob, ofAlice := read(t, bob), read(t, alice)
	if len(ofBob) > 0 && len(ofAlice) == 0 {
		t.FailBecause("all connections share one inbox", conform.MissingLine, "two messages in alice's inbox", "it was empty after bob had read his inbox")
	}
	compare(t, bob, ofBob, []string{public})
	compare(t, alice, ofAlice, []string{public, privmsg(carol.Name, toAlice)})
	settled(peers...)
}

func msgCountWaiting(t *conform.ServerT) {
	t.Note("Alice publishes a message, bob switches to sync mode, and alice publishes another one. Both must have the same number of recipients. There "+
		"are up to %d attempts,", rounds)
	t.Note("because other clients may come or go in between.")
	var before, after int
	for range rounds {
		alice, bob := chatter(t, "alice"), chatter(t, "bob")
		before = countOf(t, alice)
		bob.PassOver(isMessage)
		mode(bob, "sync")
		after = countOf(t, alice)
		alice.Leave()
		bob.Leave()
		if after == before {
			return
		}
		t.Pause(betweenRounds)
	}
	t.Fail(conform.WrongLine, fmt.Sprintf("`msgok %d` again after bob has switched to sync mode", before), "it was `msgok %d`", after)
}

func inboxAfterAsync(t *conform.ServerT) {
	alice, bob := member(t, "alice"), member(t, "bob")
	mode(alice, "sync")
	text := t.Text("for the inbox")
	publish(t, bob, text)
	mode(alice, "async")
	hearsNothing(t, alice, "it delivers a message from sync mode after `async`, without `inbox`")
	compare(t, alice, read(t, alice), []string{"msg " + bob.Name + " " + text})
	settled(alice, bob)
}

// inboxKeeps has this many speakers publish ten messages each.
func inboxKeeps(t *conform.ServerT, speakers int) {
	alice := chatter(t, "alice")
	mode(alice, "sync")
	var want []string
	for i := range t.UpTo(speakers, "speakers") {
		speaker := member(t, fmt.Sprintf("speaker%d", i+1))
		speaker.Ignore() // it gets the messages of later speakers
		for j := range 10 {
			text := t.Text(fmt.Sprintf("number %d", i*10+j+1))
			publish(t, speaker, text)
			want = append(want, "msg "+speaker.Name+" "+text)
		}
	}
	alice.Send("inbox")
	all := alice.Block("inbox")
	settled(alice)
	kept := len(all)
	got := own(t, all)
	if t.Course() && kept < len(want) {
		keepsNewest(t, kept, got, want)
		return
	}
	compare(t, alice, got, want)
}

// keepsNewest judges the inbox of a server that stores few messages. Some of them may
// come from other clients.
func keepsNewest(t *conform.ServerT, kept int, got, want []string) {
	const least = 10
	if kept < least {
		t.Fail(conform.MissingLine, fmt.Sprintf("at least %d of %d messages in the inbox", least, len(want)), "there were %d", kept)
	}
	if newest := want[len(want)-len(got):]; !slices.Equal(got, newest) {
		t.Fail(conform.WrongLine, fmt.Sprintf("the newest of %d messages in the inbox, in their order: %q", len(want), newest), "there were %q", got)
	}
	t.Remark("of %d messages, the inbox stored the newest %d; parley stores 1,000", len(want), kept)
}

func inboxBelongsToConnection(t *conform.ServerT) {
	alice, bob := member(t, "alice"), member(t, "bob")
	mode(alice, "sync")
	first, second := t.Text("to the first name"), t.Text("to the second")
	publish(t, bob, first)
	alice.Send("login " + t.Name("alicia"))
	if got := answer(t, alice); got != "loginok" {
		t.Unmet("it requires a second login, which was answered with %s: see the checks of P-22", conform.Quote(got+"\n"))
	}
	publish(t, bob, second)
	compare(t, alice, read(t, alice), []string{"msg " + bob.Name + " " + first, "msg " + bob.Name + " " + second})

	t.Note("When alice disconnects, her inbox is dropped. The next client with her name does not get it.")
	publish(t, bob, t.Text("lost"))
	alice.HalfClose()
	alice.Ended()
	next := t.Connect("next")
	next.Send("login " + t.Name("alicia"))
	if got := answer(t, next); got != "loginok" {
		t.Unmet("it requires the name of a departed client, but the login was answered with %s: see the checks of P-11", conform.Quote(got+"\n"))
	}
	mode(next, "sync")
	if got := read(t, next); len(got) > 0 {
		t.FailBecause("the inbox belongs to the name instead of the connection", conform.ExtraLine, "an empty inbox", "there was %s", conform.Quote(got[0]+"\n"))
	}
	settled(bob, next)
}

// switchLosesNothing has others publish messages while alice switches her mode and reads
// her inbox without waiting for answers. She empties her inbox after every ten messages,
// because some servers store no more.
func switchLosesNothing(t *conform.ServerT) {
	t.Note("Eight speakers publish ten numbered messages each, one speaker after the other. Meanwhile alice switches her mode and reads her inbox.")
	alice := chatter(t, "alice")
	s := &switched{heard: make(map[string]int), last: make(map[string]int)}
	for i := range t.UpTo(8, "speakers") {
		speaker := chatter(t, fmt.Sprintf("speaker%d", i+1))
		speaker.PassOver(isMessage)
		var lines, want []string
		for number := range 10 {
			text := t.Text(fmt.Sprintf("%d of %s,", number+1, speaker.Who))
			want = append(want, text)
			lines = append(lines, "msg "+text)
		}
		for len(lines) > 0 {
			n := 1 + t.Rand.IntN(min(len(lines), 4))
			speaker.SendTogether(lines[:n]...)
			lines = lines[n:]
			s.sends(alice, []string{"sync", "inbox", "async", "sync"}[t.Rand.IntN(4)])
		}
		for range want {
			answer(t, speaker)
		}
		speaker.Leave()
		s.sends(alice, "async")
		s.sends(alice, "inbox")
		for len(s.sent) > 0 {
			s.takes(t, alice)
		}
		s.judge(t, want)
	}
	settled(alice)
}

// switched records what a connection gets while it switches its mode.
type switched struct {
	sent  []string       // commands without an answer yet
	sync  bool           // the mode according to the answers so far
	heard map[string]int // number of times each text came
	last  map[string]int // last number of each speaker, separately for live messages and the inbox
}

func (s *switched) sends(p *conform.Peer, command string) {
	p.Send(command)
	s.sent = append(s.sent, command)
}

// takes takes the answer to the oldest command, and the messages before it.
func (s *switched) takes(t *conform.ServerT, p *conform.Peer) {
	p.PassOver(func(line string) bool {
		if isMessage(line) {
			s.hears(t, line, "live ")
		}
		return isMessage(line)
	})
	defer p.PassOver(nil)
	command := s.sent[0]
	s.sent = s.sent[1:]
	if command != "inbox" {
		p.ExpectLine("modeok")
		s.sync = command == "sync"
		return
	}
	for _, line := range p.Block("inbox") {
		if strings.HasSuffix(line, t.Text("")) {
			s.hears(t, line, "inbox ")
		}
	}
}

// hears records a message. where says how it came.
func (s *switched) hears(t *conform.ServerT, line, where string) {
	if where == "live " && s.sync {
		t.Fail(conform.ExtraLine, "no message between the `modeok` for `sync` and `async`", "alice got %s", conform.Quote(line+"\n"))
	}
	_, text, _ := strings.Cut(strings.TrimPrefix(line, "msg "), " ")
	var number int
	var speaker string
	if _, err := fmt.Sscanf(text, "%d of %s", &number, &speaker); err != nil {
		t.Fail(conform.WrongLine, "only messages of this check", "alice got %s", conform.Quote(line+"\n"))
	}
	if number < s.last[where+speaker] {
		t.Fail(conform.WrongLine, "each speaker's messages in their order", "alice got %s after number %d",
			conform.Quote(line+"\n"), s.last[where+speaker])
	}
	s.last[where+speaker] = number
	s.heard[text]++
}

func (s *switched) judge(t *conform.ServerT, want []string) {
	for _, text := range want {
		switch n := s.heard[text]; {
		case n == 0:
			t.Fail(conform.MissingLine, "every message once, directly or in the inbox", "%s did not come to alice", conform.Quote(text))
		case n > 1:
			t.Fail(conform.ExtraLine, "every message once, directly or in the inbox", "%s came to alice %d times", conform.Quote(text), n)
		}
	}
}
