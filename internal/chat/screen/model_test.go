package screen

import (
	"errors"
	"flag"
	"fmt"
	"image/color"
	"math/rand/v2"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	tea "charm.land/bubbletea/v2"
	"charm.land/cvt"
	"github.com/charmbracelet/colorprofile"
	"github.com/charmbracelet/x/ansi"

	"parley/client"
	"parley/internal/chat"
	"parley/internal/chat/uplink"
	"parley/proto"
)

var update = flag.Bool("update", false, "write the golden screens")

func TestMain(m *testing.M) {
	time.Local = time.UTC
	m.Run()
}

// online returns the model of ann, who has just connected.
func online(width, height int) *model {
	m := newModel(Options{})
	m.Update(tea.WindowSizeMsg{Width: width, Height: height})
	m.Update(tea.ColorProfileMsg{Profile: colorprofile.TrueColor})
	m.Update(batch{uplink.Status{}, uplink.Status{
		State: uplink.Online, Address: "lab", Name: "ann", Users: []string{"ann", "bea", "Ben", "bob"}, RoundTrip: time.Millisecond,
	}})
	return m
}

// hear passes a line of the server to the model.
func (m *model) hear(verb, sender, text string) {
	m.Update(batch{
		client.Segment{From: proto.Server, At: time.Now(), Bytes: []byte(verb + " " + sender + " " + text + "\n")},
		client.Message{Private: verb == "privmsg", Sender: sender, Text: text},
	})
}

func (m *model) hearLines(from, to int) {
	var lines batch
	for i := from; i < to; i++ {
		lines = append(lines, client.Message{Sender: "bob", Text: fmt.Sprintf("line %d of a long conversation", i)})
	}
	m.Update(lines)
}

var (
	keyName  = regexp.MustCompile(`<\w+>|\^.|.`)
	keyCodes = map[string]rune{
		"<enter>": tea.KeyEnter, "<esc>": tea.KeyEsc, "<tab>": tea.KeyTab, "<up>": tea.KeyUp, "<down>": tea.KeyDown,
		"<left>": tea.KeyLeft, "<back>": tea.KeyBackspace, "<pgup>": tea.KeyPgUp, "<pgdown>": tea.KeyPgDown, "<f2>": tea.KeyF2,
	}
)

// keys presses keys such as a, ^a and <enter>, and returns the command of the last one.
func (m *model) keys(keys string) (cmd tea.Cmd) {
	for _, name := range keyName.FindAllString(keys, -1) {
		key := tea.KeyPressMsg{Code: []rune(name)[0], Text: name}
		if code, ok := keyCodes[name]; ok {
			key = tea.KeyPressMsg{Code: code}
		} else if name[0] == '^' {
			key = tea.KeyPressMsg{Code: rune(name[1]), Mod: tea.ModCtrl}
		}
		_, cmd = m.Update(key)
	}
	return cmd
}

func (m *model) text() string {
	return regexp.MustCompile(` +\n`).ReplaceAllString(corrections.Replace(ansi.Strip(m.View().Content))+"\n", "\n")
}

func (m *model) shows(t *testing.T, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(m.text()) {
		t.Errorf("no %q in\n%s", pattern, m.text())
	}
}

func TestGoldenScreens(t *testing.T) {
	lost := batch{uplink.Status{State: uplink.Waiting, Address: "lab", Name: "ann", Err: errors.New("the server does not answer")}}
	paste := tea.PasteMsg{Content: "one\r\ntwo\r\n\r\n/quit\r\nfour"}
	for name, c := range map[string]struct {
		width, height int
		event         tea.Msg
		keys          string
	}{
		"wide":         {110, 12, nil, "hello<enter>a draft"},
		"small":        {40, 10, nil, ""},
		"private":      {80, 12, nil, "^g"},
		"palette":      {80, 20, nil, "?<down>"},
		"palette-line": {40, 10, nil, "?msg bob hi"},
		"mistake":      {80, 10, nil, "/search x<enter>"},
		"wire-beside":  {100, 18, nil, "<f2>"},
		"wire-over":    {99, 18, nil, "/raw<enter>/polls<enter><enter>"},
		"paste":        {40, 10, paste, ""},
		"paste-leaves": {40, 10, paste, "<enter>"},
		"paste-stops":  {80, 14, paste, "<enter><esc>"},
		"reconnecting": {80, 14, lost, "this waits<enter>"},
	} {
		synctest.Test(t, func(t *testing.T) { // for its clock
			m := online(c.width, c.height)
			m.hear("msg", "bob", "this message is long enough to need a second row on most of these screens")
			m.Update(batch{
				client.Segment{From: proto.Client, At: time.Now(), Bytes: []byte("users\n")},
				client.Segment{From: proto.Server, At: time.Now(), Bytes: []byte("users a")},
				client.Segment{From: proto.Server, At: time.Now(), Bytes: []byte("nn\r\n")},
			})
			m.hear("msg", "bea", "日本語 👍 \x1b[2J")
			m.hear("privmsg", "bob", "psst")
			m.Update(c.event)
			m.keys(c.keys)
			file := "testdata/" + name + ".txt"
			if *update {
				os.WriteFile(file, []byte(m.text()), 0o644)
			}
			if want, _ := os.ReadFile(file); m.text() != string(want) {
				t.Errorf("%s differs; -update writes it. Got\n%swant\n%s", file, m.text(), want)
			}
		})
	}
}

