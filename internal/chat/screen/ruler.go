package screen

import (
	"cmp"
	"strings"
	"unicode"

	"github.com/charmbracelet/x/ansi"

	"parley/internal/chat"
	"parley/proto"
)

// ruler measures text in cells, in the same way as the terminal.
type ruler struct{ ansi.Method }

// clean makes a text safe, and short enough to draw in each frame. Terminals without mode
// 2027 disagree about the width of composed emoji, so they get the parts. About those that
// begin with a digit, all disagree.
func (r ruler) clean(text string) string {
	const joiner, lightSkin, darkSkin = 0x200d, 0x1f3fb, 0x1f3ff
	var previous rune
	return chat.Clean(strings.Map(func(c rune) rune {
		composes := c == joiner || c >= lightSkin && c <= darkSkin || unicode.Is(unicode.Variation_Selector, c)
		if composes && (r.Method == ansi.WcWidth || previous <= unicode.MaxASCII) {
			return -1
		}
		previous = c
		return c
	}, chat.Clip(text, proto.MaxLine)))
}

func spaces(n int) string { return strings.Repeat(" ", max(n, 0)) }

// fit pads or truncates a styled text to exactly width cells.
func (r ruler) fit(text string, width int) string {
	have := r.StringWidth(text)
	if have <= width {
		return text + spaces(width-have)
	}
	// ansi.Truncate measures some characters differently from ansi.StringWidth.
	for rest := text; width > 0; {
		if strings.HasPrefix(rest, "\x1b") {
			_, rest, _ = strings.Cut(rest, "m")
			continue
		}
		cluster, cells := ansi.FirstGraphemeCluster(rest, r.Method)
		if cells >= width || cluster == rest {
			return strings.TrimSuffix(text, rest) + "…" + ansi.ResetStyle + spaces(width-1)
		}
		rest, width = rest[len(cluster):], width-cells
	}
	return ""
}

// spread puts two styled texts at the ends of a row. The left one gives way.
func (r ruler) spread(left, right string, width int) string {
	return r.fit(left, width-r.StringWidth(right)) + right
}

// hang wraps a text behind a styled head, and indents all further rows. So no part of the
// text can pass for the head of another one.
func (r ruler) hang(head, text string, look style, indent, width int) (rows []string) {
	for text = r.clean(text); ; head = spaces(indent) {
		n := r.rowEnd(text, width-r.StringWidth(head))
		if n == 0 && len(rows) > 0 { // wider than a whole row
			n = len(firstCluster(text))
		}
		rows = append(rows, head+look.of(text[:n]))
		if text = strings.TrimLeft(text[n:], " "); text == "" {
			return rows
		}
	}
}

// rowEnd returns how many bytes of a text fit into width cells, in whole words if possible.
func (r ruler) rowEnd(text string, width int) int {
	if len(text) <= width { // no character has more cells than bytes
		return len(text)
	}
	words := 0
	for i := 0; i < len(text); {
		cluster, cells := ansi.FirstGraphemeCluster(text[i:], r.Method)
		if cluster == " " || cells > 1 { // CJK has no spaces
			words = i
		}
		if width -= cells; width < 0 {
			return cmp.Or(words, i)
		}
		i += len(cluster)
	}
	return len(text)
}

func firstCluster(text string) string {
	cluster, _ := ansi.FirstGraphemeCluster(text, ansi.WcWidth)
	return cluster
}

func lastCluster(text string) (cluster string) {
	for ; text != ""; text = text[len(cluster):] {
		cluster = firstCluster(text)
	}
	return cluster
}
