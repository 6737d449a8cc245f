package plain

import (
	"errors"
	"io"
	"os"
	"strings"
	"sync/atomic"

	"github.com/charmbracelet/x/ansi"
	"github.com/ergochat/readline"

	"parley/internal/terminal"
)

const prompt = "> "

// editor reads lines from a terminal, and writes output above the prompt.
type editor struct {
	*readline.Instance
	mode *terminal.Mode

	// measure makes readline read the terminal's size. It runs before each drawing: with an old
	// width, readline would erase messages, and no signal reports a resize during Ctrl+Z.
	measure func()
}

// newEditor returns an editor that stores long pastes in pasted.
func newEditor(in *os.File, out io.Writer, complete completer, pasted *pastes) (e *editor, err error) {
	e = new(editor)
	if e.mode, err = terminal.MarkPastes(in, out); err != nil {
		return nil, err
	}
	screen := &leftEdge{in: terminal.Unmarked(in, pasted.insert, pasted.hold), out: out}
	e.Instance, err = readline.NewFromConfig(&readline.Config{
		Prompt: prompt, Stdin: screen, Stdout: screen, Stderr: out, AutoComplete: complete, Painter: paint,
		FuncGetSize:        func() (int, int) { return terminal.Size(in) }, // with 0 columns, readline would erase messages
		FuncOnWidthChanged: func(measure func()) { e.measure = measure },
		FuncFilterInputRune: func(r rune) (rune, bool) {
			if e.measure(); r == readline.CharCtrlZ {
				e.suspend(true)
			}
			return r, r != readline.CharCtrlZ
		},
	})
	if err != nil {
		e.mode.Restore()
	}
	return e, err
}

// leftEdge answers when readline asks for the cursor: each prompt begins a line. If a terminal
// did not answer, readline would wait without limit, print nothing, and ignore Ctrl+C.
type leftEdge struct {
	in    io.Reader
	out   io.Writer
	asked atomic.Bool
}

func (l *leftEdge) Write(b []byte) (int, error) {
	if string(b) != ansi.RequestCursorPositionReport {
		return l.out.Write(b)
	}
	l.asked.Store(true)
	return len(b), nil
}

func (l *leftEdge) Read(b []byte) (int, error) {
	if l.asked.Swap(false) {
		return copy(b, ansi.CursorPositionReport(1, 1)), nil
	}
	n, err := l.in.Read(b)
	if n == 0 && err != nil { // readline would take the end of the input for Enter, and send the draft
		return copy(b, []byte{readline.CharInterrupt}), nil //nolint:nilerr // Ctrl+C ends the editor too
	}
	return n, err
}

// isEnd reports whether the input has ended in order: with Ctrl+D, Ctrl+C or its last line.
func isEnd(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, readline.ErrInterrupt) }

// Write prints above the prompt.
func (e *editor) Write(b []byte) (int, error) {
	e.measure()
	return e.Instance.Write(b)
}

func (e *editor) close() {
	_ = e.Close() // fails only if the terminal is gone
	e.mode.Restore()
}

func (e *editor) suspend(typed bool) {
	e.mode.Suspend(typed)
	e.measure()
	e.Refresh()
}

// completer is [chat.Chat.Complete].
type completer func(line string) (start int, words []string)

// Do implements [readline.AutoCompleter]. It offers only the best word, because readline
// would move the cursor up and down for a menu.
func (complete completer) Do(line []rune, pos int) (endings [][]rune, length int) {
	typed := string(line[:pos])
	start, words := complete(typed)
	for _, word := range words {
		if ending, ok := strings.CutPrefix(word, typed[start:]); ok {
			return [][]rune{[]rune(ending + " ")}, len(typed) - start
		}
	}
	return nil, 0
}
