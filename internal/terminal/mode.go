package terminal

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/charmbracelet/x/ansi"
	"golang.org/x/term"
)

// Mode gives a terminal back as it was. Any goroutine may call its methods. They ignore errors:
// these mean that the terminal is gone, and the next read reports that.
type Mode struct {
	fd  int
	out io.Writer

	mu     sync.Mutex  // guards normal, and the terminal's settings
	normal *term.State // nil after Restore
}

// MarkPastes stores the settings of a terminal, and turns bracketed paste on.
func MarkPastes(in *os.File, out io.Writer) (*Mode, error) {
	normal, err := term.GetState(int(in.Fd()))
	if err != nil {
		return nil, fmt.Errorf("read the terminal's settings: %w", err)
	}
	_, err = io.WriteString(out, ansi.SetModeBracketedPaste)
	return &Mode{fd: int(in.Fd()), out: out, normal: normal}, err
}

// Restore returns to the stored settings. Call it once.
func (m *Mode) Restore() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.set(m.normal, ansi.ResetModeBracketedPaste)
	m.normal = nil
}

// Suspend is [Suspend], with the stored settings for that time.
func (m *Mode) Suspend(typed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if editing, err := term.GetState(m.fd); err == nil && m.normal != nil {
		m.set(m.normal, ansi.ResetModeBracketedPaste)
		Suspend(typed)
		m.set(editing, ansi.SetModeBracketedPaste)
	}
}

func (m *Mode) set(state *term.State, pastes string) {
	_ = term.Restore(m.fd, state)
	_, _ = io.WriteString(m.out, pastes)
}

// Size returns the columns and rows of a terminal. It assumes 80 and 24 if the system does not know
// them, as for a serial console.
func Size(file *os.File) (columns, rows int) {
	columns, rows, _ = term.GetSize(int(file.Fd()))
	return cmp.Or(columns, 80), cmp.Or(rows, 24)
}
