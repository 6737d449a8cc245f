package chat

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// public has the checks of public messages.
var public = []*conform.Check{
	{
		ID: "msg-reaches-others", Rule: proto.P50, Also: []proto.Rule{proto.P40}, Step: forwardFrom, Points: 2, Vital: true,
		Title:      "A public message reaches all other clients at once, as `msg SENDER TEXT`",
		Hint:       "Iterate over all clients, with or without a login, and send to each one except the sender: the word `msg`, the sender's name, the text.",
		TestServer: msgReachesOthers,
	},
	{
		ID: "msg-not-to-sender", Rule: proto.P50, Step: forwardFrom, Points: 1,
		Title:      "The sender of a public message does not get it",
		Hint:       "Skip the sender when you iterate over the clients. Compare the client objects, not their names.",
		TestServer: msgNotToSender,
	},
	{
		ID: "msg-answered", Rule: proto.P50, Also: []proto.Rule{proto.P43}, Step: answersFrom, Points: 1, Wave: 1,
		Title:      "The sender of a public message gets `msgok N`",
		Hint:       "After you have sent the message to the others, answer the sender with `msgok` and the number of recipients.",
		TestServer: msgAnswered,
	},
	{
		ID: "msg-count", Rule: proto.P50, Phase: conform.Alone, Step: answersFrom, Points: 1,
		Title:      "`msgok N` counts every connected client, with or without a login",
		Hint:       "Count the clients while you send the message to them. Add a client to the collection as soon as you accept it.",
		Needs:      []string{"msg-answered", "msg-reaches-others"},
		TestServer: msgCount,
	},
	{
		ID: "msg-count-without-sender", Rule: proto.P50, Phase: conform.Alone, Step: answersFrom, Points: 1,
		Title:      "`msgok N` does not count the sender: a client that is alone gets `msgok 0`",
		Hint:       "The size of the collection includes the sender, so subtract one.",
		Needs:      []string{"msg-answered", "msg-reaches-others"},
		TestServer: msgCountWithoutSender,
	},
	{
		ID: "msg-given-name", Rule: proto.P20, Also: []proto.Rule{proto.P50}, Phase: conform.Alone, Step: answersFrom, Points: 1,
		Title:      "A client without a login speaks under its own given name",
		Hint:       "Assign a unique name to each connection when you accept it, with a counter that only increases.",
		Needs:      []string{"msg-answered"},
		TestServer: msgGivenName,
	},
	{
		ID: "given-name-new", Rule: proto.P20, Phase: conform.Alone, Step: answersFrom, Points: 1, Strict: true,
		Title:      "The numbers in given names increase and are never reused",
		Hint:       "Use a counter that only increases, not the size of the collection.",
		Needs:      []string{"msg-given-name"},
		TestServer: givenNameNew,
	},
	{
		ID: "given-name-skips-taken", Rule: proto.P20, Phase: conform.Alone, Step: loginFrom, Points: 1, Strict: true,
		Title:      "Given names are unique: numbers of names in use are skipped",
		Hint:       "Somebody may have logged in as Anonymous7. Increase the number until the name is free.",
		Needs:      []string{"msg-given-name", "login"},
		TestServer: givenNameSkipsTaken,
	},
	{
		ID: "msg-sender-name", Rule: proto.P50, Also: []proto.Rule{proto.P22}, Step: loginFrom, Points: 1,
		Title:      "After a login, a client speaks under the name that it has chosen",
		Hint:       "Look up the sender's name when a message is sent, not when the connection is accepted.",
		Needs:      []string{"msg-reaches-others"},
		TestServer: msgSenderName,
	},
	{
		ID: "msg-without-text", Rule: proto.P50, Also: []proto.Rule{proto.P30}, Step: answersFrom, Points: 1,
		Title:      "`msg` without a text is an error and reaches nobody",
		Hint:       "If you split the line at its first space, there may be no second part. Check before you use it.",
		Needs:      []string{"unknown-command", "msg-reaches-others"},
		TestServer: msgWithoutText,
	},
}

