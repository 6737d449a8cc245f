// Package terminal reads keys and lines from a terminal, and never takes a paste for keys.
package terminal

import (
	"bufio"
	"io"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"
)

const (
	ctrlC  = "\x03"
	ctrlD  = "\x04"
	ctrlE  = "\x05"
	ctrlU  = "\x15"
	ctrlW  = "\x17"
	ctrlZ  = "\x1a"
	escape = "\x1b"

	lineBreaks = "\n\v\f\r\u0085\u2028\u2029" // word processors put VT or U+2028 into the clipboard

	longestKey = 32 // bytes of a control sequence
)

// Keys is the input of a terminal in raw mode that marks pastes (bracketed paste).
type Keys struct {
	in     *bufio.Reader
	insert func(lines []string) string
	unread strings.Reader
}

// NewKeys returns the keys of in, with the result of insert in the place of each paste. insert
// gets the lines that are not blank, without control characters except TAB.
func NewKeys(in io.Reader, insert func(lines []string) string) *Keys {
	return &Keys{in: bufio.NewReader(in), insert: insert}
}

// OneLine joins pasted lines for an editor, which would take a TAB for a key.
func OneLine(lines []string) string { return strings.ReplaceAll(strings.Join(lines, " "), "\t", " ") }

// Read waits for a key or for the end of a paste, however long that stalls.
func (k *Keys) Read(b []byte) (int, error) { return refill(&k.unread, k.next, b) }

// refill reads from unread. If that is empty, it gets the next text first.
func refill(unread *strings.Reader, next func() (string, error), b []byte) (int, error) {
	for unread.Len() == 0 {
		text, err := next()
		if err != nil {
			return 0, err
		}
		unread.Reset(text)
	}
	return unread.Read(b)
}

// next returns a key, or the text for a paste.
func (k *Keys) next() (string, error) {
	if key, err := k.key(); key != ansi.BracketedPasteStart {
		return key, err
	}
	var paste strings.Builder
	for {
		first, began := k.in.Buffered() == 0, time.Now()
		key, err := k.key()
		typed := first && k.in.Buffered() == 0 && time.Since(began) >= PasteGap
		switch {
		case err != nil, key == ctrlC && typed: // the way out if the end never comes
			return key, err
		case key == ansi.BracketedPasteEnd:
			return k.insert(Lines(paste.String())), nil
		case isText(key), strings.ContainsAny(key, lineBreaks):
			paste.WriteString(key)
		}
	}
}

// key returns a character or a control sequence.
func (k *Keys) key() (string, error) {
	r, _, err := k.in.ReadRune()
	switch {
	case string(r) == escape:
		return k.sequence(), nil
	case r == utf8.RuneError: // an editor would wait for the rest of it, and plain mode reserves it
		return "?", nil
	}
	return string(r), err
}

// sequence returns the control sequence that ESC has begun. It returns nothing for an incomplete
// one, such as the key Esc, because an editor would swallow the keys after it.
func (k *Keys) sequence() string {
	for key := escape; len(key) < longestKey; {
		alone := key == escape && k.in.Buffered() == 0 // the key Esc, unless a paste has stalled in its mark
		next, err := k.in.Peek(1)                      // the next read fails too
		if err != nil || alone && next[0] != '[' {
			break
		}
		b := next[0]
		more := key == escape && (b == '[' || b == 'O') || key != escape && '0' <= b && b <= '?'
		last := b == '~' || b < utf8.RuneSelf && unicode.IsLetter(rune(b))
		if !more && !last {
			k.skipIrregular(key, b)
			break
		}
		_, _ = k.in.Discard(1) // it is buffered
		if key += string(b); !more {
			return key
		}
	}
	return ""
}

// skipIrregular discards the rest of a key that no editor knows, if next continues one. The Linux
// console sends ESC [ [ A for F1. In rxvt, Shift and Ctrl replace the ~ at the end.
func (k *Keys) skipIrregular(key string, next byte) {
	const csi = escape + "["
	rest, _ := k.in.Peek(k.in.Buffered()) // neither call fails for buffered bytes
	switch {
	case key == csi && next == '[' && len(rest) > 1 && 'A' <= rest[1] && rest[1] <= 'E':
		_, _ = k.in.Discard(2)
	case len(key) > len(csi) && strings.IndexByte("$^@", next) >= 0:
		_, _ = k.in.Discard(1)
	}
}

// Presses returns the keys of in without pastes, for a program in which each key is a command.
// Keys that arrive together count as a paste too, except for a last Ctrl+C. Ctrl+Z calls suspend.
func Presses(in io.Reader, suspend func()) io.Reader {
	return presses{NewKeys(in, func([]string) string { return "" }), suspend}
}

type presses struct {
	*Keys
	suspend func()
}

func (p presses) Read(b []byte) (int, error) {
	return refill(&p.unread, func() (string, error) {
		first := p.in.Buffered() == 0
		key, err := p.next()
		if key == "" && p.in.Buffered() == 1 { // only the next key shows that Esc was alone
			key, err = p.next()
		}
		switch last := p.in.Buffered() == 0; {
		case last && key == ctrlZ:
			p.suspend()
		case last && (first || key == ctrlC):
			return key, err
		}
		return "", err
	}, b)
}

// Lines returns the lines of a text without the blank ones, which no server accepts. Control bytes
// are blank too (P-4).
func Lines(text string) []string {
	lines := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(lineBreaks, r) })
	isBlank := func(r rune) bool { return r < ' ' || unicode.IsSpace(r) }
	return slices.DeleteFunc(lines, func(line string) bool { return strings.TrimFunc(line, isBlank) == "" })
}