func TestInput(t *testing.T) {
	for keys, want := range map[string]string{
		"b<tab>":                           "bob: ",
		"hi b<tab><tab><tab>":              "hi Ben ",
		"/j<tab>":                          "/joke ",
		"one<enter>two<enter><up><up><up>": "one",
		"one<enter>draft<up><down>":        "draft",
		"日e\u0301本<left><back>x":           "日x本",
		"one two^w^a>":                     ">one ",
		"??":                               "?",
		"^jone^jtwo":                       "one\rtwo",
		"?why so<enter>^a?":                "?why so",
		"why?":                             "why?",
		"?change name<enter>":              "/login ",
		"/dance<enter>":                    "/dance",
		"draft^c<up>":                      "draft",
		"public^nsecret^n":                 "public",
	} {
		m := online(80, 24)
		m.hear("privmsg", "bob", "hi")
		if m.keys(keys); m.tab().input.text() != want {
			t.Errorf("%s: got %q, want %q", keys, m.tab().input.text(), want)
		}
	}
}

// The scrollback is full, so each new line also removes an old one.
func TestReaderIsNotMoved(t *testing.T) {
	m := online(60, 10)
	m.hearLines(0, chat.MaxEntries)
	m.keys("^t<esc><pgup>") // an unvisited mark would stay
	before := fmt.Sprint(m.body())
	m.hearLines(50_000, 50_007)
	if m.shows(t, "7 new below"); fmt.Sprint(m.body()) != before {
		t.Errorf("the view has moved to\n%s", m.text())
	}
	m.keys("^t")
	m.shows(t, `new ─\n.* line 50000 `)
	m.keys("<esc>")
	m.shows(t, `line 50006 .*\n─+ Ctrl`)
}

func TestTitleAndMouseAreOptional(t *testing.T) {
	m := online(80, 24)
	m.Update(tea.BlurMsg{})
	m.hear("msg", "bob", "hi")
	m.hear("privmsg", "bob", "hi")
	if v := m.View(); v.WindowTitle != "" || v.MouseMode != tea.MouseModeNone {
		t.Errorf("by default: title %q, mouse %v", v.WindowTitle, v.MouseMode)
	}
	m.opts.Title, m.opts.Mouse = true, true
	if v := m.View(); v.WindowTitle != "(2) parley" || v.MouseMode == tea.MouseModeNone {
		t.Errorf("title %q, mouse %v", v.WindowTitle, v.MouseMode)
	}
	m.Update(tea.MouseClickMsg{X: 3, Y: 2})
	m.shows(t, "@bob ›")
}

func TestMessagesOfASuspensionAreNew(t *testing.T) {
	m := online(80, 12)
	m.keys("^z")
	m.hearLines(0, 40)
	m.keys("^t")
	m.shows(t, "new ─\n.*line 0 ")
}

func TestCopy(t *testing.T) {
	long := strings.Repeat("word ", 30) + "end"
	for keys, want := range map[string]string{
		"^yy":          long,
		"^yv<up>y":     `bea: \x1b[201~` + "\nbob: " + long,
		"<f2><enter>y": "msg bob " + long,
	} {
		m := online(80, 24)
		m.hear("msg", "bea", "\x1b[201~")
		m.hear("msg", "bob", long)
		if got := m.keys(keys)(); got != tea.SetClipboard(want)() {
			t.Errorf("%s: got %q, want %q", keys, got, want)
		}
	}
}

func TestCommandEndsSelection(t *testing.T) {
	for _, keys := range []string{"^y", "<f2><enter>", "a draft^y"} {
		m := online(80, 24)
		m.hear("msg", "bob", "hello")
		const line = "/msg bob quick, the code"
		if m.keys(keys + line); m.tab().input.text() != line {
			t.Errorf("%s: the input is %q", keys, m.tab().input.text())
		}
		if m.keys("<up>"); strings.HasPrefix(keys, "a draft") && m.tab().input.text() != "a draft" {
			t.Errorf("the draft has become %q", m.tab().input.text())
		}
	}
}

var styling = regexp.MustCompile("\x1b\\[[0-9;]*m")

