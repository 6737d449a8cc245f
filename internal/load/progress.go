package load

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
)

// progress shows the state of a run.
type progress struct {
	to    io.Writer
	quit  chan struct{}
	ended chan struct{}
}

// clearLine clears the current line of a terminal.
const clearLine = "\r\x1b[K"

func (r *run) showProgress() *progress {
	p := &progress{to: r.opts.Progress, quit: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		defer close(p.ended)
		if p.to != nil {
			p.show(r, time.Now())
		}
	}()
	return p
}

func (p *progress) stop() {
	close(p.quit)
	<-p.ended
}

// show draws until the run ends, and then clears the line.
func (p *progress) show(r *run, began time.Time) {
	period, before, after := 200*time.Millisecond, clearLine, ""
	if r.opts.Plain {
		period, before, after = 10*time.Second, "", "\n"
	}
	tick := time.NewTicker(period)
	defer tick.Stop()
	for {
		select {
		case <-p.quit:
			_, _ = io.WriteString(p.to, before) // nobody sees the progress if the terminal fails
			return
		case <-tick.C:
			_, _ = io.WriteString(p.to, before+r.progressLine(time.Since(began))+after)
		}
	}
}

// progressLine describes the state of a run. Without a ramp, the time to connect is
// unknown, so the bar may be full before the run ends.
func (r *run) progressLine(elapsed time.Duration) string {
	in := humanize.Comma(r.entered.Load())
	if r.opts.Scenario != Connect {
		in += " of " + humanize.Comma(int64(r.opts.Clients))
	}
	whole := r.opts.Ramp + r.opts.Duration
	delivered, answers := soFar(r.tallies)
	return fmt.Sprintf("%s %s: %s logged in, %s lines received", bar(float64(elapsed)/float64(whole)), r.opts.Scenario, in, humanize.Comma(delivered+answers))
}

const barWidth = 30

func bar(part float64) string {
	full := int(min(max(part, 0), 1) * barWidth)
	return "[" + strings.Repeat("█", full) + strings.Repeat("·", barWidth-full) + "]"
}
