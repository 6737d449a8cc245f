package terminal

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"
)

// Without marks, speed tells a paste from keys (decision 37).
const (
	// PasteGap is longer than the time between the keys of a paste, and shorter than a person's.
	PasteGap = 50 * time.Millisecond
	// PasteStall is how long a paste may pause once it has been recognised.
	PasteStall = 500 * time.Millisecond
)

// DiscardBurst discards lines while they arrive faster than a person types, and counts them. It waits
// first for the first line, and [PasteStall] for each further one.
func DiscardBurst[Line any](lines <-chan Line, first time.Duration) (count int) {
	for gap := first; ; gap = PasteStall {
		select {
		case _, ok := <-lines:
			if !ok {
				return count
			}
			count++
		case <-After(gap):
			if len(lines) == 0 { // on a busy machine, both can be ready
				return count
			}
		}
	}
}

// After is [time.After] with a separate timer for the last tenth of d. If the whole program was
// paused before that, a reader then has time to deliver the keys that have arrived meanwhile.
func After(d time.Duration) <-chan time.Time {
	over := make(chan time.Time, 1)
	time.AfterFunc(d-d/10, func() { over <- <-time.After(d / 10) })
	return over
}

// LongestLine is the length at which Linux silently cuts a line, unless the program edits it.
// A longer line shows that this terminal cuts nothing.
const LongestLine = 4095

// ErrCut is the reason to refuse such a line.
var ErrCut = errors.New("the terminal has cut this long line; split it, or use a pipe")

// isText reports whether a key can be a part of a pasted text.
func isText(key string) bool {
	return strings.ContainsAny(key, "\t\r\n") || !strings.ContainsFunc(key, unicode.IsControl)
}

// Unmarked is [NewKeys] for a terminal that may omit the marks. If text follows Enter at once,
// both begin a paste. Its first line has already passed as keys. hold gets the rest, with a CR
// for each line break, and returns the text for its place.
func Unmarked(in io.Reader, insert func(lines []string) string, hold func(text string) string) io.Reader {
	ahead := &lookahead{in: in}
	return unmarked{NewKeys(ahead, insert), ahead, hold}
}

type unmarked struct {
	*Keys
	ahead *lookahead
	hold  func(text string) string
}

func (u unmarked) Read(b []byte) (int, error) { return refill(&u.unread, u.next, b) }

func (u unmarked) next() (string, error) {
	enter, err := u.Keys.next()
	if enter != "\r" && enter != "\n" {
		return enter, err
	}
	var paste []byte
	// Only fast keys prolong the paste. So it ends soon if a user has typed ahead, and goes on.
	for last, end := time.Now(), time.Now().Add(PasteGap); u.arrives(time.Until(end)); last = time.Now() {
		if next := u.arrived(); len(paste) == 0 && typedAhead.Match(next) || bytes.HasPrefix(next, []byte(ansi.BracketedPasteStart)) {
			break
		}
		if key, _ := u.key(); isText(key) { // arrives has excluded an error
			paste = append(paste, strings.ReplaceAll(key, "\n", "\r")...)
		} else {
			paste = erase(paste, key)
		}
		if time.Since(last) < PasteGap && len(bytes.TrimSpace(paste)) > 0 {
			end = time.Now().Add(PasteStall)
		}
	}
	if len(bytes.TrimSpace(paste)) > 0 {
		return u.hold("\r" + string(paste)), nil
	}
	return enter, nil
}

// typedAhead matches the keys that have an effect in an empty line: Ctrl+C, D, P, R, Y and Z, Esc,
// and the arrow up. It also matches the mark of a paste, even if that has stalled. Copied output of
// a program may begin with any other control code.
var typedAhead = regexp.MustCompile(`^([\x03\x04\x10\x12\x19\x1a]|\x1b([\[O]A|\[200~|(\[2?0?0?)?$))`)

// arrived returns the next input, without reading it.
func (u unmarked) arrived() []byte {
	_, _ = u.in.Peek(1) // fills the buffer
	all, _ := u.in.Peek(u.in.Buffered())
	return all
}

// erase applies a key that deletes within the last line. A user who has typed ahead would
// otherwise send what they have deleted.
func erase(text []byte, key string) []byte {
	switch key {
	case "\x7f", "\b":
		if r, size := utf8.DecodeLastRune(text); r != '\r' {
			return text[:len(text)-size]
		}
	case ctrlW:
		return text[:bytes.LastIndexAny(bytes.TrimRight(text, " "), " \r")+1]
	case ctrlU:
		return text[:bytes.LastIndexByte(text, '\r')+1]
	}
	return text
}

func (u unmarked) arrives(within time.Duration) bool {
	return u.in.Buffered() > 0 || u.ahead.arrives(within)
}

// lookahead is a reader that can wait for input with a timeout. Its read may outlive it.
type lookahead struct {
	in     io.Reader
	coming chan entry // the result of the current read; nil if there is none
	unread strings.Reader
}

func (l *lookahead) next() chan entry {
	if l.coming == nil {
		coming := make(chan entry, 1)
		l.coming = coming
		go func() {
			b := make([]byte, typeAhead)
			n, err := io.ReadAtLeast(l.in, b, 1)
			coming <- entry{key: string(b[:n]), err: err}
		}()
	}
	return l.coming
}

func (l *lookahead) Read(b []byte) (int, error) {
	return refill(&l.unread, func() (string, error) {
		e := <-l.next()
		l.coming = nil
		return e.key, e.err
	}, b)
}

// arrives reports whether there are bytes to read within a time.
func (l *lookahead) arrives(within time.Duration) bool {
	if l.unread.Len() > 0 {
		return true
	}
	var e entry
	select {
	case e = <-l.next():
	case <-After(within):
		if len(l.coming) == 0 { // on a busy machine, both can be ready
			return false
		}
		e = <-l.coming
	}
	l.coming <- e
	return e.err == nil
}
