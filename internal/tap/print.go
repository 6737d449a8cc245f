package tap

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"parley/internal/explain"
	"parley/internal/pcapng"
	"parley/proto"
)

// Show selects what a [Printer] prints.
type Show struct {
	Raw      bool // no explanations
	JSON     bool // one object for each event
	Quiet    bool // only findings
	Handout  bool // see [explain.Options]
	Protocol explain.Protocol
	Colour   bool     // for a terminal
	Only     string   // the number of a connection, or a name
	Hide     []string // commands that are not shown, nor their answers
	NoRoutes bool     // addresses are not shown
	All      bool     // waits for a slow output; without it, lines are left out and counted
}

// Printer prints the lines of connections with their explanations.
type Printer struct {
	show  Show
	lines chan string
	done  chan error   // gets the first error of the output, or nil
	bytes atomic.Int64 // in lines

	mu      sync.Mutex // guards the fields below
	dropped int
	last    time.Time // of the latest line, whichever connection it was on
}

// Limits of the lines that wait for the output.
const (
	linesAhead = 10_000
	bytesAhead = 4 << 20
)

// NewPrinter returns a Printer for out. Call [Printer.Close] at the end.
func NewPrinter(out io.Writer, show Show) *Printer {
	p := &Printer{show: show, lines: make(chan string, linesAhead), done: make(chan error, 1)}
	if show.All {
		p.lines = make(chan string) // a capture can wait
	}
	go func() {
		var first error
		for line := range p.lines {
			_, err := io.WriteString(out, p.gap()+line)
			first = cmp.Or(first, err)
			p.bytes.Add(-int64(len(line)))
		}
		_, err := io.WriteString(out, p.gap())
		p.done <- cmp.Or(first, err)
	}()
	return p
}

// Close prints the lines that still wait, for at most patience unless it prints all.
// If it gets to the end, it returns the first error of the output.
func (p *Printer) Close(patience time.Duration) error {
	close(p.lines)
	var late <-chan time.Time
	if !p.show.All {
		late = time.After(patience)
	}
	select {
	case err := <-p.done:
		return err
	case <-late:
		return nil
	}
}

// gap says how many lines were left out since the last call.
func (p *Printer) gap() string {
	p.mu.Lock()
	n := p.dropped
	p.dropped = 0
	p.mu.Unlock()
	switch {
	case n == 0:
		return ""
	case p.show.JSON:
		return fmt.Sprintf("{\"left_out\":%d}\n", n)
	}
	return fmt.Sprintf("(%d lines were left out: the output was too slow)\n", n)
}

// isFull counts a line as left out if the output is too slow, so that nobody writes it.
func (p *Printer) isFull() bool {
	full := !p.show.All && (len(p.lines) == cap(p.lines) || p.bytes.Load() > bytesAhead)
	if full {
		p.mu.Lock()
		p.dropped++
		p.mu.Unlock()
	}
	return full
}

func (p *Printer) put(line string) {
	p.bytes.Add(int64(len(line)))
	if p.show.All {
		p.lines <- line
		return
	}
	select {
	case p.lines <- line:
	default:
		p.bytes.Add(-int64(len(line)))
		p.mu.Lock()
		p.dropped++
		p.mu.Unlock()
	}
}

// Watch prints a connection.
func (p *Printer) Watch(number int, at time.Time, route pcapng.Route) pcapng.Conversation {
	w := &printed{printer: p, number: number, lines: explain.New(explain.Options{Handout: p.show.Handout, Protocol: p.show.Protocol})}
	if !p.show.JSON && !p.show.Quiet && !p.show.NoRoutes && w.isChosen("") {
		p.put(fmt.Sprintf("%s %s connects to %s, %s\n", w.label(""), route.Client, route.Server, at.Format("15:04:05.000")))
	}
	return w
}

// printed is a connection that a Printer prints.
type printed struct {
	printer *Printer
	number  int
	lines   *explain.Conversation
}

func (w *printed) Send(at time.Time, from proto.Side, b []byte) {
	for _, e := range w.lines.Receive(at, from, b) {
		w.event(e)
	}
}

