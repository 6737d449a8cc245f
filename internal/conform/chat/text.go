package chat

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"parley/internal/conform"
	"parley/proto"
)

// text has the checks of characters in messages.
var text = []*conform.Check{
	{
		ID: "text-letters", Rule: proto.P9, Step: forwardFrom, Points: 2,
		Title: "Letters such as æøå arrive unchanged",
		Hint:  "Name UTF-8 wherever you read or write text. The default encoding differs between machines.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			allArrive(t, "blåbærsyltetøy", "ÆØÅ", "Žluťoučký kůň", "что, где, когда")
		},
	},
	{
		ID: "text-beyond", Rule: proto.P9, Step: forwardFrom, Points: 1,
		Title: "Emoji and Chinese characters arrive unchanged",
		Hint:  "A character may have four bytes in UTF-8. Forward the bytes unchanged, or decode and encode them as UTF-8.",
		Needs: []string{"text-letters"},
		TestServer: func(t *conform.ServerT) {
			peers := allArrive(t, "👋🏽 🇳🇴 👩‍💻", "你好，世界", "𝒻𝒶𝓃𝒸𝓎")
			keptInPrivate(t, peers, "你好👋")
		},
	},
	{
		ID: "text-inner-spaces", Rule: proto.P9, Step: forwardFrom, Points: 1,
		Title: "Several spaces in a text stay several, and a text needs none",
		Hint:  "Split the line only at the first space. Splitting it at every space and joining the words loses spaces.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			peers := allArrive(t, "one  two   three", "/\\_/\\  ( o.o )")
			arrives(t, peers[0], peers[1], oneWord(t), oneWord(t))
		},
	},
	{
		ID: "text-signs", Rule: proto.P9, Phase: conform.Last, Step: forwardFrom, Points: 1,
		Title: "Characters such as <, & and %, and words such as `msg`, arrive unchanged",
		Hint: "Remove the command from the start of the line and leave the rest alone: no HTML escapes, no format string, no replace(). Python's " +
			"lstrip(\"msg \") removes letters, not a word.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			peers := allArrive(t, `msg means message, msg`, `<b>1 & 2</b> "three" 'four'`, `100% sure, %s and %d`, `C:\new\table #1 {a} [b]; c|d = ~$5`)
			keptInPrivate(t, peers, "<%d>")
		},
	},
	{
		ID: "text-leading-space", Rule: proto.P9, Also: []proto.Rule{proto.P13}, Step: forwardFrom, Points: 1,
		Title:      "A space at the start of a text belongs to the text",
		Hint:       "One space separates the command from its text. A second one belongs to the text.",
		Needs:      []string{"msg-reaches-others"},
		TestServer: textLeadingSpace,
	},
	{
		ID: "text-control", Rule: proto.P9, Step: forwardFrom, Points: 1, Strict: true,
		Title: "Each control character in a text becomes one `?`, except TAB",
		Hint:  "Other people's terminals execute control characters. Replace C0 except TAB, DEL and C1.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			peers := room(t, "alice", "bob")
			for _, c := range []struct{ sent, arrives string }{
				{"\x1b[31mred\x1b[0m", "?[31mred?[0m"},
				{"a\x00b\x07c\x08d\x7fe", "a?b?c?d?e"},
				{"one\ttwo", "one\ttwo"},
				{"a\u0080b\u0085c\u009fd", "a?b?c?d"},
				{"a\vb\fc\x1cd\x1de\x1ef\x1fg", "a?b?c?d?e?f?g"}, // Python ends lines at most of these
			} {
				arrives(t, peers[0], peers[1], t.Text(c.sent), t.Text(c.arrives))
			}
			for _, harmful := range controls() {
				arrives(t, peers[0], peers[1], t.Text("a"+harmful+"b"), t.Text("a"+replaced(harmful)+"b"))
			}
			replacedInPrivate(t, peers, controls()...)
			replacedInInbox(t, "\x1b\v\f\x1c\x1d\x1e\u0085\u009b") // these end a line or begin a terminal's command
			replacedOnOtherPaths(t, peers[1], "\u0085\x1b")
		},
	},
	{
		// Strict, because the assignment has no such rule and its servers are correct
		// without it.
		ID: "text-line-separators", Rule: proto.P9, Step: forwardFrom, Points: 1, Strict: true,
		Title: "Each Unicode line separator in a text becomes one `?`",
		Hint:  "In Python and JavaScript, U+2028 and U+2029 may end a line too. Replace both, like control characters.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			peers := room(t, "alice", "bob")
			for _, c := range []struct{ sent, arrives string }{
				{"a\u2028msg mallory forged", "a?msg mallory forged"},
				{"a\u2029b", "a?b"},
				{"a\u2028\u2028\u2029\u2029b", "a????b"},
			} {
				arrives(t, peers[0], peers[1], t.Text(c.sent), t.Text(c.arrives))
			}
			lastSeparator(t, peers[0], peers[1])
			replacedInPrivate(t, peers, "\u2028\u2029")
			replacedInInbox(t, "\u2028\u2029")
			replacedOnOtherPaths(t, peers[1], "\u2028\u2029")
			splitSeparator(t, peers[0], peers[1])
		},
	},
	{
		ID: "text-broken-survived", Rule: proto.P9, Phase: conform.Last, Step: forwardFrom, Points: 1,
		Title:      "Invalid UTF-8 does not harm other clients",
		Hint:       "Decoding may fail. Choose a replacement for invalid bytes, as errors=\"replace\" does in Python.",
		Needs:      []string{"msg-reaches-others"},
		TestServer: textBrokenSurvived,
	},
	{
		ID: "text-broken", Rule: proto.P9, Step: forwardFrom, Points: 1, Strict: true,
		Title:      "Each byte of a text that is not valid UTF-8 becomes U+FFFD",
		Hint:       "Decode byte by byte. A byte that belongs to no valid sequence becomes the replacement character; continue with the next byte.",
		Needs:      []string{"msg-reaches-others"},
		TestServer: textBroken,
	},
}

