package screen

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"parley/client"
	"parley/internal/chat"
	"parley/internal/chat/uplink"
	"parley/internal/errno"
	"parley/internal/explain"
	"parley/internal/rules"
	"parley/proto"
)

const (
	wireBytes    = 4 << 20 // of the lines in each list
	lineBytes    = 300     // of a wireLine without its text
	summaryBytes = 400     // of a line or its meaning, unless the user asks for more
)

// wire is the lines of all connections. It also records while it is closed.
type wire struct {
	pane
	open, detailed, noPolls bool

	explainer *explain.Conversation
	segments  int // of this connection
	// With two lists, no frame has to skip hours of hidden polls.
	all, withoutPolls chat.Scrollback[*wireLine]
}

type wireLine struct {
	explain.Event
	segment       int    // the number of the one in which the line ends
	text, meaning string // empty until the line is visible
}

func (l *wireLine) Size() int { return lineBytes + len(l.Line) + 8*len(l.Cuts) }

func (w *wire) lines() *chat.Scrollback[*wireLine] {
	if w.noPolls {
		return &w.withoutPolls
	}
	return &w.all
}

func (w *wire) togglePolls() { w.noPolls, w.held = !w.noPolls, false }

func (w *wire) handle(event uplink.Event) {
	switch e := event.(type) {
	case uplink.Status:
		if e.State == uplink.Connecting {
			w.explainer, w.segments = explain.New(explain.Options{Protocol: explain.Chat}), 0
		}
	case client.Segment:
		w.segments++
		w.record(w.explainer.Receive(e.At, e.From, e.Bytes))
		if reset := errno.IsReset(e.Err); reset || errors.Is(e.Err, io.EOF) {
			w.record(w.explainer.End(e.At, e.From, reset))
		}
	}
}

func (w *wire) record(events []explain.Event) {
	add := func(list *chat.Scrollback[*wireLine], line *wireLine) {
		for list.Append(line); list.Size() > wireBytes; {
			list.Shift()
		}
	}
	for _, e := range events {
		line := &wireLine{Event: e, segment: w.segments}
		add(&w.all, line)
		if !uplink.IsPoll(e.Line) {
			add(&w.withoutPolls, line)
		}
	}
}

// wireRows draws a line with its direction, time and segment, and its meaning below.
func (m *model) wireRows(i int) []string {
	l, width := m.wire.lines().At(i), m.wireWidth
	if l.meaning == "" {
		l.text, l.meaning = chat.Clip(l.Visible(), summaryBytes), chat.Clip(l.Explanation(), summaryBytes)
	}
	arrow := m.accent.of("→ ")
	if l.From == proto.Server {
		arrow = m.good.of("← ")
	}
	detailed, text := m.mode == inspecting && m.wire.detailed && i == m.wire.cursor, l.text
	if detailed {
		text = l.Visible()
	}
	rows := m.hang(arrow, text, normal, 2, width)
	m.highlight(inspecting, i, rows, width)
	when := fmt.Sprintf("%s #%d ", l.At.Format("15:04:05.000"), l.segment)
	if detailed {
		rows = append(rows, m.hang("  ", when+l.meaning, m.quiet, 2, width)...)
	} else {
		rows = append(rows, "  "+m.quiet.of(when+m.clean(l.meaning)))
	}
	for _, f := range l.Findings {
		rows = append(rows, m.hang(m.bad.of("  ! "), fmt.Sprintf("%s: %s (%s)", f.By, f.Text, f.Rule), m.bad, 4, width)...)
	}
	if detailed {
		rows = append(rows, m.details(l)...)
	}
	return rows
}

// details draws the size of a line, and the rules about it.
func (m *model) details(l *wireLine) []string {
	size := chat.Count(len(l.Line), "byte") + " in " + chat.Count(len(l.Cuts)+1, "segment")
	rows := m.hang("  ", size+chat.If(l.Answers != "", "; answers "+l.Answers), m.quiet, 2, m.wireWidth)
	_, about := l.Meaning()
	for id := range strings.SplitSeq(about, ",") {
		if rule, ok := rules.For(true, 0).Rule(proto.Rule(strings.TrimSpace(id))); ok {
			text := strings.NewReplacer("*", "", "`", "").Replace(rule.Text)
			rows = append(rows, m.hang("  "+m.accent.of(string(rule.ID))+" ", text, normal, 2, m.wireWidth)...)
		}
	}
	return append(rows, "")
}
