package chat

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"parley/internal/conform"
)

// lane is the connection that sends one of the split lines.
type lane struct {
	*conform.Peer
	before, after string
	fence         string   // the usual answer to the fence
	got           []string // the answers
}

func (l *lane) line() string { return l.before + strings.TrimSuffix(l.after, "\n") }

// everywhere returns all places where a line can be split: after each of its bytes. After
// the last one, only the newline follows.
func everywhere(line string) (places []int) {
	for i := range len(line) {
		places = append(places, i+1)
	}
	return places
}

// insideCharacters returns the places inside characters of several bytes.
func insideCharacters(line string) (places []int) {
	for i := range len(line) {
		if !utf8.RuneStart(line[i]) {
			places = append(places, i)
		}
	}
	return places
}

// minSplits is the least number of splits in a check, even of a short line. A busy server may get
// both parts with one read, and then its mistake does not show.
const minSplits = 12

// split sends a line split in two, at each place, and lets judge look at the
// answers. Each place has its own connection, because a quick series of messages is spam.
// The connections follow each other, so that a fault of concurrency does not look like one
// of reading lines. The line contains the connection's name, which has the same length for
// all.
func split(t *conform.ServerT, connect func(who string) *conform.Peer, places func(line string) []int, lineOf func(name string) string, judge func(*lane)) {
	t.Note("Each connection splits its line at another place, with at least %v between the parts.", conform.Gap)
	whoAt := func(i int) string { return fmt.Sprintf("cut%02d", i+1) }
	all := places(lineOf(t.Name(whoAt(0))))
	for i := range t.UpTo(max(len(all), minSplits), "splits") {
		place := all[i%len(all)]
		p := connect(whoAt(i))
		p.PassOver(isMessage)
		line := lineOf(p.Name) + "\n"
		l := &lane{Peer: p, before: line[:place], after: line[place:]}
		if t.Step() < answersFrom {
			t.Pause(conform.Gap) // the server cannot answer yet whether it knows the client
		} else {
			l.Send(t.Fence().Command)
			l.fence = answer(t, p)
		}
		l.SendParts(l.before, l.after)
		judge(l)
		l.Leave() // so that the server handles one connection at a time
		l.Hide()
	}
}

// splitCommand splits a command without arguments. The first word of each answer must be
// the same as without the split.
func splitCommand(t *conform.ServerT, command string, connect func(who string) *conform.Peer) {
	word, _, _ := strings.Cut(usual(t, connect("uncut"), command), " ")
	want := conform.Want{
		Says: fmt.Sprintf("one line that begins with %s, as without the split", conform.Quote(word)),
		Is:   func(line string) bool { return line == word || strings.HasPrefix(line, word+" ") },
	}
	split(t, connect, everywhere, func(string) string { return command }, func(l *lane) { l.judge(t, want) })
}

// judge expects exactly one answer.
func (l *lane) judge(t *conform.ServerT, want conform.Want) {
	line, ok := l.Line(t.Timeout())
	if !ok {
		line = l.Expect(want) // fails with the reason
	}
	l.got = append(l.got, line)
	if !want.Is(line) {
		l.condemn(t, want)
	}
	l.Send(t.Fence().Command)
	extra, more := answer(t, l.Peer), true
	if isAgain(extra, l.fence) {
		more = false
		if isError(extra) { // it may as well answer a part of the line
			extra, more = l.Line(conform.Silence)
		}
	}
	if more {
		l.got = append(l.got, extra)
		l.condemn(t, want)
	}
}

// condemn fails the check because of the answers to a split line.
func (l *lane) condemn(t *conform.ServerT, want conform.Want) {
	const enough = 5
	for len(l.got) < enough {
		line, ok := l.Line(conform.Silence)
		if !ok || len(l.got) > 1 && isAgain(line, l.fence) { // that answers our own question
			break
		}
		l.got = append(l.got, line)
	}
	kind, cause := conform.ExtraLine, ""
	switch {
	case len(l.got) == 1:
		kind = conform.WrongLine
	case msgok.Is(l.got[0]) && msgok.Is(l.got[1]): // at most one part is a message
	case !slices.ContainsFunc(l.got, isNoAnswer):
		cause = fmt.Sprintf("it answered %s: it took each part of %s for a separate line", times(len(l.got)), conform.Quote(l.line()))
	}
	for i, line := range l.got {
		l.got[i] = conform.Quote(line + "\n")
	}
	t.FailBecause(cause, kind, "to "+l.Who+": "+want.Says+", once", "to %s and, %v later, %s, %s got %s",
		conform.Quote(l.before), conform.Gap, conform.Quote(l.after), l.Who, strings.Join(l.got, ", then "))
}

// isNoAnswer reports whether a line does not begin like an answer. Then the cause is not
// the split.
func isNoAnswer(line string) bool {
	word, _, _ := strings.Cut(line, " ")
	return !slices.Contains([]string{"supported", "cmderr", "loginok", "loginerr", "msgok", "msgerr", "users"}, word)
}

func times(n int) string {
	if n == 2 {
		return "twice"
	}
	return fmt.Sprintf("%d times", n)
}

// splitMessages splits a message from each connection to bob. The text begins with the
// connection's name. Bob must get each message once and whole. It returns bob.
func splitMessages(t *conform.ServerT, connect func(who string) *conform.Peer, places func(line string) []int, lineOf func(from, to string) string) *conform.Peer {
	bob := connect("bob")
	split(t, connect, places, func(name string) string { return lineOf(name, bob.Name) }, func(l *lane) {
		if t.Step() >= answersFrom {
			l.judge(t, msgok)
		}
		word, text, _ := strings.Cut(arriving(l.line(), bob.Name), " ")
		bob.Expect(conform.Want{
			Says: conform.Quote(word + " SENDER " + text + "\n"),
			Is:   func(line string) bool { return strings.HasPrefix(line, word+" ") && strings.HasSuffix(line, " "+text) },
			Why:  func(line string) string { return whySpoiled(l, line) },
		})
	})
	return bob
}

// arriving returns a message as it arrives, without its sender.
func arriving(line, to string) string {
	if text, ok := strings.CutPrefix(line, privmsg(to, "")); ok {
		return "privmsg " + text
	}
	return line
}

// whySpoiled explains what bob got instead of the message of a lane.
func whySpoiled(l *lane, line string) string {
	switch _, text := senderAndText(line); {
	case text == "":
		return ""
	case strings.HasPrefix(text, l.Name) && strings.ContainsAny(text, "?\ufffd"):
		return fmt.Sprintf("it decodes each segment separately, which destroyed the character that was split after %s", conform.Quote(l.before))
	case strings.HasSuffix(l.before, " "+text):
		return fmt.Sprintf("it takes a part of %s, which was split after %s, for the whole line", conform.Quote(l.line()), conform.Quote(l.before))
	}
	return ""
}
