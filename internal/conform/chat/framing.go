package chat

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// framing has the checks of what a line is, and which command it contains.
var framing = []*conform.Check{
	{
		ID: "line-end", Rule: proto.P2, Step: echoFrom, Points: 2,
		Title: "Each line from the server ends with one newline and nothing else",
		Hint: "println writes CR LF on Windows. A newline in the text and another one from println are two. Without a newline, a client that reads lines " +
			"waits forever.",
		TestServer: lineEnd,
	},
	{
		ID: "crlf", Rule: proto.P3, Step: forwardFrom, Points: 1,
		Title: "A CR before the newline does not belong to the line",
		Hint:  "telnet and Windows end lines with CR LF. Remove one CR at the end of a line.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			crlf(t, "\r\n")
			if t.Step() >= answersFrom {
				sameAs(t, t.Fence().Command, t.Fence().Command+"\r")
			}
		},
	},
	{
		ID: "lone-cr", Rule: proto.P3, Step: forwardFrom, Points: 1, Strict: true,
		Title: "A CR anywhere else does not end a line",
		Hint:  "Many line readers, including Java's, take a single CR for a line end.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			peers := room(t, "alice", "bob")
			arrives(t, peers[0], peers[1], t.Text("one\rline"), t.Text("one?line"))
			replacedInPrivate(t, peers, "\r")
		},
	},
	{
		ID: "trailing-space", Rule: proto.P4, Step: helpFrom, Points: 1,
		Title:      "A space after a command changes nothing",
		Hint:       "Trim the line before you parse it. Some clients send a space after a command without arguments.",
		TestServer: func(t *conform.ServerT) { sameAs(t, "help", "help ") },
	},
	{
		ID: "surrounding-space", Rule: proto.P4, Step: helpFrom, Points: 1, Strict: true,
		Title: "White space and control bytes at both ends of a line do not belong to it",
		Hint:  "Trim every byte up to and including the space at both ends, as Java's trim() does.",
		TestServer: func(t *conform.ServerT) {
			peers := room(t, "alice", "bob")
			arrives(t, peers[0], peers[1], t.Text("no space at the end")+" \t ", t.Text("no space at the end"))
			sameAs(t, "help", "  help", "\thelp\t \t", "\x00help\x00", "\x1f \x01help\x1b")
		},
	},
	{
		ID: "empty-line", Rule: proto.P5, Also: []proto.Rule{proto.P30}, Phase: conform.Last, Step: answersFrom, Points: 1,
		Title:      "An empty line is answered like an unknown command",
		Hint:       "Somebody may press Enter in nc. An empty line may have no first word, so check before you use it.",
		Needs:      []string{"unknown-command"},
		TestServer: func(t *conform.ServerT) { refuses(t, t.Connect("alice"), "") },
	},
	{
		ID: "blank-line", Rule: proto.P5, Also: []proto.Rule{proto.P4, proto.P30}, Step: answersFrom, Points: 1, Strict: true,
		Title: "A line of only white space and control bytes is an empty line",
		Hint:  "Trim first, then check whether anything is left.",
		Needs: []string{"unknown-command"},
		TestServer: func(t *conform.ServerT) {
			alice := t.Connect("alice")
			for _, sent := range []string{" ", "\t", "\r", "\x00\x00"} {
				refuses(t, alice, sent)
			}
		},
	},
	{
		ID: "command-case", Rule: proto.P13, Also: []proto.Rule{proto.P30}, Step: answersFrom, Points: 1,
		Title:      "Commands are lower-case; in capitals they are unknown",
		Hint:       "Compare the command unchanged, without toLowerCase() or equalsIgnoreCase().",
		Needs:      []string{"unknown-command"},
		TestServer: commandCase,
	},
	{
		ID: "command-ends-at-space", Rule: proto.P13, Also: []proto.Rule{proto.P30}, Step: helpFrom, Points: 1, Strict: true,
		Title: "A command ends only at the first space",
		Hint:  "Split the line at its first space. Splitting at white space also splits at a TAB.",
		Needs: []string{"unknown-command"},
		TestServer: func(t *conform.ServerT) {
			peers := room(t, "alice", "bob")
			for _, sent := range []string{"msg\t" + t.Text("hi"), "help  " + t.Text("x"), "help\tme"} {
				refuses(t, peers[0], sent)
			}
			peers[1].Quiet()
		},
	},
	{
		ID: "unfinished-line", Rule: proto.P7, Phase: conform.Last, Step: forwardFrom, Points: 1,
		Title:      "A line without a newline is ignored when the connection ends",
		Hint:       "At EOF, the line readers of many libraries return the rest of the input as if it were a line.",
		Needs:      []string{"msg-reaches-others"},
		TestServer: unfinishedLine,
	},
	longLine("long-line-1000", 1000, "Most messages are short, until somebody pastes a text. With a buffer of a fixed size, read in a loop."),
	longLine("long-line-4000", 4000, "A line may be longer than one segment and longer than your buffer. Read until the newline arrives."),
	{
		ID: "line-too-long", Rule: proto.P8, Also: []proto.Rule{proto.P43}, Phase: conform.Last, Step: answersFrom, Points: 1, Strict: true,
		Title:      "A line of 16,384 bytes is accepted; a longer one is refused once, as soon as it is too long",
		Hint:       "Count the bytes while you read. When a line exceeds the limit, answer, and drop everything until the newline.",
		TestServer: lineTooLong,
	},
	{
		ID: "browser-with-a-long-path", Rule: proto.P17, Also: []proto.Rule{proto.P8, proto.P15}, Phase: conform.Last, Step: answersFrom, Points: 1, Strict: true,
		Access:     conform.WithoutToken,
		Title:      "The server also ends a browser's connection if its first line is too long",
		Hint:       "Store the last bytes of a first line that you skip. If it ends in HTTP/1.0 or HTTP/1.1, end the connection as for any browser.",
		Needs:      []string{"browser-refused", "line-too-long", "ends-in-order"},
		TestServer: browserWithALongPath,
	},
}

