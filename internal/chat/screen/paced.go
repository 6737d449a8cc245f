package screen

import (
	"time"

	tea "charm.land/bubbletea/v2"
)

// keyDelay is how long a frame waits for more keys.
const keyDelay = 2 * time.Millisecond

// paced draws one frame for keys that arrive together. bubbletea asks for a view after each
// key, and a paste without marks has thousands.
type paced struct {
	tea.Model
	view    tea.View
	waiting bool // for frameDue
}

type frameDue struct{}

// Update implements [tea.Model].
func (p *paced) Update(msg tea.Msg) (_ tea.Model, cmd tea.Cmd) {
	if _, due := msg.(frameDue); due {
		p.waiting = false
		return p, nil
	}
	p.Model, cmd = p.Model.Update(msg)
	if _, key := msg.(tea.KeyPressMsg); key && cmd == nil && !p.waiting {
		p.waiting, cmd = true, tea.Tick(keyDelay, func(time.Time) tea.Msg { return frameDue{} })
	}
	return p, cmd
}

// View implements [tea.Model].
func (p *paced) View() tea.View {
	if !p.waiting {
		p.view = p.Model.View()
	}
	return p.view
}
