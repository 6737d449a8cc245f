package chatclient

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

func loggingIn() []*conform.Check {
	return []*conform.Check{
		{
			ID: loginID, Rule: proto.P22, Step: stepLogin, Points: 3, Needs: needSync, TestClient: login, Survey: surveyLogin,
			Title: "Logging in sends “login NAME” once",
			Hint:  "The client asks for the name but does not send it, sends it twice, or adds something to it. In Java, nextLine() after nextInt() returns the empty rest of that line.",
		},
		{
			ID: refusedID, Rule: proto.P24, Also: []proto.Rule{proto.P23}, Step: stepLogin, Points: 3, Needs: needLogin, TestClient: loginRefused,
			Title: "The client shows why a login was refused, and the user can try again",
			Hint:  "The client only checks for “loginok”, or drops the text after “loginerr”. Or its buffer is too small for the answer, and the rest becomes the next answer.",
		},
		{
			ID: segmentsID, Rule: proto.P6, Step: stepLogin, Points: 4, Needs: needRefused, TestClient: segments,
			Title: "An answer that arrives in two segments is one answer, wherever it is split",
			Hint:  "The client takes the result of one recv() for one answer. A segment is not a line: read until there is a line feed.",
		},
		{
			ID: lateID, Rule: proto.P43, Step: stepLogin, Points: 2, Needs: needRefused, TestClient: lateAnswer,
			Title: "The client waits for an answer that takes more than a second",
			Hint: "The socket has a short timeout, which the client takes for an answer or for EOF. It then takes the late answer for that of the next " +
				"command.",
		},
		{
			ID: "client-byte-by-byte", Rule: proto.P6, Step: stepLogin, Points: 1, Needs: and(needSegments, lateID), TestClient: byteByByte,
			Title: "An answer that arrives byte by byte is one answer",
			Hint:  "The client stops reading after a few calls of recv(), or when nothing comes for a moment. Read until there is a line feed.",
		},
		{
			ID: "client-cut-off", Rule: proto.P7, Step: stepLogin, Points: 2, Needs: and(needLogin, reconnectID), TestClient: cutOff,
			Title: "If the server closes the connection in the middle of a line, the client returns to the menu and can connect again",
			Hint:  "Nothing catches the exception. Or the loop that reads until a line feed does not check for EOF, where recv() returns nothing again and again.",
		},
		{
			ID: "client-eof-as-answer", Rule: proto.P15, Step: stepLogin, Points: 1, Needs: and(needLogin, reconnectID), TestClient: eofAsAnswer,
			Title: "If the server closes the connection instead of answering, the client returns to the menu and can connect again",
			Hint:  "At EOF, reading a line gives null or an empty string, and no exception. Check for that before you use the answer. After a reset, reads and writes do throw one.",
		},
		{
			ID: "client-cmderr", Rule: proto.P30, Step: stepLogin, Points: 2, Needs: and(needRefused, reconnectID), TestClient: cmderr,
			Title: "If the server does not support a command, the client shows an error and continues",
			Hint:  "An unexpected answer ends the client, or the client keeps waiting for “ok”. Or it takes the error for an empty inbox.",
		},
		{
			ID: beforeModeokID, Rule: proto.P44, Step: stepLogin, Points: 2, Needs: needSegments, TestClient: beforeModeok,
			Title: "The client does not take messages before “modeok” for the answer",
			Hint:  "Until the server has read “sync”, it forwards messages immediately. Read until there is a line that is an answer.",
		},
		{
			ID: "client-lines-together", Rule: proto.P6, Also: []proto.Rule{proto.P44}, Step: stepLogin, Points: 2, Needs: needModeok, TestClient: linesTogether,
			Title: "Several lines in one segment are several lines",
			Hint:  "The client takes the result of one recv() for one answer. Read until there is a line feed, and store the rest for the next line.",
		},
	}
}