// intact checks that a frame fills the screen except its last column, with only
// text and styles.
func (m *model) intact(t *testing.T) {
	t.Helper()
	rows := strings.Split(styling.ReplaceAllString(m.View().Content, ""), "\n")
	for _, row := range rows {
		if text, anchored := strings.CutSuffix(row, anchors[m.Method]); anchored {
			row = text + spaces(m.size.Width-1-m.StringWidth(text))
		}
		acts := strings.ContainsFunc(row, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) })
		if acts || m.StringWidth(row) != m.size.Width-1 || len(rows) != m.size.Height {
			t.Fatalf("at %v: %d rows, and one of %d cells: %q", m.size, len(rows), m.StringWidth(row), row)
		}
	}
}

func TestHostileText(t *testing.T) {
	for _, text := range []string{
		"\x1b[2J\x1b[H", "\x1b]52;c;ZXZpbA==\a", "\x1bP+q\x1b\\", "\u009b31m", "\x9b\xff\xc3", "a\rb\b\v\f\x0e", "a\n12:00 ann: forged",
		"\u202eevil\u2066", "\u2028", "\u200b", "\u0301", "e\u0301\u0489", "\u0903", "\u0d4e", "\u0600", "\u1100", "\u1160", "\t", " ",
		"👨\u200d", "❤\ufe0f", "1\ufe0f\u20e3", "👍🏽", "🏽", "🇳", "日本語a", "\U000e0041", "\ufdfd", "\u2e3b", "\u00ad",
	} {
		for _, method := range []ansi.Method{ansi.WcWidth, ansi.GraphemeWidth} {
			m := online(120, 16)
			m.Method = method
			for _, text := range []string{text, strings.Repeat(text, 100)} {
				m.Update(batch{uplink.Status{State: uplink.Online, Users: []string{text}}})
				m.hear("privmsg", text, text)
				m.hear("msg", text, text)
				m.intact(t)
				m.keys("<f2><enter>")
				m.Update(batch{uplink.Status{State: uplink.Offline, Err: errors.New(text)}})
				m.intact(t)
				m.keys("<f2>^n")
				m.Update(tea.PasteMsg{Content: text})
				m.intact(t)
			}
		}
	}
}

func TestRandomUse(t *testing.T) {
	keys := strings.Fields("? / v y p g G ^y ^t ^g ^n ^r ^u ^u/close<enter> ^u/copy<enter> <enter> <enter> <esc> <tab> <up> <down> <pgup> <pgdown> <f2>")
	m, random := online(80, 24), rand.New(rand.NewPCG(1, 2))
	for range 1500 {
		switch random.IntN(12) {
		case 0:
			m.Update(tea.WindowSizeMsg{Width: 2 + random.IntN(140), Height: 1 + random.IntN(25)})
		case 1:
			m.hear([]string{"msg", "privmsg"}[random.IntN(2)], "bob", strings.Repeat("語 word", random.IntN(30)))
		case 2:
			m.Update(tea.PasteMsg{Content: strings.Repeat("x\n", random.IntN(6))})
		default:
			m.keys(keys[random.IntN(len(keys))])
		}
		m.intact(t)
	}
}

// foreground returns the colour in which a terminal shows a style, or nil for its own.
func foreground(s style) color.Color {
	terminal := cvt.NewEmulator(2, 1)
	terminal.WriteString(s.of("x"))
	return terminal.CellAt(0, 0).Style.Fg
}

func TestContrast(t *testing.T) {
	if got := contrast(ansi.XParseColor("#767676"), color.White); got < 4.54 || got > 4.55 {
		t.Errorf("got %v for a known ratio of 4.54", got)
	}
	xterm := strings.Fields("#000000 #cd0000 #00cd00 #cdcd00 #0000ee #cd00cd #00cdcd #e5e5e5 #7f7f7f #ff0000 #00ff00 #ffff00 #5c5cff #ff00ff #00ffff")
	check := func(th theme, background color.Color, coloured bool) {
		for _, s := range append(th.names, th.quiet, th.accent, th.good, th.bad) {
			ink := foreground(s)
			if basic, ok := ink.(ansi.BasicColor); ok {
				ink = ansi.XParseColor(xterm[basic])
			}
			if (ink != nil) != coloured || coloured && contrast(ink, background) < 4.5 {
				t.Errorf("the style %q on %v has the colour %v", s, background, ink)
			}
		}
	}
	for _, background := range []color.Color{color.Black, color.White} {
		check(newTheme(colorprofile.ASCII, background), background, false)
		check(newTheme(colorprofile.ANSI, background), background, true)
		check(newTheme(colorprofile.ANSI256, background), background, true)
		check(newTheme(colorprofile.ANSI256, nil), background, true)
	}
	for name, coloured := range map[string]bool{"#282c34": true, "#002b36": true, "#300a24": true, "#fdf6e3": true, "#777777": false} {
		check(newTheme(colorprofile.TrueColor, ansi.XParseColor(name)), ansi.XParseColor(name), coloured)
	}
}