func msgReachesOthers(t *conform.ServerT) {
	peers := room(t, "alice", "bob", "carol")
	first := t.Name("hello") // identifies the message if only this word arrives
	text := first + " everybody, how are you?"
	sent := "msg " + text
	peers[0].Ignore()
	peers[0].Send(sent)
	for _, p := range peers[1:] {
		p.Expect(publicMessage(text).Because(func(got string) string {
			switch {
			case got == sent:
				return "it forwards the line unchanged, without the sender's name"
			case got == text:
				return "it forwards only the text, without `msg` and the sender's name"
			case strings.HasSuffix(got, first):
				return "it splits the line at every space and forwards only the first word of the text"
			case got == "msg  "+text:
				return overlookEmptyName(t)
			case publicMessage(text).Is(withoutColon(got)):
				t.Overlook(conform.Habit{Says: "messages in the form `SENDER: TEXT`", Read: withoutColon})
				return "it formats messages for people, with a colon: that is the job of clients"
			}
			if why := overlookSpacedName(t, strings.TrimSuffix(got, text)); why != "" {
				return why
			}
			return overlookPadding(t, peers[1], peers[2], got, text)
		}).IfMissing(func(part string) string {
			if strings.HasSuffix(part, text) {
				return "it sends messages without a newline; a client that reads lines waits forever"
			}
			return overlookGuests(t, peers[0], p)
		}))
	}
}

// The lessons of msg-reaches-others.
const (
	oddNames   = "odd names"   // given names are empty or contain a space
	onlyLogins = "only logins" // messages need a login
)

// overlookGuests explains a missing message if the next one arrives after both clients have logged in.
// The clients of other checks then log in first: see [chatter].
func overlookGuests(t *conform.ServerT, from, to *conform.Peer) string {
	if t.Step() < loginFrom || from.IsEnded() || to.IsEnded() || to.Pending() != "" {
		return ""
	}
	from.Send("msg " + t.Text("once more")) // the first one may have been too early
	t.Pause(conform.Silence)
	t.Note("Both clients log in and try again.")
	from.Send("login " + from.Name)
	to.Send("login " + to.Name)
	if line, _ := to.Line(t.Timeout()); line != "loginok" {
		return ""
	}
	text := t.Text("with a login")
	from.Send("msg " + text)
	if line, _ := to.Line(t.Timeout()); !publicMessage(text).Is(line) {
		return ""
	}
	t.Learn(onlyLogins)
	t.Overlook(conform.Habit{Says: "that messages need a login"})
	return "it forwards messages only after a login"
}

var (
	withColon       = regexp.MustCompile(`^(?:(priv)?msg )?(\w+): ?`)
	answerWithColon = regexp.MustCompile(`^(?i:supported|users|joke|inbox|error|(cmd|login|msg|mode)(ok|err)):`)
)

// withoutColon corrects a message such as "bob: hello" or "msg bob:hello".
func withoutColon(line string) string {
	if answerWithColon.MatchString(line) {
		return line
	}
	return withColon.ReplaceAllString(line, "${1}msg $2 ")
}

// overlookEmptyName lets other checks read a name in messages that have none.
func overlookEmptyName(t *conform.ServerT) string {
	t.Learn(oddNames)
	empty := regexp.MustCompile(`^msg  `)
	t.Overlook(conform.Habit{Says: "empty given names", Read: func(line string) string { return empty.ReplaceAllString(line, "msg (empty) ") }})
	return "the name of a client without a login is empty"
}

// overlookPadding explains a message with something before or after its text, such as a space, the
// command or quotes. Other checks then read messages without that, if the message of another client has it too.
func overlookPadding(t *conform.ServerT, from, to *conform.Peer, got, text string) string {
	found := regexp.MustCompile(`^msg \S+ ([ -~]{0,40})` + regexp.QuoteMeta(text) + `([ -~]{0,40})$`).FindStringSubmatch(got)
	if found == nil {
		return ""
	}
	read := unpadded(found[1], found[2])
	reply := t.Text("fine")
	from.Send("msg " + reply)
	to.PassOver(func(line string) bool { return strings.Contains(line, text) })
	if line, _ := to.Line(t.Timeout()); publicMessage(reply).Is(read(line)) {
		t.Overlook(conform.Habit{Says: "the addition to each text", Read: read})
	}
	if found[1]+found[2] == " " {
		return "it adds a space before or after the text"
	}
	return "it adds something to the text: clients take everything after the name's first word for the text"
}

