package conform_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/record"
)

// greeting returns a check that fails if the server sends a greeting.
func greeting() *conform.Check {
	return check("greeting", func(t *conform.ServerT) {
		p := t.Dial("alice")
		g := p.Greeting()
		if g.Text == "" {
			return
		}
		t.Overlook(g.Habit())
		t.Fail(conform.ExtraLine, "nothing", "alice got %s", conform.Quote(g.Text))
	})
}

func lineEnd() *conform.Check {
	c := check("line-end", func(t *conform.ServerT) {
		p := t.Dial("alice")
		p.LineEnd(p, "help")
	})
	c.Needs = []string{"greeting"}
	return c
}

func asks(needs ...string) *conform.Check {
	c := check("asks", func(t *conform.ServerT) {
		p := t.Connect("alice")
		p.Send("well?")
		p.ExpectLine("yes")
		p.Quiet()
	})
	c.Needs = needs
	return c
}

// The other checks overlook exactly the mistake that a check has found.
func TestOverlook(t *testing.T) {
	const unknown = "cmderr command not supported"
	for _, test := range []struct {
		name, first, help, well, prompt string
		says                            string       // what is overlooked
		fails                           conform.Kind // how the check asks fails
	}{
		{"nothing wrong", "", unknown + "\n", "yes\n", "", "", ""},
		{"greets", "hello\n", unknown + "\n", "yes\n", "", "the first line of each connection", ""},
		{"greets, and answers twice", "hello\n", unknown + "\n", "hello\nyes\n", "", "the first line of each connection", conform.ExtraLine},
		{"greets in three lines", "a\n\nb\n", unknown + "\n", "yes\n", "", "the first 3 lines of each connection", ""},
		{"prompts", "", unknown + "\n", "yes\n", "> ", `the prompt "> " before a line`, ""},
		{"greets and prompts", "hi\n", unknown + "\n", "yes\n", "? ", `the first line of each connection, and the prompt "? " before a line`, ""},
		{"prompts, and something else", "", unknown + "\n", ">> yes\n", "> ", `the prompt "> " before a line`, conform.WrongLine},
		{"CR LF", "", unknown + "\r\n", "yes\r\n", "", "the CR at the end of each line", ""},
		{"CR CR LF", "", unknown + "\r\n", "yes\r\r\n", "", "the CR at the end of each line", conform.WrongLine},
		{"greets with CR LF", "hi\r\n", unknown + "\r\n", "yes\r\n", "", "the first line of each connection; the CR at the end of each line", ""},
		{"empty lines", "", unknown + "\n\n", "yes\n\n", "", "empty lines", ""},
		{"empty lines with CR LF", "", unknown + "\r\n\r\n", "yes\r\n\r\n", "", "the CR at the end of each line, and empty lines", ""},
		{"empty lines after a space", "", unknown + " \n\n", "yes \n\n", "", "spaces at the end of each line, and empty lines", ""},
		{"CR LF, and something else", "", unknown + "\r\n", "no\r\n", "", "the CR at the end of each line", conform.WrongLine},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			address := serveFirst(t, test.first+test.prompt, func(line string) string {
				if line == "well?" {
					return test.well + test.prompt
				}
				return test.help + test.prompt
			})
			report := run(t, address, greeting(), lineEnd(), asks("greeting", "line-end"))
			var says []string
			for _, o := range report.Overlooked {
				says = append(says, o.Habit.Says)
			}
			if got := strings.Join(says, "; "); got != test.says {
				t.Errorf("overlooked is %q", got)
			}
			if got := report.Results[2]; got.Kind != test.fails || got.Status == conform.Skipped {
				t.Errorf("%s %q: %s", got.Status, got.Kind, got.Message)
			}
			if noted := strings.Contains(notes(report.Results[2]), "Overlooked, because"); noted != (test.says != "") {
				t.Errorf("the transcript says %q", notes(report.Results[2]))
			}
		})
	}
}

// The empty line of a notice must not count as a line of the greeting that follows it. Without a notice it
// does: a list of users may be empty.
func TestNoticeBeforeTheGreeting(t *testing.T) {
	greets := check("greeting", func(t *conform.ServerT) {
		t.Overlook(conform.Habit{First: []string{"hello", ""}, Drop: conform.Exactly("bob has left").Is})
		t.Fail(conform.ExtraLine, "nothing", "a greeting")
	})
	for _, first := range []string{"bob has left\n\nbob has left\n\nhello\n\n", "\n\n"} {
		address := serveFirst(t, first, polite(map[string]string{"well?": "yes\n"}))
		if r := run(t, address, greets, asks("greeting")).Results[1]; r.Status != conform.Passed {
			t.Errorf("after %q: %s: %s", first, r.Status, r.Message)
		}
	}
}

func TestGreetingHasFewBytes(t *testing.T) {
	size := 0
	run(t, serveFirst(t, strings.Repeat(strings.Repeat("x", 9999)+"\n", 50), polite(nil)), check("greeting", func(t *conform.ServerT) {
		p := t.Dial("alice")
		p.Ignore()
		size = strings.Count(p.Greeting().Text, "\n") * 10_000
	}))
	if size == 0 || size > 100_000 {
		t.Errorf("it has read lines of %d bytes", size)
	}
}

