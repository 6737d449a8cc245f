package chat

import (
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
)

// A trailer is the extra lines after one kind of answer. A missing else causes one, and so does a
// welcome after a login. Every later answer is then out of step, so nearly all checks would fail.

const secondLine = "a second line follows the answer: a client takes it for the answer to its next command"

// trailer returns the lines that follow the answer which p has just got. It fails the check if they
// may answer the rest of a command that the server has split.
func trailer(t *conform.ServerT, p *conform.Peer, answer string) []string {
	lines := following(t, p)
	if len(lines) > 0 && isError(lines[0]) {
		t.Note("Perhaps the server has split the line. Now %s sends a longer one.", p.Who)
		p.TrySend(strings.Repeat("x", 60) + "\n")
		p.Line(t.Timeout())
		if slices.ContainsFunc(following(t, p), isError) {
			failTrailer(t, p, "", answer, lines[0])
		}
	}
	return lines
}

// following reads until nothing comes, for at most a second.
func following(t *conform.ServerT, p *conform.Peer) (lines []string) {
	end := t.Clock() + time.Second
	for line := range p.Lines(conform.Silence) {
		if lines = append(lines, line); len(lines) == maxLines || t.Clock() > end {
			break
		}
	}
	return lines
}

// withTrailer adds to h that it overlooks these lines after each answer to a command that begins
// like this one. They may look like answers, so they count anywhere else. With refusals, they
// follow the command's refusals too.
func withTrailer(h conform.Habit, command, answer string, lines []string, refusals bool) conform.Habit {
	word, _, _ := strings.Cut(answer, " ")
	words := []string{word}
	if refusals {
		words = append(words, strings.TrimSuffix(word, "ok")+"err")
	}
	wants := startsOf(lines)
	h.Trailer = func(sent, got string) []conform.Want {
		// After a missing answer, that of the fence seems to belong to another command.
		if first, _, _ := strings.Cut(got, " "); slices.Contains(words, first) && (sent == command || word == "supported") {
			return wants
		}
		return nil
	}
	says := []string{h.Says, conform.Quote(strings.Join(lines, "\n")+"\n") + " after the answer to `" + command + "`"}
	h.Says = strings.Join(slices.DeleteFunc(says, func(s string) bool { return s == "" }), ", and ")
	return h
}

// followsRefusal reports whether a refused login has a trailer too. If it has none, the next answer
// must not pass for one.
func followsRefusal(t *conform.ServerT, p *conform.Peer) bool {
	follows := false
	for _, name := range []string{t.Name("not") + "-a-name", invalidName(t)} { // a lax server accepts the first
		p.TrySend("login " + name + "\n")
		line, _ := p.Line(t.Timeout())
		more := len(following(t, p)) > 0
		if strings.HasPrefix(line, "loginerr") {
			return more
		}
		follows = follows || more
	}
	return follows
}

// withWelcome adds to h that it drops messages like those among the lines, which a login has caused.
// They are no trailer, because they may go to other clients too.
func withWelcome(h conform.Habit, lines []string) conform.Habit {
	for _, line := range lines {
		if drop, form := h.Drop, welcomeForm(line); isMessage(line) {
			h.Drop = func(got string) bool { return welcomeForm(got) == form || drop != nil && drop(got) }
		}
	}
	return h
}

// welcomeForm returns what a server's own messages share: an invented sender, whose words may be random,
// or else the words around a client's name.
func welcomeForm(line string) string {
	if words := strings.Fields(line); len(words) > 1 && !hasDigit(words[1]) {
		return words[0] + "\n" + words[1]
	}
	return shapeOf(line)
}

// startsOf returns wants for lines that begin like these. It omits messages, which no answer brings.
func startsOf(lines []string) (wants []conform.Want) {
	for _, line := range lines {
		if start := startOf(line); !isMessage(line) {
			wants = append(wants, conform.Want{Is: func(got string) bool { return startOf(got) == start }})
		}
	}
	return wants
}

// startOf returns the first word of a line, or nothing for a name. The rest may repeat the client's text.
func startOf(line string) string {
	word, _, _ := strings.Cut(strings.TrimSpace(line), " ")
	return shapeOf(word)
}

// noTrailer fails the check if lines follow the answer which p has just got for a command.
func noTrailer(t *conform.ServerT, p *conform.Peer, command, answer string) {
	if lines := trailer(t, p, answer); len(lines) > 0 {
		if command == "msg" && msgok.Is(lines[0]) && trailerWithMore(t, p) > len(lines) {
			t.Learn(noAnswer)
			t.Overlook(conform.Habit{Says: "how often `msgok` comes", Drop: msgok.Is, Unanswered: owedMsgok["msg"]})
			failTrailer(t, p, "it sends `msgok` for each recipient: send it once, after the loop", answer, lines[0])
		}
		t.Overlook(withTrailer(conform.Habit{}, command, answer, lines, isError(lines[0])))
		failTrailer(t, p, secondLine, answer, lines[0])
	}
}

// trailerWithMore returns the length of the trailer of a message that has one more recipient.
func trailerWithMore(t *conform.ServerT, p *conform.Peer) int {
	chatter(t, "dave").Ignore()
	publish(t, p, t.Text("and now?"))
	return len(following(t, p))
}

func failTrailer(t *conform.ServerT, p *conform.Peer, cause, answer, next string) {
	t.FailBecause(cause, conform.ExtraLine, "only "+conform.Quote(answer+"\n"), "after it, %s got %s", p.Who, conform.Quote(next+"\n"))
}

// onlyRefusal fails the check if any lines have followed the refusal which p has got. Other checks then
// overlook them after the same refusal, unless one is the answer of a command that the server has run anyway.
func onlyRefusal(t *conform.ServerT, p *conform.Peer, refusal string, lines []string) {
	switch {
	case len(lines) == 0:
		return
	case strings.Join(lines, "") == "": // line-end sees no refusal
		t.Overlook(conform.EmptyLines())
		failTrailer(t, p, conform.TwoNewlines, refusal, "")
	case slices.ContainsFunc(lines, func(line string) bool { return exactAnswer.MatchString(line) && !conform.IsHelp(line) }):
		failTrailer(t, p, "", refusal, lines[0])
	}
	wants := startsOf(lines)
	t.Overlook(conform.Habit{
		Says: conform.Quote(strings.Join(lines, "\n")+"\n") + " after `" + refusal + "`",
		Trailer: func(_, got string) []conform.Want {
			if got == refusal {
				return wants
			}
			return nil
		},
	})
	failTrailer(t, p, secondLine, refusal, lines[0])
}
