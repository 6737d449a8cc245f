package screen

import (
	"slices"
	"strings"
	"time"
	"unicode"

	tea "charm.land/bubbletea/v2"

	"parley/internal/chat"
	"parley/internal/terminal"
)

// A paste beyond one of these limits needs the user's consent.
const (
	pasteLines = 3
	pasteBytes = 2000
)

// doublePress is the time within which two presses of a key may be one slip. X11 repeats a held key after 660 ms.
const doublePress = 750 * time.Millisecond

// pressOnce is press without a stray Enter. An Enter can lead from a command or the palette to a
// waiting draft or paste. If the user presses it twice, that must not send either.
func (m *model) pressOnce(key tea.KeyPressMsg, now time.Time) tea.Cmd {
	isEnter := key.String() == "enter"
	if isEnter && now.Sub(m.reachedDraft) < doublePress {
		m.reachedDraft = now // the key may be held
		m.notice = m.bad.of("not sent; pause, then press Enter")
		return nil
	}
	shown, mode := m.Current, m.mode
	cmd := m.press(key)
	m.reachedDraft = time.Time{}
	atDraft := (m.Current != shown || m.mode != mode) && m.tab().input.text() != ""
	if isEnter && (atDraft || m.mode == confirming) {
		m.reachedDraft = now
	}
	return cmd
}

func (m *model) press(key tea.KeyPressMsg) tea.Cmd {
	name := key.String()
	bound := slices.IndexFunc(m.Commands, func(cmd chat.Command) bool { return cmd.Key != "" && strings.EqualFold(cmd.Key, name) })
	switch input := &m.tab().input; {
	case name == "ctrl+z":
		return m.suspend(suspension{typed: true})
	case name == "ctrl+l":
		return tea.ClearScreen
	case name == "esc", name == "ctrl+c" && (m.mode != typing || m.Paste != nil):
		m.escape()
	case m.steersAfterEsc(name):
		m.escape()
		key.Text, key.Mod = withoutAlt(key), key.Mod&^tea.ModAlt
		return m.press(key)
	case m.hasEsc(key):
		m.escape()
		m.tab().input.insert(withoutAlt(key))
	case name == "ctrl+c" && input.text() != "":
		m.replaceInput("")
	case bound >= 0:
		m.resume()
		m.invoke(m.Commands[bound], "")
	case m.mode == typing:
		m.edit(key)
	case m.mode == choosing:
		m.choose(key)
	case m.mode == confirming:
		m.confirm(name)
	default:
		return m.selectWith(name)
	}
	return nil
}

// hasEsc reports whether a key with Alt counts as Esc and that key. tmux joins the two within half a
// second, and a stalled link does too. The user would publish a paste that they have tried to stop.
func (m *model) hasEsc(key tea.KeyPressMsg) bool {
	moves := slices.Contains([]rune{'b', 'f', tea.KeyLeft, tea.KeyRight}, key.Code) && m.tab().input.text() != ""
	edits := moves || key.Code == tea.KeyBackspace // also if it is held for too long
	return key.Mod.Contains(tea.ModAlt) && (key.Code == tea.KeyEsc || m.mode == confirming || m.Paste != nil && !edits)
}

// steersAfterEsc is hasEsc for keys that choose the recipient. Without them, the next text would go to
// everyone. Other keys may really have Alt, and must not close the palette or begin a text.
func (m *model) steersAfterEsc(key string) bool {
	switch key {
	case "alt+/", "alt+?":
		return m.mode == typing || m.mode == confirming // other modes take a command themselves
	case "ctrl+alt+f", "ctrl+alt+g", "ctrl+alt+n", "ctrl+alt+p":
		return true
	case "alt+f1":
		return m.mode != choosing
	}
	return false
}

// withoutAlt returns the text that a key would have without Alt, if any.
func withoutAlt(key tea.KeyPressMsg) string {
	switch {
	case !unicode.IsPrint(key.Code), key.Mod.Contains(tea.ModCtrl):
		return ""
	case key.Mod.Contains(tea.ModShift):
		return string(unicode.ToUpper(key.Code))
	}
	return string(key.Code)
}

// escape leaves the innermost thing that the user is in.
func (m *model) escape() {
	switch {
	case m.mode != typing:
		m.resume()
	case m.Paste != nil:
		m.StopPaste()
	case m.chatWidth == 0:
		m.wire.open = false
	case m.Current.Partner == chat.Results:
		m.enter("/close")
	default:
		m.tab().held, m.wire.held = false, false
	}
}

// resume returns to typing.
func (m *model) resume() {
	if m.mode == copying {
		m.tab().scroll(0)
	}
	m.mode, m.pasted, m.typedOn = typing, nil, false
	m.wire.held, m.wire.detailed = false, false
}

func (m *model) edit(key tea.KeyPressMsg) {
	input := &m.tab().input
	empty := input.left == "" && input.right == ""
	switch name := key.String(); {
	case name == "f1", name == "?" && empty:
		m.mode, m.palette = choosing, palette{}
	case name == "enter" && empty && m.wire.open:
		m.wire.detailed = true
		m.beginSelection(inspecting)
	case name == "enter":
		m.submit()
	case name == "ctrl+j" && !empty: // ends a line that was pasted without marks, or typed before the start
		input.insert("\r")
	case name == "ctrl+d" && empty:
		m.enter("/quit")
	case name == "tab":
		input.complete(m.Complete)
	case name == "up":
		input.recall(m.tab().history, 1)
	case name == "down":
		input.recall(m.tab().history, -1)
	case name == "pgup":
		m.scroll(m.focused(), -m.page())
	case name == "pgdown":
		m.scroll(m.focused(), m.page())
	default:
		input.press(key)
	}
}

