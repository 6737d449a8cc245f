package sum_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
	"parley/internal/conform/record"
	"parley/internal/conform/sum"
)

// lateGreeter is a program that greets each client, but serves none in its first half second.
type lateGreeter struct {
	greeting string
	awake    time.Time
	sessions sync.WaitGroup
}

func (g *lateGreeter) Start(context.Context) error {
	g.awake = time.Now().Add(time.Second / 2)
	return nil
}

func (*lateGreeter) Output() (last, ending string) { return "", "" }
func (*lateGreeter) Elsewhere() string             { return "" }
func (g *lateGreeter) Stop()                       { g.sessions.Wait() }

func (g *lateGreeter) dial(context.Context, string) (net.Conn, error) {
	here, there := net.Pipe()
	g.sessions.Go(func() { io.Copy(io.Discard, there) })
	g.sessions.Go(func() {
		<-time.After(time.Until(g.awake))
		io.WriteString(there, g.greeting)
	})
	return here, nil
}

// If the greeting goes unnoticed, it fails nearly all other checks.
func TestGreetingOfASlowStart(t *testing.T) {
	for _, c := range append(sum.ServerChecks(), chat.Checks()...) {
		if c.ID != "sum-speaks-second" && c.ID != "no-greeting" {
			continue
		}
		synctest.Test(t, func(t *testing.T) {
			program, alone := &lateGreeter{greeting: "Welcome\n"}, *c
			alone.Needs = nil
			report, err := conform.Run(t.Context(), c.Target, []*conform.Check{&alone}, conform.Options{Server: program, Dial: program.dial})
			if err != nil {
				t.Fatal(err)
			}
			if r := report.Results[0]; r.Status != conform.Failed || r.Habit == nil {
				t.Errorf("%s %s, with the habit %v", c.ID, r.Status, r.Habit)
			}
			program = new(lateGreeter)
			report, err = conform.Run(t.Context(), c.Target, []*conform.Check{&alone}, conform.Options{Server: program, Dial: program.dial})
			if err != nil {
				t.Fatal(err)
			}
			isSent := func(e record.Event) bool { return e.Kind == record.Sent }
			if r := report.Results[0]; r.Status != conform.Passed || slices.ContainsFunc(r.Events, isSent) {
				t.Errorf("without a greeting, %s must pass and send nothing: a request may end the server", c.ID)
			}
		})
	}
}

// A greeting is overlooked even if the server has no threads, or no loop.
func TestGreetingOfOneClientAtATime(t *testing.T) {
	for _, stopsListening := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			clients := 0
			dial := func(context.Context, string) (net.Conn, error) {
				if clients++; clients > 1 && stopsListening {
					return nil, syscall.ECONNREFUSED
				}
				here, there := net.Pipe()
				go io.Copy(io.Discard, there)
				if clients == 1 {
					go io.WriteString(there, "Welcome\n")
				}
				return here, nil
			}
			report, err := conform.Run(t.Context(), conform.SumServer, sum.ServerChecks()[:1], conform.Options{Dial: dial, Once: true})
			if err != nil {
				t.Fatal(err)
			}
			if r := report.Results[0]; r.Kind != conform.ExtraLine || r.Habit == nil {
				t.Errorf("%s %s: %s, with the habit %v", r.Check.ID, r.Status, r.Message, r.Habit)
			}
		})
	}
}

// dialLateNewline connects to a server that sends an empty line one second after each answer.
func dialLateNewline(context.Context, string) (net.Conn, error) {
	here, there := net.Pipe()
	go func() {
		defer there.Close()
		for requests := bufio.NewScanner(there); requests.Scan(); {
			io.WriteString(there, "5\n")
			<-time.After(time.Second)
			io.WriteString(there, "\n")
		}
	}()
	return here, nil
}

// If the empty line goes unnoticed, it fails nearly all other checks.
func TestLateSecondNewline(t *testing.T) {
	for _, c := range append(sum.ServerChecks(), chat.Checks()...) {
		if c.ID != "sum-line-end" && c.ID != "line-end" {
			continue
		}
		synctest.Test(t, func(t *testing.T) {
			alone := *c
			alone.Needs = nil
			report, err := conform.Run(t.Context(), c.Target, []*conform.Check{&alone}, conform.Options{Dial: dialLateNewline})
			if err != nil {
				t.Fatal(err)
			}
			if r := report.Results[0]; r.Cause != conform.TwoNewlines || r.Habit == nil {
				t.Errorf("%s %s, with the habit %v", c.ID, r.Status, r.Habit)
			}
			<-time.After(time.Second) // until the server has noticed the end
		})
	}
}

// A prompt that is a whole line looks like a greeting at first.
func TestPromptThatIsALine(t *testing.T) {
	for _, prompt := range []string{"Enter a sum:\n", "Enter another sum:\n", "Or quit.\nEnter a sum:\n", ">\n", "\nEnter a sum:\n"} {
		synctest.Test(t, func(t *testing.T) {
			results := afterGreeting(t, "5\n"+prompt)
			greeting, lineEnd := results[0], results[1]
			if greeting.Status != conform.Failed || !strings.Contains(greeting.Message, "after an answer") {
				t.Fatalf("%q is not named: %s", prompt, greeting.Message)
			}
			for line := range strings.SplitSeq(prompt, "\n") {
				if greeting.Habit.Drop(line) != (line != "") {
					t.Errorf("it overlooks %s, which is wrong for %q", greeting.Habit.Says, line)
				}
			}
			if hasEmptyLine := prompt[0] == '\n'; (lineEnd.Status == conform.Failed) != hasEmptyLine {
				t.Errorf("%q: sum-line-end %s: %s", prompt, lineEnd.Status, lineEnd.Message)
			}
		})
	}
}

// afterGreeting returns the results of sum-speaks-second and sum-line-end for a server that greets.
func afterGreeting(t *testing.T, reply string) []conform.Result {
	t.Helper()
	dial := func(context.Context, string) (net.Conn, error) {
		here, there := net.Pipe()
		go func() {
			defer there.Close()
			io.WriteString(there, "Welcome\nEnter a sum:\n")
			for requests := bufio.NewScanner(there); requests.Scan(); {
				io.WriteString(there, reply)
			}
		}()
		return here, nil
	}
	checks := slices.DeleteFunc(sum.ServerChecks(), func(c *conform.Check) bool { return c.ID != "sum-speaks-second" && c.ID != "sum-line-end" })
	report, err := conform.Run(t.Context(), conform.SumServer, checks, conform.Options{Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	return report.Results
}

// An answer is no prompt, even in other words and after an empty line.
func TestAnswerAfterAnEmptyLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if h := afterGreeting(t, "\nResult: 2\n")[0].Habit; h.Drop != nil {
			t.Error("it overlooks", h.Says)
		}
	})
}
