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
