package chat

import (
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

const unauthorized = "msgerr unauthorized"

// private has the checks of private messages.
var private = []*conform.Check{
	{
		ID: "privmsg-delivered", Rule: proto.P51, Step: privateFrom, Points: 2, Wave: 4, // it publishes if it looks for a cause
		Title:      "A private message reaches its recipient as `privmsg SENDER TEXT`, and its sender gets `msgok 1`",
		Hint:       "Send the sender's name, not the recipient's, in the line to the recipient.",
		TestServer: privmsgDelivered,
	},
	{
		ID: "privmsg-only-recipient", Rule: proto.P51, Step: privateFrom, Points: 2,
		Title:      "Only the recipient gets a private message",
		Hint:       "Find the one client with this name and send only to it. Do not use the loop for public messages.",
		TestServer: privmsgOnlyRecipient,
	},
	{
		ID: "privmsg-whole-text", Rule: proto.P51, Also: []proto.Rule{proto.P9}, Step: privateFrom, Points: 1,
		Title:      "The text of a private message is everything after the recipient's name and a space",
		Hint:       "Split only at the first two spaces, because the text may contain spaces too. Keep the capitals of the text and of the name.",
		Needs:      []string{"privmsg-delivered"},
		TestServer: privmsgWholeText,
	},
	{
		ID: "privmsg-needs-login", Rule: proto.P52, Step: privateFrom, Points: 1, Wave: 3,
		Title:      "Without a login, a private message is refused with `msgerr unauthorized`",
		Hint:       "Store for each connection whether it has logged in, and check that first.",
		TestServer: privmsgNeedsLogin,
	},
	{
		ID: "privmsg-unknown-recipient", Rule: proto.P52, Step: privateFrom, Points: 1, Wave: 5, // an empty line after each refusal fails privmsg-needs-login
		Title:      "A private message to an unknown name is refused with `msgerr incorrect recipient`",
		Hint:       "If no client in the collection has the name, send this error.",
		TestServer: privmsgUnknownRecipient,
	},
	{
		ID: "privmsg-whole-name", Rule: proto.P51, Also: []proto.Rule{proto.P52}, Phase: conform.Alone, Step: privateFrom, Points: 1,
		Title:      "A recipient is found by its whole name, not by a part of it",
		Hint:       "Compare names with `==` or `equals`. `contains`, `in` and `startsWith` also match parts.",
		Needs:      []string{"privmsg-unknown-recipient"},
		TestServer: privmsgWholeName,
	},
	{
		ID: "privmsg-name-case", Rule: proto.P52, Also: []proto.Rule{proto.P21}, Step: privateFrom, Points: 1,
		Title:      "Capitals and small letters in a recipient's name are different",
		Hint:       "Compare names unchanged, without converting them to lower case.",
		Strict:     true,
		Needs:      []string{"privmsg-unknown-recipient"},
		TestServer: privmsgNameCase,
	},
	{
		ID: "privmsg-incomplete", Rule: proto.P52, Also: []proto.Rule{proto.P30, proto.P43}, Phase: conform.Last, Step: privateFrom, Points: 1,
		Title:      "`privmsg` without a recipient or without a text gets an error",
		Hint:       "Count the parts of the line before you use them.",
		Needs:      []string{"unknown-command"},
		TestServer: privmsgIncomplete,
	},
	{
		ID: "privmsg-order-of-errors", Rule: proto.P52, Phase: conform.Last, Step: privateFrom, Points: 1,
		Title:      "If a private message has several errors, the first counts: no login, then a missing part, then an unknown recipient",
		Hint:       "Check for the errors in this order.",
		Strict:     true,
		Needs:      []string{"privmsg-incomplete", "privmsg-needs-login"},
		TestServer: privmsgOrderOfErrors,
	},
	{
		ID: "privmsg-to-oneself", Rule: proto.P52, Step: privateFrom, Points: 1,
		Title:      "A private message to oneself arrives before its `msgok 1`",
		Hint:       "Include the sender when you search for the recipient.",
		Needs:      []string{"privmsg-delivered", "privmsg-only-recipient"},
		TestServer: privmsgToOneself,
	},
	{
		ID: "privmsg-to-anonymous", Rule: proto.P52, Also: []proto.Rule{proto.P24}, Step: privateFrom, Points: 1,
		Title:      "A client without a login can receive private messages under its given name, which nobody else can take",
		Hint:       "Store given names in the same collection as the names of logins.",
		Needs:      []string{"privmsg-delivered"},
		TestServer: privmsgToAnonymous,
	},
	{
		ID: "privmsg-after-rename", Rule: proto.P22, Also: []proto.Rule{proto.P52}, Step: privateFrom, Points: 1,
		Title:      "After a second login, the client receives private messages only under its new name",
		Hint:       "Remove the old name from the map when you add the new one.",
		Strict:     true,
		Needs:      []string{"privmsg-delivered", "privmsg-unknown-recipient"},
		TestServer: privmsgAfterRename,
	},
	{
		ID: "privmsg-after-failed-login", Rule: proto.P22, Also: []proto.Rule{proto.P52}, Step: conform.ExtraStep, Strict: true,
		Title:      "A refused login neither gives nor takes the right to send private messages",
		Hint:       "Mark a client as authorized only after all checks of its name, and never undo that.",
		Needs:      []string{"failed-login-changes-nothing", "name-format", "privmsg-needs-login", "privmsg-unknown-recipient"},
		TestServer: privmsgAfterFailedLogin,
	},
	{
		ID: "privmsg-to-one-who-left", Rule: proto.P52, Also: []proto.Rule{proto.P11}, Phase: conform.Alone, Step: leavesFrom, Points: 1,
		Title:      "A departed client is no longer a valid recipient, but the others still are",
		Hint:       "Remove a client and its name from the collection when its read loop ends for any reason, in `finally`. With two lists, remove it from both.",
		Needs:      []string{"privmsg-unknown-recipient"},
		TestServer: privmsgToOneWhoLeft,
	},
}

const deliversRefused = "it delivers a message that it refuses"

const incorrectRecipient = "msgerr incorrect recipient"

func privmsg(to, text string) string { return "privmsg " + to + " " + text }

func privmsgDelivered(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	alice, bob, text := peers[0], peers[1], t.Text("for you only")
	alice.PassOver(isMessage)
	alice.Send(privmsg(bob.Name, text))
	bob.Expect(conform.Exactly(privmsg(alice.Name, text)).Because(func(got string) string {
		switch {
		case got == privmsg(bob.Name, text):
			return "it sends the recipient's name instead of the sender's, or forwards the line unchanged"
		case strings.HasPrefix(got, "msg ") && strings.HasSuffix(got, " "+text):
			return "it sends a private message as a public one"
		}
		return ""
	}).IfMissing(func(string) string {
		hears(t, alice)
		if slices.ContainsFunc(alice.Overheard(), func(line string) bool { return strings.HasSuffix(line, " "+text) }) {
			return "the message has reached its sender instead of its recipient"
		}
		return ""
	}))
	alice.Expect(overlookUnended(t, conform.Exactly("msgok 1").Because(func(got string) string {
		if got != "msgok" {
			return ""
		}
		alice.TrySend("msg " + t.Text("for all") + "\n")
		if line, _ := alice.Line(t.Timeout()); line == "msgok" {
			return "" // public messages lack the number too: msg-answered covers that
		}
		return overlookNoNumber(t)
	}).IfMissing(func(string) string {
		alice.TrySend("msg " + t.Text("for all") + "\n" + t.Fence().Command + "\n")
		if first, ok := alice.Line(t.Timeout()); !ok || t.Fence().Is(first) {
			return "" // public messages get no answer either: msg-answered covers that
		}
		t.Learn(noAnswer)
		return overlookSilence(t, alice, "privmsg")
	})))
	noTrailer(t, alice, "privmsg", "msgok 1")
}

func privmsgOnlyRecipient(t *conform.ServerT) {
	peers := members(t, "alice", "bob", "carol")
	alice, bob, carol, dave := peers[0], peers[1], peers[2], t.Dial("dave")
	dave.PassOver(func(line string) bool { return !strings.Contains(line, t.Text("")) && isMessage(line) }) // notices
	// A server that serves only three clients is no reason to skip or fail.
	nextOfDave := func() string {
		dave.TrySend(t.Fence().Command + "\n")
		line, _ := dave.Line(t.Timeout())
		return line
	}
	nextOfDave()
	alice.Send(privmsg(bob.Name, t.Text("for bob only")))
	if _, ok := bob.Line(t.Timeout()); !ok {
		if got, _ := alice.Line(conform.Silence); got == unauthorized {
			t.FailBecause("it overlooks the sender's login: check the condition, and store the login for each connection", conform.WrongLine,
				"a private message to bob", "alice got %s", conform.Quote(got+"\n"))
		}
		t.Unmet("it requires private messages, but none arrived: see privmsg-delivered")
	}
	first := answer(t, alice)
	hearsNothing(t, carol, "it sends private messages to others than the recipient")
	if got := nextOfDave(); isMessage(got) {
		t.FailBecause("it sends private messages to clients without a login", conform.ExtraLine, "no message to dave", "dave got %s", conform.Quote(got+"\n"))
	} else if got == "" {
		dave.Ignore()
	}
	const backToSender = "it sends private messages back to their sender"
	if isMessage(first) {
		t.FailBecause(backToSender, conform.ExtraLine, "only an answer to alice, the sender", "alice got %s", conform.Quote(first+"\n"))
	}
	hearsNothing(t, alice, backToSender)
}

func privmsgWholeText(t *conform.ServerT) {
	peers := members(t, "alice", "Bob") // a server may look only for names in small letters
	alice, bob := peers[0], peers[1]
	for _, text := range []string{t.Text("several words, AND"), t.Text("two  spaces  and"), t.Text("privmsg " + bob.Name), oneWord(t)} {
		alice.Send(privmsg(bob.Name, text))
		bob.Expect(conform.Exactly(privmsg(alice.Name, text)).Because(func(got string) string {
			if got == privmsg(alice.Name, strings.Join(strings.Fields(text), " ")) {
				return "it splits the text at its spaces and joins the words with single spaces"
			}
			if rest, ok := strings.CutPrefix(got, privmsg(alice.Name, "")); ok && strings.HasPrefix(text, rest+" ") {
				return "it forwards only the first words of the text"
			}
			return whyAltered(text)(got)
		}))
		answer(t, alice)
	}
}

func privmsgNeedsLogin(t *conform.ServerT) {
	bob, alice := member(t, "bob"), t.Connect("alice")
	alice.Send(privmsg(bob.Name, t.Text("without a name")))
	alice.Expect(conform.Exactly(unauthorized).Because(func(got string) string {
		if got == "msgok 1" {
			return "it does not check whether the sender has logged in"
		}
		return ""
	}))
	hearsNothing(t, bob, deliversRefused)
	onlyRefusal(t, alice, unauthorized, trailer(t, alice, unauthorized))
}

func privmsgAfterFailedLogin(t *conform.ServerT) {
	alice, bob, carol := t.Connect("alice"), member(t, "bob"), member(t, "carol")
	alice.PassOver(isMessage) // notices of logins, for example
	bob.PassOver(isMessage)
	for _, bad := range []string{carol.Name, invalidName(t)} {
		for _, p := range []*conform.Peer{alice, bob} {
			p.Send("login " + bad)
			answer(t, p)
			p.Send(privmsg(t.Name("nobody"), t.Text("may I?")))
		}
		alice.ExpectLine(unauthorized)
		bob.ExpectLine(incorrectRecipient)
	}
}

func privmsgUnknownRecipient(t *conform.ServerT) {
	alice := member(t, "alice")
	nobody := t.Name("nobody")
	alice.Send(privmsg(nobody, t.Text("is there anybody?")))
	alice.Expect(conform.Exactly(incorrectRecipient).Because(func(got string) string {
		return overlookRefusal(t, t.Connect("bob"), got, incorrectRecipient, nobody, privmsg(alice.Name, t.Text("without a name")))
	}))
	onlyRefusal(t, alice, incorrectRecipient, trailer(t, alice, incorrectRecipient))
}

func privmsgWholeName(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	for _, name := range []string{bob.Name[:len(bob.Name)-1], bob.Name + "x", bob.Name[1:]} {
		alice.Send(privmsg(name, t.Text("to nobody")))
		alice.Expect(conform.Exactly(incorrectRecipient).Because(func(got string) string {
			if got != "msgok 1" {
				return ""
			}
			return "it takes " + conform.Quote(name) + " for " + conform.Quote(bob.Name) + ", but one name only contains the other"
		}))
	}
	hearsNothing(t, bob, deliversRefused)
	// This check runs alone, so alice is the first in the server's list.
	if isUnknown(t, bob, alice.Name) && !isUnknown(t, alice, bob.Name) {
		t.FailBecause("it finds the second client, but not the first; the first index of a list is 0", conform.WrongLine,
			conform.Quote("msgok 1\n"), "bob got %s", conform.Quote(incorrectRecipient+"\n"))
	}
	alice.Ignore()
	bob.Ignore()
}

// isUnknown reports whether the server refuses a name as the recipient of a private message from p.
func isUnknown(t *conform.ServerT, p *conform.Peer, name string) bool {
	p.PassOver(isMessage)
	p.Send(privmsg(name, t.Text("to somebody")))
	p.TrySend(t.Fence().Command + "\n") // other checks cover a missing answer
	line, _ := p.Line(t.Timeout())
	return line == incorrectRecipient
}

func privmsgNameCase(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	alice.Send(privmsg(strings.ToUpper(bob.Name), t.Text("to nobody")))
	alice.ExpectLine(incorrectRecipient)
	hearsNothing(t, bob, deliversRefused)
}

func privmsgIncomplete(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	lines := []string{"privmsg", "privmsg " + bob.Name}
	if !t.Course() {
		lines = append(lines, privmsg("", bob.Name+" "+t.Text("two spaces")))
	}
	for _, line := range lines {
		refuses(t, alice, line)
	}
	bob.Quiet()
}

func privmsgOrderOfErrors(t *conform.ServerT) {
	bob, alice := member(t, "bob"), t.Connect("alice")
	nobody := t.Name("nobody")
	t.Note("Before alice's login, the missing login is the first error, whatever else is wrong.")
	for _, line := range []string{"privmsg", "privmsg " + nobody, privmsg(nobody, t.Text("hi"))} {
		alice.Send(line)
		alice.ExpectLine(unauthorized)
	}
	alice.Send("login " + alice.Name)
	if answer(t, alice) != "loginok" {
		t.Unmet("it requires a login, which failed: see the checks of P-22")
	}
	t.Note("After the login, a missing text counts before an unknown recipient.")
	alice.Send("privmsg " + nobody)
	alice.ExpectLine(notSupported)
	bob.Quiet()
}

func privmsgToOneself(t *conform.ServerT) {
	alice := member(t, "alice")
	text := t.Text("a note to myself")
	alice.Send(privmsg(alice.Name, text))
	if !t.Course() {
		alice.ExpectLine(privmsg(alice.Name, text))
		alice.ExpectLine("msgok 1")
		return
	}
	either := conform.Matching(`msgok 1|privmsg .*|(msg|cmd)err .*`, conform.Quote(privmsg(alice.Name, text)+"\n")+" and "+conform.Quote("msgok 1\n"))
	switch first := alice.Expect(either); {
	case isError(first):
		t.Remark("it refuses a private message to oneself with %s; parley delivers it", conform.Quote(first+"\n"))
	case isMessage(first):
		alice.ExpectLine("msgok 1")
	default:
		alice.ExpectLine(privmsg(alice.Name, text))
		t.Remark("`msgok 1` comes before the private message to oneself; with parley it comes after it")
	}
}

func privmsgToAnonymous(t *conform.ServerT) {
	alice, bob := member(t, "alice"), t.Connect("bob")
	text := t.Text("what is my name?")
	bob.Send("msg " + text)
	given := heardPublicly(t, alice, text)
	bob.PassOver(func(line string) bool { return strings.HasSuffix(line, text) }) // his own message, if the server returns it
	answer(t, bob)
	alice.Send(privmsg(given, t.Text("it is "+given)))
	switch got := answer(t, alice); {
	case got == "msgok 1":
		bob.ExpectLine(privmsg(alice.Name, t.Text("it is "+given)))
	case t.Course() && isError(got):
		t.Remark("it answers a private message to %s, who has not logged in, with %s; parley delivers it", conform.Quote(given), conform.Quote(got+"\n"))
	default:
		t.Fail(conform.WrongLine, conform.Quote("msgok 1\n"), "alice got %s", conform.Quote(got+"\n"))
	}
	alice.Ignore()
	bob.Ignore()
	carol := t.Connect("carol")
	defer carol.Ignore()
	carol.Send("login " + given)
	switch got, _ := carol.Line(t.Timeout()); {
	case got != "loginok":
	case t.Course():
		t.Remark("it accepts a login with %s, which is the given name of another client; parley treats that name as taken", conform.Quote(given))
	default:
		t.Fail(conform.WrongLine, conform.Quote(inUse+"\n"), "carol got %s for the given name of bob", conform.Quote(got+"\n"))
	}
}

func privmsgAfterRename(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	alice, bob, newName := peers[0], peers[1], t.Name("robert")
	bob.Send("login " + newName)
	if got := answer(t, bob); got != "loginok" {
		t.Unmet("it requires a second login, which was answered with %s: see the checks of P-22", conform.Quote(got+"\n"))
	}
	alice.Send(privmsg(bob.Name, t.Text("to nobody")))
	alice.ExpectLine(incorrectRecipient)
	alice.Send(privmsg(newName, t.Text("to robert")))
	bob.ExpectLine(privmsg(alice.Name, t.Text("to robert")))
	alice.ExpectLine("msgok 1")
}

// afterLeaving is how long a server may take to notice that a client has closed its
// connection (P-11).
func afterLeaving(t *conform.ServerT) time.Duration {
	if t.Course() {
		return t.Timeout()
	}
	return time.Second
}

func privmsgToOneWhoLeft(t *conform.ServerT) {
	peers := members(t, "alice", "bob", "carol")
	alice, bob := peers[0], peers[1]
	alice.PassOver(isMessage) // notices of his departure, for example
	reached := getsPrivate(t, alice, peers[2], "hello")
	stillReached := func() {
		if reached && !getsPrivate(t, alice, peers[2], "again") {
			t.Fail(conform.Timeout, "alice's private message to carol, after bob has left", "it did not come")
		}
	}
	bob.Close()
	if t.Course() {
		t.Let(conform.Silence) // or chance decides whether the server writes to him, and meets a reset
		stillReached()         // before the refusal: other checks judge what follows that
	}
	got := ""
	for range t.Attempts("a message to bob to be refused", afterLeaving(t)) {
		alice.Send(privmsg(bob.Name, t.Text("are you there?")))
		if got = answer(t, alice); got == incorrectRecipient {
			if !t.Course() {
				stillReached()
			}
			t.Survives()
			return
		}
	}
	cause := ""
	if lineWith(t, peers[2], t.Text("are you there?")) != "" {
		cause = "the message has reached carol instead; it may reuse the previous recipient, or bob's old index"
	}
	t.FailBecause(cause, conform.WrongLine, conform.Quote(incorrectRecipient+"\n"), "%v after bob had disconnected, alice got %s", afterLeaving(t), conform.Quote(got+"\n"))
}

// getsPrivate reports whether a private message arrives. Other checks judge its form.
func getsPrivate(t *conform.ServerT, alice, carol *conform.Peer, word string) bool {
	word = t.Name(word)
	alice.Send(privmsg(carol.Name, t.Text(word)))
	alice.Line(t.Timeout())
	alice.Ignore()
	carol.Send(t.Fence().Command) // in case the message lacks its flush
	return lineWith(t, carol, word) != ""
}