func login(t *conform.ClientT) {
	p := connected(t)
	name := t.Name("deWitt") // any change of case shows
	t.Choose("login", name)
	p.Expect(sends("login " + name).Because(func(got string) string { return cmp.Or(whyEncoded(got), whyOther(got, "login ", name)) }))
	p.Name = name
	p.Send("loginok")
	t.Note("The client must send nothing more by itself, except queries.")
	if line, ok := afterQueries(t, p, conform.Silence, ""); ok {
		cause := ""
		if sends("login " + name).Is(line) {
			cause = "it logs in twice"
		}
		t.FailBecause(cause, conform.ExtraLine, "nothing more to "+us, "%s got %s", us, conform.Quote(line+"\n"))
	}
	p.PassOver(isQuery)
	p.Silent(0) // fails if the connection has ended
}

// surveyLogin looks whether the other checks can continue after a wrong login, or without one.
func surveyLogin(t *conform.ClientT) {
	s, syncs := loginSurvey{t: t}, !t.Overlooks(syncID) && !isAsync(t)
	for _, first := range []string{"loginok", "loginerr " + taken} { // a program may log in only once
		p := connected(t)
		if t.Manages(func() { s.logInTwice(p, first, syncs) }) {
			s.askForOthers(p)
			s.overlook("the wrong login")
			return
		}
	}
	s.isClient = syncs && t.Step() == stepLogin // otherwise a command must work without a login
	s.askForOthers(connected(t))
	t.Learn(withoutLogin)
	s.overlook("the missing login")
}

// loginSurvey overlooks a login only if the program has some command right. Otherwise a program like
// nc would earn points by printing all that arrives.
type loginSurvey struct {
	t        *conform.ClientT
	isClient bool // a line had all words of its command, apart from their case and their encoding
}

// logInTwice gives the first login this answer. The second one shows that the program has read it.
func (s *loginSurvey) logInTwice(p *conform.Peer, answer string, syncs bool) {
	// Half of the command is enough after a right sync, or if the step has no other command.
	if s.ask(p, commands(s.t)[0]) > 0 && (syncs || s.t.Step() == stepLogin) {
		s.isClient = true
	}
	reply(s.t, p, answer)
	s.ask(p, commands(s.t)[0])
	reply(s.t, p, "loginok")
}

// ask is [asksSomehow], but the number of a choice is no command. It returns how many words of the
// command the line has.
func (s *loginSurvey) ask(p *conform.Peer, c command) (right int) {
	line := strings.TrimSpace(asksSomehow(s.t, p, c.action, c.args...))
	if line == s.t.Key(c.action, c.args...) && strings.Trim(line, "0123456789") == "" {
		s.t.Fail(conform.WrongLine, "a command", "it sends its user's choice %s", conform.Quote(line))
	}
	line, words := strings.ToLower(strings.ReplaceAll(line, "\x00", "")), strings.Fields(strings.ToLower(c.line))
	for _, word := range words {
		if strings.Contains(line, word) {
			right++
		}
	}
	s.isClient = s.isClient || right == len(words)
	return right
}

// askForOthers tries the commands that need no login, until one is right. The program may lack some.
func (s *loginSurvey) askForOthers(p *conform.Peer) {
	for _, c := range commands(s.t) {
		if !s.isClient && c.action != "login" && c.action != "private" && !c.optional && s.t.Step() >= c.step && s.t.Offers(c.action, c.args...) {
			s.t.Manages(func() { s.ask(p, c); p.Send(c.answer) })
		}
	}
}

func (s *loginSurvey) overlook(habit string) {
	if !s.isClient {
		s.t.Fail(conform.WrongLine, "at least one command of the protocol", "it sends none")
	}
	s.t.Overlook(conform.Habit{Says: habit})
}

func loginRefused(t *conform.ClientT) {
	start := func() *conform.Peer { return connected(t) }
	showsReasons(t, start, func(p *conform.Peer) { asksToLogIn(t, p) }, "loginok", "loginerr "+taken, "loginerr "+noName)
}