func TestFloodHas30Frames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events := make(chan uplink.Event)
		go func() {
			defer close(events)
			for range 20_000 {
				events <- <-time.After(time.Second / 2000)
			}
			<-time.After(time.Second / 30)
		}()
		frames, lines := 0, 0
		relay(events, nil, func(msg tea.Msg) { frames, lines = frames+1, lines+len(msg.(batch)) })
		if frames > 301 || lines != 20_000 {
			t.Errorf("%d frames with %d lines in 10 s", frames, lines)
		}
	})
}

// The reference page lists each command as the table has it.
func TestReference(t *testing.T) {
	page, _ := os.ReadFile("../../../docs/reference/chat.md")
	for _, cmd := range online(80, 24).Commands {
		if row := fmt.Sprintf("| `%s` | %s | %s |", cmd.Usage(), cmd.Key, cmd.Help); !strings.Contains(string(page), row) {
			t.Errorf("docs/reference/chat.md lacks %s", row)
		}
	}
}

// Each key causes a frame, and long messages may need so few rows that dozens are in view.
func TestFrameDoesNotDrawMessagesAgain(t *testing.T) {
	allocations := func(tabs int) float64 {
		m := online(80, 24)
		for range 10 {
			m.hear("msg", "eve", "a"+strings.Repeat("\t", tabs)+"b")
		}
		return testing.AllocsPerRun(3, func() { m.View() })
	}
	if short, long := allocations(20), allocations(4000); long > 1.1*short {
		t.Errorf("a frame has %v allocations, but %v with shorter messages that look the same", long, short)
	}
}

func TestKeysShareAFrame(t *testing.T) {
	p, key := &paced{Model: online(80, 24)}, tea.KeyPressMsg{Code: 'x', Text: "x"}
	before := p.View().Content
	_, wait := p.Update(key)
	if _, again := p.Update(key); again != nil || p.View().Content != before {
		t.Error("a key has its own frame")
	}
	if p.Update(wait()); !strings.Contains(p.View().Content, "xx") {
		t.Error("the frame lacks the keys")
	}
}

func TestEndInSightFollows(t *testing.T) {
	m := online(80, 12)
	m.hearLines(0, 40)
	m.keys("<pgup>")
	m.Update(tea.WindowSizeMsg{Width: 80, Height: 24})
	m.hearLines(40, 60)
	m.shows(t, "line 59 ")
}

func TestScrollingDoesNotDrawMessagesAgain(t *testing.T) {
	m := online(80, 24)
	m.hearLines(0, 100)
	_, end := m.Current.Span()
	row := func() *string { return &m.cachedMessage(m.Current.At(end - 1))[0] }
	before := row()
	if m.keys("<pgup><pgup>"); row() != before {
		t.Error("the newest message was drawn again")
	}
}

// BenchmarkFrame fails if a frame takes more than 2 ms. It judges the fastest one, which
// other programs have not delayed.
func BenchmarkFrame(b *testing.B) {
	for _, lines := range []int{100, chat.MaxEntries} {
		b.Run(fmt.Sprint(lines), func(b *testing.B) {
			m, fastest := online(120, 40), time.Hour
			m.hearLines(0, lines)
			for b.Loop() {
				began := time.Now()
				m.Update(batch{})
				m.View()
				fastest = min(fastest, time.Since(began))
			}
			b.Logf("the fastest frame took %v", fastest)
			if fastest > 2*time.Millisecond {
				b.Fail()
			}
		})
	}
}

func TestPrivateTextStaysPrivate(t *testing.T) {
	for _, keys := range []string{
		"^nsecret<enter>^n<up><enter>",
		"^nsecret^c^n<up><enter>",
		" /msg bob secret<enter>",
		"\ufeff\u200b/msg bob secret<enter>",
	} {
		m := online(80, 24)
		m.hear("privmsg", "bob", "hi")
		public := m.Conversations[0]
		before := public.Size()
		if m.keys(keys); public.Size() != before {
			t.Errorf("%s went to everyone:\n%s", keys, m.text())
		}
	}
}

// A row of a long message may not exist in a wider window.
func TestWiderWindowSkipsNothing(t *testing.T) {
	m := online(40, 12)
	m.hear("msg", "bob", strings.Repeat("word ", 300)+"end")
	m.hearLines(0, 60)
	m.keys(strings.Repeat("<pgup>", 30) + strings.Repeat("<pgdown>", 6))
	m.shows(t, "word word")
	m.Update(tea.WindowSizeMsg{Width: 200, Height: 12})
	m.shows(t, "line 0 ")
	m.keys("<pgdown>")
	m.shows(t, "line 10 ")
}
