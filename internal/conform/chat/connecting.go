package chat

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// The assignment's steps that matter for connections.
const (
	loopFrom    = 3  // accepts in a loop
	threadsFrom = 6  // serves several clients at a time
	readsFrom   = 9  // reads lines from clients
	echoFrom    = 11 // echoes them
	idFrom      = 13 // adds the client's id
	forwardFrom = 14 // forwards to the other clients instead of echoing
	leavesFrom  = 21 // forgets departed clients
)

// connecting has the checks of new connections, and of several at a time.
var connecting = []*conform.Check{
	{
		ID: "accepts", Rule: proto.P1, Step: 1, Points: 1,
		Title:      "The server accepts a connection",
		Hint:       "The server is not running, or listens on another port. A chat server listens on port 1300, on every address of the machine.",
		TestServer: func(t *conform.ServerT) { t.Dial("alice").Close() },
	},
	{
		ID: "no-greeting", Rule: proto.P14, Step: threadsFrom, Points: 1,
		Title:      "The server sends nothing before the first command",
		Hint:       "Send no greeting and no prompt. A client that reads one line for each command takes a greeting for its first answer.",
		TestServer: noGreeting,
	},
	{
		ID: "answers", Rule: proto.P43, Step: answersFrom, Points: 1,
		Title: "A command has an answer of one line",
		Hint: "Answer every line, also one that you do not know. End the answer with a newline, and flush it: buffered output such as Java's PrintWriter is not sent " +
			"before flush().",
		TestServer: answers,
	},
	{
		ID: "second-client-served", Rule: proto.P1, Also: []proto.Rule{proto.P12}, Step: answersFrom, Points: 2,
		Title:      "A second client is served while the first is connected and silent",
		Hint:       "Only accept connections in the accept loop, and start a thread for each client. Calling run() instead of start() is a common mistake.",
		TestServer: secondClientServed,
	},
	{
		ID: "half-a-line-holds-nobody-up", Rule: proto.P1, Also: []proto.Rule{proto.P6}, Step: answersFrom, Points: 1,
		Title:      "A client that has sent half a line does not delay others",
		Hint:       "Wait for the rest of a line in that client's own thread, without holding a lock.",
		TestServer: halfALineDelaysNobody,
	},
	{
		ID: "one-connection-one-user", Rule: proto.P1, Also: []proto.Rule{proto.P22}, Step: loginFrom, Points: 1,
		Title:      "Each connection is a separate user with its own name",
		Hint:       "Store the name in the connection's object. In a static or global variable, the last login counts for all clients.",
		Needs:      []string{"login", "msg-reaches-others"},
		TestServer: oneConnectionOneUser,
	},
	{
		ID: "member-before-speaking", Rule: proto.P12, Also: []proto.Rule{proto.P40}, Step: forwardFrom, Points: 1,
		Title:      "A client gets messages before it has sent anything itself",
		Hint:       "Add a client to the collection when you accept it, not when its first line arrives.",
		Needs:      []string{"msg-reaches-others"},
		TestServer: memberBeforeSpeaking,
	},
	{
		ID: "no-notices", Rule: proto.P14, Phase: conform.Alone, Step: answersFrom, Points: 1,
		Title:      "Nobody gets a line when others come or go",
		Hint:       "Send no line that says who has joined. Clients take it for the answer to their last command.",
		TestServer: noNotices,
	},
	{
		ID: "no-repeats", Rule: proto.P14, Also: []proto.Rule{proto.P82}, Step: answersFrom, Points: 1,
		Title:      "A new connection gets no earlier messages",
		Hint:       "Send no old messages. Clients take them for new ones, or for the answer to their first command.",
		Needs:      []string{"msg-reaches-others"},
		Phase:      conform.Alone, // other messages would push ours out of a short backlog
		TestServer: noRepeats,
	},
	{
		ID: "answers-ascii", Rule: proto.P16, Step: answersFrom, Points: 1, Strict: true,
		Title:      "All texts of the server itself are printable ASCII",
		Hint:       "The texts contain typographic quotation marks or dashes from an editor, or a language other than English.",
		TestServer: answersASCII,
	},
}

const greets = "it sends this to each new client before the first command"

