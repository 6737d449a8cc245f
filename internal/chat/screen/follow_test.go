package screen

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"parley/client"
	"parley/internal/chat/uplink"
)

func TestCommandHidesNoNewMessage(t *testing.T) {
	m := online(80, 12)
	m.hearLines(0, 30)
	m.keys("/msg bob a long draft")
	m.hearLines(30, 32)
	m.shows(t, "line 31 ")
}

func TestWiderWindowSkipsNoWords(t *testing.T) {
	m := online(60, 14)
	var words strings.Builder
	for i := range 1500 {
		fmt.Fprintf(&words, "w%04d ", i)
	}
	m.hear("msg", "bob", words.String())
	m.hearLines(0, 40)
	m.keys(strings.Repeat("<pgup>", 20))
	m.shows(t, "w0470")
	m.Update(tea.WindowSizeMsg{Width: 160, Height: 14})
	m.shows(t, "w0470")
}

func TestOtherConversationFollowsAfterResize(t *testing.T) {
	m := online(80, 12)
	m.hearLines(0, 20)
	m.hear("privmsg", "bob", "hi")
	m.keys("<pgup>^n")
	m.Update(tea.WindowSizeMsg{Width: 80, Height: 40})
	m.keys("^n")
	m.hearLines(20, 60)
	m.shows(t, "line 59 ")
}

func TestCommandMakesNoPageSkipMessages(t *testing.T) {
	m := online(80, 24)
	m.hearLines(0, 60)
	m.keys("/msg bob a long draft")
	seen := m.text()
	for range 4 {
		m.keys("<pgup>")
		seen += m.text()
	}
	for i := range 60 {
		if !strings.Contains(seen, fmt.Sprintf("line %d ", i)) {
			t.Errorf("no page shows line %d", i)
		}
	}
}

func TestWireFollowsAfterResize(t *testing.T) {
	m := online(80, 12)
	m.keys("<f2>")
	for i := range 60 {
		if m.hear("msg", "bob", fmt.Sprint("line ", i)); i == 12 {
			m.keys("<pgup>")
			m.Update(tea.WindowSizeMsg{Width: 80, Height: 40})
		}
	}
	m.shows(t, "line 59")
}

func TestMessagesOfAnOutageAreNew(t *testing.T) {
	for _, size := range []int{1, 7, 100} {
		m := caughtUp(80, 12)
		events := batch{uplink.Status{State: uplink.Connecting}}
		for i := 20; i < 60; i++ {
			events = append(events, client.Message{Sender: "bob", Text: fmt.Sprintf("line %d of the outage", i)})
		}
		for part := range slices.Chunk(append(events, m.Status), size) {
			m.Update(part)
		}
		m.shows(t, "line 59 ")
		m.keys("^t")
		m.shows(t, "new.*\n.*line 20 ")
	}
}

func TestMessagesThatWereNeverShownAreNew(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string
		atOnce        int
	}{
		"an inbox":           {"", "", 40},
		"behind the palette": {"?", "<esc>", 1},
		"behind hints":       {"/", "<back>", 1},
		"an empty input":     {"<pgup>", "<enter>", 1},
	} {
		t.Run(name, func(t *testing.T) {
			m := caughtUp(60, 10)
			m.keys(c.before)
			for i := 20; i < 60; i += c.atOnce {
				m.hearLines(i, i+c.atOnce)
			}
			m.keys(c.after + "^t")
			m.shows(t, `new.*\n.*line (1\d|20) `)
		})
	}
}

func TestOneHiddenMessageMovesNoMark(t *testing.T) {
	for _, keys := range []string{"?", "/"} {
		m := caughtUp(60, 10)
		m.Update(tea.BlurMsg{})
		m.hearLines(20, 60)
		m.Update(tea.FocusMsg{})
		m.keys(keys)
		m.hearLines(60, 61)
		m.keys("^t")
		if got := m.tab().start().item; got > 25 {
			t.Errorf("after %s, Ctrl+T goes to entry %d", keys, got)
		}
	}
}