// unpadded returns a function that removes these additions from the text of a message. It looks only at
// the ends: in a flood, the time for whole lines would count against the server.
func unpadded(before, after string) func(line string) string {
	start := regexp.MustCompile(`^((?:priv)?msg \S+ )` + conform.Form(before))
	end := regexp.MustCompile(`^(.*)` + conform.Form(after) + `$`)
	return func(line string) string {
		head := start.FindStringSubmatch(line)
		if head == nil {
			return line
		}
		text := line[len(head[0]):]
		sure := max(0, len(text)-10*len(after)) // its numbers may grow
		tail := end.FindStringSubmatch(text[sure:])
		if tail == nil {
			return line
		}
		return head[1] + text[:sure] + tail[1]
	}
}

// overlookSpacedName explains a message that begins like "msg User 1 ", "msg Guest 6a78 " or
// "msg ('127.0.0.1', 4711) ". Other checks then read such names without their space.
func overlookSpacedName(t *conform.ServerT, start string) string {
	found := regexp.MustCompile(`^msg (\pL{1,40}|\('[[:xdigit:].:]{1,45}',) #?[[:xdigit:]]+\)? $`).FindStringSubmatch(start)
	if found == nil {
		return ""
	}
	t.Learn(oddNames)
	spaced := regexp.MustCompile(`( ` + regexp.QuoteMeta(found[1]) + `) (#?[[:xdigit:]]+)\b`)
	t.Overlook(conform.Habit{Says: "the space in given names", Read: func(line string) string { return spaced.ReplaceAllString(line, "$1$2") }})
	return "its given names contain a space, so clients take the number for a part of the text"
}

func msgNotToSender(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	text := t.Text("not to myself")
	peers[0].Send("msg " + text)
	heardPublicly(t, peers[1], text)
	peers[0].Ignore() // other checks cover a late or unexpected answer
	for line := range peers[0].Lines(conform.Silence) {
		if isMessage(line) && strings.Contains(line, text) {
			t.FailBecause("it sends a public message to all connections, including the sender's", conform.ExtraLine, "only an answer to alice, the sender", "alice got %s", conform.Quote(line+"\n"))
		}
	}
}

// overlookNoNumber makes other checks accept `msgok` alone, and returns the cause of the failure.
func overlookNoNumber(t *conform.ServerT) string {
	t.Overlook(conform.Habit{Says: "the missing number in `msgok`", Read: func(line string) string {
		if line == "msgok" {
			return "msgok 1"
		}
		return line
	}})
	return "it sends `msgok` without the number of recipients"
}

func msgAnswered(t *conform.ServerT) {
	chatter(t, "bob").Ignore()   // another check covers a message that reaches nobody
	chatter(t, "carol").Ignore() // with one recipient, an answer inside the loop would pass
	alice := chatter(t, "alice")
	alice.PassOver(isMessage)
	alice.Send("msg " + t.Text("is anybody here?"))
	want := msgok.Because(func(got string) string {
		if got == "msgok" {
			t.Learn(noNumber)
			return overlookNoNumber(t)
		}
		if !countAndWords.MatchString(got) {
			t.Learn(noNumber)
			return overlookAnswer(t, alice, got)
		}
		t.Overlook(conform.Habit{
			Says: "everything after the number in `msgok`",
			Read: func(line string) string { return countAndWords.ReplaceAllString(line, "$1") },
		})
		return "it sends more than the number: clients take everything after `msgok` for the number"
	}).IfMissing(func(string) string {
		t.Learn(noAnswer)
		return overlookSilence(t, alice, "msg")
	})
	noTrailer(t, alice, "msg", alice.Expect(overlookUnended(t, want)))
}

// overlookAnswer is overlookLine for a server that answers each message with the line got, in
// which only a number may differ. p has got that line.
func overlookAnswer(t *conform.ServerT, p *conform.Peer, got string) (why string) {
	if otherAnswer.MatchString(got) && !strings.HasPrefix(strings.ToLower(got), "msgok") || isError(got) {
		return ""
	}
	p.Send("msg " + t.Text("and now?"))
	next, ok := p.Line(t.Timeout())
	if !ok || digits.ReplaceAllString(next, "") != digits.ReplaceAllString(got, "") {
		return ""
	}
	return overlookLine(t, got, "msgok 1", digits.FindString(got))
}