func noGreeting(t *conform.ServerT) {
	t.AllowForStart()
	t.Note("The client speaks first, so nothing may come yet.")
	alice := t.Dial("alice")
	first := alice.Greeting()
	welcome := alice.Overheard()
	t.Note("A second client connects. Messages from other clients would reach both clients, a greeting only one.")
	bob := t.Dial("bob")
	second := bob.Greeting()
	switch { // a busy server may greet only one of them in time
	case first.Text != "" && second.Text == "":
		second = bob.LateGreeting()
	case first.Text == "" && second.Text != "":
		first = alice.LateGreeting()
	}
	news := alice.Greeting()
	if first.IsLike(second) && !news.HasLine() {
		t.Overlook(first.Habit())
	}
	cause := ""
	if first.Text != "" && second.Text != "" {
		cause = greets
	}
	if notices := bareNotices(t, alice, bob, news.Text); len(notices) > 0 {
		// first may also tell that the client of an earlier check has left
		if h := withNotices(second, notices); keptLines(h, first) == keptLines(h, second) {
			t.Overlook(h)
		}
		greetsWith(t, bob, second, cause)
		greetsWith(t, alice, conform.Greeting{Text: notices[0]}, "it seems to tell the others when a client comes or goes")
	}
	greetsWith(t, alice, first, cause)
	greetsWith(t, bob, second, cause)
	greetsWith(t, alice, news, "")
	public := alice.Overheard()
	for _, line := range bob.Overheard() {
		if !slices.Contains(public, line) {
			if slices.Contains(welcome, line) {
				cause = greets
			}
			greetsWith(t, bob, conform.Greeting{Text: line + "\n"}, cause)
		}
	}
}

// greetsWith fails the check if something has come to p.
func greetsWith(t *conform.ServerT, p *conform.Peer, g conform.Greeting, cause string) {
	if g.Text != "" {
		t.FailBecause(cause, conform.ExtraLine, "nothing to "+p.Who+" before the first command", "%s got %s", p.Who, conform.Quote(g.Text))
	}
}

func answers(t *conform.ServerT) {
	alice := t.Dial("alice")
	alice.Send("help")
	const expected = "one line that begins with `supported`, or with `cmderr` if the server has no help yet"
	line, ok := filled(alice, t.Timeout())
	switch {
	case (ok && !conform.IsHelp(line) || !ok && (alice.IsEnded() || alice.Pending() != "")) && refusesUnknown(t):
		alice.Ignore()
		return // the check help covers this
	case strings.HasPrefix(line, "msgerr") && t.Step() >= loginFrom && adoptFence(t, t.Dial("carol"), begins("login !", "login")):
		alice.Ignore()
		return // it wants a login first; the checks help and unknown-command cover this
	case !ok && !conform.IsHelp(alice.Pending()):
		if answersOther(t, alice) {
			return // the checks help and unknown-command cover this
		}
		alice.Expect(conform.Want{Says: expected, Is: conform.IsHelp}) // usually fails with the reason
		t.Fail(conform.Timeout, expected, "nothing came to alice within %v, but an answer came later", t.Timeout())
	case ok && !conform.IsHelp(line):
		t.FailBecause(overlookError(t, alice, line), conform.WrongLine, expected, "alice got %s", conform.Quote(line+"\n"))
	}
	if next, ok := filled(alice, conform.Silence); ok {
		overlookMore(t, alice, line, next)
		t.FailBecause(secondLine, conform.ExtraLine, expected,
			"after it, alice got %s", conform.Quote(next+"\n"))
	}
	if ok {
		answersAgain(t, alice)
	}
	alice.Leave()
}

// answersAgain fails the check unless p, which has got an answer, gets another one.
func answersAgain(t *conform.ServerT, p *conform.Peer) {
	p.Send("help")
	p.Expect(conform.Want{Says: "an answer to the second command too", Is: conform.IsHelp, WhyNone: func(string) string {
		t.Note("Nothing comes. Bob connects and sends his first command.")
		bob := t.Dial("bob")
		bob.Send("help")
		return ifServed(t, bob, "it answers only the first command of each client")
	}})
}

// refusesUnknown reports whether a server whose help is wrong refuses an unknown command. All
// checks then use that one as their fence.
func refusesUnknown(t *conform.ServerT) bool {
	t.Note("That is no help. Perhaps the server answers another command.")
	return adoptFence(t, t.Dial("bob"), begins("dance", "cmderr"))
}

// adoptFence tries a fence on a new connection. If it works, all checks use it.
func adoptFence(t *conform.ServerT, p *conform.Peer, f *conform.Fence) bool {
	defer p.Ignore()
	for range 2 { // a refusal that ends the connection, or has a second line, is no fence
		if !p.TrySend(f.Command + "\n") {
			return false
		}
		if line, ok := filled(p, t.Timeout()); !ok || !f.Is(line) {
			return false
		}
	}
	t.FenceWith(f)
	return true
}

