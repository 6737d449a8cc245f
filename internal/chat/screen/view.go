package screen

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	tea "charm.land/bubbletea/v2"

	"parley/internal/chat"
)

// Widths in cells.
const (
	listFrom   = 70  // a terminal this wide has the side list
	besideFrom = 100 // and this wide, the wire or the people next to the chat
	allFrom    = 120 // and this wide, the side list next to the wire
	alignFrom  = 50  // a conversation this wide has a column for names
	sideWidth  = 16
	nameWidth  = 8
	timeWidth  = len("15:04 ")
	gutter     = 3
)

// layout is the sizes of the parts of the screen. A hidden part has the width 0.
type layout struct {
	width, bodyHeight, paneHeight                int
	listWidth, chatWidth, peopleWidth, wireWidth int
}

func (m *model) arrange() {
	columns := m.size.Width
	// Terminals disagree about the last column. Titles, hints, input and status take 4 rows.
	l := layout{width: max(columns-1, 1), bodyHeight: max(m.size.Height-4, 1)}
	l.chatWidth = l.width
	take := func(width int) int {
		l.chatWidth -= width + gutter
		return width
	}
	if !m.bare && (columns >= allFrom || columns >= listFrom && !m.wire.open) {
		l.listWidth = take(sideWidth)
	}
	switch {
	case m.wire.open && columns < besideFrom:
		l.wireWidth, l.chatWidth = l.width, 0
	case m.wire.open:
		l.wireWidth = take(l.chatWidth / 2)
	case !m.bare && columns >= besideFrom:
		l.peopleWidth = take(sideWidth)
	}
	m.layout = l
	m.paneHeight = max(l.bodyHeight-m.hintsHeight(), 1) // the hints for a command must cover no messages
	m.wire.height = m.paneHeight
}

// View implements [tea.Model].
func (m *model) View() tea.View {
	v := tea.View{AltScreen: true, ReportFocus: true}
	if m.opts.Mouse {
		v.MouseMode = tea.MouseModeCellMotion
	}
	if m.opts.Title {
		v.WindowTitle = m.windowTitle()
	}
	if m.size.Height == 0 {
		return v
	}
	input, cursor := m.inputRow()
	rows, popup := m.body(), m.popup()
	rows = rows[:max(len(rows)-len(popup), 0)]
	for _, row := range append(popup, m.hintRow(), input, m.statusRow()) {
		rows = append(rows, m.fit(row, m.width))
	}
	for i, row := range rows {
		rows[i] = m.anchored(row)
	}
	v.Content = strings.Join(rows[max(len(rows)-m.size.Height, 0):], "\n")
	if m.mode == typing || m.mode == choosing {
		v.Cursor = tea.NewCursor(min(cursor, m.width-1), max(m.size.Height-2, 0))
	}
	return v
}

func (m *model) windowTitle() string {
	unread := 0
	for _, conv := range m.Conversations {
		unread += conv.Unread
	}
	return chat.If(unread > 0, fmt.Sprintf("(%d) ", unread)) + "parley"
}

// body draws the columns next to each other, each below its title.
func (m *model) body() []string {
	rows := make([]string, 1+m.bodyHeight)
	var corner, border string
	add := func(width int, draw func() (title string, content []string)) {
		if width == 0 {
			return
		}
		title, content := draw()
		rows[0] += corner + m.rule(title, "", width)
		for i, row := range append(content, make([]string, m.bodyHeight)...)[:m.bodyHeight] {
			rows[1+i] += border + m.fit(row, width)
		}
		corner, border = m.quiet.of("─┬─"), m.quiet.of(" │ ")
	}
	add(m.listWidth, m.listColumn)
	add(m.chatWidth, m.chatColumn)
	add(m.peopleWidth, m.peopleColumn)
	add(m.wireWidth, m.wireColumn)
	return rows
}

// rule draws a horizontal line with a styled label at each end. The right one gives way.
func (m *model) rule(left, right string, width int) string {
	dash := m.quiet.of("─")
	left, right = chat.If(left != "", dash+" "+left+" "), chat.If(right != "", " "+right+" "+dash)
	if m.StringWidth(left+right) > width {
		right = ""
	}
	return m.fit(left+m.quiet.of(strings.Repeat("─", max(width-m.StringWidth(left+right), 0)))+right, width)
}

// listed returns the conversations that fit into the side list, with the current one.
func (m *model) listed() []*chat.Conversation {
	first := max(slices.Index(m.Conversations, m.Current)-m.bodyHeight+1, 0)
	return m.Conversations[first:min(first+m.bodyHeight, len(m.Conversations))]
}

func (m *model) listColumn() (title string, rows []string) {
	for _, conv := range m.listed() {
		name := "  " + m.clean(conv.Title())
		if conv == m.Current {
			name = m.accent.of("▸" + name[1:])
		}
		rows = append(rows, m.spread(name, m.badge(conv), sideWidth))
	}
	if m.peopleWidth == 0 && len(m.Status.Users) > 0 {
		title, people := m.peopleColumn()
		rows = append(append(rows, "", m.rule(title, "", sideWidth)), people...)
	}
	return m.quiet.of("parley"), rows
}

