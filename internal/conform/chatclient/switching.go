package chatclient

import (
	"slices"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

func switching() []*conform.Check {
	return []*conform.Check{
		{
			ID: syncID, Rule: proto.P41, Step: stepSync, Points: 3, Wave: 1, Needs: needConnect, TestClient: sync,
			Title: "After connecting, the client sends “sync” before anything else",
			Hint:  "The client does not send “sync”, forgets the line feed, or does not flush its writer. Without “sync”, the server sends messages at any time.",
		},
		{
			ID: "client-line-end", Rule: proto.P2, Also: []proto.Rule{proto.P3}, Step: stepSync, Points: 2, Needs: needSync, TestClient: lineEnd,
			Title: "Each command ends with a line feed and no carriage return",
			Hint:  "println() uses the system's line end, which is CR LF on Windows. Write \"\\n\" yourself.",
		},
		{
			ID: "client-no-empty-lines", Rule: proto.P5, Also: []proto.Rule{proto.P43}, Step: stepSync, Points: 2, Needs: needSync, TestClient: noEmptyLines,
			Title: "Each command ends with one line feed, without an empty line after it",
			Hint: "println() adds a line end to a text that already has one. The server answers the empty line with an error, and every later answer belongs " +
				"to the previous command.",
		},
		{
			ID: "client-bare-commands", Rule: proto.P13, Also: []proto.Rule{proto.P4}, Step: stepSync, Points: 1, Needs: needSync, TestClient: bareCommands,
			Title: "A command without arguments has no space after it",
			Hint:  "send_command() puts a space between command and arguments even if there are none.",
		},
		{
			ID: "client-modeok", Rule: proto.P41, Also: []proto.Rule{proto.P30}, Step: stepAnswer, Points: 2, Needs: and(needSync, reconnectID), TestClient: modeok,
			Title: "The client checks the answer to “sync”, and shows an error for anything except “modeok”",
			Hint:  "The client reads the answer and ignores it. A server without sync mode answers “cmderr command not supported”.",
		},
		{
			ID: "client-server-full", Rule: proto.P72, Step: stepAnswer, Points: 1, Strict: true, Needs: and(needSync, reconnectID), TestClient: serverFull,
			Title: "If the server is full, the client says so and can connect again",
			Hint:  "The client drops the line together with the connection.",
		},
	}
}

func sync(t *conform.ClientT) {
	p := begin(t)
	from := len(t.Screen())
	line, came := p.Line(t.Timeout() / 3)
	if !came && strings.TrimSpace(p.Pending()) != "sync" { // or it waits for an answer, perhaps with a timeout
		line, came = p.Line(t.Timeout() * 2 / 3)
	}
	if came && sends("sync").Is(line) {
		return
	}
	failIfMarked(t, p)
	if p.IsEnded() || t.ByHand() || p.Pending() != "" {
		p.Expect(sends("sync").IfMissing(whyUnended(t, p))) // usually fails with the reason
		return
	}
	const expected = `"sync\n"`
	if came {
		if answersUntilSync(t, p, line) {
			t.Overlook(conform.Habit{Says: conform.Quote(line) + " before “sync”"})
			t.Fail(conform.WrongLine, expected, "it sent %s first", conform.Quote(line+"\n"))
		}
	} else {
		t.Returns(from, "") // fails if it waits for the answer to a command that has not come
	}
	from, text := len(t.Screen()), t.Text("good morning")
	if showsAtOnce(t, p, from, text) {
		t.Learn(inAsyncMode)
		refuseMark(t, line)
		t.Remark("it stays in asynchronous mode, and shows messages as they come")
		return
	}
	if came && !isQuery(line) {
		cause := whyEncoded(line)
		if cause == "" {
			overlookInstead(t, strings.TrimSpace(line))
		}
		t.FailBecause(cause, conform.WrongLine, expected, "it sent %s", conform.Quote(line+"\n"))
	}
	if t.Step() >= stepLogin && showsAfterLogin(t, p, from, text) {
		t.Learn(inAsyncMode)
		t.Remark("it stays in asynchronous mode, but shows messages only after the user's next choice")
		return
	}
	if came {
		t.Fail(conform.WrongLine, expected, "it sent %s", conform.Quote(line+"\n"))
	}
	t.Fail(conform.MissingLine, expected, "it connected and sent nothing for %v", t.Timeout())
}

// answersUntilSync answers a command and those that follow it, and reports whether sync came then. A program
// that still waited for an answer would show the next message, as if it were asynchronous.
func answersUntilSync(t *conform.ClientT, p *conform.Peer, line string) (came bool) {
	for range maxLast {
		if bare := strings.TrimLeft(line, conform.Marks); isQuery(bare) || sends("sync").Is(bare) { // a wrong word is overlooked with its mark
			refuseMark(t, line)
		}
		answer(t, p, line)
		if line, came = p.Line(conform.Silence); !came || sends("sync").Is(line) {
			return came
		}
	}
	return false
}

// showsAfterLogin reports whether a program without sync shows a message once it logs in. If it
// only logs in, the other checks overlook the missing sync.
func showsAfterLogin(t *conform.ClientT, p *conform.Peer, from int, text string) bool {
	t.Note("“sync” does not come. If the client works without it, the other checks can continue.")
	name := user(t)
	p.Answer(func(line string) (string, bool) { return answerToQuery(t, p, line) }) // not a late sync
	t.Choose("login", name)
	line, _ := p.Line(t.Timeout())
	if refuseMark(t, line); sends("login " + name).Is(line) {
		// A program that takes messages for answers must not reach the refusal if it sends a few queries.
		more := strings.Repeat("msg "+t.Name("bob")+" "+t.Text("anybody here")+"\n", len(queries))
		if p.TrySend(more+"loginerr "+taken+"\n") && showsBoth(t, from, text, taken) {
			return true
		}
		t.Overlook(conform.Habit{Says: "the missing “sync”"})
	}
	return false
}

// refuseMark fails the check if a line begins with a mark. The run then names it, and overlooks it
// together with a late or missing sync.
func refuseMark(t *conform.ClientT, line string) {
	if strings.IndexAny(line, conform.Marks) == 0 && whyEncoded(line) == "" {
		t.Fail(conform.WrongLine, `"sync\n"`, "it sent %s", conform.Quote(line+"\n"))
	}
}

// failIfMarked fails an asynchronous client that has sent only a byte order mark.
func failIfMarked(t *conform.ClientT, p *conform.Peer) {
	if p.Pending() == conform.BOM && !p.IsEnded() && !t.ByHand() && showsAtOnce(t, p, len(t.Screen()), t.Text("good morning")) {
		t.Learn(inAsyncMode)
		t.Fail(conform.WrongLine, "only commands", "it sent %s", conform.Quote(conform.BOM))
	}
}

// whyUnended explains a part of sync. If only its LF is missing, and the next command has one, the
// other checks overlook that.
func whyUnended(t *conform.ClientT, p *conform.Peer) func(part string) string {
	return func(part string) string {
		if strings.Trim(part, conform.Marks+" ") == "sync" && t.Step() >= stepLogin && !t.ByHand() && t.Offers("login", user(t)) && p.TrySend("modeok\n") {
			t.Note("The line has no end. If the next one has, the other checks can continue.")
			t.Manages(func() {
				t.Choose("login", user(t))
				p.Expect(anything)
				t.OverlookUnended(part)
			})
		}
		return sends("sync").WhyNone(part)
	}
}

// showsAtOnce reports whether the program shows a message that it has not asked for.
func showsAtOnce(t *conform.ClientT, p *conform.Peer, from int, text string) bool {
	t.Note("Without “sync”, messages come at any time. An asynchronous client shows them at once.")
	return p.TrySend("msg "+t.Name("bob")+" "+text+"\n") && showsBoth(t, from, text, "")
}

// showsBoth reports whether the program shows a message, and the answer to a later command. If
// it takes the message for the answer, it does not show the answer.
func showsBoth(t *conform.ClientT, from int, message, answer string) bool {
	return t.Await(t.Timeout(), func() bool {
		shown := t.Screen()[from:]
		return conform.IsOn(shown, message) && conform.IsOn(shown, answer)
	})
}

// overlookInstead makes the other checks read a wrong word, such as async, as sync. It
// must not be a command that they expect.
func overlookInstead(t *conform.ClientT, sent string) {
	if rest, ok := strings.CutPrefix(sent, "sync "); ok { // such as null, which other commands get too
		t.Overlook(conform.Habit{
			Says: conform.Quote(rest) + " after a command",
			Read: func(line string) string {
				if command, argument, _ := strings.Cut(line, " "); strings.TrimSpace(argument) == rest {
					return command + strings.TrimPrefix(argument, rest)
				}
				return line
			},
		})
		return
	}
	taken := func(c command) bool { return strings.HasPrefix(c.line+" ", sent+" ") }
	if sent == "" || strings.Contains(sent, " ") || slices.ContainsFunc(commands(t), taken) {
		return
	}
	t.Overlook(conform.Habit{
		Says: conform.Quote(sent) + " instead of “sync”",
		Read: func(line string) string {
			if strings.TrimSpace(line) == sent {
				return "sync"
			}
			return line
		},
	})
}

// asksForSync expects sync. If sync is known to be missing, it ends the check.
func asksForSync(t *conform.ClientT, p *conform.Peer) {
	switch {
	case isAsync(t):
		t.Excuse("it requires “sync”, which an asynchronous client does not need")
	case !t.Overlooks(syncID):
		p.Expect(sends("sync"))
	default: // another word may come instead
		if !readSync(t, p, t.Timeout()) {
			t.Unmet("it requires “sync”, which does not come: see %s", syncID)
		}
	}
}

// command is a command that tour makes the program send.
type command struct {
	step     int
	action   string
	args     []string
	line     string
	answer   string
	optional bool // the assignment does not require it
}

func commands(t *conform.ClientT) []command {
	name, other, text := user(t), t.Name("bob"), t.Text("hello")
	return []command{
		{stepLogin, "login", []string{name}, "login " + name, "loginok", false},
		{stepPublic, "public", []string{text}, "msg " + text, "msgok 1", false},
		{stepUsers, "users", nil, "users", "users " + name + " " + other, false},
		{stepPrivate, "private", []string{other, text}, "privmsg " + other + " " + text, "msgok 1", false},
		{stepInbox, "inbox", nil, "inbox", "inbox 0", false},
		{stepExtra, "joke", nil, "joke", "joke " + t.Text("two bytes walk into a bar"), true}, // last: the key may be that of quit
	}
}

// tour makes the program send every command that it has at its step. read reads and
// judges each one. Other checks cover whether it comes, so the tour ends if one does not.
func tour(t *conform.ClientT, p *conform.Peer, read func(want string)) {
	needsSync := !t.Overlooks(syncID) && !isAsync(t)
	if !needsSync {
		switchMode(t, p)
	}
	p.Answer(nil) // read must see every line
	if needsSync {
		read("sync")
		t.BeforeGrant()
		p.Send("modeok")
	}
	for _, c := range commands(t) {
		if t.Step() < c.step || !t.Offers(c.action, c.args...) {
			continue
		}
		manages := t.Manages(func() { t.Choose(c.action, c.args...) })
		if line := next(t, p); !manages || line == "" || c.optional && !strings.Contains(strings.ToLower(line), c.line) {
			return
		}
		if read(c.line); c.action == "login" {
			t.BeforeGrant()
		}
		p.TrySend(c.answer + "\n")
	}
}

// next waits for a command, and returns it with its LF without reading it. It returns "" if
// none comes.
func next(t *conform.ClientT, p *conform.Peer) (line string) {
	t.Await(t.Timeout(), func() bool {
		command, came := p.Peek()
		if came {
			line = command + "\n"
		}
		return came
	})
	return line
}

// The checks of line ends ignore the rest of the line.

func lineEnd(t *conform.ClientT) {
	p := begin(t)
	tour(t, p, func(want string) {
		p.Expect(conform.Want{
			Says: conform.Quote(want + "\n"),
			Is:   func(got string) bool { return !strings.Contains(got, "\r") },
			Why: func(got string) string {
				if strings.Index(got, "\r") < len(got)-1 {
					return "" // it is elsewhere
				}
				return "it ends lines with CR LF"
			},
		})
	})
}

func noEmptyLines(t *conform.ClientT) {
	p := begin(t)
	p.PassOver(nil) // this check covers empty lines
	before := ""
	why := func(got string) string {
		if !isBlank(got) || before == "" {
			return ""
		}
		return "it ends commands with more than one line feed"
	}
	tour(t, p, func(want string) {
		p.Expect(conform.Want{
			Says: conform.Quote(want+"\n") + ", and no empty line before it",
			Is:   func(got string) bool { return !isBlank(got) },
			Why:  why,
		})
		before = want
	})
	p.PassOver(func(line string) bool { return !isBlank(line) })
	if line, ok := p.Line(conform.Silence); ok {
		t.FailBecause(why(line), conform.ExtraLine, "no empty line", "after %s, %s got %s", conform.Quote(before+"\n"), us, conform.Quote(line+"\n"))
	}
}

func bareCommands(t *conform.ClientT) {
	p := begin(t)
	hasSpace := func(got string) bool { return strings.HasSuffix(strings.TrimSuffix(got, "\r"), " ") }
	tour(t, p, func(want string) {
		bare := !strings.Contains(want, " ") // otherwise other checks cover its argument
		line := p.Expect(conform.Want{
			Says: conform.Quote(want + "\n"),
			Is:   func(got string) bool { return !bare || want == "sync" || !hasSpace(got) },
			Why:  func(string) string { return "it puts a space after a command without arguments" },
		})
		if want == "sync" && hasSpace(line) { // as finished clients do (P-4)
			t.Remark("it sends %s with a space at the end, which servers remove", conform.Quote(want))
		}
	})
}

// modeok compares the screen after the correct answer with that after an error. The
// program may use any words, but must report the error.
func modeok(t *conform.ClientT) {
	if t.StartProgram(); t.ByHand() {
		answerToSync(t, unsupported)
		t.Sees("Does it show an error?", "to show an error")
		connectsAgain(t)
		return
	}
	right := answerToSync(t, "modeok")
	t.Note("The program is started again. This time the server refuses “sync”.")
	t.StartProgram()
	wrong := answerToSync(t, unsupported)
	noteFalseAlarm(t, right, "modeok", wrong)
	if own(wrong, right) == "" {
		t.Fail(conform.NotShown, "to show an error", "it showed the same after “%s” and “modeok”", unsupported)
	}
	connectsAgain(t)
}

// answerToSync makes a new program connect, and answers sync. It returns what the program
// shows until its menu is back.
func answerToSync(t *conform.ClientT, answer string) (shown string) {
	from := whenSettled(t)
	prompt := promptOf(t.Screen())
	p := accept(t, us)
	asksForSync(t, p)
	p.Send(answer)
	t.Returns(from, prompt)
	whenSettled(t) // a thread that reads may be slower than the menu
	return t.Screen()[from:]
}

func serverFull(t *conform.ClientT) {
	shown, found := turnedAway(t, "cmderr server full\n", "server full")
	connectsAgain(t)
	if found {
		return
	}
	t.Note("The program may use its own words. For comparison, new copies of it get another error, and no answer.")
	for _, other := range []string{"cmderr address not allowed\n", ""} {
		usual := ""
		t.Manages(func() { usual, _ = turnedAway(t, other, "") })
		if own(shown, usual) == "" {
			t.Fail(conform.NotShown, "to show "+conform.Quote("server full"), "it showed nothing that it does not show after %s and EOF", conform.Quote(other))
		}
	}
	t.Remark("it does not show the server's words, %s", conform.Quote("server full"))
}

// turnedAway starts the program, answers its sync with data, and ends the connection. It returns what
// the program shows, and whether text is a part of that.
func turnedAway(t *conform.ClientT, data, text string) (shown string, found bool) {
	t.StartProgram()
	from := whenSettled(t)
	p := accept(t, us)
	asksForSync(t, p)
	p.SendParts(data)
	p.HalfClose()
	_, found = t.Finds(from, text)
	whenSettled(t)
	p.Close()
	return t.Screen()[from:], found
}
