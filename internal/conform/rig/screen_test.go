package rig

import (
	"strings"
	"testing"
)

// Control sequences are removed, however they are split.
func TestScreen(t *testing.T) {
	for shown, want := range map[string]string{
		"plain\r\ntext\n":                          "plain\ntext\n",
		"\x1b[1;31mred\x1b[0m":                     "red",
		"\x1b]0;title\x07a\x1b]0;title\x1b\\b":     "ab",
		"\x1b(Ba\x1b=b\x1b[?25lc\x1b[2J\x1b[10;5H": "abc",
		"a\bb\x00\x7f\tc":                          "ab\tc",
		"blåbær":                                   "blåbær",
	} {
		whole, parts := &Screen{}, &Screen{}
		whole.show(shown)
		for i := range len(shown) {
			parts.show(shown[i : i+1])
		}
		if a, b := whole.Text(), parts.Text(); a != want || b != want {
			t.Errorf("%q: %q whole, %q in parts", shown, a, b)
		}
	}
}

// The tail goes into reports, so its size has a limit, whatever the length of the lines.
func TestTailOfLongLines(t *testing.T) {
	var s Screen
	s.show("menu\nTraceback\nError: " + strings.Repeat("æ", 1<<20) + " is wrong\nbye\n")
	got := s.Tail(3)
	if len(got) > 2000 || !strings.HasPrefix(got, "Traceback\nError: æ") || !strings.HasSuffix(got, "æ is wrong\nbye") {
		t.Errorf("got %d bytes: %.40q", len(got), got)
	}
}
