package terminal

import (
	"io"
	"math"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/term"
)

// typeAhead is the number of keys that may wait for a Read.
const typeAhead = 4096

// usualKeys translates Home and End of tmux, screen, rxvt and mosh. The editor would type the letter
// after ESC O. No key may become the mark of a paste, which the editor reports as an error.
var usualKeys = strings.NewReplacer("\x1bO200~", "",
	"\x1b[1~", "\x1b[H", "\x1b[4~", "\x1b[F", "\x1b[7~", "\x1b[H", "\x1b[8~", "\x1b[F", "\x1bO", "\x1b[")

// Editor edits lines instead of the kernel, for a program that only reads and writes. A paste
// becomes a part of the line, with spaces for its line breaks (decision 37).
type Editor struct {
	*Raw
	lines  *term.Terminal
	typed  queue
	keys   atomic.Int64 // how many have arrived
	ended  atomic.Int64 // how many of them up to the last Enter
	unread strings.Reader
}

// queue has the keys that the editor has not read.
type queue struct {
	keys   chan entry
	unread strings.Reader
	taken  int64        // the number of the key that the editor works on
	done   atomic.Int64 // and of the last one that it has finished
}

type entry struct {
	key    string
	err    error
	number int64 // among the user's keys, or 0
}

func (q *queue) Read(b []byte) (int, error) {
	return refill(&q.unread, func() (string, error) {
		q.done.Store(q.taken)
		e := <-q.keys
		q.taken = max(q.taken, e.number)
		return e.key, e.err
	}, b)
}

// Edit takes over a terminal until [Raw.Close], and calls interrupt for Ctrl+C. A read of in
// outlives the editor, because nothing can interrupt that.
func Edit(in *os.File, out io.Writer, interrupt func()) (*Editor, error) {
	mode, err := MakeRaw(in, out)
	if err != nil {
		return nil, err
	}
	return newEditor(mode, in, out, interrupt), nil
}

func newEditor(mode *Raw, in io.Reader, out io.Writer, interrupt func()) *Editor {
	e := &Editor{Raw: mode, typed: queue{keys: make(chan entry, typeAhead)}}
	e.lines = term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{&e.typed, out}, "")
	_ = e.lines.SetSize(math.MaxInt32, 1) // the terminal wraps lines, because only it knows the column
	go e.listen(&lookahead{in: in}, interrupt)
	return e
}

// listen reads all the time, so Ctrl+C and Ctrl+Z also work while the program is busy.
func (e *Editor) listen(in *lookahead, interrupt func()) {
	keys := unmarked{Keys: NewKeys(in, OneLine), ahead: in}
	var key string
	var nth int        // the key's place in its read
	var last time.Time // when the previous key came
	var alone bool     // a pause came before this key, or before the first of its repetitions
	for err := error(nil); err == nil; {
		previous := key
		if nth++; keys.in.Buffered() == 0 {
			nth = 1
		}
		if key, err = keys.Keys.next(); key != previous {
			alone = time.Since(last) >= PasteGap
		}
		switch last = time.Now(); {
		case (key == ctrlC || key == ctrlD || key == ctrlZ) && isPasted(keys, nth, alone && key == previous):
			// If the program left the terminal, the shell would run the rest.
		case key == ctrlC:
			interrupt()
		case key == ctrlZ:
			e.Suspend()
			_, _ = e.Write(nil) // draws the unfinished line again; the next read reports a lost terminal
		case previous == "\r" && key == "\n": // CR LF is one Enter
		default:
			n := e.keys.Add(1)
			if key == "\r" || key == "\n" {
				e.ended.Store(n)
			}
			e.typed.keys <- entry{usualKeys.Replace(key), err, n}
		}
	}
}

// isPasted reports whether a paste without marks goes on behind the nth key of a read. It may wait for that,
// unless the user seems to hold the key down.
func isPasted(keys unmarked, nth int, held bool) bool {
	const typed = 32 // keys that a slow link may deliver together
	switch {
	case nth > typed:
		return keys.arrives(PasteStall)
	case nth == 1 && held:
		return keys.in.Buffered() > 0
	}
	return keys.arrives(PasteGap)
}

// Read waits until the user has entered a line. The editor truncates it at 4,096 characters.
func (e *Editor) Read(b []byte) (int, error) {
	return refill(&e.unread, func() (string, error) {
		line, err := e.lines.ReadLine()
		return line + "\n", err
	}, b)
}

// Write prints before the unfinished line. It may run during a Read.
func (e *Editor) Write(b []byte) (int, error) { return e.lines.Write(b) }

// Keys returns how many keys have arrived: in all, and up to the last Enter.
func (e *Editor) Keys() (all, ended int64) { return e.keys.Load(), e.ended.Load() }

// Busy reports whether keys have arrived that are still on their way into a line. On a slow terminal,
// that can take seconds. Only a waiting Read ends it.
func (e *Editor) Busy() bool { return e.typed.done.Load() < e.keys.Load() }

// Discard erases the unfinished line.
func (e *Editor) Discard() {
	select {
	case e.typed.keys <- entry{key: ctrlE + ctrlU}: // a paste without marks may have moved the cursor
	default: // the line stays visible
	}
}