// answersOther reports whether a server that does not answer help answers another
// command. All checks then use that one as their fence.
func answersOther(t *conform.ServerT, p *conform.Peer) bool {
	fences := []*conform.Fence{begins("dance", "cmderr")}
	if t.Step() >= listFrom {
		fences = append(fences, begins("users", "users"))
	}
	if t.Step() >= loginFrom {
		fences = append(fences, begins("login !", "login"))
	}
	for i, f := range fences {
		t.Note("Nothing comes. Perhaps the server answers another command.")
		if p.IsEnded() { // a command without arguments may have crashed its thread
			if adoptFence(t, t.Dial(fmt.Sprint("carol", i+1)), f) {
				p.Ignore()
				return true
			}
			continue
		}
		p.Send(f.Command)
		if line, ok := filled(p, time.Second); ok && f.Is(line) {
			t.FenceWith(f)
			p.Ignore()
			return true
		}
	}
	return false
}

// begins returns a fence whose answer begins with this word.
func begins(command, word string) *conform.Fence {
	return &conform.Fence{
		Command: command,
		Says:    "a line that begins with " + conform.Quote(word),
		Is:      func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), word) },
	}
}

// overlookMore makes other checks overlook the lines after the answer to help: next and
// those that follow. If one of them could answer a command, they are only a trailer.
func overlookMore(t *conform.ServerT, p *conform.Peer, answer, next string) {
	var more []string
	for ok := true; ok; next, ok = filled(p, conform.Silence) {
		if isMessage(next) || len(more) == maxLines {
			return
		}
		more = append(more, next)
	}
	if slices.ContainsFunc(more, conform.IsHelp) {
		t.Overlook(withTrailer(conform.Habit{}, "help", answer, more, false))
		return
	}
	t.Overlook(conform.Habit{
		Says: fmt.Sprintf("each of the lines %s", conform.Quote(strings.Join(more, "\n")+"\n")),
		Drop: func(line string) bool { // line-end may name a CR before or after this check
			return slices.Contains(more, line) || slices.Contains(more, line+"\r")
		},
	})
}

// maxLines limits the lines of one answer.
const maxLines = 100

// filled waits for a line that is not empty: the check line-end covers empty ones.
func filled(p *conform.Peer, within time.Duration) (line string, ok bool) {
	for deadline := time.Now().Add(within); ; {
		line, ok = p.Line(time.Until(deadline))
		if !ok || strings.TrimSpace(line) != "" || time.Now().After(deadline) {
			return line, ok
		}
	}
}

func secondClientServed(t *conform.ServerT) {
	t.Note("Alice connects and sends nothing. Then bob connects and sends a command.")
	alice, bob := t.Dial("alice"), t.Dial("bob")
	bob.Send(t.Fence().Command)
	expected := fmt.Sprintf("an answer to bob within %v, while alice is connected", t.Timeout())
	if line, ok := bob.Line(t.Timeout()); ok {
		if !t.Fence().Is(line) {
			t.Fail(conform.WrongLine, expected, "bob got %s", conform.Quote(line+"\n"))
		}
		alice.Leave()
		bob.Leave()
		return
	}
	t.Note("Nothing comes. Alice disconnects.")
	alice.Close()
	t.FailBecause(ifServed(t, bob, "it serves one client after the other: bob got his answer as soon as alice had disconnected"),
		conform.Timeout, expected, "nothing came to bob while alice was connected")
}

// ifServed returns the cause if p gets a line now, after whatever has held it up is gone.
func ifServed(t *conform.ServerT, p *conform.Peer, cause string) string {
	if _, ok := p.Line(t.Timeout()); ok {
		return cause
	}
	return ""
}

func halfALineDelaysNobody(t *conform.ServerT) {
	alice := t.Connect("alice")
	alice.PassOver(isMessage)
	t.Note("Alice sends half a line. Before the other half, bob connects and sends a command.")
	alice.SendParts("msg this is not")
	bob := t.Dial("bob")
	bob.Send(t.Fence().Command)
	if _, ok := bob.Line(t.Timeout()); !ok {
		t.Note("Nothing comes. Alice sends the other half.")
		alice.TrySend(" half a line\n")
		t.FailBecause(ifServed(t, bob, "it serves nobody else while it waits for the rest of a client's line"),
			conform.Timeout, "an answer to bob while alice's line is incomplete", "nothing came to bob within %v", t.Timeout())
	}
	alice.Ignore()
}

