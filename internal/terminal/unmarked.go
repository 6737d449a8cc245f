package terminal

import (
	"io"
	"strings"
	"time"
	"unicode"
)

// Without marks, speed tells a paste from keys (decision 37).
const (
	// PasteGap is longer than the time between the keys of a paste, and shorter than a person's.
	PasteGap = 50 * time.Millisecond
	// PasteStall is how long a paste may pause once it has been recognised.
	PasteStall = 500 * time.Millisecond
)

// isText reports whether a key can be a part of a pasted text.
func isText(key string) bool {
	return strings.ContainsAny(key, "\t\r\n") || !strings.ContainsFunc(key, unicode.IsControl)
}

// Unmarked is [NewKeys] for a terminal that may omit the marks. If text follows Enter at once,
// both begin a paste. Its first line has already passed as keys, so insert gets an empty one.
func Unmarked(in io.Reader, insert func(lines []string) string) io.Reader {
	ahead := &lookahead{in: in}
	return unmarked{NewKeys(ahead, insert), ahead}
}

type unmarked struct {
	*Keys
	ahead *lookahead
}

func (u unmarked) Read(b []byte) (int, error) { return refill(&u.unread, u.next, b) }

func (u unmarked) next() (string, error) {
	enter, err := u.Keys.next()
	if enter != "\r" && enter != "\n" {
		return enter, err
	}
	var paste strings.Builder
	// Only fast keys prolong the paste. So it ends soon if a user has typed ahead, and goes on.
	for last, end := time.Now(), time.Now().Add(PasteGap); u.arrives(time.Until(end)); last = time.Now() {
		if next, _ := u.in.Peek(1); paste.Len() == 0 && !isText(string(next)) {
			break
		}
		if key, _ := u.key(); isText(key) { // arrives has excluded an error
			paste.WriteString(key)
		}
		if time.Since(last) < PasteGap && strings.TrimSpace(paste.String()) != "" {
			end = time.Now().Add(PasteStall)
		}
	}
	if lines := Lines(paste.String()); len(lines) > 0 {
		return u.insert(append([]string{""}, lines...)), nil
	}
	return enter, nil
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
			coming <- entry{string(b[:n]), err}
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
	case <-time.After(within):
		if len(l.coming) == 0 { // on a busy machine, both can be ready
			return false
		}
		e = <-l.coming
	}
	l.coming <- e
	return e.err == nil
}
