package chat

import (
	"errors"
	"strconv"
	"strings"
	"unicode"

	"github.com/charmbracelet/x/ansi"

	"parley/proto"
)

const (
	maxCluster   = 10 // code points in one character; the longest emoji have as many
	maxInvisible = 4  // marks and control characters in a row; enough for living scripts
	joiners      = "\u200c\u200d"
)

// Clean makes any text safe for one row of a terminal. Control characters and marks that
// change the direction of text become escapes, as in [proto.Visible]. Floods of invisible
// or combining characters lose all but their beginning.
func Clean(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return text
	}
	var b strings.Builder
	for rest := escape(text); rest != ""; {
		cluster, width := ansi.FirstGraphemeCluster(rest, ansi.WcWidth)
		rest = rest[len(cluster):]
		if runes := []rune(cluster); len(runes) > maxCluster {
			cluster = string(runes[0])
		}
		if len(cluster) == 1 || width > 0 && standsAlone(cluster) { // ASCII does, and the test is slow
			b.WriteString(cluster)
		}
	}
	return b.String()
}

// standsAlone reports whether a character leaves its neighbours unchanged.
func standsAlone(cluster string) bool {
	before, _ := ansi.FirstGraphemeCluster(" "+cluster, ansi.WcWidth)
	itself, _ := ansi.FirstGraphemeCluster(cluster+" ", ansi.WcWidth)
	return before == " " && itself == cluster
}

func escape(text string) string {
	var b strings.Builder
	invisible := 0
	for _, r := range text {
		if invisible++; r == '\t' || unicode.IsGraphic(r) && !unicode.IsMark(r) {
			invisible = 0
		}
		switch {
		case invisible > maxInvisible:
		case r == '\t':
			b.WriteString("    ")
		case widerInGlibc(r):
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		case strconv.IsGraphic(r) || strings.ContainsRune(joiners, r):
			b.WriteRune(r)
		default:
			b.WriteString(proto.Visible(string(r)))
		}
	}
	return b.String()
}

// widerInGlibc reports whether many terminals give a character more cells than package ansi does.
// The renderer would not erase the end of such a text, which would stay in another sender's row.
func widerInGlibc(r rune) bool {
	return r >= 0x3248 && r <= 0x324f || r >= 0x1d165 && r <= 0x1d172
}

// Clip shortens a text to at most n bytes and an ellipsis.
func Clip(text string, n int) string {
	if len(text) <= n {
		return text
	}
	return strings.ToValidUTF8(text[:n], "") + "…"
}

// Count returns "1 line" or "2 lines".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}

// InputLine returns a line of a file or a pipe without the byte order mark that Windows may put
// before it. The error says that the line is UTF-16.
func InputLine(line string) (string, error) {
	marked := strings.HasPrefix(line, "\xff\xfe") || strings.HasPrefix(line, "\xfe\xff")
	if marked || proto.OpeningOf([]byte(line)) == proto.UTF16 {
		return "", errors.New("the input is UTF-16; save it as UTF-8, or set $OutputEncoding in PowerShell")
	}
	return strings.TrimPrefix(line, "\ufeff"), nil
}