func oneConnectionOneUser(t *conform.ServerT) {
	peers := members(t, "carol", "alice", "bob")
	carol, alice, bob := peers[0], peers[1], peers[2]
	for _, p := range []*conform.Peer{alice, bob} {
		sent := t.Text("this is " + p.Who)
		publish(t, p, sent)
		carol.Expect(conform.Exactly("msg " + p.Name + " " + sent).Because(func(got string) string {
			for _, other := range []*conform.Peer{alice, bob} {
				if other != p && got == "msg "+other.Name+" "+sent {
					return "what " + p.Who + " published came under the name of " + other.Who + ": all connections share one name"
				}
			}
			return ""
		}))
	}
}

func memberBeforeSpeaking(t *conform.ServerT) {
	alice := room(t, "alice")[0]
	t.Note("Bob connects and sends nothing. Alice publishes messages until one reaches him.")
	bob := t.Dial("bob")
	for range int(t.Timeout()/conform.Poll)/2 + 1 {
		if reaches(t, alice, bob) {
			bob.Ignore()
			return
		}
	}
	t.Note("Nothing has reached him. Now he sends a line.")
	bob.Send("msg " + t.Text("here we are"))
	bob.PassOver(func(line string) bool { return !isMessage(line) })
	cause := ""
	if reaches(t, alice, bob) {
		cause = "it adds a client to the chat only when that client sends something"
	}
	t.FailBecause(cause, conform.MissingLine, "a public message to bob, who is connected", "nothing came to bob within %v", t.Timeout())
}

// reaches reports whether a message from alice reaches bob soon.
func reaches(t *conform.ServerT, alice, bob *conform.Peer) bool {
	t.Pause(conform.Poll)
	sent := t.Text("hello, new one")
	publish(t, alice, sent)
	line, ok := bob.Line(conform.Poll)
	if ok && !publicMessage(sent).Is(line) {
		t.Unmet("it requires public messages, but this came instead: %s; see msg-reaches-others", conform.Quote(line+"\n"))
	}
	return ok
}

// noticeRounds is how often a client must arrive together with a message before that is
// no longer a coincidence.
const noticeRounds = 5

func noNotices(t *conform.ServerT) {
	alice := t.Connect("alice")
	t.Note("A client connects and sends nothing. If alice gets a message at that moment %d times, it does not come from other clients.", noticeRounds)
	for round := 1; ; round++ {
		hears(t, alice)
		alice.Overheard()
		t.Connect("bob").Leave()
		hears(t, alice)
		lines := alice.Overheard()
		if len(lines) == 0 {
			break
		}
		if round == noticeRounds {
			t.Fail(conform.ExtraLine, "nothing to alice while nobody publishes anything", "alice got %s", conform.Quote(lines[0]+"\n"))
		}
	}
	if t.Step() < loginFrom {
		return
	}
	t.Note("Carol logs in and disconnects.")
	carol := t.Login("carol")
	alice.QuietBecause(func(string) string { return "it tells the others when a client logs in" })
	carol.Close()
	if line, ok := alice.Line(conform.Silence); ok {
		t.FailBecause("it tells the others when a client leaves", conform.ExtraLine, "nothing to alice when carol disconnects", "alice got %s", conform.Quote(line+"\n"))
	}
}

func noRepeats(t *conform.ServerT) {
	alice, carol := chatter(t, "alice"), chatter(t, "carol")
	text := t.Text("before bob")
	publish(t, alice, text)
	heardPublicly(t, carol, text)
	t.Note("Everybody has that message. Now bob connects.")
	hearsNothing(t, t.Dial("bob"), "it sends earlier messages to new clients")
}

func answersASCII(t *conform.ServerT) {
	alice := t.Connect("alice")
	alice.PassOver(isMessage)
	commands := []string{"dance", "msg " + t.Text("hi"), "help"}
	if t.Step() >= loginFrom {
		commands = append(commands, "login "+invalidName(t), "login "+alice.Name, "login "+alice.Name)
	}
	if t.Step() >= privateFrom {
		commands = append(commands, privmsg(t.Name("nobody"), t.Text("hi")))
	}
	for _, command := range commands {
		alice.Send(command)
		line := answer(t, alice)
		if i := strings.IndexFunc(line, func(c rune) bool { return c < ' ' || c > '~' }); i >= 0 {
			t.Fail(conform.WrongLine, "an answer in printable ASCII to "+conform.Quote(command+"\n"), "alice got %s", conform.Quote(line+"\n"))
		}
	}
}
