package plain

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/ergochat/readline"
	"golang.org/x/term"

	"parley/internal/chat"
)

const prompt = "> "

// editor reads lines from a terminal, and writes output above the prompt.
type editor struct {
	*readline.Instance
	fd     int
	normal *term.State
}

func newEditor(in *os.File, out io.Writer, complete completer) (e *editor, err error) {
	e = &editor{fd: int(in.Fd())}
	if e.normal, err = term.GetState(e.fd); err != nil {
		return nil, fmt.Errorf("read the terminal's settings: %w", err)
	}
	e.Instance, err = readline.NewFromConfig(&readline.Config{
		Prompt: prompt, Stdin: in, Stdout: out, Stderr: out, AutoComplete: complete,
		FuncFilterInputRune: func(r rune) (rune, bool) {
			if r == readline.CharCtrlZ {
				e.suspend(true)
			}
			return r, r != readline.CharCtrlZ
		},
	})
	return e, err
}

// isEnd reports whether the input has ended in order: with Ctrl+D, Ctrl+C or its last line.
func isEnd(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, readline.ErrInterrupt) }

// close and suspend ignore errors: they mean that the terminal is gone, and the next read
// reports that.
func (e *editor) close() {
	_ = e.Close()
	_ = term.Restore(e.fd, e.normal)
}

func (e *editor) suspend(typed bool) {
	if editing, err := term.GetState(e.fd); err == nil {
		_ = term.Restore(e.fd, e.normal)
		chat.Suspend(typed)
		_ = term.Restore(e.fd, editing)
		e.Refresh()
	}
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
