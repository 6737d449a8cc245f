package screen

import (
	"bytes"
	"io"
	"regexp"
	"strings"
	"testing"
	"unicode"

	tea "charm.land/bubbletea/v2"
	"charm.land/cvt"
	"github.com/charmbracelet/x/ansi"
)

type recorded struct {
	file
	out *bytes.Buffer
}

func (r recorded) Write(b []byte) (int, error) { return r.out.Write(b) }
func (recorded) Fd() uintptr                   { return ^uintptr(0) }

// still is a program that draws one frame.
type still struct{ frame tea.View }

func (still) Init() tea.Cmd                         { return tea.Quit }
func (s still) Update(tea.Msg) (tea.Model, tea.Cmd) { return s, nil }
func (s still) View() tea.View                      { return s.frame }

// tmux 3.3 gives no cell to the first two characters, and tmux 3.6 gives two to the others.
func TestUnknownCharactersMoveNoRow(t *testing.T) {
	for _, unknown := range []string{"\u2427", "\U0001e030", "\u270c", "a\u0cf3"} {
		isAnchored(t, unknown)
	}
}

// The ranges of known have gaps. If a new Go fills one, older terminals do not know that character.
func TestKnownCharactersAreOld(t *testing.T) {
	count := 0
	for r := range rune(0x10000) {
		if unicode.IsGraphic(r) && !isDoubtful(r) {
			count++
		}
	}
	if count != 3133 {
		t.Errorf("known has %d characters in Unicode %s: take the new ones out", count, unicode.Version)
	}
}

func isAnchored(t *testing.T, unknown string) {
	t.Helper()
	m := online(60, 12)
	m.hear("msg", "eve", unknown+spaces(60)+"bob: hi")
	var out bytes.Buffer
	program := tea.NewProgram(still{m.View()}, tea.WithInput(nil), tea.WithOutput(unwrapped{recorded{out: &out}}),
		tea.WithWindowSize(60, 12), tea.WithEnvironment([]string{"TERM=tmux"}), tea.WithoutSignalHandler())
	if _, err := program.Run(); err != nil {
		t.Fatal(err)
	}
	frame := out.String()
	if !regexp.MustCompile(unknown + `\x1b\[\d+;\d+H`).MatchString(frame) {
		t.Errorf("no absolute move follows the character: %q", frame)
	}
	if strings.Contains(frame, ansi.SaveCursor) || strings.Contains(frame, anchors[m.Method]) {
		t.Errorf("the output has an anchor, or replaces the shell's saved cursor: %q", frame)
	}
}

// With these modes, Ctrl+C has another name in a Cyrillic layout or with Caps Lock.
func TestKeyboardKeepsItsControlCodes(t *testing.T) {
	var out bytes.Buffer
	program := tea.NewProgram(still{online(60, 12).View()}, tea.WithInput(new(bytes.Buffer)),
		tea.WithOutput(unwrapped{recorded{out: &out}}), tea.WithWindowSize(60, 12), tea.WithoutSignalHandler())
	if _, err := program.Run(); err != nil {
		t.Fatal(err)
	}
	if mode := regexp.MustCompile(`\x1b\[([<=>][\d;]*u|>4;\dm)`).FindString(out.String()); mode != "" {
		t.Errorf("%q changes the keyboard's mode", mode)
	}
}

// In mosh and GNU screen, the last frame stays, and the shell writes its prompt into the last row.
func TestLastRowIsErased(t *testing.T) {
	var out bytes.Buffer
	program := tea.NewProgram(still{online(60, 12).View()}, tea.WithInput(nil),
		tea.WithOutput(unwrapped{recorded{out: &out}}), tea.WithWindowSize(60, 12), tea.WithoutSignalHandler())
	if _, err := program.Run(); err != nil || !strings.Contains(out.String(), "\x1b[2K\x1b[?1049l") {
		t.Errorf("got %q, %v", &out, err)
	}
}

// A frame for the old size may reach a terminal that has just grown. Its scroll region must not
// outlast the next whole frame.
func TestOldScrollRegionMovesNoRow(t *testing.T) {
	screen := cvt.NewEmulator(60, 12)
	go io.Copy(io.Discard, screen) // answers to queries
	defer screen.InputPipe().(io.Closer).Close()
	var out bytes.Buffer
	program := tea.NewProgram(still{online(60, 12).View()}, tea.WithInput(nil), tea.WithOutput(unwrapped{recorded{out: &out}}),
		tea.WithWindowSize(60, 12), tea.WithEnvironment([]string{"TERM=xterm-256color"}), tea.WithoutSignalHandler())
	if _, err := program.Run(); err != nil {
		t.Fatal(err)
	}
	_, frame, _ := strings.Cut(out.String(), ansi.SetModeAltScreenSaveCursor)
	frame, _, _ = strings.Cut(frame, ansi.ResetModeAltScreenSaveCursor)
	screen.WriteString(ansi.SetTopBottomMargins(1, 5) + frame)
	if got := screen.String(); !strings.HasPrefix(got, "─ everyone") {
		t.Errorf("the first row has scrolled away:\n%s", got)
	}
}