func (w *printed) End(at time.Time, from proto.Side, reset bool) {
	for _, e := range w.lines.End(at, from, reset) {
		w.event(e)
	}
}

func (w *printed) Lose(at time.Time, from proto.Side, n int) {
	w.event(w.lines.Lose(at, from, n))
}

// isChosen reports whether Only selects the connection, whose user has this name.
func (w *printed) isChosen(name string) bool {
	only := w.printer.show.Only
	return only == "" || only == strconv.Itoa(w.number) || only == name
}

func (w *printed) event(e explain.Event) {
	show := &w.printer.show
	verb := e.Answers
	if e.From == proto.Client {
		verb = string(e.Line)
	}
	word := proto.ParseCommand([]byte(verb)).Verb.String()
	if !w.isChosen(e.State.Name) || slices.Contains(show.Hide, word) || show.Quiet && len(e.Findings) == 0 && e.Lost == 0 {
		return
	}
	if w.printer.isFull() {
		return
	}
	if show.JSON {
		w.printer.put(asJSON(w.number, e))
		return
	}
	w.printer.put(w.text(e))
}

// The columns of a line, in characters.
const (
	nameWidth = 10
	lineWidth = 44
)

// text writes an event for people.
func (w *printed) text(e explain.Event) string {
	p := w.printer
	p.mu.Lock()
	since := e.At.Sub(p.last)
	if p.last.IsZero() {
		since = 0
	}
	p.last = e.At
	p.mu.Unlock()

	arrow := "→"
	if e.From == proto.Server {
		arrow = "←"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s %+9.3f %s %s", w.label(e.State.Name), since.Seconds(), arrow, w.pad(e.Visible()))
	if !p.show.Raw {
		b.WriteString("  " + w.colour(faint, e.Explanation()))
	}
	b.WriteByte('\n')
	for _, f := range e.Findings {
		b.WriteString(w.colour(red, fmt.Sprintf("%*s! %s: %s (%s)", nameWidth+5, "", f.By, f.Text, f.Rule)) + "\n")
	}
	return b.String()
}

func (w *printed) pad(line string) string {
	if w.printer.show.Raw {
		return line
	}
	return line + strings.Repeat(" ", max(0, lineWidth-len([]rune(line))))
}

// label names a connection: its number, and the user's name after a login.
func (w *printed) label(name string) string {
	return w.colour(colours[w.number%len(colours)], fmt.Sprintf("#%-3d %-*s", w.number, nameWidth, proto.Visible(name)))
}

// Colours of a terminal, readable on dark and light backgrounds.
const (
	faint = "2"
	red   = "31"
)

var colours = []string{"36", "32", "35", "33", "34"}

func (w *printed) colour(code, text string) string {
	if !w.printer.show.Colour {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// asJSON writes an event as an object on one line.
func asJSON(number int, e explain.Event) string {
	type finding struct {
		By   string     `json:"by"`
		Rule proto.Rule `json:"rule"`
		Text string     `json:"text"`
	}
	findings := make([]finding, 0, len(e.Findings))
	for _, f := range e.Findings {
		findings = append(findings, finding{f.By.String(), f.Rule, f.Text})
	}
	means, about := e.Meaning()
	line, _ := json.Marshal(struct { // strings and numbers can be encoded
		Connection int       `json:"connection"`
		Time       time.Time `json:"time"`
		From       string    `json:"from"`
		Line       string    `json:"line"`
		Lost       int       `json:"lost,omitempty"`
		Segments   []int     `json:"segments,omitempty"`
		Means      string    `json:"means"`
		Rules      string    `json:"rules,omitempty"`
		Answers    string    `json:"answers,omitempty"`
		Took       float64   `json:"took_ms,omitempty"`
		Name       string    `json:"name,omitempty"`
		Sync       bool      `json:"sync"`
		Pending    int       `json:"pending"`
		Findings   []finding `json:"findings"`
	}{
		number, e.At, e.From.String(), proto.Visible(e.Line), e.Lost, e.Cuts, proto.Visible(means), about, proto.Visible(e.Answers),
		float64(e.Took.Microseconds()) / 1000, proto.Visible(e.State.Name), e.State.Sync, e.State.Pending, findings,
	})
	return string(line) + "\n"
}
