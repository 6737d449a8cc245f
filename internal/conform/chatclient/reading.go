package chatclient

import (
	"fmt"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

func reading() []*conform.Check {
	return []*conform.Check{
		{
			ID: inboxID, Rule: proto.P53, Step: stepInbox, Points: 3, Needs: needLogin, TestClient: inbox, Survey: surveyInbox,
			Title: "Reading the inbox shows the sender and the text of every message",
			Hint:  "The client reads too few lines or too many (“inbox N” says how many follow), or splits the text at its spaces. Or it creates a new reader for each line, and the old one keeps what it has read ahead.",
		},
		{
			ID: "client-inbox-words", Rule: proto.P53, Also: []proto.Rule{proto.P13}, Step: stepInbox, Points: 1, Needs: needInbox, TestClient: inboxWords,
			Title: "The client shows names and texts that contain words of the protocol or a % unchanged",
			Hint: "replace(\"msg \", \"\") also removes the word from the text, and strip(\"msg \") removes each of these letters. " +
				"Split the line at its first two spaces. Never use a text as the format of printf().",
		},
		{
			ID: "client-inbox-empty", Rule: proto.P53, Step: stepInbox, Points: 2, Needs: needInbox, TestClient: inboxEmpty,
			Title: "For an empty inbox, the client reads no further line",
			Hint:  "The client reads a line before it checks whether there is one, and waits forever.",
		},
		{
			ID: "client-inbox-kinds", Rule: proto.P53, Also: []proto.Rule{proto.P51}, Step: stepInbox, Points: 2, Needs: needInbox, TestClient: inboxKinds,
			Title: "The client shows which messages are public and which are private",
			Hint:  "The client drops the first word of each line, “msg” or “privmsg”. Or it looks for that word in the whole line.",
		},
		{
			ID: "client-inbox-hundred", Rule: proto.P53, Also: []proto.Rule{proto.P54}, Step: stepInbox, Points: 2, Needs: needInbox, TestClient: inboxHundred,
			Title: "The client shows all of 100 messages",
			Hint:  "The client reads a fixed number of lines, or the result of one recv(), and takes the rest for the next answers.",
		},
		{
			ID: "client-inbox-segments", Rule: proto.P6, Also: []proto.Rule{proto.P53}, Step: stepInbox, Points: 2, Needs: needInbox, TestClient: inboxSegments,
			Title: "An inbox that arrives in many segments is one inbox",
			Hint:  "The client uses a line before it is complete, or reads only what has arrived (ready(), available()). Read N lines, each until its line feed.",
		},
		{
			ID: inboxUTF8ID, Rule: proto.P9, Step: stepInbox, Points: 2, Needs: needInbox, TestClient: inboxUTF8,
			Title: "The client shows a message with æøå correctly",
			Hint:  "The client decodes the bytes with the system's encoding, or one by one. Name UTF-8 wherever bytes become text.",
		},
		{
			ID: "client-utf8-cut", Rule: proto.P9, Also: []proto.Rule{proto.P6}, Step: stepInbox, Points: 2, Needs: and(needInbox, inboxUTF8ID), TestClient: utf8Cut,
			Title: "The client shows æ, ø and å correctly if their two bytes arrive in two segments",
			Hint:  "The client decodes each recv() separately. Collect bytes until the line is complete, then decode it.",
		},
		{
			ID: "client-inbox-cut-off", Rule: proto.P7, Also: []proto.Rule{proto.P53}, Step: stepInbox, Points: 2, Needs: and(needInbox, reconnectID), TestClient: inboxCutOff,
			Title: "If the server closes the connection in the middle of an inbox, the client returns to the menu and can connect again",
			Hint:  "The loop that reads the inbox does not check for EOF, or takes the half line that readLine() returns there for a message.",
		},
		{
			ID: "client-crlf", Rule: proto.P3, Step: stepInbox, Points: 1, Strict: true, Needs: needInbox, TestClient: crlf,
			Title: "A carriage return before the line feed does not belong to the line",
			Hint:  "“inbox 2\\r” is not a number. Strip the line before you parse it.",
		},
	}
}

func inbox(t *conform.ClientT) {
	p := loggedIn(t)
	bob, carol := t.Name("bob"), t.Name("carol")
	first, second, third := t.Text("good morning to you"), t.Text("between you and me"), t.Text("and good night")
	from := len(t.Screen())
	asksForInbox(t, p)
	p.SendTogether("inbox 3", "msg "+bob+" "+first, "privmsg "+carol+" "+second, "msg "+carol+" "+third)
	t.ShowsOr(func(shown string) string {
		if strings.Contains(shown, "good\n") && strings.Contains(shown, "between\n") {
			return "it shows only the first word of a text"
		}
		return ""
	}, from, first, second, third)
	t.ShowsOr(func(shown string) string {
		if shown = strings.ToLower(shown); strings.Contains(shown, "bob") && strings.Contains(shown, "carol") {
			return "it shortens or changes the names of senders"
		}
		return "it does not show who has sent a message"
	}, from, bob, carol)
	readsOn(t, p)
}

// cutsTexts is what the survey of client-inbox learns about a program that shows only a part of
// each text.
const cutsTexts = "cuts texts"

// surveyInbox looks whether the program shows texts of one word. The other checks need no more.
func surveyInbox(t *conform.ClientT) {
	p := loggedIn(t)
	bob := t.Name("bob")
	shows := func(texts ...string) {
		from := len(t.Screen())
		asksSomehow(t, p, "inbox")
		p.SendTogether("inbox 3", "msg "+bob+" "+texts[0], "privmsg "+bob+" "+texts[1], "msg "+bob+" "+texts[2])
		t.Shows(from, texts...)
	}
	shows(t.Name("apple"), t.Name("berry"), t.Name("lemon"))
	shows(t.Name("peach"), t.Name("grape"), t.Name("olive"))
	if !t.Manages(func() { shows(t.Text("good morning"), t.Text("good day"), t.Text("good night")) }) {
		t.Learn(cutsTexts)
	}
	t.Overlook(conform.Habit{Says: "a wrong command for the inbox, missing senders, and cut texts"})
}

func inboxWords(t *conform.ClientT) {
	if t.Learned(inboxID) == cutsTexts {
		t.Skip("it requires whole texts: see %s", inboxID)
	}
	p := loggedIn(t)
	sam, pim := t.Name("sam"), t.Name("pim") // strip() takes their letters for those of a command
	first, second := "msg is no privmsg, and "+t.Text("this msg is no joke"), t.Text("100% private inbox msg")+" priv msg"
	shown := []string{first, second}
	if !t.Overlooks(inboxID) {
		shown = append(shown, sam, pim)
	}
	showsInbox(t, p, []string{"msg " + sam + " " + first, "privmsg " + pim + " " + second}, shown...)
}

func inboxEmpty(t *conform.ClientT) {
	p := loggedIn(t)
	asksForInbox(t, p)
	p.Send("inbox 0")
	readsOn(t, p)
}

// inboxKinds compares the screen around public messages with that around private ones.
// The program may also show them in two groups.
func inboxKinds(t *conform.ClientT) {
	p := loggedIn(t)
	bob := t.Name("bob")
	rest := " is a privmsg or not" // only the first word of a line tells its kind
	if t.Learned(inboxID) == cutsTexts {
		rest = ""
	}
	var lines, texts []string
	for i, kind := range []string{"msg", "privmsg", "msg", "privmsg"} {
		text := t.Name([]string{"apple", "berry", "lemon", "peach"}[i])
		texts = append(texts, text)
		lines = append(lines, kind+" "+bob+" "+text+rest)
	}
	from, fromRaw := len(t.Screen()), len(t.RawScreen())
	showsInbox(t, p, lines, texts...)
	if t.ByHand() {
		t.Sees("Does it show which of them are private?", "to show which messages are private")
		return
	}
	if !differ(strings.ReplaceAll(t.RawScreen()[fromRaw:], bob, "NAME"), texts) {
		t.Fail(conform.NotShown, "to show which messages are private", "public and private messages look the same; it showed %s", t.ShownSince(from))
	}
	if shown := t.Screen()[from:]; looksPrivate(shown, texts[0]) && looksPrivate(shown, texts[2]) && !looksPrivate(shown, texts[1]) {
		t.Warn("it seems to swap the labels: “msg” is a public message, and “privmsg” a private one")
	}
}

// looksPrivate reports whether the words before a text in its line call it private.
func looksPrivate(screen, text string) bool {
	before, _, _ := strings.Cut(screen, text)
	label := strings.ToLower(before[strings.LastIndexByte(before, '\n')+1:])
	return strings.Contains(label, "priv") && !strings.Contains(label, "public")
}

// differ reports whether a screen distinguishes these texts, which are public and private
// in turn. They must be in two groups or have different texts between them.
func differ(screen string, texts []string) bool {
	if strings.Index(screen, texts[0]) > strings.Index(screen, texts[3]) { // the newest may be first
		texts = []string{texts[3], texts[2], texts[1], texts[0]}
	}
	var at [4]int
	for i, text := range texts {
		at[i] = strings.Index(screen, text)
	}
	inTurn := at[0] < at[1] && at[1] < at[2] && at[2] < at[3]
	if !inTurn {
		return true
	}
	between := func(i int) string { return fold(nameColours(screen[at[i]+len(texts[i]) : at[i+1]])) }
	return between(0) != between(1)
}

func inboxHundred(t *conform.ClientT) {
	p := loggedIn(t)
	bob := t.Name("bob")
	var lines, texts []string
	for i := range 100 {
		texts = append(texts, t.Name(fmt.Sprintf("message-%d-", i)))
		lines = append(lines, "msg "+bob+" "+texts[i])
	}
	if t.ByHand() {
		texts = []string{texts[0], texts[99]}
	}
	showsInbox(t, p, lines, texts...)
	readsOn(t, p)
}

// inboxFull judges only that the program gets to the end. It may shorten or wrap a long text.
// That has its own inbox, because a table would pad 1,000 rows to its length.
func inboxFull(t *conform.ClientT) {
	p := loggedIn(t)
	start, next, last := "msg "+t.Name("bob")+" ", t.Name("behind"), t.Name("last")
	long := strings.Repeat("and so on ", proto.MaxLine/10)[:proto.MaxLine-len("msg ")-1] + "."
	showsInbox(t, p, []string{start + long, start + next}, next)
	var lines []string
	for i := range 999 {
		lines = append(lines, fmt.Sprint(start, "number", i+1))
	}
	showsInbox(t, p, append(lines, start+last), last)
	readsOn(t, p)
}

// inboxSegments splits the block within its number, between its lines and within each of
// them.
func inboxSegments(t *conform.ClientT) {
	p := loggedIn(t)
	bob := t.Name("bob")
	parts := []string{"inbox 1", "0\n"}
	var texts []string
	for i := range 10 {
		text := t.Name(fmt.Sprintf("part-%d-", i))
		texts = append(texts, text)
		line := "msg " + bob + " " + text + "\n"
		if i%2 == 1 {
			line = "priv" + line
		}
		cut := 1 + t.Rand.IntN(len(line)-1)
		parts = append(parts, line[:cut], line[cut:])
	}
	from := len(t.Screen())
	asksForInbox(t, p)
	p.SendParts(parts...)
	t.Shows(from, texts...)
	readsOn(t, p)
}

const porridge = "blåbærgrøt_på_lørdag_" // a program may wrap a text at a hyphen

func inboxUTF8(t *conform.ClientT) {
	p := loggedIn(t)
	bob := t.Name("bob")
	text := t.Name(porridge)
	from := len(t.Screen())
	asksForInbox(t, p)
	p.SendTogether("inbox 2", "msg "+bob+" "+text, "privmsg "+bob+" "+text)
	t.ShowsOr(func(shown string) string {
		if strings.Contains(shown, "blÃ¥bÃ¦rgrÃ¸t") {
			return "it decodes UTF-8 as Latin-1"
		}
		return ""
	}, from, text)
}

// utf8Cut splits a text within each character of two bytes.
func utf8Cut(t *conform.ClientT) {
	p := loggedIn(t)
	bob := t.Name("bob")
	for i, b := range []byte(porridge) {
		if b < 0x80 || b >= 0xc0 { // not within a character
			continue
		}
		text := t.Name(porridge)
		from := len(t.Screen())
		asksForInbox(t, p)
		p.SendParts("inbox 1\nmsg "+bob+" "+text[:i], text[i:]+"\n")
		t.ShowsOr(func(shown string) string {
			if before := text[:i-1]; strings.Contains(shown, before+"\ufffd") || strings.Contains(shown, before+"?") {
				return "it decodes each segment separately, which destroys a split character"
			}
			return ""
		}, from, text)
		if t.ByHand() {
			return
		}
	}
}

func inboxCutOff(t *conform.ClientT) {
	p := loggedIn(t)
	asksForInbox(t, p)
	bob := t.Name("bob")
	t.Note("The server announces five messages. It sends two and a half, then it crashes.")
	p.SendParts("inbox 5\nmsg " + bob + " " + t.Text("one") + "\nmsg " + bob + " " + t.Text("two") + "\nmsg " + bob)
	p.Close()
	connectsAgain(t)
}

func crlf(t *conform.ClientT) {
	p := loggedIn(t)
	bob, text := t.Name("bob"), t.Name("Windows")
	from := len(t.Screen())
	asksForInbox(t, p)
	p.SendParts("inbox 2\r\nmsg " + bob + " " + text + "\r\nprivmsg " + bob + " " + text + "\r\n")
	t.Shows(from, text)
	readsOn(t, p)
}
