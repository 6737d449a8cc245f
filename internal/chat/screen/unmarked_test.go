package screen

import (
	"runtime"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
)

// In the keys, a comma is a pause of 100 ms.
func TestUnmarked(t *testing.T) {
	special := map[rune]tea.KeyPressMsg{
		'\r': enterKey, '\n': lineBreak, '\t': {Code: tea.KeyTab}, '<': {Code: tea.KeyLeft},
		'(': {Code: '(', Mod: tea.ModAlt}, '\f': {Code: 'l', Mod: tea.ModCtrl},
		'U': {Code: 'u', Mod: tea.ModCtrl}, 'W': {Code: 'w', Mod: tea.ModCtrl}, 'H': {Code: tea.KeyHome},
	}
	for keys, want := range map[string]struct {
		input string
		sent  bool
	}{
		"a\r,b":                   {"b", true},
		"a\r\n,":                  {"", true},
		"a,\n,":                   {"", true},
		"a,\nb\n,":                {"a\rb\r", false},
		"a\nb,\n,":                {"a\rb\r", false},
		"\r,a,\n,,,,\n,":          {"", true},
		"a\r(B\r,":                {"a\rB\r", false},
		"a\r\fb\r,":               {"a\rb\r", false},
		"/msg c\rx yUUd":          {"/msg c\rd", false},
		"/msg c\rxWWd":            {"/msg c\rd", false},
		"a\rb\r,,,,,,U":           {"", false},
		"/msg c\rxHd<<":           {"/msg c\rdx", false},
		"/msg c\rx,,,,,,Wd":       {"/msg c\rd", false},
		"a\rb,,,,,,Hc":            {"ca\rb", false},
		"a\nb\tc\n,":              {"a\rb\tc\r", false},
		"a\r<b":                   {"b", true},
		"/quit\r\rb\t/quit\r,":    {"/quit\r\rb\t/quit\r", false},
		"a\rb,,,,\r/quit\r,":      {"a\rb\r/quit\r", false},
		"a\r/quit\r,,,,,,\r,":     {"/quit\r", true},
		"a\rb\r,,,,,,/msg c d\r,": {"/msg c d\r", true},
		"/msg c d\re,,,,,,\r,":    {"e\r", true},
		"a\n/msg c d\n\r,":        {"/msg c d\r", true},
		"a\rb,c,d,e,f,g,\r,":      {"", true},
	} {
		m, now := online(80, 24), time.Now()
		u := &unmarked{Model: m}
		for _, r := range keys {
			if key, ok := special[r]; ok {
				u.press(key, now)
			} else if r != ',' {
				u.press(tea.KeyPressMsg{Code: r, Text: string(r)}, now)
			} else {
				now = now.Add(100 * time.Millisecond)
				u.Update(enterDue(u.held))
			}
		}
		if got := m.tab().input.text(); got != want.input || m.Busy() != want.sent || m.Done() {
			t.Errorf("%q: input %q, sent %v, quit %v; want %+v", keys, got, m.Busy(), m.Done(), want)
		}
	}
}

// A paste without marks arrives key by key. No key may copy the whole input.
func TestLongInput(t *testing.T) {
	for _, start := range []string{"", "/msg bob ", "?"} {
		m := online(80, 24)
		m.keys(start)
		input := &m.tab().input
		if m.mode == choosing {
			input = &m.palette.query
		}
		input.insert(strings.Repeat("X", 1<<20))
		m.keys("a")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		m.keys(strings.Repeat("b", 100))
		runtime.ReadMemStats(&after)
		if used := (after.TotalAlloc - before.TotalAlloc) >> 20; used > 20 {
			t.Errorf("after %q, 100 keys allocated %d MiB", start, used)
		}
		m.shows(t, `› …b+\n`)
	}
}

func TestPastedKeysDoNotLeave(t *testing.T) {
	m, now := online(80, 24), time.Now()
	u := &unmarked{Model: m}
	for _, key := range []tea.KeyPressMsg{{Code: 'a', Text: "a"}, enterKey, {Code: 'b', Text: "b"}} {
		u.press(key, now)
	}
	for _, letter := range "zccd" {
		if cmd := u.press(tea.KeyPressMsg{Code: letter, Mod: tea.ModCtrl}, now); cmd != nil || m.Done() {
			t.Errorf("Ctrl+%c leaves the terminal", letter)
		}
	}
	if got := m.tab().input.text(); got != "a\r" {
		t.Errorf("the input is %q", got)
	}
}
