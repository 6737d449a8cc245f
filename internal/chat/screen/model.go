package screen

import (
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/colorprofile"
	"github.com/charmbracelet/x/ansi"

	"parley/internal/chat"
)

// mode says where keys go.
type mode int

const (
	typing     mode = iota
	choosing        // in the palette
	confirming      // a paste
	copying         // messages
	inspecting      // lines of the wire
)

// model is the state of the screen. Only the goroutine of bubbletea's loop touches it.
type model struct {
	*chat.Chat
	theme
	ruler
	layout
	opts    Options
	profile colorprofile.Profile
	size    tea.WindowSizeMsg
	away    bool // the terminal has lost the focus
	bare    bool // the user has hidden the side lists

	mode    mode
	tabs    map[*chat.Conversation]*tab
	drawn   map[drawing][]string
	wire    wire
	palette palette
	pasted  []string // lines that wait for the user's consent
	typedOn bool     // the user has typed or pasted instead of answering
	notice  string   // styled; it stays until the next key

	reachedDraft time.Time // when the last key, an Enter, led to a draft; see pressOnce
}

// tab is the state of the screen for one conversation.
type tab struct {
	pane
	input   editor
	history []string // entered lines, oldest first; a shared one would offer private lines to everyone
	mark    mark
}

func newModel(opts Options) *model {
	opts.Uplink.Trace, opts.Uplink.Backlog = true, backlog
	m := &model{Chat: chat.New(opts.Options), opts: opts, tabs: make(map[*chat.Conversation]*tab)}
	m.theme = newTheme(m.profile, opts.Background)
	m.Commands = slices.Insert(m.Commands, 2, m.commands()...) // early in the palette
	m.wire.pane = pane{span: func() (int, int) { return m.wire.lines().Span() }, rows: m.wireRows}
	return m
}

func (m *model) tab() *tab { return m.tabOf(m.Current) }

func (m *model) tabOf(conv *chat.Conversation) *tab {
	t := m.tabs[conv]
	if t == nil {
		t = &tab{span: conv.Span, rows: m.entryRows}
		m.tabs[conv] = t
	}
	t.height = m.paneHeight
	return t
}

// Init implements [tea.Model].
func (m *model) Init() tea.Cmd {
	if m.opts.Background != nil || m.opts.NoColour {
		return nil
	}
	return tea.RequestBackgroundColor
}

// Update implements [tea.Model].
func (m *model) Update(msg tea.Msg) (_ tea.Model, cmd tea.Cmd) {
	shown := m.Current
	switch msg := msg.(type) {
	case batch:
		for _, event := range msg {
			m.wire.handle(event)
			m.Handle(event)
		}
		if m.Ring() {
			cmd = tea.Raw("\a")
		}
	case tea.KeyPressMsg:
		m.notice, m.away = "", false
		cmd = m.pressOnce(msg, time.Now())
	case correction:
		if key := tea.KeyPressMsg(msg); m.mode == typing {
			m.tab().input.pressInLine(key)
		} else {
			cmd = m.press(key)
		}
	case tea.PasteMsg:
		m.paste(msg.Content)
	case tea.MouseClickMsg:
		m.click(msg.Mouse())
	case tea.MouseWheelMsg:
		m.wheel(msg.Mouse())
	case suspension:
		cmd = m.suspend(msg)
	default:
		m.adapt(msg)
	}
	if m.Done() {
		return m, tea.Quit
	}
	before := m.layout
	if m.arrange(); (m.layout != before || m.Current != shown) && m.chatWidth > 0 && m.mode != copying {
		m.tab().jump(m.tab().start()) // more room may have brought the end into sight
	}
	if m.layout != before && m.wireWidth > 0 && m.mode != inspecting {
		m.wire.jump(m.wire.start())
	}
	m.markRead()
	return m, cmd
}

func (m *model) suspend(s suspension) tea.Cmd {
	m.away = true // the messages of that time come at once, and most are never shown
	return tea.Exec(s, nil)
}

// adapt applies news about the terminal.
func (m *model) adapt(msg tea.Msg) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.size = msg
	case tea.FocusMsg:
		m.away = false
	case tea.BlurMsg:
		m.away = true
	case tea.ColorProfileMsg:
		m.profile = msg.Profile
	case tea.BackgroundColorMsg:
		m.opts.Background = msg.Color
	case tea.ModeReportMsg: // bubbletea's renderer switches under the same condition
		if msg.Mode == ansi.ModeUnicodeCore && (msg.Value.IsSet() || msg.Value == ansi.ModeReset) {
			m.Method = ansi.GraphemeWidth
		}
	}
	m.theme, m.drawn = newTheme(m.profile, m.opts.Background), nil
}

// commands returns the commands that only the full screen has.
func (m *model) commands() []chat.Command {
	alone := func() string { return chat.If(len(m.Conversations) == 1, "there is no other conversation") }
	return []chat.Command{{
		Name: "raw", Help: "show or hide the wire", Key: "F2", Run: func(string) { m.wire.open = !m.wire.open },
	}, {
		Name: "polls", Help: "show or hide polls on the wire", Run: func(string) { m.wire.togglePolls() },
		Unless: func() string { return chat.If(!m.wire.open, "the wire is hidden") },
	}, {
		Name: "unread", Help: "open the next unread conversation", Key: "Ctrl+G", Run: func(string) { m.Current = m.nextUnread() },
		Unless: func() string { return chat.If(m.nextUnread() == nil, "you have read all other conversations") },
	}, {
		Name: "new", Help: "go to the first unread line", Key: "Ctrl+T", Run: func(string) { m.tab().toMark() },
		Unless: func() string { return chat.If(m.tab().mark.stage == absent, "you have read everything here") },
	}, {
		Name: "next", Help: "open the next conversation", Key: "Ctrl+N", Unless: alone, Run: func(string) { m.Current = m.neighbour(1) },
	}, {
		Name: "previous", Help: "open the previous conversation", Key: "Ctrl+P", Unless: alone, Run: func(string) { m.Current = m.neighbour(-1) },
	}, {
		Name: "copy", Help: "select messages and copy them", Key: "Ctrl+Y", Run: func(string) { m.beginSelection(copying) },
		Unless: func() string { return chat.If(m.chatWidth == 0 || m.Current.Size() == 0, "no message is in view") },
	}, {
		Name: "lists", Help: "show or hide the side lists", Key: "F3", Run: func(string) { m.bare = !m.bare },
	}}
}

// neighbour returns the conversation steps places after the current one, in a circle.
func (m *model) neighbour(steps int) *chat.Conversation {
	n := len(m.Conversations)
	return m.Conversations[(slices.Index(m.Conversations, m.Current)+steps+n)%n]
}

func (m *model) nextUnread() *chat.Conversation {
	for steps := 1; steps < len(m.Conversations); steps++ {
		if conv := m.neighbour(steps); conv.Unread > 0 {
			return conv
		}
	}
	return nil
}
