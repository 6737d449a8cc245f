package screen

import (
	"io"
	"strings"
	"unicode/utf8"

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
	if _, err := io.WriteString(u.file, pinned(withoutAutowrap.Replace(string(b)))); err != nil {
		return 0, err
	}
	return len(b), nil
}

// pinned puts the cursor where the renderer expects it after each run of narrow characters.
// A terminal gives no cell to a character that it does not know. The renderer moves relative to the
// cursor, so later rows would begin further left, and could imitate a message of another sender.
// After other characters, the renderer places the cursor itself.
func pinned(output string) string {
	var b strings.Builder
	for output != "" {
		end, cells := 0, 0
		for end < len(output) {
			cluster := firstCluster(output[end:])
			if !isDoubtful(cluster) {
				break
			}
			end, cells = end+len(cluster), cells+1
		}
		if cells > 0 {
			b.WriteString(ansi.SaveCursor + output[:end] + ansi.RestoreCursor + ansi.CursorForward(cells))
		} else {
			end = len(firstCluster(output))
			b.WriteString(output[:end])
		}
		output = output[end:]
	}
	return b.String()
}

// isDoubtful reports whether a character has one cell, unless a terminal does not know it.
// All of them know European letters, punctuation, arrows and lines.
func isDoubtful(cluster string) bool {
	r, _ := utf8.DecodeRuneInString(cluster)
	known := r < 0x500 || r >= 0x2010 && r <= 0x205e || r >= 0x2190 && r <= 0x27bf
	return !known && ansi.StringWidthWc(cluster) == 1 && ansi.StringWidth(cluster) == 1
}
