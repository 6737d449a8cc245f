package screen

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"parley/internal/chat"
	"parley/internal/chat/uplink"
)

// popup draws the rows that cover the lower end of the body.
func (m *model) popup() []string {
	switch input := m.tab().input.text(); {
	case m.mode == choosing:
		return m.paletteRows(m.palette.query.text())
	case m.mode == typing && chat.IsCommand(input):
		return m.paletteRows(input)
	case m.mode == confirming:
		question := fmt.Sprintf("Send %s to %s?", chat.Count(len(m.pasted), "line"), m.clean(m.Current.Title()))
		rows := []string{m.rule(m.accent.of(question), "", m.width)}
		for _, line := range m.pasted[:min(len(m.pasted), pasteLines+1)] {
			rows = append(rows, "  "+m.clean(line))
		}
		return rows
	}
	return nil
}

// hintRow draws the line above the input: the most urgent news, and the keys that fit into
// the rest.
func (m *model) hintRow() string {
	news, keys := m.hints()
	news = cmp.Or(m.notice, m.accent.of(news))
	shown := ""
	for _, hint := range keys {
		key, effect := chat.Split(hint)
		if more := shown + chat.If(shown != "", "  ") + key + " " + m.quiet.of(effect); m.StringWidth(news+more)+6 <= m.width {
			shown = more
		}
	}
	return m.rule(news, shown, m.width)
}

func (m *model) hints() (news string, keys []string) {
	switch {
	case m.mode == choosing:
		return "", []string{"Enter runs", "Esc closes", "↑↓ choose"}
	case m.mode == confirming:
		return "", []string{"Enter sends", "Esc cancels"}
	case m.mode == copying:
		return "", []string{"y copies", "v range", "Esc returns", "↑↓ move"}
	case m.mode == inspecting:
		return "", []string{"Esc returns", "y copies", "p polls", "Enter more or less", "↑↓ move", "v range"}
	case m.Paste != nil:
		cells := m.width / 3
		done := cells * m.Paste.Sent / len(m.Paste.Lines)
		bar := strings.Repeat("█", done) + strings.Repeat("░", cells-done)
		return fmt.Sprintf("%s %d/%d", bar, m.Paste.Sent, len(m.Paste.Lines)), []string{"Esc stops"}
	case m.chatWidth == 0:
		return "", []string{"Enter explains", "F2 chat"}
	case m.tab().held && m.Current.Unread > 0:
		return fmt.Sprintf("↓ %d new below", m.Current.Unread), []string{"Esc to the end", "Ctrl+T first unread"}
	case m.Current.Partner == chat.Results:
		return "", []string{"Esc closes"}
	case m.tab().held:
		return "↓ more below", []string{"Esc to the end"}
	}
	return "", m.usefulKeys()
}

func (m *model) usefulKeys() (keys []string) {
	if m.Failed() != nil {
		keys = append(keys, "Ctrl+R sends again")
	}
	if m.nextUnread() != nil {
		keys = append(keys, "Ctrl+G next unread")
	} else if len(m.Conversations) > 1 {
		keys = append(keys, "Ctrl+N next")
	}
	if t := m.tab(); t.mark.stage != absent && t.mark.at < t.start().item {
		keys = append(keys, "Ctrl+T first unread")
	}
	if m.wire.open {
		keys = append(keys, "Enter explains")
	}
	return append(keys, "? commands", "F2 wire")
}

// inputRow draws the input. Its prompt says who gets the text.
func (m *model) inputRow() (row string, cursor int) {
	prompt, input := m.clean(chat.Clip(m.Current.Title(), sideWidth)), &m.tab().input
	if m.mode == choosing {
		prompt, input = "find a command", &m.palette.query
	}
	prompt = m.accent.of(prompt + " › ")
	row, cursor = input.view(m.ruler, m.width-m.StringWidth(prompt))
	return prompt + row, m.StringWidth(prompt) + cursor
}

func (m *model) statusRow() string {
	s := m.Status
	address := m.clean(s.Address)
	switch {
	case s.State == uplink.Online:
		who := chat.If(s.Name != "", m.clean(s.Name)+"@") + address + chat.If(m.opts.Uplink.Client.TLS != nil, " · TLS")
		left := m.good.of("● ") + m.accent.of(chat.If(s.Sync, "sync ")) + m.quiet.of(who+chat.If(s.Name == "", " · not logged in"))
		return m.spread(left, m.quiet.of(fmt.Sprintf(" %.1f ms", s.RoundTrip.Seconds()*1000)), m.width)
	case s.State == uplink.Connecting && m.Trouble != "":
		return m.bad.of("○ reconnecting: " + m.clean(m.Trouble))
	case s.State == uplink.Connecting:
		return m.quiet.of("○ connecting to " + address)
	case s.State == uplink.Waiting:
		seconds := max(math.Ceil(time.Until(s.Retry).Seconds()), 1)
		return m.bad.of(fmt.Sprintf("○ reconnecting in %.0f s: %s", seconds, m.clean(s.Err.Error())))
	case s.Err != nil:
		return m.bad.of("○ offline: " + m.clean(s.Err.Error()))
	}
	return m.quiet.of("○ offline; /connect connects")
}