// longLine returns the check that a public message of this length arrives.
func longLine(id string, length int, hint string) *conform.Check {
	return &conform.Check{
		ID: id, Rule: proto.P8, Also: []proto.Rule{proto.P6}, Step: forwardFrom, Points: 1,
		Title: fmt.Sprintf("A line of %d bytes is one line", length),
		Hint:  hint,
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			peers := room(t, "alice", "bob")
			text := longText(t, length-len("msg "))
			arrives(t, peers[0], peers[1], text, text)
			quiet(t, peers...)
		},
	}
}

// longText returns a text of this length that consists of the check's token.
func longText(t *conform.ServerT, length int) string {
	return strings.Repeat(t.Name("")+" ", length)[:length-1] + "."
}

// arrives publishes a text from one peer. It must reach the other one as want.
func arrives(t *conform.ServerT, from, to *conform.Peer, text, want string) {
	from.PassOver(isMessage)
	from.Send("msg " + text)
	to.Expect(publicMessage(want).Because(func(line string) string {
		if _, got := senderAndText(line); got == text {
			return "it forwards the text unchanged"
		}
		return whyAltered(want)(line)
	}))
	if t.Step() < answersFrom {
		from.Ignore()
		return
	}
	answer(t, from)
}

// quiet fails the check if anything more comes to one of the peers.
func quiet(t *conform.ServerT, peers ...*conform.Peer) {
	if t.Step() < answersFrom {
		return // the end of the check listens anyway
	}
	for _, p := range peers {
		p.Quiet()
	}
}

func lineEnd(t *conform.ServerT) {
	alice := t.Dial("alice")
	if t.Step() < forwardFrom {
		alice.LineEnd(alice, "msg "+t.Text("hello"))
		return
	}
	var lines []string
	if t.Step() >= answersFrom {
		lines = alice.LineEnd(alice, t.Fence().Command)
	}
	bob := t.Dial("bob")
	awaitMembers(t, alice, bob)
	alice.Ignore()
	end := bob.LineEnd
	if len(lines) > 0 { // answers have their LF, so msg-reaches-others covers a message without one
		end = bob.LineEndIfAny
	}
	lines = append(lines, end(alice, "msg "+t.Text("hello"))...)
	isRight := func(line string) bool { return !strings.HasSuffix(line, " ") }
	if len(lines) > 1 && !slices.ContainsFunc(lines, isRight) {
		t.Overlook(conform.EndingIn(" ", "the space at the end of each line"))
		t.FailBecause("it puts a space at the end of each line", conform.WrongLine, "a line that ends with one LF and no space before it", "bob got %s", conform.Quote(lines[1]+"\n"))
	}
}

// crlf splits the ends of several lines into these segments. On a busy machine, the server
// may read both at once. The text before the CR must reach bob and get one answer.
func crlf(t *conform.ServerT, ends ...string) {
	peers := room(t, "alice", "bob")
	lines := 3
	if len(ends) > 1 {
		lines = 8 // see minSplits; one more could be spam
	}
	peers[0].PassOver(isMessage)
	var fence conform.Want // Quiet would take the error for an extra line as the answer of a server without help
	if t.Step() >= answersFrom {
		fence = asBefore(usual(t, peers[0], t.Fence().Command))
	}
	for i := range t.UpTo(lines, "lines") {
		endsInCR(t, peers[0], peers[1], t.Text(fmt.Sprintf("with a return at the end %d", i+1)), ends, fence)
	}
}

