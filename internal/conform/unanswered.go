package conform

import (
	"cmp"
	"slices"
	"strings"
)

// question is a line that a peer has sent and whose answer it has not taken yet.
type question struct {
	command string // its first word
	missing string // the answer to take, because the server sends none; see [Habit]
	probe   bool   // sent only to see whether the server has handled the line before
}

// asks records the lines that p has sent. Only a server that leaves some of them unanswered,
// or adds lines to some answers, needs that.
func (p *Peer) asks(data string) {
	if !slices.ContainsFunc(p.t.habits, func(o Overlooked) bool { return o.Habit.Unanswered != nil || o.Habit.Trailer != nil }) {
		return
	}
	p.unfinished += data
	for line, rest, ok := strings.Cut(p.unfinished, "\n"); ok; line, rest, ok = strings.Cut(rest, "\n") {
		var q question
		q.command, _, _ = strings.Cut(strings.TrimSpace(line), " ")
		for _, o := range p.t.habits {
			if o.Habit.Unanswered != nil {
				q.missing = cmp.Or(q.missing, o.Habit.Unanswered(line))
			}
		}
		p.questions, p.unfinished = append(p.questions, q), rest
	}
}

// nextMissing returns the next answer if the server never sends it. If p has sent nothing
// since, it first asks something else: a check relies on the effect of an answered command.
func (p *Peer) nextMissing() (answer string, ok bool) {
	if len(p.questions) == 0 || p.questions[0].missing == "" {
		return "", false
	}
	if len(p.questions) == 1 && p.unfinished == "" && p.tryWrite(p.fence.Command+"\n") == nil {
		p.questions[1].probe = true
	}
	if len(p.questions) > 1 && p.questions[1].probe {
		return "", false // until the answer to the probe comes
	}
	answer = p.questions[0].missing
	p.questions = p.questions[1:]
	return answer, true
}

// assign finds the question that a line answers. If that is a probe, the line replaces the
// missing answer before it, or is dropped if there was an answer after all. So is a trailer.
func (p *Peer) assign(line string) (answer string, counts bool) {
	if p.t.isMessage(line) {
		return line, true
	}
	if len(p.trailer) > 0 && p.trailer[0].Is(line) {
		p.trailer = p.trailer[1:]
		return "", false
	}
	if p.trailer = nil; len(p.questions) == 0 {
		return line, true
	}
	q := p.questions[0]
	p.questions = p.questions[1:]
	for _, o := range p.t.habits {
		if o.Habit.Trailer != nil && p.trailer == nil {
			p.trailer = o.Habit.Trailer(q.command, line)
		}
	}
	if q.missing != "" && p.fence.Is(line) {
		p.questions = p.questions[1:]
		return q.missing, true
	}
	return line, !q.probe
}
