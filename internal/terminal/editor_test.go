package terminal

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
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
	for _, key := range []string{ctrlC, ctrlD, ctrlZ, "\x1bO200~"} {
		synctest.Test(t, func(t *testing.T) {
			interrupted := false
			pasted := io.MultiReader(strings.NewReader("one\r"+key), strings.NewReader("\rthree\r"))  // a read ends behind the key
			got, err := io.ReadAll(newEditor(nil, pasted, io.Discard, func() { interrupted = true })) // Suspend would panic
			if string(got) != "one\n\nthree\n" || err != nil || interrupted {
				t.Errorf("%q: got %q, %v; interrupted: %v", key, got, err, interrupted)
			}
		})
	}
}

func TestTwoCtrlCInAPasteThatArrivesKeyByKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, keys := io.Pipe()
		defer keys.Close()
		newEditor(nil, in, io.Discard, func() { t.Error("the program was interrupted") })
		for _, key := range "x" + ctrlC + ctrlC + ctrlC + "ls" {
			_, _ = io.WriteString(keys, string(key))
			<-time.After(10 * time.Millisecond)
		}
	})
}

func TestCtrlCBeforeMoreInput(t *testing.T) {
	for name, c := range map[string]struct {
		first  string
		pause  time.Duration
		second string
		want   bool
	}{
		"typed over a slow link": {"x" + ctrlC, 300 * time.Millisecond, "ls", true},
		"held down":              {ctrlC, 30 * time.Millisecond, ctrlC, true},
		"a paste that stalls":    {strings.Repeat("x", 100) + ctrlC, 300 * time.Millisecond, "ls", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			in, keys := io.Pipe()
			defer keys.Close()
			interrupts := make(chan struct{}, 2)
			newEditor(nil, in, io.Discard, func() { interrupts <- struct{}{} })
			_, _ = io.WriteString(keys, c.first)
			<-time.After(c.pause)
			_, _ = io.WriteString(keys, c.second)
			if synctest.Wait(); (len(interrupts) > 0) != c.want {
				t.Errorf("%s: %d interrupts", name, len(interrupts))
			}
		})
	}
}

func TestBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, keys := io.Pipe()
		defer keys.Close()
		screen, out := io.Pipe()
		defer screen.Close()
		e := newEditor(nil, in, out, nil)
		go func() { _, _ = io.Copy(io.Discard, e) }()
		_, _ = io.WriteString(keys, "a")
		if synctest.Wait(); !e.Busy() {
			t.Error("it is not busy, although the terminal has not taken the echo")
		}
		go func() { _, _ = io.Copy(io.Discard, screen) }()
		if synctest.Wait(); e.Busy() {
			t.Error("it is still busy")
		}
	})
}
