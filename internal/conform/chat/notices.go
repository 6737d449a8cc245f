package chat

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"parley/internal/conform"
)

// A notice tells the other clients that somebody has come or gone. It is no message, so
// checks would take it for an answer.

// bareNotices returns the notices that alice, who has sent nothing, gets while others come or go.
// joined is what she has read since bob connected.
func bareNotices(t *conform.ServerT, alice, bob *conform.Peer, joined string) []string {
	if t.Step() < forwardFrom {
		return nil
	}
	t.Note("A third client connects and leaves.")
	t.Dial("carol").Leave()
	text := joined + alice.Greeting().Text
	alice.Ignore()
	bob.Ignore()
	notices := slices.DeleteFunc(slices.Collect(strings.Lines(text)), func(line string) bool {
		return !strings.HasSuffix(line, "\n") || exactAnswer.MatchString(line) // other checks need those
	})
	texts := slices.DeleteFunc(slices.Clone(notices), isBlank)
	if len(texts) == 0 || len(texts) < len(notices) && endsTwice(t, bob, alice) {
		return texts // line-end covers the empty lines
	}
	return notices
}

func isBlank(line string) bool { return strings.TrimSpace(line) == "" }

// exactAnswer is [otherAnswer] in the protocol's case. A notice may begin with "Users".
var exactAnswer = regexp.MustCompile(strings.TrimPrefix(otherAnswer.String(), "(?i)"))

// endsTwice reports whether an empty line follows one of the lines that the check line-end looks at.
func endsTwice(t *conform.ServerT, from, to *conform.Peer) bool {
	t.Note("Other lines may have an empty line too, so %s sends a message.", from.Who)
	isPadded := func(p *conform.Peer, is func(line string) bool) bool {
		for line := range p.Lines(t.Timeout()) {
			if is(line) {
				next, ok := p.Line(conform.Silence)
				return ok && isBlank(next)
			}
		}
		return false
	}
	text := t.Text("hello")
	from.TrySend("msg " + text + "\n")
	if found := isPadded(to, func(line string) bool { return strings.Contains(line, text) }); found || t.Step() < answersFrom {
		return found
	}
	dave := t.Dial("dave") // the message may have ended the connection of its sender
	defer dave.Ignore()
	dave.TrySend("help\n") // not the fence: that may differ in a repeat, and the result must not
	return isPadded(dave, conform.IsHelp)
}

// withNotices returns the habit of a greeting, which may be empty, and of lines like the notices.
// They may differ in words with a digit, or in one other word.
func withNotices(g conform.Greeting, notices []string) conform.Habit {
	const says = "the notices about other clients"
	h := g.Habit()
	if h.Says += ", and " + says; g.Text == "" {
		h.Says = says
	}
	shapes, variants, blank := make(map[string]bool), make(map[string]bool), false
	for _, notice := range notices {
		if notice = g.WithoutPrompts(notice); isBlank(notice) {
			blank = true
		} else if !exactAnswer.MatchString(notice) { // a prompt has hidden it from bareNotices
			shapes[shapeOf(notice)] = true
			for _, variant := range variantsOf(notice) {
				variants[variant] = true
			}
		}
	}
	h.Drop = func(line string) bool {
		if line = g.WithoutPrompts(line); isBlank(line) {
			return blank
		}
		return shapes[shapeOf(line)] ||
			!otherAnswer.MatchString(line) && slices.ContainsFunc(variantsOf(line), func(v string) bool { return variants[v] })
	}
	h.First = slices.DeleteFunc(h.First, h.Drop)
	return h
}

// keptLines counts the lines of a greeting that are no notices.
func keptLines(h conform.Habit, g conform.Greeting) int {
	return len(slices.DeleteFunc(slices.Collect(strings.Lines(g.Text)), h.Drop))
}

// shapeOf returns a notice without its words that have a digit. The checker's names have one, and so do most given names.
func shapeOf(line string) string {
	return strings.Join(slices.DeleteFunc(strings.Fields(line), hasDigit), " ")
}

func hasDigit(word string) bool { return strings.ContainsAny(word, "0123456789") }

// maxNoticeWords limits the work of [variantsOf], which is quadratic.
const maxNoticeWords = 16

// variantsOf returns the shapes of a line in which one word may be any: a random name, or a plural. Another
// word must remain.
func variantsOf(line string) (variants []string) {
	words := strings.Fields(line)
	if len(words) > maxNoticeWords {
		return nil
	}
	for i := range words {
		before, after := shapeOf(strings.Join(words[:i], " ")), shapeOf(strings.Join(words[i+1:], " "))
		if before != "" || after != "" {
			variants = append(variants, fmt.Sprintf("%d %s\n%s", len(words), before, after))
		}
	}
	return variants
}
