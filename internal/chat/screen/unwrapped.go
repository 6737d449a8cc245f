package screen

import (
	"io"
	"strings"
	"unicode"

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
// Without an alternate screen, as in mosh, the shell continues in the last row.
//
// It also turns on two modes of the keyboard, and has no option against that. In them, the terminal
// no longer translates Ctrl+C and similar keys for a Cyrillic layout or for Caps Lock.
//
// After a scroll, it sets the scroll region to the height that it knows. If the terminal has just
// changed its size, that region would push rows out of the next whole frame.
var corrections = strings.NewReplacer(
	ansi.SetModeAltScreenSaveCursor, ansi.SetModeAltScreenSaveCursor+ansi.ResetModeAutoWrap,
	ansi.ResetModeAltScreenSaveCursor, ansi.EraseEntireLine+ansi.ResetModeAltScreenSaveCursor+ansi.SetModeAutoWrap,
	ansi.SetModeAutoWrap, "",
	ansi.CursorHomePosition+ansi.EraseEntireScreen, "\x1b[r"+ansi.CursorHomePosition+ansi.EraseEntireScreen,
	ansi.SetModifyOtherKeys2, "", ansi.PushKittyKeyboard(1), "", ansi.PopKittyKeyboard(1), "",
	anchors[ansi.WcWidth], "", anchors[ansi.GraphemeWidth], "",
)

func (u unwrapped) Write(b []byte) (int, error) {
	if _, err := io.WriteString(u.file, corrections.Replace(string(b))); err != nil {
		return 0, err
	}
	return len(b), nil
}

// anchors have one cell by their own method, and two by the other. The renderer distrusts a row with
// such a cell: it draws the whole row, and then places the cursor. The terminal never gets an anchor.
var anchors = map[ansi.Method]string{ansi.WcWidth: "\ue000\ufe0f", ansi.GraphemeWidth: "\ue000\u093e"}

// anchored ends a row with an anchor if the terminal may measure it differently. The renderer moves
// relative to the cursor, so later rows could begin further left, and imitate another sender.
// It would also leave the end of a wider text in the next sender's row.
// ESC 7 is no alternative: some terminals keep the shell's cursor in the same place.
func (r ruler) anchored(row string) string {
	if !strings.ContainsFunc(row, isDoubtful) {
		return row
	}
	return strings.TrimRight(row, " ") + anchors[r.Method]
}

// known has characters on whose width terminals agree. Each frame draws the rows with other ones again.
var known = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x0000, Hi: 0x0482, Stride: 1}, // Latin, Greek, Cyrillic
	{Lo: 0x048a, Hi: 0x04ff, Stride: 1}, // Cyrillic
	{Lo: 0x05d0, Hi: 0x05ea, Stride: 1}, // Hebrew
	{Lo: 0x061f, Hi: 0x0652, Stride: 1}, // Arabic
	{Lo: 0x0660, Hi: 0x06d5, Stride: 1}, // Arabic
	{Lo: 0x0e01, Hi: 0x0e5b, Stride: 1}, // Thai
	{Lo: 0x1e00, Hi: 0x1fff, Stride: 1}, // Vietnamese, Greek
	{Lo: 0x2010, Hi: 0x205e, Stride: 1}, // punctuation
	{Lo: 0x2190, Hi: 0x2426, Stride: 1}, // arrows, mathematics; Unicode 16 added three behind these
	{Lo: 0x2440, Hi: 0x25ff, Stride: 1}, // lines, shapes
}}

func isDoubtful(r rune) bool { return !unicode.Is(known, r) }
