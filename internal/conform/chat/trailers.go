package chat

import (
	"slices"
	"strings"

	"parley/internal/conform"
)

// A trailer is the extra lines after one kind of answer. A missing else causes one, and so does a
// welcome after a login. Every later answer is then out of step, so nearly all checks would fail.

// trailer returns the lines that follow the answer which p has just got.
func trailer(p *conform.Peer) []string {
	lines := strings.Split(p.Greeting().Text, "\n")
	return lines[:len(lines)-1]
}

// withTrailer adds to h that it overlooks these lines after each answer with the same first word.
// They may look like answers, so they count anywhere else.
func withTrailer(h conform.Habit, answer string, lines []string) conform.Habit {
	word, _, _ := strings.Cut(answer, " ")
	var wants []conform.Want
	for _, line := range lines {
		shape := shapeOf(line)
		wants = append(wants, conform.Want{Is: func(got string) bool { return shapeOf(got) == shape }})
	}
	h.Trailer = func(got string) []conform.Want {
		if got == word || strings.HasPrefix(got, word+" ") {
			return wants
		}
		return nil
	}
	says := []string{h.Says, conform.Quote(strings.Join(lines, "\n")+"\n") + " after " + conform.Quote(word)}
	h.Says = strings.Join(slices.DeleteFunc(says, func(s string) bool { return s == "" }), ", and ")
	return h
}

// noTrailer fails the check if lines follow the answer which p has just got.
func noTrailer(t *conform.ServerT, p *conform.Peer, answer string) {
	if lines := trailer(p); len(lines) > 0 {
		t.Overlook(withTrailer(conform.Habit{}, answer, lines))
		failTrailer(t, p, answer, lines[0])
	}
}

func failTrailer(t *conform.ServerT, p *conform.Peer, answer, next string) {
	t.FailBecause("a second line follows the answer: a client takes it for the answer to its next command", conform.ExtraLine,
		"only "+conform.Quote(answer+"\n"), "after it, %s got %s", p.Who, conform.Quote(next+"\n"))
}
