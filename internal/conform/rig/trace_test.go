package rig

import (
	"strings"
	"testing"
)

func TestLastLines(t *testing.T) {
	for output, want := range map[string]string{
		"":                                "",
		"1|2|3|4":                         "2|3|4",
		" at a| at b| at c| at d":         " at a| at b| at c",
		"menu|error| at a| at b":          "error| at a| at b",
		"error| at a| at b| at c|goodbye": "error| at a|goodbye",
		"error| at a|1|2|3":               "1|2|3",

		"error|\tat java.base/x|\tat a|\tat b|\tat c": "error|\tat a|\tat b",
	} {
		if got := strings.Join(LastLines(strings.ReplaceAll(output, "|", "\n"), 3), "|"); got != want {
			t.Errorf("%q: got %q, want %q", output, got, want)
		}
	}
}
