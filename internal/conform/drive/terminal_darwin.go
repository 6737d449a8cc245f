package drive

import (
	"os"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"
)

const (
	getSettings = unix.TIOCGETA
	setSettings = unix.TIOCSETA
)

// OpenTerminal returns the two sides of a new pseudo-terminal. A program gets theirs.
func OpenTerminal() (ours, theirs *os.File, err error) { return pty.Open() }
