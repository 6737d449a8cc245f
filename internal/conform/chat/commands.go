package chat

import (
	"fmt"
	"slices"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

// commands has the checks of small commands, and of rules for all commands.
var commands = []*conform.Check{
	{
		ID: "unknown-command", Rule: proto.P30, Step: answersFrom, Points: 1, Wave: 3,
		Title:      "An unknown command is answered with `cmderr command not supported`",
		Hint:       "If no other branch matches the command, send exactly this line, and keep the connection open.",
		TestServer: unknownCommand,
	},
	{
		ID: "command-only-begins-right", Rule: proto.P30, Also: []proto.Rule{proto.P13}, Step: answersFrom, Points: 1,
		Title:      "A word that only begins like a command is an unknown command",
		Hint:       "Compare the whole word before the first space with `==` or `equals`. `startsWith` takes `msgs` for `msg`.",
		Needs:      []string{"unknown-command"},
		TestServer: commandOnlyBeginsRight,
	},
	{
		ID: "login-without-name", Rule: proto.P25, Also: []proto.Rule{proto.P30}, Phase: conform.Last, Step: loginFrom, Points: 1,
		Title:      "`login` without a name is an error",
		Hint:       "If you split the line at its first space, there may be no second part. Check before you use it.",
		Needs:      []string{"unknown-command"},
		TestServer: loginWithoutName,
	},
	{
		// Alone, because a message of another check would end a list that lacks its LF.
		ID: "help", Rule: proto.P56, Phase: conform.Alone, Step: helpFrom, Points: 1,
		Title:      "`help` is answered with `supported` and the commands in one line",
		Hint:       "Send the word `supported`, then a space and a command for each command of your server.",
		TestServer: help,
	},
	{
		ID: "no-argument-taken", Rule: proto.P58, Also: []proto.Rule{proto.P30}, Step: helpFrom, Points: 1,
		Title:      "A command without arguments is refused if it has one",
		Hint:       "For commands without arguments, compare the whole line.",
		Needs:      []string{"unknown-command"},
		TestServer: noArgumentTaken,
	},
	{
		ID: "joke", Rule: proto.P57, Step: conform.ExtraStep, Wave: 5, // after unknown-command, because the answer may be that error
		Title:      "`joke` is answered with `joke` and a joke in one line",
		Hint:       "Join the lines of a joke. A client would take the text after the first LF for another line.",
		TestServer: joke,
	},
	{
		ID: "every-command-answered", Rule: proto.P43, Phase: conform.Last, Step: answersFrom, Points: 2,
		Title:      "Every command has exactly one answer, even if it is incomplete",
		Hint:       "Check that each of your branches sends exactly one answer. If one sends none, the client waits forever.",
		TestServer: everyCommandAnswered,
	},
	{
		ID: "answers-in-order", Rule: proto.P83, Also: []proto.Rule{proto.P43, proto.P6}, Step: answersFrom, Points: 1,
		Title:      "Sixty commands in one segment get sixty answers in their order",
		Hint:       "Run the commands one after the other in the connection's thread, and handle all lines that a read has returned.",
		Needs:      []string{"two-in-one-segment"},
		TestServer: answersInOrder,
	},
}

func unknownCommand(t *conform.ServerT) {
	alice := t.Connect("alice")
	for _, sent := range []string{"dance", "dance " + t.Text("with me")} {
		alice.Send(sent)
		alice.Expect(conform.Exactly(notSupported).Because(func(got string) string {
			if strings.Contains(got, "dance") {
				return "it returns the command"
			}
			if why := overlookWords(t, got, notSupported, ""); why != "" {
				return why
			}
			return overlookError(t, alice, got)
		}).IfMissing(func(part string) string {
			if !isError(part) {
				return ""
			}
			t.OverlookUnended(part)
			return oneUnended
		}))
		if sent == "dance" { // too short to be split, so a second error is a trailer too
			onlyRefusal(t, alice, notSupported, following(t, alice))
		} else {
			onlyRefusal(t, alice, notSupported, trailer(t, alice, notSupported))
		}
	}
}

func commandOnlyBeginsRight(t *conform.ServerT) {
	alice, bob := t.Connect("alice"), t.Connect("bob")
	words := []string{"msgs " + t.Text("hi"), "msghi " + t.Text("hi"), "helpme"}
	if t.Step() >= loginFrom {
		words = append(words, "logins "+t.Name("al"))
	}
	if t.Step() >= privateFrom {
		words = append(words, "usersx", "privmsgs "+bob.Name+" "+t.Text("hi"))
	}
	for _, sent := range words {
		alice.Send(sent)
		word, _, _ := strings.Cut(sent, " ")
		want := conform.Matching("cmderr .*", "a line that begins with "+conform.Quote("cmderr"))
		alice.Expect(want.Because(ifAccepted("it checks only how " + conform.Quote(word) + " begins")))
	}
	hearsNothing(t, bob, "")
}

// ifAccepted returns a function that names the cause if a server has run a line that is
// not a command.
func ifAccepted(cause string) func(got string) string {
	return func(got string) string {
		word, _, _ := strings.Cut(got, " ")
		if slices.Contains([]string{"supported", "loginok", "msgok", "users"}, word) {
			return cause
		}
		return ""
	}
}

func loginWithoutName(t *conform.ServerT) { refuses(t, t.Connect("alice"), "login") }

// standard is the answer to help (P-56). Extensions follow it.
const standard = "supported login msg privmsg users help sync async inbox joke"

func help(t *conform.ServerT) {
	alice := t.Dial("alice")
	alice.Send("help")
	line := alice.Expect(conform.Matching(`supported( \S+)+`, "`supported` and the commands, each after one space"))
	if !t.Course() && t.Step() == conform.ExtraStep && line != standard && !strings.HasPrefix(line, standard+" ") {
		t.Fail(conform.WrongLine, conform.Quote(standard+"\n"), "alice got %s", conform.Quote(line+"\n"))
	}
	for _, c := range []struct {
		from    int
		command string
	}{{0, "msg hi"}, {0, "help"}, {loginFrom, "login " + alice.Name}, {listFrom, "users"}, {privateFrom, privmsg(alice.Name, "hi")}} {
		name, _, _ := strings.Cut(c.command, " ")
		if t.Step() < c.from || slices.Contains(strings.Fields(line)[1:], name) || c.from > 0 && lacks(t, alice, c.command) {
			continue
		}
		t.Fail(conform.WrongLine, conform.Quote(name)+" in the list of commands", "alice got %s", conform.Quote(line+"\n"))
	}
}

// lacks reports whether an unfinished server does not have a command yet. That costs the points of
// the command, not those of the list.
func lacks(t *conform.ServerT, p *conform.Peer, command string) bool {
	p.Send(command)
	line, _ := p.Line(t.Timeout())
	return strings.HasPrefix(line, "cmderr command not supported")
}

func noArgumentTaken(t *conform.ServerT) {
	alice := t.Connect("alice")
	refusesArgument(t, alice, "help", "supported")
	if t.Step() >= listFrom {
		refusesArgument(t, alice, "users", "users")
	}
	if t.Step() == conform.ExtraStep {
		for _, joke := range jokes(t) {
			refusesArgument(t, alice, joke, joke)
		}
		refusesArgument(t, alice, "sync", "modeok")
		refusesArgument(t, alice, "async", "modeok")
	}
}

func joke(t *conform.ServerT) {
	alice := t.Connect("alice")
	want := conform.Matching(`joke .*\S.*`, "`joke` and a joke in one line")
	if t.Course() {
		alice.Send("joke")
		if isError(alice.Expect(conform.Matching(".*", "a joke or an error"))) {
			t.Excuse("this server tells no jokes, which the assignment does not require")
		}
	} else {
		want = conform.Matching(`joke [!-~][ -~]*`, "`joke` and a joke in printable ASCII (P-16), in one line")
	}
	for range 5 { // jokes are random, and only some may have several lines
		alice.Send("joke")
		alice.Expect(want)
		alice.Quiet()
	}
}

// jokes returns `joke` for other checks than its own, except in a course. A server may have one
// joke of two lines, and then chance would decide required points.
func jokes(t *conform.ServerT) []string {
	if t.Course() {
		return nil
	}
	return []string{"joke"}
}

func everyCommandAnswered(t *conform.ServerT) {
	alice := t.Connect("alice")
	alice.PassOver(isMessage)
	fence := t.Fence().Command
	alice.Send(fence)
	usual := answer(t, alice)
	for _, command := range allKinds(t, alice.Name) {
		alice.Send(command)
		first := alice.Expect(conform.Want{Says: "an answer to " + conform.Quote(command+"\n"), Is: func(string) bool { return true }})
		alice.Send(fence)
		if next := answer(t, alice); !isAgain(next, usual) {
			t.Fail(conform.ExtraLine, "one answer to "+conform.Quote(command+"\n"),
				"alice got %s and then %s before the answer to the next command", conform.Quote(first+"\n"), conform.Quote(next+"\n"))
		}
	}
	bob := t.Dial("bob") // a reentrant lock does not stop the thread that has kept it
	bob.Ignore()
	bob.Send("msg " + t.Text("my turn"))
	if _, ok := bob.Line(t.Timeout()); !ok && bob.Pending() == "" && !bob.IsDropped() {
		t.Fail(conform.Timeout, "an answer to bob", "after the commands of alice, nothing came to bob within %v; one of them may have kept a lock", t.Timeout())
	}
}

// allKinds returns commands of all kinds that have one line as an answer at this step.
// They include valid and invalid ones, before and after a login as name.
func allKinds(t *conform.ServerT, name string) []string {
	kinds := []string{"dance", "msg", "msg " + t.Text("hi")}
	var private, extra []string
	if t.Step() >= privateFrom {
		private = []string{"users", "privmsg", "privmsg " + name, "privmsg " + t.Name("nobody") + " " + t.Text("hi"), "privmsg " + name + " " + t.Text("hi")}
	}
	if t.Step() == conform.ExtraStep {
		extra = append(jokes(t), "async")
	}
	kinds = append(kinds, private...)
	if t.Step() >= loginFrom {
		kinds = append(kinds, "login", "login "+invalidName(t), "login "+name, "login "+name)
	}
	kinds = append(kinds, private...)
	return append(kinds, extra...)
}

func answersInOrder(t *conform.ServerT) {
	alice := t.Connect("alice")
	alice.PassOver(isMessage)
	t.Note("First each command is sent alone, to see how its answer begins.")
	kinds := []string{"dance", t.Fence().Command}
	if t.Step() >= loginFrom {
		kinds = append(kinds, "login "+invalidName(t))
	}
	if t.Step() >= listFrom {
		kinds = append(kinds, "users")
	}
	if t.Step() == conform.ExtraStep {
		kinds = append(kinds, jokes(t)...)
	}
	say := "msg " + t.Text("hi")
	begins := make(map[string]string)
	for _, command := range append(kinds, say) {
		alice.Send(command)
		begins[command], _, _ = strings.Cut(answer(t, alice), " ")
	}
	kinds = slices.DeleteFunc(kinds, func(kind string) bool { return begins[kind] == "loginok" && strings.HasPrefix(kind, "login ") }) // the name is taken now
	var lines []string
	for i := range 60 {
		if i%10 == 5 { // few, because more than ten per second are spam
			lines = append(lines, say)
		} else {
			lines = append(lines, kinds[t.Rand.IntN(len(kinds))])
		}
	}
	t.Note("Now %d of these commands follow in one segment.", len(lines))
	alice.SendTogether(lines...)
	for i, command := range lines {
		alice.Expect(conform.Want{
			Says: fmt.Sprintf("answer %d, to %s: a line that begins with %s", i+1, conform.Quote(command+"\n"), conform.Quote(begins[command])),
			Is:   func(line string) bool { return line == begins[command] || strings.HasPrefix(line, begins[command]+" ") },
		})
	}
	alice.Quiet()
	if t.Course() && t.Step() == conform.ExtraStep {
		jokeInOrder(t, alice)
	}
}

// jokeInOrder looks only at where a joke begins, because its lines may depend on chance.
func jokeInOrder(t *conform.ServerT, p *conform.Peer) {
	joke, fence := conform.Matching(`joke .*`, "a joke, before the answer to the next command"), t.Fence()
	p.Send("joke")
	if first, _ := p.Line(t.Timeout()); joke.Is(first) { // the check joke covers a missing one
		p.PassOver(func(line string) bool { return !joke.Is(line) && !fence.Is(line) })
		for range 5 {
			p.SendTogether("joke", fence.Command)
			p.Expect(joke)
			p.Expect(conform.Want{Says: fence.Says, Is: fence.Is})
		}
	}
	p.Ignore()
}
