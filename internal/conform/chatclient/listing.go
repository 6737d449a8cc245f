package chatclient

import (
	"fmt"
	"slices"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

func listing() []*conform.Check {
	return []*conform.Check{
		{
			ID: usersID, Rule: proto.P55, Step: stepUsers, Points: 3, Needs: needLogin, TestClient: users, Survey: surveyUsers,
			Title: "Listing who is connected sends “users” and shows every name",
			Hint:  "The client sends another command, or drops the first or last name. To see the right command, capture the traffic of a finished client.",
		},
		{
			ID: usersManyID, Rule: proto.P8, Also: []proto.Rule{proto.P55}, Step: stepUsers, Points: 2, Needs: needUsers, TestClient: usersMany,
			Title: "The client shows all of 100 names",
			Hint:  "A buffer of a fixed size holds only the start of a line. Read until there is a line feed.",
		},
		{
			ID: "client-long-line", Rule: proto.P8, Step: stepUsers, Points: 1, Needs: needMany, TestClient: longLine,
			Title: "The client accepts a line of 1 MiB, and shows the names at both ends of that list",
			Hint:  "The reader has a limit (64 KiB in Go's Scanner and Python's StreamReader), or gets slower with each byte.",
		},
	}
}

// lists makes the program list these users, and waits until it shows the names in shown.
func lists(t *conform.ClientT, p *conform.Peer, names, shown []string) {
	from := len(t.Screen())
	asks(t, p, usersID, "users", "users")
	p.Send(listOf(p, names...))
	t.Shows(from, shown...)
}

func users(t *conform.ClientT) {
	p := loggedIn(t)
	names := []string{t.Name("bob"), "Anonymous17", t.Name("carol")}
	lists(t, p, names, names)
	t.Note("In the second list, one name has gone and two are new.")
	gone, from := names[0], whenSettled(t)
	names = append(names[1:], t.Name("dave"), t.Name("erin"))
	lists(t, p, names, names)
	if !t.ByHand() && strings.Contains(t.Screen()[from:], gone) { // no proof: it may say who has left
		t.Warn("it seems to keep its old list: it still shows %s, who has left", conform.Quote(gone))
	}
}

// surveyUsers looks whether only the command is wrong.
func surveyUsers(t *conform.ClientT) {
	p := loggedIn(t)
	for _, name := range []string{t.Name("bob"), t.Name("carol")} {
		from := len(t.Screen())
		asksSomehow(t, p, "users")
		p.Send(listOf(p, name, t.Name("dave")))
		t.Shows(from, name, t.Name("dave"))
	}
	t.Overlook(conform.Habit{Says: "the wrong command for the list of users"})
}

func usersMany(t *conform.ClientT) {
	p := loggedIn(t)
	var names []string
	for i := range 99 { // and the program's own
		names = append(names, t.Name(fmt.Sprintf("user%d", i)))
	}
	shown := names
	if t.ByHand() {
		shown = []string{names[0], names[98]}
	}
	lists(t, p, names, shown)
}

// longest is the line length that every client must accept (P-8).
const longest = 1 << 20

func longLine(t *conform.ClientT) {
	p := loggedIn(t)
	first, last := t.Name("first"), t.Name("last")
	names := []string{first}
	for size := len(listOf(p, first)) + 1; ; {
		name := fmt.Sprintf("%032d", len(names)) // the longest possible name (P-21)
		if size += len(name) + 1; size+len(last)+1 > longest {
			break
		}
		names = append(names, name)
	}
	names = append(names, last)
	from := whenSettled(t)
	prompt := promptOf(t.Screen())
	asks(t, p, usersID, "users", "users")
	t.Note("A program that reads byte by byte is slow. It has %v.", slowness*t.Timeout())
	for part := range slices.Chunk([]byte(listOf(p, names...)+"\n"), 64<<10) {
		p.SendParts(string(part)) // each has its own timeout
	}
	isBack := func() bool {
		screen := t.Screen()
		end := screen[max(from, len(screen)-1000):] // a thread that reads prints after the prompt
		return t.ByHand() || p.IsEnded() || end != "" && strings.HasSuffix(screen, prompt) || strings.Contains(end, last)
	}
	for range slowness {
		if t.Await(t.Timeout(), isBack) {
			break
		}
	}
	t.ShowsMeanwhile(from, first, last) // it may still read, so it does not hang
	t.Note("A short list follows.")
	names = []string{t.Name("bob")}
	lists(t, p, names, names)
}

// slowness is how many timeouts a program may take to read the longest line.
const slowness = 10

func extra() []*conform.Check {
	return []*conform.Check{
		{
			ID: "client-joke", Rule: proto.P57, Step: stepExtra, Needs: needLogin, TestClient: joke,
			Title: "Asking for a joke sends “joke” and shows the joke",
			Hint:  "The client sends another command, or shows only a part of the joke. To see the right command, capture the traffic of a finished client.",
		},
		{
			ID: "client-inbox-full", Rule: proto.P54, Also: []proto.Rule{proto.P8}, Step: stepExtra, Strict: true, TestClient: inboxFull,
			Title: "The client reads a message of the maximum length, and an inbox of 1,000 messages",
			Hint:  "The client stores the messages, or a text, in an array of a fixed size. Or it sleeps after each line that it reads.",
			Needs: and(needInbox, "client-inbox-hundred", "client-inbox-segments"),
		},
	}
}

func joke(t *conform.ClientT) {
	p := loggedIn(t)
	text := t.Text("Why do chickens cross networks? To reach the other site.")
	from := len(t.Screen())
	t.Choose("joke")
	if !strings.Contains(strings.ToLower(next(t, p)), "joke") { // its menu has something else there, or nothing
		t.Excuse("the program has no joke, which the assignment does not require")
	}
	p.Expect(sends("joke"))
	p.Send("joke " + text)
	t.Shows(from, text)
}