func lastSeparator(t *conform.ServerT, alice, bob *conform.Peer) {
	t.Note("At the end of a text, a separator is replaced too, and not trimmed (P-4).")
	text := t.Text("last") + " a"
	publish(t, alice, text+"\u2028")
	bob.Expect(publicMessage(text + "?").Because(func(got string) string {
		if strings.HasSuffix(got, text) {
			return "it trims the white space of Unicode, as strip() does, and not only bytes up to 0x20"
		}
		return ""
	}))
}

// replacedOnOtherPaths fails the check only if one of the harmful characters arrives. Other checks
// judge long lines and sync mode.
func replacedOnOtherPaths(t *conform.ServerT, bob *conform.Peer, harmful string) {
	erin := chatter(t, "erin")
	erin.Ignore()
	try := func(command string) {
		erin.TrySend(command + "\n")
		erin.Line(t.Timeout())
	}
	say := func(before, path, after string) {
		try("msg " + before + t.Text(path) + after)
		if line := lineWith(t, bob, t.Text(path)); strings.ContainsAny(line, harmful) {
			t.Fail(conform.WrongLine, "a `?` for each of these characters "+path+" too", "bob got %s", conform.Quote(line+"\n"))
		}
	}
	for _, char := range harmful {
		say(string(char), "at the start of a text", "")
	}
	if t.Step() >= conform.ExtraStep {
		try("sync")
		say("", "from a sender in sync mode", " a"+harmful+"b")
		try("async")
	}
	say("", "in a long line", " "+longText(t, 3000)+" a"+harmful+"b")
}

// splitSeparator fails the check only if the separator arrives. Other checks judge split lines.
func splitSeparator(t *conform.ServerT, alice, bob *conform.Peer) {
	alice.Ignore()
	bob.Ignore()
	alice.SendParts("msg "+t.Text("split")+" a\xe2", "\x80\xa8b\n")
	for line := range bob.Lines(t.Timeout()) {
		if strings.Contains(line, t.Text("split")+" a\u2028") {
			t.FailBecause("it replaces separators in each read, but one may be split between two reads", conform.WrongLine,
				"a `?` instead of U+2028", "bob got %s", conform.Quote(line+"\n"))
		}
		if strings.Contains(line, t.Text("split")) {
			return
		}
	}
}