func endsInCR(t *conform.ServerT, alice, bob *conform.Peer, text string, ends []string, fence conform.Want) {
	alice.SendParts(append([]string{"msg " + text + ends[0]}, ends[1:]...)...)
	bob.Expect(publicMessage(text).Because(func(got string) string {
		if strings.HasSuffix(got, "\r") || strings.HasSuffix(got, "?") {
			return "it takes the CR for a part of the text"
		}
		return ""
	}))
	if t.Step() < answersFrom {
		alice.Ignore()
		return
	}
	answer(t, alice)
	alice.LetRead() // so that the next command is not in one read with the LF
	alice.Send(t.Fence().Command)
	alice.Expect(fence.Because(func(got string) string {
		if isError(got) {
			return "it takes the CR, or the LF after it, for a separate line"
		}
		return ""
	}))
}

// asBefore wants the answer that a command got earlier.
func asBefore(earlier string) conform.Want {
	want := conform.Exactly(earlier)
	want.Is = func(got string) bool { return isAgain(got, earlier) }
	return want
}

// sameAs expects the same answer to each of these lines as to the usual one.
func sameAs(t *conform.ServerT, command string, lines ...string) {
	p := t.Connect("carol")
	want := asBefore(usual(t, p, command))
	for _, line := range lines {
		t.Note("%s means the same as %s.", conform.Quote(line+"\n"), conform.Quote(command+"\n"))
		p.Send(line)
		p.Expect(want.Because(func(got string) string {
			if !isError(got) {
				return ""
			}
			return "it does not take " + conform.Quote(line) + " for the command " + conform.Quote(command)
		}))
	}
	p.Quiet()
}

func commandCase(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	lines := []string{"MSG " + t.Text("hi"), "Msg " + t.Text("hi")}
	if t.Step() >= helpFrom {
		lines = append(lines, "HELP", "Help")
	}
	if t.Step() >= loginFrom {
		lines = append(lines, "LOGIN "+alice.Name)
	}
	for _, line := range lines {
		alice.Send(line)
		alice.Expect(conform.Matching("cmderr .*", "a line that begins with "+conform.Quote("cmderr")).Because(ifAccepted("it accepts capitals")))
	}
	hearsNothing(t, bob, "it accepts capitals")
}

func unfinishedLine(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	text := t.Text("we hereby give you our")
	t.Note("This line has no LF when alice half-closes.")
	alice.SendParts("msg " + text)
	alice.HalfClose()
	alice.Ignore()
	for deadline := time.Now().Add(t.Timeout()); !alice.IsEnded() && time.Now().Before(deadline); {
		t.Pause(conform.Gap) // a server that does not end the connection needs time too
	}
	got := hears(t, bob)
	switch {
	case len(got) == 0:
	case t.Course():
		t.Remark("it runs an incomplete line when the connection ends: bob got %s; parley drops it, because a broken connection must not publish half a "+
			"message",
			conform.Quote(got[0]+"\n"))
	default:
		t.FailBecause("it takes the rest of the input at EOF for a line", conform.ExtraLine, "nothing to bob", "bob got %s", conform.Quote(got[0]+"\n"))
	}
}

// limit is the maximum length of a line (P-8).
const limit = 16384

func lineTooLong(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	t.Note("First a line of exactly %d bytes.", limit)
	text := longText(t, limit-len("msg "))
	arrives(t, alice, bob, text, text)
	t.Note("The same again, but the LF comes in its own segment.")
	alice.SendParts("msg "+text, "\n")
	alice.Expect(msgok)
	bob.Expect(publicMessage(text))
	t.Note("Now the line is one byte longer and has no LF yet. The answer must not wait for it.")
	alice.SendParts("msg " + longText(t, limit-len("msg ")+1))
	alice.ExpectLine("cmderr line too long")
	t.Note("The server must skip the rest of the line.")
	alice.SendParts("help", strings.Repeat("x", 2*limit)+"\n")
	t.Note("This line is one byte too long as well: æ has two bytes, and the CR counts.")
	alice.Send("msg æ" + longText(t, limit-len("msg æ")) + "\r")
	alice.ExpectLine("cmderr line too long")
	t.Note("So does a space at the end, although the server trims it later.")
	alice.Send("msg " + text + " ")
	alice.ExpectLine("cmderr line too long")
	quiet(t, alice, bob)
}
