package screen

import (
	"math"
	"strings"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"

	"parley/internal/chat"
)

// beginSelection selects the lowest visible item of the conversation or the wire.
func (m *model) beginSelection(in mode) {
	p := &m.tab().pane
	if in == inspecting {
		p = &m.wire.pane
	}
	_, next := p.visible()
	m.mode, p.ranging = in, false
	p.point(next - 1)
}

func (m *model) selectWith(key string) tea.Cmd {
	switch p, onWire := m.focused(), m.mode == inspecting; {
	case key == "up", key == "k":
		p.point(p.cursor - 1)
	case key == "down", key == "j":
		p.point(p.cursor + 1)
	case key == "pgup":
		m.leaf(p, -m.page())
	case key == "pgdown":
		m.leaf(p, m.page())
	case key == "home", key == "g":
		p.point(math.MinInt)
	case key == "end", key == "G":
		p.point(math.MaxInt)
	case key == "v", key == "space":
		p.ranging, p.anchor = !p.ranging, p.cursor
	case key == "p" && onWire:
		m.wire.togglePolls()
		m.beginSelection(inspecting)
	case key == "enter" && onWire:
		m.wire.detailed = !m.wire.detailed
		p.point(p.cursor)
	case key == "y", key == "enter":
		return m.copy()
	// Or a y in "/msg bob ..." would end the selection, and the rest go to everyone. Alt may be Esc: see hasEsc.
	case key == "/", key == "alt+/":
		m.resume()
		m.replaceInput("/") // behind a draft, it would be no command
	case key == "?", key == "alt+?", key == "f1":
		m.resume()
		m.mode, m.palette = choosing, palette{}
	}
	return nil
}

// leaf turns a page. The cursor follows, unless the user reads a long explanation.
func (m *model) leaf(p *pane, rows int) {
	m.scroll(p, rows)
	if !m.wire.detailed {
		p.point(p.start().item)
	}
}

// copy puts the selection into the clipboard (OSC 52). One message is only its text.
func (m *model) copy() tea.Cmd {
	var lines []string
	from, to := m.focused().selection()
	for i := from; i < to; i++ {
		switch {
		case m.mode == inspecting:
			lines = append(lines, chat.Clean(strings.TrimSuffix(string(m.wire.lines().At(i).Line), "\n")))
		case to-from == 1:
			lines = append(lines, chat.Clean(m.Current.At(i).Text))
		default:
			lines = append(lines, m.Current.At(i).String())
		}
	}
	if m.mode == copying {
		m.resume()
	}
	m.notice = m.good.of("copied " + chat.Count(len(lines), "line"))
	return tea.SetClipboard(strings.Join(lines, "\n"))
}

// highlight marks the rows of an item if it is selected in this mode.
func (m *model) highlight(in mode, item int, rows []string, width int) {
	if m.mode != in {
		return
	}
	if from, to := m.focused().selection(); from <= item && item < to {
		for i, row := range rows {
			rows[i] = selected.of(ansi.Strip(m.fit(row, width)))
		}
	}
}
