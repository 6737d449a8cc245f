package chatclient

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
)

// us is the name of our side in reports.
const us = "server"

// sends wants a command as every server reads it: without white space at both ends (P-4).
func sends(command string) conform.Want {
	return conform.Want{
		Says: conform.Quote(command + "\n"),
		Is:   func(got string) bool { return strings.TrimSpace(got) == command },
		Why:  whyEncoded,
		WhyNone: func(part string) string {
			if strings.TrimSpace(part) != command {
				return ""
			}
			return "it sends a command without a line feed; a server that reads lines waits forever"
		},
	}
}

// whyEncoded explains the bytes of a command that is not plain text.
func whyEncoded(got string) string {
	const before = 2 // bytes for the length
	switch {
	case strings.Contains(got, "i\x00n") || strings.Contains(got, "y\x00n"): // login, sync
		return "it sends UTF-16 instead of UTF-8"
	case len(got) > before && int(got[0])<<8+int(got[1]) == len(got+"\n")-before:
		return "it sends the length before the text, as Java's writeUTF() does"
	}
	return ""
}

// anything wants a command that another check judges.
var anything = conform.Want{Says: "a command", Is: func(string) bool { return true }}

// aMessage and aCommand are anything except a query, which may precede them.
var (
	aMessage = conform.Want{Says: "a message", Is: func(got string) bool { return !isQuery(got) }}
	aCommand = conform.Want{Says: anything.Says, Is: aMessage.Is}
)

func isBlank(line string) bool { return strings.TrimSpace(line) == "" }

// begin starts the program and makes it connect.
func begin(t *conform.ClientT) *conform.Peer {
	t.StartProgram()
	return accept(t, us)
}

// accept makes the program connect. It passes over a connection that the program will replace.
func accept(t *conform.ClientT, who string) *conform.Peer {
	t.ChooseWhile(func() {
		if t.Learned(connectID) == twice && t.HasConnected() {
			switchMode(t, arrival(t, who+" at first"))
		}
	}, "connect")
	p := arrival(t, who)
	if t.Learned(connectID) != "" { // twice may be a probe and a connection
		return pastProbes(t, p, who+" again")
	}
	return p
}

// pastProbes returns the first connection from p on that is not a probe. On a busy machine, the
// probe of a program's start may come just before that of its user.
func pastProbes(t *conform.ClientT, p *conform.Peer, who string) *conform.Peer {
	const most = 3
	for n := 0; n < most && t.IsProbe(p); n++ {
		p = arrival(t, who)
	}
	return p
}

// arrival waits for a connection. Only a few checks cover unnecessary lines. The others
// skip empty lines and everything at the end.
func arrival(t *conform.ClientT, who string) *conform.Peer {
	p := t.Accept(who)
	p.Name = "Anonymous1" // of the program, for lists of users
	p.PassOver(isBlank)
	p.Answer(func(line string) (string, bool) { return unexpected(t, p, strings.TrimSpace(line)) })
	p.Ignore()
	return p
}

// unexpected returns the answer to a command that no check expects, if a correct program
// may send it.
func unexpected(t *conform.ClientT, p *conform.Peer, command string) (answer string, ok bool) {
	switch command {
	case "sync", "async":
		return "modeok", true
	case "login " + t.Key("login", user(t)): // after a refusal, it asks for a name instead of showing its menu
		return "loginerr " + taken, true
	}
	return answerToQuery(t, p, command)
}

// queries are the commands that a program may send at any time, with their answers. For example,
// it lists the users before it asks for a recipient. No answer reveals a hidden command before its step.
var queries = map[string]string{
	"inbox": "inbox 0",
	"users": "users", // see listOf
	"help":  "supported login msg privmsg sync async inbox help",
}

func isQuery(line string) bool { return queries[strings.TrimSpace(line)] != "" }

func answerToQuery(t *conform.ClientT, p *conform.Peer, line string) (answer string, ok bool) {
	query := strings.TrimSpace(line)
	switch answer, ok = queries[query]; {
	case query == "users":
		answer = listOf(p)
	case query == "help" && t.Step() >= stepExtra:
		answer += " users joke"
	case query == "help" && t.Step() >= stepUsers:
		answer += " users"
	}
	return answer, ok
}