func (m *model) badge(conv *chat.Conversation) string {
	return m.accent.of(chat.If(conv.Unread > 0, fmt.Sprintf(" (%d)", conv.Unread)))
}

func (m *model) peopleColumn() (title string, rows []string) {
	users := m.Status.Users
	for _, name := range users[:min(len(users), m.bodyHeight)] {
		rows = append(rows, "  "+m.name(name))
	}
	return m.quiet.of(chat.If(len(users) > 0, fmt.Sprintf("%d online", len(users)))), rows
}

func (m *model) name(name string) string {
	if name == m.Status.Name {
		return bold.of(m.clean(name))
	}
	return m.person(name).of(m.clean(name))
}

func (m *model) chatColumn() (title string, rows []string) {
	title = bold.of(m.clean(m.Current.Title()))
	if partner := m.Current.Partner; partner != chat.Everyone && partner != chat.Results {
		title += m.quiet.of(" private")
	}
	rows, _ = m.tab().visible()
	return title + m.unreadElsewhere(), rows
}

func (m *model) wireColumn() (title string, rows []string) {
	rows, _ = m.wire.visible()
	title = bold.of("wire") + m.quiet.of(chat.If(m.wire.noPolls, " without polls"))
	return title + chat.If(m.chatWidth == 0, m.unreadElsewhere()), rows
}

// unreadElsewhere names the unread conversations that no other part of the screen shows.
func (m *model) unreadElsewhere() string {
	var b strings.Builder
	listed := m.listed()
	for _, conv := range m.Conversations {
		shown := m.listWidth > 0 && slices.Contains(listed, conv) || m.chatWidth > 0 && conv == m.Current
		if conv.Unread > 0 && !shown {
			b.WriteString(m.quiet.of(" · ") + m.clean(conv.Title()) + m.badge(conv))
		}
	}
	return b.String()
}

// entryRows draws an entry of the current conversation, below the lines that divide it from
// the previous one.
func (m *model) entryRows(i int) (rows []string) {
	const day = "Monday, 2 January 2006"
	e := m.Current.At(i)
	if first, _ := m.Current.Span(); i == first || !sameDay(m.Current.At(i-1), e) {
		date := e.At.Format(day)
		rows = append(rows, spaces((m.chatWidth-len(date))/2)+m.quiet.of(date))
	}
	if k := m.tab().mark; k.stage != absent && k.at == i {
		rows = append(rows, m.accent.of(strings.Repeat("─", max(m.chatWidth-6, 0))+" new ─"))
	}
	own := slices.Clone(m.cachedMessage(e))
	m.highlight(copying, i, own, m.chatWidth)
	return append(rows, own...)
}

func sameDay(a, b *chat.Entry) bool {
	return a.At.YearDay() == b.At.YearDay() && a.At.Year() == b.At.Year()
}

// drawing is everything that the rows of an entry depend on, except the terminal.
type drawing struct {
	entry         chat.Entry
	user, partner string
	width         int
}

// cachedMessage draws an entry once for many frames. A long text of blanks or invisible
// characters needs only a row or two, so a megabyte of them can be in view.
func (m *model) cachedMessage(e *chat.Entry) []string {
	key := drawing{*e, m.Status.Name, m.Current.Partner, m.chatWidth}
	if m.drawn == nil || len(m.drawn) > 8*m.size.Height { // a scroll needs three pages: old, new and last
		m.drawn = make(map[drawing][]string)
	}
	if m.drawn[key] == nil {
		m.drawn[key] = m.message(e)
	}
	return m.drawn[key]
}

func (m *model) message(e *chat.Entry) []string {
	clock, who, look := m.quiet.of(e.At.Format("15:04 ")), m.name(e.Sender), normal
	if e.Partner != "" && e.Partner != m.Current.Partner {
		who += " (private)"
	}
	who += m.quiet.of(":")
	switch {
	case e.Kind == chat.Note:
		who, look = m.quiet.of("*"), m.quiet
	case e.Kind == chat.Problem:
		who, look = m.bad.of("!"), m.bad
	case e.Pending:
		clock, look = m.quiet.of("    … "), m.quiet
	case e.Kind != chat.Own && mentions(e.Text, m.Status.Name):
		clock, look = m.accent.of(e.At.Format("15:04 ")), bold
	}
	indent := timeWidth + 2
	if m.chatWidth >= alignFrom {
		who, indent = spaces(nameWidth+1-m.StringWidth(who))+who, indent+nameWidth
	}
	rows := m.hang(clock+who+" ", e.Text, look, indent, m.chatWidth)
	if e.Failure != "" {
		rows = append(rows, m.hang(spaces(indent-2)+m.bad.of("✗ "), e.Failure, m.bad, indent, m.chatWidth)...)
	}
	return rows
}

func mentions(text, name string) bool {
	between := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	return name != "" && strings.Contains(text, name) && slices.Contains(strings.FieldsFunc(text, between), name)
}
