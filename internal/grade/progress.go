package grade

import (
	"slices"
	"sync"
)

// Progress says how far a run is.
type Progress struct {
	Programs, Graded int
	Running          []string // which programs, the one that began first at the front
	News             string   // the latest grade, or a delay; empty if a program has just started
}

// tracker follows the programs of a run.
type tracker struct {
	report func(Progress) // may be nil

	mu    sync.Mutex // also held during report
	state Progress
}

func (t *tracker) begin(program string) {
	t.change(func(p *Progress) { p.Running, p.News = append(p.Running, program), "" })
}

func (t *tracker) end(program string, g *Grade) {
	t.change(func(p *Progress) {
		p.Running = slices.DeleteFunc(p.Running, func(name string) bool { return name == program })
		p.Graded++
		p.News = program + ": " + g.String()
	})
}

func (t *tracker) change(how func(*Progress)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	how(&t.state)
	if t.report != nil {
		t.report(t.state)
	}
}
