package rig

import (
	"strings"
	"sync"
)

// maxShown is far more bytes than any check makes a correct program show.
const maxShown = 8 << 20

// Screen holds everything that a program has shown, until it is full.
type Screen struct {
	mu      sync.Mutex // guards all below
	raw     strings.Builder
	text    strings.Builder // without control sequences and carriage returns
	control control
	changed chan struct{} // holds an element if something new was shown
}

// show adds output: any bytes, split anywhere.
func (s *Screen) show(output string) {
	s.mu.Lock()
	output = output[:min(len(output), maxShown-s.raw.Len())]
	s.raw.WriteString(output)
	for i := range len(output) {
		if b := output[i]; s.control.passes(b) {
			s.text.WriteByte(b)
		}
	}
	s.mu.Unlock()
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// IsFull reports whether the screen drops further output.
func (s *Screen) IsFull() bool { return len(s.Raw()) == maxShown }

// Text returns everything shown, without control characters.
func (s *Screen) Text() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.String()
}

// Raw returns everything shown, including colours.
func (s *Screen) Raw() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.raw.String()
}

// New returns the text after the first from bytes, without lines that were shown before,
// such as those of the menu.
func (s *Screen) New(from int) string {
	text := s.Text()
	before := make(map[string]bool)
	for line := range strings.Lines(text[:from]) {
		before[line] = true
	}
	var fresh strings.Builder
	for line := range strings.Lines(text[from:]) {
		if !before[line] {
			fresh.WriteString(line)
		}
	}
	return strings.TrimSpace(fresh.String())
}

// Tail returns the last lines shown, where an error message would be. Of a long line, it
// returns only both ends.
func (s *Screen) Tail(most int) string {
	const end = 500 // bytes at each end of a line
	lines := LastLines(strings.TrimSpace(s.Text()), most)
	for i, line := range lines {
		if len(line) > 2*end {
			lines[i] = strings.ToValidUTF8(line[:end]+" … "+line[len(line)-end:], "")
		}
	}
	return strings.Join(lines, "\n")
}

// control is the state of a parser that separates text from a terminal's control
// sequences, one byte at a time.
type control int

const (
	inText    control = iota
	inEscape          // after ESC
	inCSI             // in ESC [ …, which ends with a letter, @ or ~
	inCharset         // after ESC ( and the like; one more byte follows
	inString          // in ESC ] …, which ends with BEL or ESC \
)

const (
	bell   = 0x07
	escape = 0x1b
	del    = 0x7f
)

// passes takes the next byte and reports whether it is text. TAB and LF are the only
// control characters that are.
func (c *control) passes(b byte) bool {
	state := *c
	switch {
	case b == escape:
		*c = inEscape
	case state == inText:
		return b >= ' ' && b != del || b == '\t' || b == '\n'
	case state == inEscape:
		*c = afterEscape(b)
	case state == inCSI && b < '@', state == inString && b != bell:
		// the sequence continues
	default:
		*c = inText
	}
	return false
}

func afterEscape(b byte) control {
	switch b {
	case '[':
		return inCSI
	case ']', 'P', '^', '_', 'X':
		return inString
	case '(', ')', '*', '+', '#', '%', ' ':
		return inCharset
	}
	return inText
}