// segments splits an answer at every place, or at two places if a person operates the
// program. The first place is within the reason, where a mistake is easy to see.
func segments(t *conform.ClientT) {
	p := connected(t)
	const answer = "loginerr " + taken + "\n"
	// A slow program only gets the first places: before the LF, within the first word, and around its space.
	places := []int{len("loginerr username al"), len(answer) - 2, len("log"), len("loginerr") - 1, len("loginerr")}
	places = append(places, slices.DeleteFunc(t.Rand.Perm(len(answer)-1), func(i int) bool { return slices.Contains(places, i) })...)
	if t.ByHand() {
		places = places[:2]
	}
	for i := range t.UpTo(len(places), "splits") {
		before, after := answer[:places[i]+1], answer[places[i]+1:]
		from := len(t.Screen())
		asksToLogIn(t, p)
		p.SendParts(before, after)
		t.ShowsOr(func(shown string) string {
			if part := strings.TrimPrefix(before, "loginerr "); len(part) < len("user") || !strings.Contains(shown, part) || strings.Contains(shown, part+after[:1]) {
				return ""
			}
			return fmt.Sprintf("it takes %s, the part before the split, for the whole answer", conform.Quote(before))
		}, from, refusal(t))
	}
	inStep(t, p)
}

func byteByByte(t *conform.ClientT) {
	p := connected(t)
	var parts []string
	for _, b := range []byte("loginerr " + taken + "\n") {
		parts = append(parts, string(b))
	}
	from := len(t.Screen())
	asksToLogIn(t, p)
	p.SendParts(parts...)
	t.Shows(from, refusal(t))
	if !t.ByHand() {
		t.Note("The next answer stalls for %v. Only a line feed ends it.", stall)
		from = whenSettled(t)
		asksToLogIn(t, p)
		p.SendParts("logi")
		t.Pause(stall)
		p.Send("nerr " + taken)
		t.Shows(from, refusal(t))
	}
	inStep(t, p)
}

// These delays lie between the round timeouts that programs have. Otherwise chance would decide.
const (
	late  = 1250 * time.Millisecond // before an answer
	stall = 750 * time.Millisecond  // within one
)

func lateAnswer(t *conform.ClientT) {
	p := connected(t)
	from := len(t.Screen())
	asksToLogIn(t, p)
	t.Note("The answer comes after %v.", late)
	t.Pause(late)
	p.Send("loginerr " + taken)
	t.Shows(from, refusal(t))
	logIn(t, p, "loginok")
}

func eofAsAnswer(t *conform.ClientT) {
	survives := func(note string, end func(*conform.Peer)) {
		p := connected(t)
		asksToLogIn(t, p)
		t.Note("%s", note)
		end(p)
		connectsAgain(t)
	}
	survives("The server stops before it answers.", (*conform.Peer).Close)
	reset := func() {
		survives("This time the server crashes, and its system resets the connection.", (*conform.Peer).Reset)
	}
	switch {
	case t.ByHand():
	case !t.Course():
		reset()
	case !t.Manages(reset): // the assignment does not mention resets
		t.Warn("it does not survive a reset of the connection; catch the exceptions of every read and write")
	}
}

func cutOff(t *conform.ClientT) {
	p := connected(t)
	asksToLogIn(t, p)
	t.Note("The server crashes in the middle of its answer.")
	p.SendParts("logino")
	p.Close()
	connectsAgain(t)
}

