package screen

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"

	"parley/internal/chat"
)

const (
	paletteHeight = 12
	usageWidth    = 23
)

// palette is a search among the possible commands.
type palette struct {
	query  editor
	chosen int // counts around the matches, whose number can change at any time
}

func (p *palette) index(matches int) int { return (p.chosen%matches + matches) % matches }

// matches returns the possible commands that fit a query, first those that begin with it.
// The words after the name of a command are its arguments.
func (m *model) matches(query string) (found []chat.Command, args string) {
	query = strings.TrimPrefix(query, "/")
	name, args := chat.Split(query)
	query = strings.ToLower(strings.TrimSpace(query))
	var described []chat.Command
	for _, cmd := range m.Possible() {
		lacks := func(word string) bool { return !strings.Contains(cmd.Name+" "+cmd.Help, word) }
		switch {
		case cmd.Name == name && cmd.Args != "":
			return []chat.Command{cmd}, args
		case strings.HasPrefix(cmd.Name, query):
			found = append(found, cmd)
		case m.mode == choosing && !slices.ContainsFunc(strings.Fields(query), lacks):
			described = append(described, cmd)
		}
	}
	return append(found, described...), ""
}

func (m *model) choose(key tea.KeyPressMsg) {
	p := &m.palette
	query := p.query.text()
	switch name := key.String(); {
	case name == "up", name == "shift+tab":
		p.chosen--
	case name == "down", name == "tab":
		p.chosen++
	case name == "enter":
		found, args := m.matches(query)
		if len(found) == 0 { // as a draft, it could go to everyone
			m.notice = m.bad.of("no such command; Home and ? make it a message")
			return
		}
		m.resume()
		m.invoke(found[p.index(len(found))], args)
	case name == "?" && p.query.left == "": // a message that begins with a question mark
		m.resume()
		m.tab().input.insert("?" + query)
	case name == "alt+/", name == "alt+?", name == "alt+f1": // Esc and a new command, joined by tmux
		*p = palette{}
		p.query.set("/")
	case name == "/" && query == "/": // the case above has typed it already
	case name == "backspace" && query == "":
		m.resume()
	default:
		p.query.press(key)
		p.chosen = 0
	}
}

// paletteRows lists the commands that fit a query. The line that one would send is above them.
func (m *model) paletteRows(query string) []string {
	found, args := m.matches(query)
	if len(found) == 0 {
		return nil
	}
	chosen, title := 0, ""
	if m.mode == choosing {
		chosen = m.palette.index(len(found))
	}
	if line := found[chosen].Line(args); line != "" {
		title = m.quiet.of("sends ") + m.clean(line) + "⏎"
	}
	height := m.listedOf(len(found))
	rows := []string{m.rule(title, m.quiet.of(chat.If(height < len(found), chat.Count(len(found), "command"))), m.width)}
	first := max(chosen-height+1, 0)
	for i, cmd := range found[first : first+height] {
		usage, key := fmt.Sprintf(" %-*s ", min(usageWidth, m.width/3), cmd.Usage()), chat.If(cmd.Key != "", " "+cmd.Key+" ")
		if width := min(m.width, listFrom); m.mode == choosing && first+i == chosen {
			rows = append(rows, selected.of(ansi.Strip(m.spread(usage+cmd.Help, key, width))))
		} else {
			rows = append(rows, m.spread(m.accent.of(usage)+cmd.Help, m.quiet.of(key), width))
		}
	}
	return rows
}

// listedOf returns how many of n commands fit into the palette.
func (m *model) listedOf(n int) int { return max(min(n, paletteHeight, m.bodyHeight-1), 1) }

// hintsHeight counts the rows of the hints for a typed command. To draw them takes too long for each key.
func (m *model) hintsHeight() int {
	const enough = 100 // bytes that decide which commands match
	if input := chat.Clip(m.tab().input.text(), enough); m.mode == typing && chat.IsCommand(input) {
		if found, _ := m.matches(input); len(found) > 0 {
			return 1 + m.listedOf(len(found))
		}
	}
	return 0
}
