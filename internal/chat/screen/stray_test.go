package screen

import (
	"testing"
	"testing/synctest"
	"time"

	tea "charm.land/bubbletea/v2"
)

func TestDoubleEnterSendsNoDraft(t *testing.T) {
	for _, command := range []string{"/close", "/next", "?next"} {
		synctest.Test(t, func(t *testing.T) {
			m := online(80, 12)
			m.hear("privmsg", "bob", "psst")
			if m.keys("a draft^n" + command + "<enter><enter><enter>"); m.tab().input.text() != "a draft" {
				t.Errorf("%s has sent the draft", command)
			}
			m.shows(t, "not sent")
			if m.pressOnce(tea.KeyPressMsg{Code: tea.KeyEnter}, time.Now().Add(doublePress)); m.tab().input.text() != "" {
				t.Errorf("after %s, a later Enter does not send the draft", command)
			}
		})
	}
}

// X11 repeats a held key after 660 ms.
func TestHeldEnterSendsNoDraft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := online(80, 12)
		m.hear("privmsg", "bob", "psst")
		m.keys("a draft^n/close<enter>")
		m.pressOnce(enterKey, time.Now().Add(660*time.Millisecond))
		m.shows(t, "not sent")
	})
}

// tmux joins Esc and the next key. Without its slash, a private message would go to everyone.
func TestJoinedEscIsTwoKeys(t *testing.T) {
	for _, before := range []string{"", "<pgup>", "^y", "<f2><enter>"} {
		for next, joined := range map[string]tea.KeyPressMsg{
			"/": {Code: '/'}, "?": {Code: '?'}, "^g": {Code: 'g', Mod: tea.ModCtrl}, "^f": {Code: 'f', Mod: tea.ModCtrl},
		} {
			got, want := online(80, 12), online(80, 12)
			for _, m := range []*model{got, want} {
				m.hear("msg", "bob", "hello")
				m.hear("privmsg", "bob", "psst")
				m.keys(before)
			}
			joined.Mod |= tea.ModAlt
			got.Update(joined)
			if want.keys("<esc>" + next); got.mode != want.mode || got.Current.Partner != want.Current.Partner || got.tab().input.text() != want.tab().input.text() {
				t.Errorf("%s, Esc and %s give\n%s\nwant\n%s", before, next, got.text(), want.text())
			}
		}
	}
}

// A real key with Alt must not turn a command into a text for everyone.
func TestAltKeepsACommand(t *testing.T) {
	for _, c := range []struct {
		before string
		alt    rune
		after  string
	}{
		{"draft^y", '/', "msg bob secret"},
		{"draft^y", '?', "msg bob secret"},
		{"", tea.KeyF1, "msg bob secret"},
		{"draft^y", tea.KeyF1, "msg bob secret"},
		{"?msg bob my ", 'd', "secret"},
		{"", 'b', "/msg bob secret"},
	} {
		m := online(80, 12)
		m.hear("msg", "bob", "hello")
		m.keys(c.before)
		m.Update(tea.KeyPressMsg{Code: c.alt, Mod: tea.ModAlt})
		if m.keys(c.after + "<enter>"); m.Current.Partner != "bob" {
			t.Errorf("%s and Alt+%c:\n%s", c.before, c.alt, m.text())
		}
	}
}

func TestJoinedEscDropsTheCommandInThePalette(t *testing.T) {
	for _, key := range "/?" {
		for _, command := range []string{"msg", "/msg"} {
			m := online(80, 12)
			m.keys("?msg bob ")
			m.Update(tea.KeyPressMsg{Code: key, Mod: tea.ModAlt})
			if m.keys(command + " carol secret<enter>"); m.Current.Partner != "carol" {
				t.Errorf("Esc, %c and %s:\n%s", key, command, m.text())
			}
		}
	}
}

// If the key really had Alt, the rest of the private text must not become a draft for everyone.
func TestRestOfACommandStaysInThePalette(t *testing.T) {
	for _, key := range []rune{'/', '?', tea.KeyF1} {
		m := online(80, 12)
		m.keys("?msg bob ")
		m.Update(tea.KeyPressMsg{Code: key, Mod: tea.ModAlt})
		m.keys("my secret<enter>")
		m.shows(t, "find a command › /my secret")
	}
}

// A second Enter selects a line of the wire. A letter of the next sentence must not end that.
func TestSentenceInASelection(t *testing.T) {
	m := online(80, 12)
	m.hear("msg", "bob", "hello")
	if m.keys("<f2><enter>I have a question"); m.tab().input.text() != "" {
		t.Errorf("Enter would send %q", m.tab().input.text())
	}
}

func TestPaletteEndsSelection(t *testing.T) {
	m := online(80, 12)
	m.hear("msg", "bob", "hello")
	if m.keys("^y?msg bob my code"); m.palette.query.text() != "msg bob my code" {
		t.Errorf("the text is not in the palette:\n%s", m.text())
	}
}

// As a draft, a mistyped command would go to everyone with the next Enter.
func TestMistypedCommandStaysInThePalette(t *testing.T) {
	m := online(80, 12)
	m.keys("?mgs bob my secret<enter><enter>")
	m.shows(t, "find a command › mgs bob my secret")
}