// listOf returns the answer to `users`. The program's own name is in the middle of it (P-55).
// So a program that drops an end of a longer list loses another name.
func listOf(p *conform.Peer, others ...string) string {
	return "users " + strings.Join(slices.Insert(slices.Clone(others), len(others)/2, p.Name), " ")
}

// reply sends an answer. After `loginok`, the program has its user's name.
func reply(t *conform.ClientT, p *conform.Peer, answer string) {
	if answer == "loginok" {
		p.Name = user(t)
	}
	p.Send(answer)
}

// afterQueries is [conform.Peer.Line] for the first line that is not a query, or is the chosen one.
// It answers the others.
func afterQueries(t *conform.ClientT, p *conform.Peer, within time.Duration, chosen string) (line string, ok bool) {
	end := t.Clock() + within
	for line, ok = p.Line(within); ok && isQuery(line) && !sends(chosen).Is(line); line, ok = p.Line(end - t.Clock()) {
		if answer(t, p, line); t.Clock() > end {
			return "", false
		}
	}
	return line, ok
}

const unsupported = "cmderr command not supported"

// answer answers any command, because each one has an answer (P-43).
func answer(t *conform.ClientT, p *conform.Peer, line string) {
	said, ok := unexpected(t, p, strings.TrimSpace(line))
	if !ok {
		said = unsupported
	}
	p.TrySend(said + "\n")
}

// connected is begin, followed by the switch to sync mode in programs that have this
// step.
func connected(t *conform.ClientT) *conform.Peer {
	p := begin(t)
	switchMode(t, p)
	return p
}

// switchMode answers sync. One check covers whether it comes. For the others it may be
// missing or wrong, or come from a program at an earlier step.
func switchMode(t *conform.ClientT, p *conform.Peer) (came bool) {
	mayBeMissing := t.Step() < stepSync || t.Overlooks(syncID) || isAsync(t)
	within := t.Timeout()
	if mayBeMissing {
		within = conform.Silence // if it comes later, p answers it then
	}
	if came = readSync(t, p, within); came || !mayBeMissing { // it may have forgotten the line feed, and wait
		t.BeforeGrant()
		p.TrySend("modeok\n")
	}
	return came
}

// readSync waits for sync. Another command may come before it or in its place, and gets an
// answer too.
func readSync(t *conform.ClientT, p *conform.Peer, within time.Duration) (came bool) {
	for range maxLast {
		line, ok := p.Line(within)
		if !ok || sends("sync").Is(line) {
			return ok
		}
		said, _ := answerToQuery(t, p, line)
		p.TrySend(cmp.Or(said, "modeok") + "\n")
		within = conform.Silence
	}
	return false
}

// inAsyncMode is what client-sync learns about a program that needs no sync.
const inAsyncMode = "async"

// isAsync reports whether the program shows messages as they come.
func isAsync(t *conform.ClientT) bool { return t.Learned(syncID) == inAsyncMode }

// withoutLogin is what the survey of client-login learns about a program that works except for
// its login.
const withoutLogin = "no login"

// loggedIn is connected, followed by a login if the program has one.
func loggedIn(t *conform.ClientT) *conform.Peer {
	p := connected(t)
	if t.Learned(loginID) != withoutLogin {
		logIn(t, p, "loginok")
	}
	return p
}

// authorized is loggedIn for what a program may refuse without a login.
func authorized(t *conform.ClientT) *conform.Peer {
	requireLogin(t)
	return loggedIn(t)
}

func requireLogin(t *conform.ClientT) {
	if t.Learned(loginID) == withoutLogin {
		t.Skip("it requires a login: see %s", loginID)
	}
}

// logIn makes the program log in, and answers.
func logIn(t *conform.ClientT, p *conform.Peer, answer string) {
	asksToLogIn(t, p)
	t.BeforeGrant()
	reply(t, p, answer)
}

func asksToLogIn(t *conform.ClientT, p *conform.Peer) {
	requireLogin(t)
	name := user(t)
	asks(t, p, loginID, "login "+name, "login", name)
}

// asks makes the program send a command. If the check of this command has failed, any command
// will do.
func asks(t *conform.ClientT, p *conform.Peer, judge, command, action string, args ...string) {
	if t.Overlooks(judge) {
		asksSomehow(t, p, action, args...)
		return
	}
	t.Choose(action, args...)
	p.Expect(sends(command))
}