var digits = regexp.MustCompile(`\d+`)

// These are the lessons of msg-answered; see [conform.T.Learn].
const (
	noNumber = "no number in msgok"
	noAnswer = "no msgok"
)

var countAndWords = regexp.MustCompile(`^(msgok \d+)\b.+$`)

// rounds is how often to try an exact count. Other clients may come or go meanwhile, and
// servers need time to notice departed clients.
const rounds = 8

const betweenRounds = 100 * time.Millisecond

func msgCount(t *conform.ServerT) {
	t.Note("Alice publishes a message, bob and carol connect, and alice publishes another one. It must have two more recipients.")
	t.Note("There are up to %d attempts, because other clients may come or go.", rounds)
	var before, after int
	for range rounds {
		alice := t.Connect("alice")
		before = countOf(t, alice)
		bob, carol := t.Connect("bob"), t.Connect("carol")
		after = countOf(t, alice)
		for _, p := range []*conform.Peer{alice, bob, carol} {
			p.Leave()
		}
		if after == before+2 {
			return
		}
		t.Pause(betweenRounds)
	}
	t.Fail(conform.WrongLine, fmt.Sprintf("`msgok %d` after two more clients have connected; before, it was `msgok %d`", before+2, before), "it was `msgok %d`", after)
}

// countOf publishes a message from p and returns its number of recipients.
func countOf(t *conform.ServerT, p *conform.Peer) int {
	if t.Learned("msg-answered") != "" {
		t.Skip("it requires the number in `msgok`, which is missing: see msg-answered")
	}
	p.PassOver(isMessage)
	p.Send("msg " + t.Text("how many are we?"))
	return count(p.Expect(msgok))
}

func count(msgok string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(msgok, "msgok "))
	if err != nil {
		return -1
	}
	return n
}

func msgCountWithoutSender(t *conform.ServerT) {
	if t.Step() < listFrom {
		msgCountAlone(t)
		return
	}
	t.Note("Alice publishes a message and immediately asks for the list of users. If the numbers differ, there are up to %d attempts,", rounds)
	t.Note("because other clients may come or go in between.")
	var n, others int
	for range rounds {
		alice := member(t, "alice")
		n, others = countOf(t, alice), othersListed(t, alice)
		alice.Leave()
		if n == others {
			return
		}
		t.Pause(betweenRounds)
	}
	t.Fail(conform.WrongLine, fmt.Sprintf("`msgok %d`, because the answer to `users` has %d other clients", others, others), "it was `msgok %d`", n)
}

// othersListed returns how many clients other than p are in the answer to `users`.
func othersListed(t *conform.ServerT, p *conform.Peer) int {
	p.Send("users")
	list, ok := strings.CutPrefix(answer(t, p), "users")
	if !ok {
		t.Unmet("it requires the answer to `users`, to know the number of clients")
	}
	names := strings.Fields(list)
	if strings.Contains(list, p.Name) { // other checks cover brackets and commas
		return len(names) - 1
	}
	return len(names)
}

// msgCountAfterClose sends only one message after two clients have left in the same way. A failed write, a new
// client or the other way of leaving could each make the server count again, and so hide the mistake.
func msgCountAfterClose(t *conform.ServerT) {
	alice := member(t, "alice")
	for i, leave := range []func(*conform.Peer){(*conform.Peer).Close, (*conform.Peer).Reset} {
		late := t.InTime(func(attempt int) string {
			guest, bob := t.Connect(fmt.Sprintf("guest%d%d", i+1, attempt)), member(t, fmt.Sprintf("bob%d%d", i+1, attempt))
			leave(guest)
			leave(bob)
			t.Let(afterLeaving(t))
			if n, others := countOf(t, alice), othersListed(t, alice); n > others {
				return fmt.Sprintf("alice got `msgok %d`, but the answer to `users` has %d other clients", n, others)
			}
			return ""
		})
		if late != "" {
			t.Fail(conform.WrongLine, fmt.Sprintf("`msgok N` not to count clients %v after they have disconnected", afterLeaving(t)), "%s", late)
		}
	}
}

