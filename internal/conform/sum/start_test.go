package sum_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
	"parley/internal/conform/sum"
)

// lateGreeter is a program that greets each client, but serves none in its first second.
type lateGreeter struct {
	awake    time.Time
	sessions sync.WaitGroup
}

func (g *lateGreeter) Start(context.Context) error {
	g.awake = time.Now().Add(time.Second)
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
		io.WriteString(there, "Welcome\n")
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
			program, alone := new(lateGreeter), *c
			alone.Needs = nil
			report, err := conform.Run(t.Context(), c.Target, []*conform.Check{&alone}, conform.Options{Server: program, Dial: program.dial})
			if err != nil {
				t.Fatal(err)
			}
			if r := report.Results[0]; r.Status != conform.Failed || r.Habit == nil {
				t.Errorf("%s %s, with the habit %v", c.ID, r.Status, r.Habit)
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
