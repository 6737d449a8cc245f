package chat

import (
	"fmt"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

const oneRead = "The program takes the result of one recv() or read() for one line. Read until there is a newline, and store the rest for the next " +
	"line."

// segments has the checks of split streams: every kind of line split at every place, and
// other splits.
var segments = []*conform.Check{
	{
		ID: "cut-msg", Rule: proto.P6, Step: forwardFrom, Points: 2,
		Title: "A public message that is split at any place arrives whole", Hint: oneRead,
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			bob := splitMessages(t, chatters(t), everywhere, func(from, _ string) string { return "msg " + from + " hello" })
			splitAroundAnother(t, bob)
		},
	},
	{
		ID: "cut-unknown", Rule: proto.P6, Also: []proto.Rule{proto.P30}, Step: answersFrom, Points: 1,
		Title: "An unknown command that is split at any place gets one answer", Hint: oneRead,
		TestServer: func(t *conform.ServerT) { splitCommand(t, "dance", t.Connect) },
	},
	{
		ID: "cut-help", Rule: proto.P6, Also: []proto.Rule{proto.P56}, Step: helpFrom, Points: 2,
		Title: "`help` that is split at any place gets one answer", Hint: oneRead,
		TestServer: func(t *conform.ServerT) { splitCommand(t, "help", t.Connect) },
	},
	{
		ID: "cut-login", Rule: proto.P6, Also: []proto.Rule{proto.P22}, Step: loginFrom, Points: 1,
		Title: "`login` that is split at any place gets one answer", Hint: oneRead,
		Needs: []string{"login"},
		TestServer: func(t *conform.ServerT) {
			split(t, t.Connect, everywhere, func(name string) string { return "login " + name }, func(l *lane) { l.judge(t, conform.Exactly("loginok")) })
		},
	},
	{
		ID: "cut-users", Rule: proto.P6, Also: []proto.Rule{proto.P55}, Phase: conform.Alone, Step: listFrom, Points: 1,
		Title: "`users` that is split at any place gets one answer", Hint: oneRead,
		TestServer: cutUsers,
	},
	{
		ID: "cut-privmsg", Rule: proto.P6, Also: []proto.Rule{proto.P51}, Step: privateFrom, Points: 1,
		Title: "A private message that is split at any place arrives whole", Hint: oneRead,
		Needs: []string{"login", "privmsg-delivered"},
		TestServer: func(t *conform.ServerT) {
			splitMessages(t, func(who string) *conform.Peer { return member(t, who) }, everywhere, func(from, to string) string { return privmsg(to, from+" hi") })
		},
	},
	{
		ID: "cut-character", Rule: proto.P6, Also: []proto.Rule{proto.P9}, Phase: conform.Last, Step: forwardFrom, Points: 2,
		Title: "A message that is split inside a character arrives whole",
		Hint:  "Decode whole lines, not the result of one read. A UTF-8 character has up to four bytes, and the split may be between them.",
		Needs: []string{"msg-reaches-others", "text-letters"},
		TestServer: func(t *conform.ServerT) {
			splitMessages(t, chatters(t), insideCharacters, func(from, _ string) string { return "msg " + from + " æøå 你好 👋" })
		},
	},
	{
		ID: "cut-crlf", Rule: proto.P6, Also: []proto.Rule{proto.P3}, Step: forwardFrom, Points: 1,
		Title:      "A line that is split between CR and LF is one line",
		Hint:       "An LF that arrives alone in the next segment ends the previous line. It is not an empty line.",
		Needs:      []string{"msg-reaches-others", "crlf"},
		TestServer: func(t *conform.ServerT) { crlf(t, "\r", "\n") },
	},
	{
		ID: "bytewise", Rule: proto.P6, Step: forwardFrom, Points: 1,
		Title: "A line that arrives one byte at a time is one line", Hint: oneRead,
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			inParts(t, []string{"msg " + t.Name("") + " hi"}, func(stream string) []string { return strings.Split(stream, "") })
		},
	},
	{
		ID: "two-in-one-segment", Rule: proto.P6, Step: forwardFrom, Points: 2,
		Title: "Two lines in one segment are two lines",
		Hint:  "The program drops the data after the first newline, or takes it for a part of the first line.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			inParts(t, []string{"msg " + t.Text("one"), "msg " + t.Text("two")}, inOne)
		},
	},
	{
		ID: "ten-in-one-segment", Rule: proto.P6, Step: forwardFrom, Points: 1,
		Title:      "Ten lines in one segment are ten lines, in order",
		Hint:       "Handle all complete lines that you have read before you read again.",
		Needs:      []string{"msg-reaches-others"},
		Phase:      conform.Alone, // other clients would wake a loop that handles one line in each round
		TestServer: func(t *conform.ServerT) { inParts(t, ten(t), inOne) },
	},
	{
		ID: "cut-beside-the-ends", Rule: proto.P6, Step: forwardFrom, Points: 1,
		Title: "Segments may end anywhere and contain several line ends",
		Hint:  "Store the data after the last newline, and append the next segment to it.",
		Needs: []string{"msg-reaches-others"},
		TestServer: func(t *conform.ServerT) {
			inParts(t, ten(t), func(stream string) []string { return atRandom(t, stream, 40) })
		},
	},
	{
		ID: "line-and-end", Rule: proto.P10, Also: []proto.Rule{proto.P6}, Step: forwardFrom, Points: 1,
		Title:      "A line that arrives together with EOF counts",
		Hint:       "First handle the data that a read returned, then check for EOF.",
		Needs:      []string{"msg-reaches-others"},
		TestServer: lineAndEnd,
	},
}