// If a failed check names no habit, the checks that need it are skipped.
func TestNothingToOverlook(t *testing.T) {
	wrong := check("wrong", func(t *conform.ServerT) { t.Fail(conform.WrongLine, "this", "that") })
	report := run(t, serve(t, polite(nil)), wrong, asks("wrong"))
	if got := report.Results[1]; got.Status != conform.Skipped || len(report.Overlooked) != 0 {
		t.Errorf("%s: %s; overlooked: %v", got.Status, got.Message, report.Overlooked)
	}
}

// If a check passes, nothing is overlooked.
func TestOverlookAndPass(t *testing.T) {
	right := check("right", func(t *conform.ServerT) { t.Overlook(conform.Habit{First: []string{"hello"}}) })
	report := run(t, serve(t, polite(map[string]string{"well?": "yes\n"})), right, asks("right"))
	if got := report.Results[1]; got.Status != conform.Passed || len(report.Overlooked) != 0 {
		t.Errorf("%s: %s; overlooked: %v", got.Status, got.Message, report.Overlooked)
	}
}

// A report says that newlines are missing only if there is text without one. A lone CR may
// only keep the connection alive.
func TestMissingNewline(t *testing.T) {
	for answer, says := range map[string]string{
		"supported\n\r": "it sends a CR after a newline",
		"supported\r":   "it ends lines with a CR instead of a newline",
		"supported":     "it sends lines without a newline",
		"\r":            "",
		"close":         "",
	} {
		result := run(t, serve(t, func(string) string { return answer }), lineEnd()).Results[0]
		if !strings.HasPrefix(result.Cause, says) || (says == "") != (result.Cause == "") {
			t.Errorf("%q: %s %s: %q", answer, result.Status, result.Message, result.Cause)
		}
	}
}

func notes(result conform.Result) string {
	var all []string
	for _, e := range result.Events {
		if e.Kind == record.Note {
			all = append(all, e.Data)
		}
	}
	return strings.Join(all, "\n")
}

// If the server never answers a command, other checks get the missing answers in their order,
// and only when the server has handled the command.
func TestUnanswered(t *testing.T) {
	var handled atomic.Int32
	address := serve(t, polite(map[string]string{"well?": "yes\n", "say refused": "no\n", "say hi": ""}))
	late := serve(t, func(line string) string {
		if line == "say hi" {
			<-time.After(20 * time.Millisecond)
			handled.Add(1)
			return ""
		}
		return "cmderr command not supported\n"
	})
	silent := check("silent", func(t *conform.ServerT) {
		t.Overlook(conform.Habit{Says: "silence", Unanswered: func(sent string) string {
			if strings.HasPrefix(sent, "say ") {
				return "said"
			}
			return ""
		}})
		t.Fail(conform.MissingLine, "an answer", "none")
	})
	asks := check("asks", func(t *conform.ServerT) {
		p := t.Connect("alice")
		p.SendTogether("say hi", "well?", "say hi")
		p.SendParts("say refu", "sed\n")
		for _, answer := range []string{"said", "yes", "said", "no"} {
			p.ExpectLine(answer)
		}
		p.Quiet()
	})
	asks.Needs = []string{"silent"}
	waits := check("waits", func(t *conform.ServerT) {
		p := t.Connect("alice")
		p.Send("say hi")
		p.ExpectLine("said")
		if handled.Load() == 0 {
			t.Fail(conform.WrongLine, "the answer after the effect", "it came before")
		}
	})
	waits.Needs = []string{"silent"}
	for address, c := range map[string]*conform.Check{address: asks, late: waits} {
		if got := run(t, address, silent, c).Results[1]; got.Status != conform.Passed {
			t.Errorf("%s: %s %s; expected %s", c.ID, got.Status, got.Message, got.Expected)
		}
	}
}

// Messages reach the clients of all checks, so all must know their form from the start.
func TestVitalCheckRunsFirst(t *testing.T) {
	var unaware atomic.Bool
	other := check("other", func(t *conform.ServerT) { unaware.Store(!t.Overlooks("vital")) })
	first, second := check("first", func(*conform.ServerT) {}), asks("first")
	vital := check("vital", func(t *conform.ServerT) {
		t.Overlook(conform.Habit{Says: "the form of messages"})
		t.Fail(conform.WrongLine, "a message", "it has a colon")
	})
	vital.Vital, vital.Needs = true, []string{second.ID}
	run(t, serve(t, polite(map[string]string{"well?": "yes\n"})), other, first, second, vital)
	if unaware.Load() {
		t.Error("a check began before the vital one had ended")
	}
}

// A later check may drop lines that look like the greeting. If the repeat of the first check overlooked that,
// it would pass, and nobody would overlook the greeting any more.
func TestRepeatSeesItsOwnMistake(t *testing.T) {
	between := check("between", func(*conform.ServerT) {})
	later := check("later", func(t *conform.ServerT) {
		t.Overlook(conform.Habit{Says: "each hello", Drop: func(line string) bool { return line == "hello" }})
		t.Fail(conform.ExtraLine, "nothing", "hello")
	})
	between.Needs, later.Needs = []string{"greeting"}, []string{"between"}
	if r := run(t, serveFirst(t, "hello\n", polite(nil)), greeting(), between, later).Results[0]; r.Status != conform.Failed {
		t.Error(r.Status, r.Message)
	}
}

// Without the line end that a later check has found, the repeat would take the greeting for a prompt.
func TestRepeatKnowsTheLineEnd(t *testing.T) {
	address := serveFirst(t, "hello\r", func(string) string { return "cmderr command not supported\r" })
	if h := run(t, address, greeting(), lineEnd()).Results[0].Habit; h == nil || len(h.First) != 1 {
		t.Errorf("the habit is %v", h)
	}
}
