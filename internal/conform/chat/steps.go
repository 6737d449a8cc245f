package chat

import (
	"regexp"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

// steps has the checks of an unfinished server: behaviour of the assignment's first steps
// that later steps replace.
var steps = []*conform.Check{
	{
		ID: "second-connects", Rule: proto.P1, Step: loopFrom, Until: threadsFrom - 1, Points: 1,
		Title: "A second client can connect, even if it has to wait",
		Hint:  "Accept in a loop: after one client, serve the next.",
		TestServer: func(t *conform.ServerT) {
			t.Note("At this step, the server may serve the second client after the first. It only must not reject it.")
			t.Dial("alice").Leave()
			t.Pause(conform.Silence) // until a server without a loop has ended, its system still accepts connections
			t.Dial("bob").Ignore()
		},
	},
	{
		ID: "two-at-once", Rule: proto.P1, Step: threadsFrom, Until: echoFrom - 1, Points: 1,
		Title:      "Two clients are connected at the same time",
		Hint:       "Start a thread for each accepted client, then accept the next one. Calling run() instead of start() is a common mistake.",
		TestServer: twoAtOnce,
	},
	{
		ID: "stays-connected", Rule: proto.P1, Step: readsFrom, Until: echoFrom - 1, Points: 1,
		Title:      "A client stays connected while it sends several lines",
		Hint:       "Read in a loop. Close the socket only when the client has ended the connection.",
		TestServer: staysConnected,
	},
	{
		ID: "echo", Rule: proto.P43, Step: echoFrom, Until: forwardFrom - 1, Points: 2,
		Title:      "A client gets an echo of each line that it sends",
		Hint:       "Read until there is a newline. Then send the line back with a newline, and flush it.",
		TestServer: echo,
	},
	{
		ID: "echo-with-id", Rule: proto.P20, Step: idFrom, Until: forwardFrom - 1, Points: 2,
		Title:      "The echo of a message has the client's id before the text",
		Hint:       "If the third client sends `msg hello`, it gets `msg user3 hello`: the command, its id, the text.",
		TestServer: func(t *conform.ServerT) { idOf(t, t.Dial("alice")) },
	},
	{
		ID: "echo-ids-differ", Rule: proto.P20, Step: idFrom, Until: forwardFrom - 1, Points: 1,
		Title:      "Each client has its own id, which never changes",
		Hint:       "When you accept a client, take the next number of a counter, and store it in the client's object.",
		Needs:      []string{"echo-with-id"},
		TestServer: idsDiffer,
	},
	{
		ID: "second-echoed", Rule: proto.P1, Step: echoFrom, Until: forwardFrom - 1, Points: 2,
		Title:      "A second client gets its echo while the first is connected and silent",
		Hint:       "Start a thread for each client that you accept. Calling run() instead of start() is a common mistake.",
		TestServer: secondEchoed,
	},
	{
		ID: "echo-cut", Rule: proto.P6, Step: echoFrom, Until: forwardFrom - 1, Points: 2,
		Title: "A line that is split at any place gets one echo", Hint: oneRead,
		TestServer: echoCut,
	},
	{
		ID: "echo-two-in-one-segment", Rule: proto.P6, Step: echoFrom, Until: forwardFrom - 1, Points: 1,
		Title: "Two lines in one segment get two echoes",
		Hint:  "The program drops the data after the first newline, or takes it for a part of the first line. Or it does not clear its buffer.",
		TestServer: func(t *conform.ServerT) {
			alice := t.Dial("alice")
			texts := []string{t.Text("the first line"), t.Text("second")} // a shorter line shows a buffer that is not cleared
			alice.SendTogether("msg "+texts[0], "msg "+texts[1])
			for i, text := range texts {
				line := alice.Expect(echoed(text).Because(whyMerged(texts, i, 1)).IfMissing(whyDropped(t, alice, texts, i, 1)))
				if i > 0 && strings.Contains(line, texts[0]) {
					t.FailBecause("it repeats earlier lines: clear the buffer after each line", conform.WrongLine,
						"an echo of the second line alone", "alice got %s", conform.Quote(line+"\n"))
				}
			}
		},
	},
	{
		ID: "others-go-on", Rule: proto.P11, Phase: conform.Last, Step: answersFrom - 1, Until: answersFrom - 1, Points: 1,
		Title:      "After some clients have left, the others can still chat",
		Hint:       "Sending to a client that has left fails. Catch that error for each recipient, and go on with the next one.",
		Needs:      []string{"msg-reaches-others"},
		TestServer: othersGoOn,
	},
}

// othersGoOn sends several messages, because the first write to a closed connection can succeed.
// Every second client leaves, so that the order of the server's collection does not matter.
func othersGoOn(t *conform.ServerT) {
	peers := room(t, "carol", "bob", "dave", "bea", "erin", "ben", "fred", "bill", "gina", "alice")
	alice := peers[len(peers)-1]
	alice.Ignore()
	var stay []*conform.Peer
	for i, p := range peers[:len(peers)-1] {
		if i%2 == 0 {
			p.Close()
			continue
		}
		p.PassOver(func(line string) bool { return !strings.Contains(line, t.Text("")) })
		stay = append(stay, p)
	}
	for _, words := range []string{"some have left", "are you there?", "still there?"} {
		t.Pause(conform.Silence)
		alice.Send("msg " + t.Text(words))
		for _, p := range stay {
			p.Expect(publicMessage(t.Text(words)))
		}
	}
}

func twoAtOnce(t *conform.ServerT) {
	t.Note("Nothing is sent. Both clients must still be connected after %v.", conform.Silence)
	alice, bob := t.Dial("alice"), t.Dial("bob")
	t.Pause(conform.Silence)
	for _, p := range []*conform.Peer{alice, bob} {
		if p.IsEnded() {
			t.Remark("it ended the connection of %s, which had sent nothing; from step %d on, it must stay open", p.Who, readsFrom)
		}
	}
	if !isAccepted(t, bob) {
		t.Fail(conform.Timeout, "the server to accept bob while alice is connected", "bob's connection still waited for accept() after %v", t.Timeout())
	}
}

func staysConnected(t *conform.ServerT) {
	alice := t.Dial("alice")
	alice.Ignore()
	for _, text := range []string{"hello", "again", "and once more"} {
		alice.Send("msg " + t.Text(text))
		t.Pause(conform.Gap)
	}
	t.Pause(conform.Silence)
	if alice.IsEnded() {
		t.Fail(conform.Closed, "alice to stay connected until she disconnects", "the server ended her connection")
	}
}

// echoed wants the echo of a public message: a line that ends with its text. Spaces may follow. The
// check echo-with-id covers what comes before the text.
func echoed(text string) conform.Want {
	return conform.Matching(`.*`+regexp.QuoteMeta(text)+`\s*`, "its echo, "+conform.Quote("msg "+text+"\n"))
}

func echo(t *conform.ServerT) {
	alice := t.Dial("alice")
	for _, base := range []string{"hello", "hello again"} {
		text := t.Text(base)
		alice.Send("msg " + text)
		line, ok := filled(alice, t.Timeout())
		switch {
		case ok && echoed(text).Is(line):
			if next, more := filled(alice, conform.Silence); more {
				overlookMore(t, alice, line, next)
				failTrailer(t, alice, secondLine, line, next)
			}
		case ok && t.Step() >= idFrom:
			t.Fail(conform.WrongLine, "its echo to alice, "+conform.Quote("msg ID "+text+"\n"), "alice got %s", conform.Quote(line+"\n"))
		case ok:
			t.Fail(conform.WrongLine, "its echo to alice, "+conform.Quote("msg "+text+"\n"), "alice got %s", conform.Quote(line+"\n"))
		case !strings.HasSuffix(alice.Pending(), text):
			alice.Expect(echoed(text)) // fails with the reason
		default:
			return // the line has no LF: the check line-end covers that
		}
	}
	alice.Leave()
}

// idOf sends a message from p and returns the id in its echo.
func idOf(t *conform.ServerT, p *conform.Peer) string {
	text := t.Text("hello")
	p.Send("msg " + text)
	line, ok := filled(p, t.Timeout())
	if !ok {
		line = p.Pending()
	}
	if line == "" {
		p.Expect(echoed(text)) // fails with the reason
	}
	match := regexp.MustCompile(`^msg (\S+) (msg )?` + regexp.QuoteMeta(text) + `\s*$`).FindStringSubmatch(line)
	if match == nil {
		cause := ""
		if strings.TrimSpace(line) == "msg "+text || strings.TrimSpace(line) == text {
			cause = "it returns the line without an id"
		}
		t.FailBecause(cause, conform.WrongLine, conform.Quote("msg ID "+text+"\n")+", ID being the id of the client", "%s got %s", p.Who, conform.Quote(line+"\n"))
	}
	if match[2] != "" {
		t.Remark("it repeats the command after the id: %s; only the text belongs there", conform.Quote(line))
	}
	return match[1]
}

func idsDiffer(t *conform.ServerT) {
	alice, bob := t.Dial("alice"), t.Dial("bob")
	id := idOf(t, alice)
	if other := idOf(t, bob); other == id {
		t.Fail(conform.WrongLine, "another id for bob than "+conform.Quote(id)+", the id of alice", "bob has %s too", conform.Quote(other))
	}
	if now := idOf(t, alice); now != id {
		t.Fail(conform.WrongLine, "alice to keep her id, "+conform.Quote(id), "it is %s now", conform.Quote(now))
	}
}

func secondEchoed(t *conform.ServerT) {
	t.Note("Alice connects and sends nothing. Then bob connects and sends a message.")
	alice, bob := t.Dial("alice"), t.Dial("bob")
	text := t.Text("is it my turn?")
	bob.Send("msg " + text)
	line, ok := bob.Line(t.Timeout())
	if !ok {
		t.Note("Nothing comes. Alice disconnects.")
		alice.Close()
		t.FailBecause(ifServed(t, bob, "it serves one client after the other: bob got his echo as soon as alice had disconnected"),
			conform.Timeout, "bob's echo while alice is connected", "nothing came to bob while alice was connected")
	}
	if !echoed(text).Is(line) {
		t.Fail(conform.WrongLine, "bob's echo", "bob got %s", conform.Quote(line+"\n"))
	}
	alice.Leave()
	bob.Leave()
}

func echoCut(t *conform.ServerT) {
	split(t, t.Dial, everywhere, func(name string) string { return "msg " + name + " hello" }, func(l *lane) {
		l.PassOver(nil)
		want := echoed(l.Name + " hello")
		line, ok := l.Line(t.Timeout())
		if !ok {
			line = l.Expect(want) // fails with the reason
		}
		if !want.Is(line) {
			l.got = append(l.Overheard(), line) // lines without our token answer a part of the line
			l.condemn(t, want)
		}
	})
}
