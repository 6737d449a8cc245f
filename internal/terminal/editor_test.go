package terminal

import (
	"io"
	"strings"
	"testing"
)

func TestHomeAndEnd(t *testing.T) {
	for name, typed := range map[string]string{
		"xterm": "b\x1b[Ha\x1b[Fc\x1bOP\r", // with F1
		"mosh":  "b\x1bOHa\x1bOFc\r",
		"tmux":  "b\x1b[1~a\x1b[4~c\r",
		"rxvt":  "b\x1b[7~a\x1b[8~c\r",
	} {
		got, err := io.ReadAll(newEditor(nil, strings.NewReader(typed), io.Discard, nil))
		if string(got) != "abc\n" || err != nil {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestPastedKeysDoNotLeaveTheTerminal(t *testing.T) {
	for _, key := range []string{ctrlC, ctrlD, ctrlZ} {
		interrupted := false
		pasted := strings.NewReader("one\r" + key + "\rthree\r")
		got, err := io.ReadAll(newEditor(nil, pasted, io.Discard, func() { interrupted = true })) // Suspend would panic
		if string(got) != "one\n\nthree\n" || err != nil || interrupted {
			t.Errorf("%q: got %q, %v; interrupted: %v", key, got, err, interrupted)
		}
	}
}