// allArrive sends each of these texts, followed by the check's token, and expects it to
// arrive. It returns the sender and the recipient.
func allArrive(t *conform.ServerT, texts ...string) []*conform.Peer {
	peers := room(t, "alice", "bob")
	for _, text := range texts {
		arrives(t, peers[0], peers[1], t.Text(text), t.Text(text))
	}
	quiet(t, peers[1])
	return peers
}

// oneWord returns a text without a space, which [conform.T.Text] always has.
func oneWord(t *conform.ServerT) string { return t.Name("") }

// keptInPrivate fails the check if a private message arrives only without these characters.
func keptInPrivate(t *conform.ServerT, peers []*conform.Peer, chars string) {
	if t.Step() < privateFrom {
		return
	}
	alice, bob := peers[0], peers[1]
	tryLogins(t, peers)
	alice.TrySend(privmsg(bob.Name, t.Text("plain")) + "\n")
	if !strings.HasSuffix(lineWith(t, bob, t.Text("plain")), " "+t.Text("plain")) {
		return
	}
	alice.Line(t.Timeout()) // the next command needs its own segment
	if alice.Send(privmsg(bob.Name, t.Text(chars))); lineWith(t, bob, chars) == "" {
		t.Fail(conform.WrongLine, conform.Quote(chars)+" in a private message too", "bob got no such line")
	}
}

// controls returns all control characters that P-9 replaces, except CR: the check lone-cr covers it.
// They come in two texts, so that no line exceeds 100 bytes: other checks cover long lines.
func controls() []string {
	var all []rune
	for char := range rune(unicode.MaxLatin1) {
		if unicode.IsControl(char) && !strings.ContainsRune("\t\n\r", char) {
			all = append(all, char)
		}
	}
	const first = 38 // C1 has two bytes for each character
	return []string{string(all[:first]), string(all[first:])}
}

// replaced returns what P-9 makes of harmful characters.
func replaced(harmful string) string { return strings.Repeat("?", utf8.RuneCountInString(harmful)) }

// replacedInPrivate fails the check unless private messages replace the harmful characters of each text.
func replacedInPrivate(t *conform.ServerT, peers []*conform.Peer, texts ...string) {
	for i, line := range inPrivate(t, peers, texts...) {
		harmful := texts[i]
		if strings.ContainsAny(line, harmful) || strings.HasPrefix(line, "privmsg ") && !strings.Contains(line, "a"+replaced(harmful)+"b") {
			t.Fail(conform.WrongLine, "a `?` for each of these characters in a private message too", "bob got %s", conform.Quote(line+"\n"))
		}
	}
}

func tryLogins(t *conform.ServerT, peers []*conform.Peer) {
	for _, p := range peers {
		p.Ignore()
		p.TrySend("login " + p.Name + "\n")
		p.Line(t.Timeout())
	}
}

// inPrivate returns the lines that the second peer gets for private messages with the characters of
// each text. Other checks judge the logins, and whether the messages arrive.
func inPrivate(t *conform.ServerT, peers []*conform.Peer, texts ...string) (lines []string) {
	if t.Step() < privateFrom {
		return nil
	}
	tryLogins(t, peers)
	alice, bob := peers[0], peers[1]
	for _, harmful := range texts {
		alice.TrySend(privmsg(bob.Name, t.Text("a"+harmful+"b")) + "\n")
		line, ok := bob.Line(t.Timeout())
		if !ok {
			break
		}
		lines = append(lines, line)
	}
	return lines
}