// asksSomehow makes the program send any command, once or twice. A query behind it stays, so that it
// gets its answer after that of the command. It returns the command.
func asksSomehow(t *conform.ClientT, p *conform.Peer, action string, args ...string) string {
	want := aCommand
	if isQuery(action) {
		want = anything
	}
	t.Choose(action, args...)
	command := p.Expect(want)
	t.Let(conform.Silence)
	if next, _ := p.Peek(); !isQuery(next) || strings.TrimSpace(next) == strings.TrimSpace(command) {
		p.Line(0)
	}
	return command
}

// user returns the name for logins.
func user(t *conform.ClientT) string { return t.Name("alice") }

const (
	taken   = "username already in use"
	noName  = "incorrect username format"
	nobody  = "incorrect recipient"
	blocked = "spam, blocked for 1 s"
)

// inStep proves with a refused login that the program assigns the next answer to the
// right command.
func inStep(t *conform.ClientT, p *conform.Peer) {
	t.Note("The program must assign the next answer to the right command.")
	stays := strings.HasSuffix(t.Learned(refusedID), staying)
	if stays {
		whenSettled(t) // or the rest of the last log would count too
	}
	from := len(t.Screen())
	asksToLogIn(t, p)
	p.Send("loginerr " + taken)
	t.Shows(from, refusal(t))
	if refusal(t) == taken || t.ByHand() {
		return
	}
	// Its own words may be the same for any answer but “loginok”.
	shown := react(t, p, func() { asksToLogIn(t, p) }, "loginok").after
	before, old := strings.TrimSuffix(t.Screen(), shown), 0
	switch isNew := own(shown, before) != ""; {
	case stays && isNew:
		return
	case stays: // its log must not get one more
		old = strings.Count(before[from:], refusal(t))
	case !isNew: // out of step, it can react before our answer
		shown += t.SinceTyped()
	}
	if strings.Count(shown, refusal(t)) > old {
		t.Fail(conform.NotShown, "to show that the login was accepted", "after “loginok” it showed %s, as after a refusal", conform.Quote(refusal(t)))
	}
}

// refusal returns how the program shows that a name is taken: with the reason, or with its
// own words. Checks of framing recognise the answer by that. They do not judge the words.
func refusal(t *conform.ClientT) string {
	return cmp.Or(strings.TrimSuffix(t.Learned(refusedID), staying), taken)
}

// readsOn proves with an inbox that the program assigns the next answer to the right
// command.
func readsOn(t *conform.ClientT, p *conform.Peer) {
	t.Note("The program must show the next inbox correctly.")
	text := t.Name("next")
	from := len(t.Screen())
	asksForInbox(t, p)
	p.SendTogether("inbox 1", "msg "+t.Name("carol")+" "+text)
	t.Shows(from, text)
}

// asksForInbox makes the program request its inbox.
func asksForInbox(t *conform.ClientT, p *conform.Peer) {
	asks(t, p, inboxID, "inbox", "inbox")
}

// showsInbox answers with an inbox of these lines and waits until the program shows all
// texts.
func showsInbox(t *conform.ClientT, p *conform.Peer, lines []string, texts ...string) {
	from := len(t.Screen())
	asksForInbox(t, p)
	p.SendTogether(block(lines)...)
	t.Shows(from, texts...)
}

func block(lines []string) []string {
	return append([]string{fmt.Sprintf("inbox %d", len(lines))}, lines...)
}

// whenSettled waits for the menu and returns the length of the screen.
func whenSettled(t *conform.ClientT) (shown int) {
	if t.ByHand() {
		return 0
	}
	return len(t.Settled(0))
}

// connectsAgain proves that the program still works after its connection has ended: the
// user disconnects, which the program may have done itself, and connects again.
func connectsAgain(t *conform.ClientT) {
	t.FollowEOFs() // until then it may count as connected, and refuse to connect
	if t.Overlooks(reconnectID) {
		t.Note("The menu must still react.")
		reactsToDisconnect(t)
		return
	}
	t.Note("The menu must still react, so that the user can connect again.")
	t.Choose("disconnect")
	t.Await(humanPause, t.HasLeft) // another thread may close the socket
	switchMode(t, accept(t, us+" again"))
}