// splitAroundAnother lets carol speak between the two parts of alice's line. It waits only at the end,
// so a server that delays carol meanwhile loses nothing here.
func splitAroundAnother(t *conform.ServerT, bob *conform.Peer) {
	peers := room(t, "alice", "carol")
	alice, carol := peers[0], peers[1]
	alice.Ignore()
	carol.Ignore()
	start, between := t.Text("one"), t.Text("two")
	t.Note("Carol sends a whole line between the two parts of alice's line.")
	alice.SendParts("msg " + start)
	alice.LetRead()
	carol.Send("msg " + between)
	carol.LetRead()
	alice.SendParts(" more\n")
	bob.PassOver(publicMessage(between).Is)
	bob.Expect(publicMessage(start + " more").Because(func(got string) string {
		if !strings.Contains(got, start+"msg "+between) {
			return ""
		}
		return "it mixes the lines of two clients: each connection needs its own buffer"
	}))
}

func inOne(stream string) []string { return []string{stream} }

// ten returns ten lines. If the server has other commands, not all of them are messages.
func ten(t *conform.ServerT) (lines []string) {
	for i := range 10 {
		if i%3 == 1 && t.Step() >= answersFrom {
			lines = append(lines, t.Fence().Command)
		} else {
			lines = append(lines, "msg "+t.Text(fmt.Sprintf("number %d", i+1)))
		}
	}
	return lines
}

// atRandom splits a stream into parts of at most this size.
func atRandom(t *conform.ServerT, stream string, most int) (parts []string) {
	for stream != "" {
		n := min(len(stream), 1+t.Rand.IntN(most))
		parts, stream = append(parts, stream[:n]), stream[n:]
	}
	return parts
}

// inParts has alice send these lines, with the stream split by split. Their texts must
// reach bob once and in order, and each line must get one answer.
func inParts(t *conform.ServerT, lines []string, split func(stream string) []string) {
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	alice.PassOver(isMessage)
	parts := split(strings.Join(lines, "\n") + "\n")
	t.Note("%s in %s.", plural(len(lines), "line"), plural(len(parts), "segment"))
	alice.SendParts(parts...)
	for i, line := range lines {
		if text, sent := strings.CutPrefix(line, "msg "); sent {
			bob.Expect(publicMessage(text).Because(whyMerged(lines, i, len(parts))).IfMissing(whyDropped(t, alice, lines, i, len(parts))))
		}
	}
	if t.Step() < answersFrom {
		alice.Ignore()
		return
	}
	for _, line := range lines {
		if strings.HasPrefix(line, "msg ") {
			alice.Expect(msgok)
		} else {
			alice.Expect(conform.Want{Says: "the answer to " + conform.Quote(line+"\n"), Is: t.Fence().Is})
		}
	}
	quiet(t, alice, bob)
}

func plural(n int, word string) string {
	if n == 1 {
		return "one " + word
	}
	return fmt.Sprintf("%d %ss", n, word)
}

// whyDropped returns a function that explains why the line with index i of these has no
// effect. The server has dropped it if it has not answered it, but answers another line.
func whyDropped(t *conform.ServerT, p *conform.Peer, lines []string, i, parts int) func(string) string {
	return func(string) string {
		answers := 0
		for answers <= len(lines) {
			if _, ok := p.Line(conform.Silence); !ok {
				break
			}
			answers++
		}
		p.PassOver(nil)
		p.Send("msg " + t.Text("still there?"))
		if _, ok := p.Line(t.Timeout()); !ok || parts > 1 || i == 0 || answers > i {
			return ""
		}
		return fmt.Sprintf("it has dropped line %d of a segment", i+1)
	}
}

// whyMerged returns a function that explains what a server forwarded instead of line i.
func whyMerged(lines []string, i, parts int) func(line string) string {
	return func(line string) string {
		_, got := senderAndText(line)
		text := strings.TrimPrefix(lines[i], "msg ")
		switch {
		case got == "":
			return ""
		case i+1 < len(lines) && strings.Contains(got, text) && strings.Contains(got, lines[i+1]):
			return "it takes several lines for one"
		case i > 0 && line == lines[i]: // the rest of the segment, as if it were text
			return "it takes several lines for one"
		case i > 0 && got == strings.TrimPrefix(lines[i-1], "msg "):
			return "it handles a line twice"
		case strings.HasSuffix(text, got):
			return "it drops the start of the text"
		case strings.HasPrefix(text, got) && parts > 1:
			return fmt.Sprintf("it takes %s, a part of the text, for all of it", conform.Quote(got))
		}
		return ""
	}
}

func lineAndEnd(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	alice.Ignore()
	text := t.Text("time to go")
	alice.SendParts("msg " + text + "\n")
	alice.HalfClose()
	bob.Expect(publicMessage(text))
}