// The user has missed line 20 and all later ones.
func TestMarkOfAnAbsenceSurvives(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string
		later         int
		last          string
	}{
		"an open palette":                        {before: "?"},
		"a later burst":                          {later: 30},
		"a message while the user scrolls there": {after: "<pgup>", later: 1},
		"a message while the user is elsewhere":  {after: "/msg bob<enter>", later: 1, last: "^n"},
	} {
		t.Run(name, func(t *testing.T) {
			m := caughtUp(60, 10)
			m.keys(c.before)
			m.Update(tea.BlurMsg{})
			m.hearLines(20, 60)
			m.Update(tea.FocusMsg{})
			m.keys(c.after)
			m.hearLines(60, 60+c.later)
			m.keys(c.last + "^t")
			if got := m.tab().start().item; got != 21 {
				t.Errorf("Ctrl+T goes to entry %d", got)
			}
		})
	}
}

// caughtUp returns the model of a user who has seen twenty lines arrive.
func caughtUp(width, height int) *model {
	m := online(width, height)
	for i := range 20 {
		m.hearLines(i, i+1)
	}
	return m
}

// The user has missed the lines from 60 on.
func TestOldMarkGivesWay(t *testing.T) {
	for name, c := range map[string]struct {
		missed int
		keys   string
	}{
		"it was in sight":             {1, ""},
		"the user has written":        {30, "hi<enter>"},
		"the user has sent two lines": {30, "a^jb<enter>"},
		"the user has jumped there":   {30, "^t<esc>"},
		"the user has scrolled there": {15, "<pgup><pgup><pgup><esc>"},
	} {
		t.Run(name, func(t *testing.T) {
			m := caughtUp(60, 10)
			m.Update(tea.BlurMsg{})
			m.hearLines(20, 20+c.missed)
			m.Update(tea.FocusMsg{})
			m.keys(c.keys)
			for i := 20 + c.missed; i < 60; i++ {
				m.hearLines(i, i+1)
			}
			m.hearLines(60, 100)
			m.keys("^t")
			m.shows(t, `new ─\n.*line 60 `)
		})
	}
}

func TestMarkStaysWhileTheUserReadsThere(t *testing.T) {
	m := caughtUp(60, 10)
	m.hearLines(20, 60)
	m.keys("^t")
	m.hearLines(60, 61)
	m.keys("<esc>^t")
	m.shows(t, `new ─\n.*line 20 `)
}

func TestMarkInTheLastRowIsNotVisited(t *testing.T) {
	m := caughtUp(60, 10)
	m.keys("<pgup>")
	m.hearLines(20, 60)
	for !strings.Contains(m.text(), " new ─") {
		m.Update(tea.WindowSizeMsg{Width: 60, Height: m.size.Height + 1})
	}
	m.keys("<esc>^t")
	m.shows(t, `new ─\n.*line 20 `)
}

func TestGlanceIsAVisit(t *testing.T) {
	m := caughtUp(60, 10)
	for i := 20; i < 22; i++ {
		m.Update(tea.BlurMsg{})
		m.hearLines(i, i+1)
		m.Update(tea.FocusMsg{})
	}
	m.shows(t, `new ─\n.*line 21 `)
}

func TestBacklogIsNotNew(t *testing.T) {
	m := online(60, 10)
	m.Update(batch{make(uplink.Backlog, 30), client.Message{Sender: "bob", Text: "hi"}})
	if k := m.tab().mark; k.stage != absent {
		t.Errorf("the mark is at entry %d", k.at)
	}
}

func TestSkippedLinesTakeAVisitedMark(t *testing.T) {
	m := caughtUp(60, 10)
	m.hearLines(20, 60)
	m.keys("^t")
	m.hearLines(60, 100)
	m.keys("<esc>^t")
	m.shows(t, `new ─\n.*line 60 `)
}
