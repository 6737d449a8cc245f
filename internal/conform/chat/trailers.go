package chat

import (
	"slices"
	"strings"

	"parley/internal/conform"
)

// A trailer is the extra lines after one kind of answer. A missing else causes one, and so does a
// welcome after a login. Every later answer is then out of step, so nearly all checks would fail.

// maxTrailer limits the lines of a trailer, and so the time for reading it.
const maxTrailer = 10

// trailer returns the lines that follow the answer which p has just got.
func trailer(p *conform.Peer) (lines []string) {
	for line := range p.Lines(conform.Silence) {
		if lines = append(lines, line); len(lines) == maxTrailer {
			break
		}
	}
	return lines
}

// withTrailer adds to h that it overlooks these lines after each answer to a command that begins
// like this one. They may look like answers, so they count anywhere else.
func withTrailer(h conform.Habit, command, answer string, lines []string) conform.Habit {
	word, _, _ := strings.Cut(answer, " ")
	var wants []conform.Want
	for _, line := range lines {
		shape := shapeOf(line)
		wants = append(wants, conform.Want{Is: func(got string) bool { return shapeOf(got) == shape }})
	}
	h.Trailer = func(sent, got string) []conform.Want {
		if first, _, _ := strings.Cut(got, " "); sent == command && first == word {
			return wants
		}
		return nil
	}
	says := []string{h.Says, conform.Quote(strings.Join(lines, "\n")+"\n") + " after the answer to `" + command + "`"}
	h.Says = strings.Join(slices.DeleteFunc(says, func(s string) bool { return s == "" }), ", and ")
	return h
}

// noTrailer fails the check if lines follow the answer which p has just got for a command.
func noTrailer(t *conform.ServerT, p *conform.Peer, command, answer string) {
	if lines := trailer(p); len(lines) > 0 {
		t.Overlook(withTrailer(conform.Habit{}, command, answer, lines))
		failTrailer(t, p, answer, lines[0])
	}
}

func failTrailer(t *conform.ServerT, p *conform.Peer, answer, next string) {
	t.FailBecause("a second line follows the answer: a client takes it for the answer to its next command", conform.ExtraLine,
		"only "+conform.Quote(answer+"\n"), "after it, %s got %s", p.Who, conform.Quote(next+"\n"))
}