// msgCountAlone is msgCountWithoutSender for a server that cannot list its users yet.
// Other clients may then be connected.
func msgCountAlone(t *conform.ServerT) {
	n := 0
	for range rounds {
		alice := t.Connect("alice")
		n = countOf(t, alice)
		alice.Leave()
		if n == 0 {
			return
		}
		t.Pause(betweenRounds)
	}
	t.Remark("the only connection of this check got `msgok %d`. That is correct if there are %d other clients; if there are none, the server counts the "+
		"sender or departed clients", n, n)
}

func msgGivenName(t *conform.ServerT) {
	bob, alice, carol := t.Connect("bob"), chatter(t, "alice"), t.Connect("carol") // a loop may miss the first or the last
	var names []string
	for _, speaker := range []*conform.Peer{bob, carol} {
		text := t.Text("who is this?")
		speaker.PassOver(isMessage)
		speaker.Send("msg " + text)
		speaker.Expect(msgok.Because(func(got string) string { return whyRefused(t, speaker, got) }))
		names = append(names, heardPublicly(t, alice, text))
	}
	if names[0] == names[1] {
		t.Fail(conform.WrongLine, "different names for bob and carol, who have not logged in", "both have the name %s", conform.Quote(names[0]))
	}
	if t.Step() >= leavesFrom {
		nameStaysOwn(t, alice, bob, carol, names[1])
	}
	isOurs := regexp.MustCompile(`^Anonymous[1-9]\d*$`)
	switch {
	case isOurs.MatchString(names[0]):
	case t.Course():
		t.Remark("its given names look like %s; those of parley look like Anonymous1", conform.Quote(names[0]))
	default:
		t.Fail(conform.WrongLine, "a name such as Anonymous1", "bob's name is %s", conform.Quote(names[0]))
	}
}

// nameStaysOwn fails the check if a newcomer gets carol's name. Other checks judge all else after a departure.
func nameStaysOwn(t *conform.ServerT, alice, bob, carol *conform.Peer, name string) {
	t.Note("Bob leaves, and dave comes. Carol still has her name.")
	bob.Leave()
	t.Let(conform.Silence)
	dave, text := t.Dial("dave"), t.Text("who is new?")
	carol.Ignore()
	dave.Ignore()
	dave.TrySend("msg " + text + "\n")
	if lineWith(t, alice, text) == "msg "+name+" "+text {
		t.FailBecause("it makes names from the number of clients, which falls when one leaves", conform.WrongLine,
			"different names for carol and dave", "both have the name %s", conform.Quote(name))
	}
}

func msgSenderName(t *conform.ServerT) {
	alice, bob := member(t, "alice"), chatter(t, "bob")
	text := t.Text("it is me")
	alice.PassOver(isMessage)
	alice.Send("msg " + text)
	bob.Expect(conform.Exactly("msg " + alice.Name + " " + text).Because(func(got string) string {
		return overlookSigns(t, got, alice.Name, text)
	}))
	answer(t, alice)
}

// overlookSigns explains a message such as "msg <bob> hello". Only a chosen name shows that, because a
// given one may have signs. Other checks then read senders without them.
func overlookSigns(t *conform.ServerT, got, name, text string) string {
	const signs = `([[:punct:]]{0,3})`
	found := regexp.MustCompile(`^msg ` + signs + name + signs + ` ` + regexp.QuoteMeta(text) + `$`).FindStringSubmatch(got)
	if found == nil {
		return ""
	}
	signed := regexp.MustCompile(`^((?:priv)?msg )` + regexp.QuoteMeta(found[1]) + `(\S+)` + regexp.QuoteMeta(found[2]) + ` `)
	t.Overlook(conform.Habit{Says: "the signs next to each sender", Read: func(line string) string { return signed.ReplaceAllString(line, "$1$2 ") }})
	return "it puts signs next to the sender's name: clients take them for a part of the name"
}

func msgWithoutText(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	peers[0].PassOver(isMessage)
	refuses(t, peers[0], "msg")
	peers[1].Quiet()
}