// enter runs a line, or says why it cannot.
func (m *model) enter(line string) (ok bool) {
	err := m.Enter(line)
	if err != nil {
		m.notice = m.bad.of(m.clean(err.Error()))
	}
	return err == nil
}

// submit runs the input, or its first part. After a mistake it stays, so that the user can
// correct it.
func (m *model) submit() {
	t := m.tab()
	top := t.top
	line, rest := chat.CutCommand(t.input.text())
	switch lines := terminal.Lines(line); {
	case len(lines) > 1 && !chat.IsCommand(line):
		if m.sendLines(terminal.Lines(strings.TrimPrefix(line, "/"))) {
			t.input.set(rest)
		}
	case m.enter(strings.Join(lines, " ")):
		t.remember(line)
		t.input.set("")
		if next := &m.tab().input; rest != "" { // the command may have opened another conversation
			next.set(rest + next.text())
		}
		if m.mode == typing && t.top == top { // unless the command has moved the view
			t.held = false
		}
		if len(lines) > 0 && !chat.IsCommand(line) {
			t.mark = mark{}
		}
	}
}

// invoke runs a command, or begins its line if the arguments are missing.
func (m *model) invoke(cmd chat.Command, args string) {
	if line := "/" + cmd.Name + " " + args; args == "" && cmd.NeedsArgs() {
		m.replaceInput(line)
	} else {
		m.enter(line)
	}
}

// replaceInput puts a text into the input. The old one goes into the history.
func (m *model) replaceInput(text string) {
	m.tab().remember(m.tab().input.text())
	m.tab().input.set(text)
}

func (t *tab) remember(line string) {
	if line != "" {
		t.history = slices.Compact(append(t.history, line))
	}
}

// paste inserts a short text, and asks about a long one. Neither leaves without Enter.
func (m *model) paste(text string) {
	lines := terminal.Lines(text)
	if m.mode == choosing {
		m.palette.query.insert(strings.Join(lines, " "))
		return
	}
	if m.mode == confirming {
		m.pasted, m.typedOn = append(m.pasted, lines...), true
		return
	}
	m.resume()
	m.notice = ""
	input := &m.tab().input
	switch _, command := chat.CutCommand(input.text()); {
	case len(lines) <= pasteLines && len(text) <= pasteBytes:
		text = strings.Join(lines, "\n")
		if input.left == "" && strings.HasPrefix(text, "//") {
			input.insert("/") // Enter removes it
		}
		input.insert(text)
	case chat.IsCommand(input.text()), command != "": // after "/msg bob ", it must not go to everyone
		m.notice = m.bad.of("too long for a command; open the conversation, then paste")
	case len(lines) > 0:
		m.mode, m.pasted = confirming, terminal.Lines(strings.TrimPrefix(input.left, "/")+text+input.right)
	}
}

// confirm ignores letters, because the user may be typing on behind the paste. The Enter that ends
// such a text is no consent either.
func (m *model) confirm(key string) {
	switch {
	case key != "enter":
		m.typedOn = true
	case m.typedOn:
		m.typedOn, m.notice = false, m.bad.of("not sent; answer this first")
	default:
		m.sendLines(m.pasted)
		m.resume()
	}
}

// sendLines sends lines that include the input, or says why it cannot.
func (m *model) sendLines(lines []string) (ok bool) {
	switch {
	case m.Paste != nil:
		m.notice = m.bad.of("another paste is still leaving; Esc stops it")
	case m.Current.Partner == chat.Results:
		m.notice = m.bad.of("a search takes one line")
	default:
		m.SendPaste(lines)
		m.replaceInput("")
		m.tab().held, m.tab().mark = false, mark{}
		return true
	}
	return false
}

// focused returns the pane that keys move.
func (m *model) focused() *pane {
	if m.mode == inspecting || m.mode != copying && m.chatWidth == 0 {
		return &m.wire.pane
	}
	return &m.tab().pane
}

func (m *model) page() int { return max(m.paneHeight-1, 1) }

// scroll moves a pane, and fetches older messages before the user reaches the oldest.
func (m *model) scroll(p *pane, rows int) {
	p.scroll(rows)
	if first, _ := p.span(); rows < 0 && p == &m.tab().pane && p.start().item < first+p.height {
		m.LoadOlder()
	}
}

func (m *model) wheel(mouse tea.Mouse) {
	p := &m.tab().pane
	if m.wire.open && mouse.X >= m.width-m.wireWidth {
		p = &m.wire.pane
	}
	m.scroll(p, map[tea.MouseButton]int{tea.MouseWheelUp: -3, tea.MouseWheelDown: 3}[mouse.Button])
}

func (m *model) click(mouse tea.Mouse) {
	if listed, row := m.listed(), mouse.Y-1; mouse.X < m.listWidth && row >= 0 && row < len(listed) {
		m.resume()
		m.Current = listed[row]
	}
}
