package screen

import (
	"regexp"
	"time"

	tea "charm.land/bubbletea/v2"

	"parley/internal/terminal"
)

// unmarked recognises a paste without marks by its speed (decision 37). It holds Enter back for a
// moment. If text follows at once, each Enter of the paste only begins another line of the input.
type unmarked struct {
	tea.Model
	held  time.Time // when Enter came; zero if none is held
	last  time.Time // of the latest key
	ended time.Time // of the latest line end that may be pasted
	until time.Time // the end of the paste
}

// enterDue says that no text has followed the Enter of this time.
type enterDue time.Time

// correction is a key that erases or moves back within lines that were typed ahead. It must not reach
// an earlier line, which may name the recipient of this one.
type correction tea.KeyPressMsg

var corrects = regexp.MustCompile(`(backspace|left)$|^(home|alt\+b|ctrl\+[abhuw])$`)

// leaves matches the keys that can end or suspend the program.
var leaves = regexp.MustCompile(`^ctrl\+[cdz]$`)

var (
	enterKey  = tea.KeyPressMsg{Code: tea.KeyEnter}
	lineBreak = tea.KeyPressMsg{Code: 'j', Mod: tea.ModCtrl}
)

// typedAhead matches the keys that a user may press directly after Enter. A line of copied output
// may begin with any other control code.
var typedAhead = regexp.MustCompile(`^(esc|backspace|up|down|left|right|pgup|pgdown|f\d|ctrl\+[acdefgknprtuwyz])$`)

// Update implements [tea.Model].
func (u *unmarked) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		return u, u.press(msg, time.Now())
	case enterDue:
		if u.held.Equal(time.Time(msg)) {
			return u, u.release(enterKey)
		}
		return u, nil
	case tea.PasteMsg, tea.MouseClickMsg:
		return u, tea.Batch(u.release(enterKey), u.pass(msg))
	}
	return u, u.pass(msg)
}

func (u *unmarked) press(key tea.KeyPressMsg, now time.Time) tea.Cmd {
	key = u.withKeypad(key, now)
	name, held := key.String(), !u.held.IsZero()
	fast := now.Sub(u.last) < terminal.PasteGap // a user who has typed ahead does not prolong the paste
	u.last = now
	switch {
	case held && name == lineBreak.String(): // CR LF is one Enter
		return nil
	case fast && now.Before(u.until) && leaves.MatchString(name): // the shell would run the rest of the paste
		if name == "ctrl+c" { // a user who has typed ahead wants to erase
			return u.pass(correction{Code: 'u', Mod: tea.ModCtrl})
		}
		return nil
	case key.Text == "" && fast && now.Before(u.until) && corrects.MatchString(name):
		return u.pass(correction(key))
	case key.Text == "" && name != "enter" && name != "tab":
		if held && !typedAhead.MatchString(name) {
			return nil
		}
		return tea.Batch(u.release(enterKey), u.pass(key))
	case held, fast && now.Before(u.until):
		u.until = now.Add(terminal.PasteStall)
	}
	switch pasting := now.Before(u.until); {
	case name == "enter" && !pasting:
		u.held = now
		due := terminal.After(terminal.PasteGap)
		return func() tea.Msg {
			<-due
			return enterDue(now)
		}
	case name == "enter":
		key = lineBreak
	case name == "tab" && (pasting || fast && now.Sub(u.ended) < terminal.PasteStall):
		key = tea.KeyPressMsg{Code: tea.KeyTab, Text: "\t"} // it completes nothing
	}
	return tea.Batch(u.release(lineBreak), u.pass(key))
}

// withKeypad returns Enter for a line feed that comes alone. tmux sends that for the keypad's Enter.
func (u *unmarked) withKeypad(key tea.KeyPressMsg, now time.Time) tea.KeyPressMsg {
	isFeed, fast := key.String() == lineBreak.String(), now.Sub(u.last) < terminal.PasteGap
	if isFeed && !fast && now.Sub(u.ended) >= terminal.PasteStall {
		return enterKey
	}
	if isFeed && fast || key.Code == tea.KeyEnter {
		u.ended = now
	}
	return key
}

// release passes on a key in the place of the held Enter, if there is one.
func (u *unmarked) release(key tea.KeyPressMsg) tea.Cmd {
	if u.held.IsZero() {
		return nil
	}
	u.held = time.Time{}
	return u.pass(key)
}

func (u *unmarked) pass(msg tea.Msg) (cmd tea.Cmd) {
	u.Model, cmd = u.Model.Update(msg)
	return cmd
}