func cmderr(t *conform.ClientT) {
	p := connected(t)
	whenSettled(t)
	menu := t.Screen() // may show the state, which is no error
	asks := func() { asksToLogIn(t, p) }
	afresh := func() {
		p = connected(t)
		whenSettled(t)
	}
	unlikeSuccess := func(shown string) bool {
		if p.IsEnded() { // it may disconnect after an answer that it does not expect
			connectsAgain(t)
			afresh()
		}
		success := react(t, p, asks, "loginok").all
		if own(shown, menu+success) != "" {
			return true
		}
		if own(success, menu+shown) == "" { // a log would have grown
			return false
		}
		t.Note("The program may show old errors again, so a new copy of it gets only “loginok”.")
		afresh()
		return own(shown, menu+react(t, p, asks, "loginok").all) != ""
	}
	if t.ByHand() {
		logIn(t, p, unsupported)
		t.Sees("Does it show an error?", "to show an error")
		logIn(t, p, "loginok")
	} else if wrong := react(t, p, asks, unsupported); own(wrong.after, menu) == "" || !unlikeSuccess(wrong.all) {
		t.Fail(conform.NotShown, "to show an error", "it showed the same after “%s” and “loginok”", unsupported)
	}
	refuseOthers(t, p)
	connectsAgain(t)
	if t.Step() >= stepInbox && !t.ByHand() && t.Offers("inbox") {
		showsMissingInbox(t)
	}
}

// refuseOthers answers the other commands with an error. The program must go on. Other checks cover
// whether these commands come.
func refuseOthers(t *conform.ClientT, p *conform.Peer) {
	for _, c := range commands(t) {
		if c.action == "login" || c.optional || t.Step() < c.step || !t.Offers(c.action, c.args...) {
			continue
		}
		comes := func(p *conform.Peer) bool {
			t.Choose(c.action, c.args...)
			_, ok := afterQueries(t, p, t.Timeout(), c.line)
			return ok
		}
		from := whenSettled(t)
		if p.IsEnded() && !t.ByHand() { // it has disconnected after the error, so its menu would get the text as a choice
			connectsAgain(t)
			p = loggedIn(t)
			from = whenSettled(t)
		}
		if comes(p) {
			p.Send(unsupported)
			continue
		}
		if t.ByHand() {
			continue
		}
		reacts := t.Manages(func() { t.Returns(from, "") })
		t.NotEnded()
		t.Note("No command comes. A new copy of the program shows whether the last error is the reason.")
		switch p = loggedIn(t); {
		case !comes(p): // it may wait for the answer
			p = loggedIn(t)
		case reacts: // it may have disconnected
			p.Send(unsupported)
		default:
			t.Fail(conform.Timeout, "to show its menu again", "after “%s” it did not react any more", unsupported)
		}
	}
}

// showsMissingInbox checks that a server without an inbox does not look like an empty inbox.
func showsMissingInbox(t *conform.ClientT) {
	t.Note("A new copy of the program gets an empty inbox, and then an error for the same command.")
	var known string
	if !t.Manages(func() { // the checks of the inbox judge this part
		p := loggedIn(t)
		ask := func() { asksForInbox(t, p) }
		readsOn(t, p)
		react(t, p, ask, "inbox 0")
		known = t.Screen()
		react(t, p, ask, unsupported)
	}) {
		return
	}
	if !t.Await(t.Timeout(), func() bool { return own(t.Screen()[len(known):], known) != "" }) {
		t.FailBecause("it hides that the server has no inbox", conform.NotShown, "to show an error", "it showed nothing new after “%s”", unsupported)
	}
}

func beforeModeok(t *conform.ClientT) {
	p := begin(t)
	asksForSync(t, p)
	t.Overlook(conform.Habit{Says: "a message taken for the answer to “sync”"})
	t.Note("Somebody sent messages before the server had read “sync”.")
	t.BeforeGrant()
	p.SendParts("msg "+t.Name("bob")+" "+t.Text("good morning")+"\n", "privmsg "+t.Name("carol")+" "+t.Text("psst")+"\n", "modeok\n")
	inStep(t, p)
}

func linesTogether(t *conform.ClientT) {
	if t.Overlooks(beforeModeokID) {
		t.Excuse("it requires that the program passes over messages before “modeok”: see %s", beforeModeokID)
	}
	p := begin(t)
	asksForSync(t, p)
	t.Note("Three lines arrive in one segment.")
	t.BeforeGrant()
	p.SendTogether("msg "+t.Name("bob")+" "+t.Text("good morning"), "msg "+t.Name("carol")+" "+t.Text("hi"), "modeok")
	inStep(t, p)
}
