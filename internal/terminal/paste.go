package terminal

import (
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"
)

var (
	anySequence = regexp.MustCompile(`\x1b(\[[0-?]*[@-~])?`)

	// unfinishedSequence matches a part of a key, or of the terminal's answer about its background.
	unfinishedSequence = regexp.MustCompile(`\x1b(\[[0-?]*|\]1[[:xdigit:]rg;:/]*\x1b?)?$`)

	// shortCode matches codes in the output of programs, such as that of "tput sgr0". bubbletea
	// takes each for a key with Alt, and waits 50 ms. That would end a paste without marks.
	shortCode = regexp.MustCompile(`\x1b([()][0B]|[78=>])`)
)

// oldMouse begins a report of the mouse in an old terminal. Raw bytes follow, which need not be UTF-8.
const oldMouse = "\x1b[M"

// PasteFilter is a terminal whose pastes have only whole characters and whole marks, and no
// other control sequences. bubbletea would take the end of a paste for the rest of a sequence,
// and all later keys for more text.
type PasteFilter struct {
	*os.File
	pasting bool
	held    string    // waits for its rest, however long that stalls
	last    time.Time // of the latest input other than Ctrl+C
}

// Read reads the file once, so the caller can poll it. It may return no bytes. b must be
// longer than any key.
func (f *PasteFilter) Read(b []byte) (int, error) {
	held := copy(b, f.held)
	n, err := f.File.Read(b[held:])
	if errors.Is(err, io.EOF) { // bubbletea would continue without input
		err = errors.New("the terminal is closed")
	}
	in := string(b[:held+n])
	if in[held:] != ctrlC {
		f.last = time.Now()
	} else if f.pasting && time.Since(f.last) >= PasteStall {
		// The way out if the end never comes. The key itself would erase the recipient of a late rest.
		in = ansi.BracketedPasteEnd
	}
	return copy(b, f.filter(in)), err
}

func (f *PasteFilter) filter(in string) string {
	mark := ansi.BracketedPasteStart
	if f.pasting {
		mark = ansi.BracketedPasteEnd
	}
	text, rest, found := strings.Cut(in, mark)
	if f.held = unfinished(text); found || !f.pasting && strings.HasPrefix("\x1b[", f.held) { // Esc and Alt+[ are keys
		f.held = ""
	}
	if text = shortCode.ReplaceAllString(strings.TrimSuffix(text, f.held), ""); f.pasting {
		text = anySequence.ReplaceAllString(strings.ToValidUTF8(text, "?"), "")
	} else if !strings.Contains(text, oldMouse) { // bubbletea would drop these too, but wait as for a shortCode
		text = strings.ReplaceAll(strings.ToValidUTF8(text, ""), string(utf8.RuneError), "")
	}
	if !found {
		return text
	}
	f.pasting = !f.pasting
	return text + mark + f.filter(rest)
}

// unfinished returns the part of a character or control sequence with which a text ends.
func unfinished(text string) string {
	text = text[max(len(text)-longestKey, 0):]
	for i := range text {
		if !utf8.FullRuneInString(text[i:]) {
			return text[i:]
		}
	}
	return unfinishedSequence.FindString(text)
}