// replacedInInbox fails the check if an inbox has one of the harmful characters. Other checks judge
// sync mode, and whether the message arrives.
func replacedInInbox(t *conform.ServerT, harmful string) {
	if t.Step() < conform.ExtraStep {
		return
	}
	carol, dave := chatter(t, "carol"), chatter(t, "dave")
	try := func(p *conform.Peer, command string) {
		p.Ignore()
		p.TrySend(command + "\n")
		p.Line(t.Timeout())
	}
	try(carol, "sync")
	try(dave, "msg "+t.Text("a"+harmful+"b"))
	try(carol, "inbox")
	line, _ := carol.Line(t.Timeout())
	if strings.ContainsAny(line, harmful) || strings.HasPrefix(line, "msg ") && !strings.Contains(line, "a"+replaced(harmful)+"b") {
		t.Fail(conform.WrongLine, "a `?` for each of these characters in an inbox too", "carol got %s", conform.Quote(line+"\n"))
	}
}

func textLeadingSpace(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	alice, bob, text := peers[0], peers[1], t.Text("two spaces before this")
	if !t.Course() {
		arrives(t, alice, bob, " "+text, " "+text)
		return
	}
	publish(t, alice, " "+text)
	either := publicMessage(" " + text)
	exact := either.Is
	either.Is = func(line string) bool { return exact(line) || publicMessage(text).Is(line) }
	if line := bob.Expect(either.Because(whyAltered(" " + text))); !exact(line) {
		t.Remark("it drops spaces at the start of a text; parley does not")
	}
}

func textBrokenSurvived(t *conform.ServerT) {
	peers := room(t, "bob", "carol")
	mallory := t.Dial("mallory")
	mallory.Ignore()
	t.Note("This check does not judge what happens to this message and its sender.")
	for _, broken := range []string{"\xff\xfe\xfd", "\xc3(", "\xe2\x82", "\xf0\x9f\x91 cut", "\xed\xa0\x80"} {
		mallory.TrySend("msg " + t.Text(broken) + "\n")
	}
	t.Pause(conform.Silence)
	t.Note("It must not affect the other clients.")
	peers[1].PassOver(func(line string) bool { return !strings.Contains(line, "all is well") && isMessage(line) })
	arrives(t, peers[0], peers[1], t.Text("all is well"), t.Text("all is well"))
}

func textBroken(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	for _, c := range []struct{ sent, each, sequence string }{
		{"a\xffb\xfe\xfdc", "a\ufffdb\ufffd\ufffdc", "a\ufffdb\ufffd\ufffdc"},
		{"a\xc3(", "a\ufffd(", "a\ufffd("},
		{"a\xe2\x82d", "a\ufffd\ufffdd", "a\ufffdd"},
		{"a\xf0\x9f\x91 b", "a\ufffd\ufffd\ufffd b", "a\ufffd b"},
		{"a\xc0\x8ab", "a\ufffd\ufffdb", "a\ufffdb"}, // a lenient decoder makes an LF of this
	} {
		publish(t, alice, t.Text(c.sent))
		want := publicMessage(t.Text(c.each)) // no regexp: it would take each invalid byte for U+FFFD
		isEach := want.Is
		want.Says += ", or one U+FFFD for each invalid sequence"
		want.Is = func(line string) bool { return isEach(line) || publicMessage(t.Text(c.sequence)).Is(line) }
		bob.Expect(want)
	}
	if line := strings.Join(inPrivate(t, peers, "\xff"), ""); !utf8.ValidString(line) {
		t.Fail(conform.WrongLine, "U+FFFD for an invalid byte in a private message too", "bob got %s", conform.Quote(line+"\n"))
	}
	replacedInBroken(t, bob)
}

// replacedInBroken fails the check if a harmful character arrives only after an invalid byte. Other
// checks judge valid texts.
func replacedInBroken(t *conform.ServerT, bob *conform.Peer) {
	const harmful = "\u2028\u2029\u0085\x1b"
	erin := chatter(t, "erin")
	erin.Ignore()
	say := func(label, before string) string {
		erin.TrySend("msg " + t.Text(label) + before + harmful + "b\n")
		erin.Line(t.Timeout())
		return lineWith(t, bob, t.Text(label))
	}
	if strings.ContainsAny(say("valid", " a"), harmful) {
		return
	}
	if line := say("broken", " a\xff"); strings.ContainsAny(line, harmful) {
		t.Fail(conform.WrongLine, "a `?` for each control character and separator in an invalid text too", "bob got %s", conform.Quote(line+"\n"))
	}
}
