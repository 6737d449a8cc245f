package screen

import (
	"io"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// unwrapped is a terminal whose autowrap is off while it shows the alternate screen. A terminal
// may take a text for wider than [ruler] does. If that row wrapped, its end could imitate a message
// of another sender.
type unwrapped struct{ file }

// file is what bubbletea needs to recognise a terminal. It has only one way to write.
type file interface {
	io.ReadWriteCloser
	Fd() uintptr
}

// bubbletea leaves the alternate screen at the end, for a suspension and after a panic. Its
// renderer turns autowrap on after some rows. It never splits a sequence between two writes.
var withoutAutowrap = strings.NewReplacer(
	ansi.SetModeAltScreenSaveCursor, ansi.SetModeAltScreenSaveCursor+ansi.ResetModeAutoWrap,
	ansi.ResetModeAltScreenSaveCursor, ansi.ResetModeAltScreenSaveCursor+ansi.SetModeAutoWrap,
	ansi.SetModeAutoWrap, "",
)

func (u unwrapped) Write(b []byte) (int, error) {
	if _, err := io.WriteString(u.file, withoutAutowrap.Replace(string(b))); err != nil {
		return 0, err
	}
	return len(b), nil
}
