package screen

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	tea "charm.land/bubbletea/v2"
)

func TestOnlyLongPastesAsk(t *testing.T) {
	for text, asks := range map[string]bool{
		"1\n2\n3\n": false, "1\n2\n3\n4": true, strings.Repeat("x", 2000): false, strings.Repeat("x", 2001): true,
	} {
		m := online(80, 24)
		if m.Update(tea.PasteMsg{Content: text}); m.mode == confirming != asks || m.Busy() {
			t.Errorf("%.10q: mode %d, sending %v", text, m.mode, m.Busy())
		}
	}
}

// The user may go on typing, and not see the question.
func TestTextDoesNotAnswerAPaste(t *testing.T) {
	for _, typed := range []string{"why not?", "/msg bob", "^u", "one<enter>two", "twice<enter>"} {
		synctest.Test(t, func(t *testing.T) {
			m := online(80, 24)
			m.Update(tea.PasteMsg{Content: "1\n2\n3\n4"})
			m.keys(typed + "<enter>")
			m.shows(t, "(?s)Send 4 lines.*not sent")
			if m.pressOnce(enterKey, time.Now().Add(doublePress)); !m.Busy() {
				t.Errorf("after %s, a later Enter does not send", typed)
			}
		})
	}
}

// tmux joins Esc and a key that follows within half a second.
func TestEscWithAnotherKeyStopsAPaste(t *testing.T) {
	for code, want := range map[rune]string{tea.KeyEsc: "", tea.KeyEnter: "", 'h': "h", 'b': "b"} {
		for _, answer := range []string{"", "<enter>"} {
			m := online(80, 24)
			m.Update(tea.PasteMsg{Content: strings.Repeat("secret\n", 9)})
			m.keys(answer)
			m.Update(tea.KeyPressMsg{Code: code, Mod: tea.ModAlt})
			if got := m.tab().input.text(); m.mode != typing || m.Paste != nil || got != want {
				t.Errorf("%q, Esc and %q: the input is %q in\n%s", answer, code, got, m.text())
			}
		}
	}
}

func TestSecondPasteJoinsTheFirst(t *testing.T) {
	for _, second := range []string{"5", "5\n6\n7\n8"} {
		m := online(80, 24)
		m.Update(tea.PasteMsg{Content: "1\n2\n3\n4"})
		m.Update(tea.PasteMsg{Content: second})
		m.keys("<enter>") // the user may not have seen the question about the first
		m.shows(t, fmt.Sprintf("Send %c lines", second[len(second)-1]))
	}
}

func TestPasteLosesNoSlash(t *testing.T) {
	for _, pastes := range [][]string{{"// a"}, {"// a\nb"}, {"// a\nb\nc\nd"}, {"// ", "a\nb\nc\nd"}} {
		m := online(80, 24)
		for _, text := range pastes {
			m.Update(tea.PasteMsg{Content: text})
		}
		m.keys("<enter>")
		m.shows(t, "ann: // a")
	}
}
