package conform_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
)

// asksAlone returns a check that fails while another connection is open.
func asksAlone(id string) *conform.Check {
	return check(id, func(t *conform.ServerT) {
		p := t.Dial("alice")
		p.Send("alone?")
		p.ExpectLine("yes")
	})
}

// serveCrowd answers "no" until two connections have existed at the same time, and "yes"
// afterwards. The first one waits for the second.
func serveCrowd(t *testing.T) (address string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var asked atomic.Int32
	two := make(chan struct{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					if n := asked.Add(1); n == 2 {
						close(two)
					} else if n > 2 {
						io.WriteString(conn, "yes\n")
						continue
					}
					<-two
					io.WriteString(conn, "no\n")
				}
			}()
		}
	}()
	t.Cleanup(func() { ln.Close(); <-done })
	return ln.Addr().String()
}

// Checks that fail only among others pass with a remark, and those that need them run.
func TestSecondLook(t *testing.T) {
	after := check("after", func(*conform.ServerT) {})
	after.Needs = []string{"one", "two"}
	var told []string
	opts := conform.Options{Address: serveCrowd(t), Progress: func(r conform.Result) { told = append(told, r.Check.ID+" "+string(r.Status)) }}
	report := runWith(t.Context(), t, opts, asksAlone("one"), asksAlone("two"), after)
	for _, r := range report.Results[:2] {
		if r.Status != conform.Remark || !strings.Contains(r.Message, `passes now, but failed at first: alice got "no\n"`) {
			t.Errorf("%s: %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
	if got := strings.Join(told, ", "); got != "one remark, two remark, after passed" {
		t.Errorf("told: %s", got)
	}
}

// A check that fails alone too has failed, and is reported once.
func TestSecondLookConfirms(t *testing.T) {
	address := serve(t, polite(map[string]string{"alone?": "never\n"}))
	told := 0
	opts := conform.Options{Address: address, Progress: func(conform.Result) { told++ }}
	result := runWith(t.Context(), t, opts, asksAlone("asks")).Results[0]
	if result.Status != conform.Failed || result.Kind != conform.WrongLine || told != 1 {
		t.Errorf("%s %q, told %d times: %s", result.Status, result.Kind, told, result.Cause)
	}
}

// If a check has broken the server without ending it, later checks that need the broken
// part name this cause.
func TestServerHarmed(t *testing.T) {
	var harmed atomic.Bool
	address := serve(t, func(line string) string {
		switch {
		case line == "harm":
			harmed.Store(true)
		case line == "alone?" && !harmed.Load():
			return "yes\n"
		}
		return "cmderr command not supported\n"
	})
	vital := asksAlone("vital")
	vital.Vital = true
	harms := check("harms", func(t *conform.ServerT) {
		p := t.Connect("alice")
		p.Send("harm")
		p.ExpectLine("fine")
	})
	rests := check("rests", func(*conform.ServerT) {})
	rests.Needs = []string{"vital"}
	free := check("free", func(*conform.ServerT) {})
	harms.Phase, rests.Phase, free.Phase = conform.Last, conform.Last, conform.Last
	report := run(t, address, vital, harms, rests, free)
	for i, want := range []conform.Status{conform.Passed, conform.Failed, conform.Skipped, conform.Passed} {
		if r := report.Results[i]; r.Status != want {
			t.Errorf("%s: %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
	if !strings.Contains(report.Harmed, "vital passed at first and fails since harms") {
		t.Errorf("harmed: %q", report.Harmed)
	}
}

// A data race may fail the vital check once, while the clients of the previous check leave.
// That must not skip the checks that need it.
func TestServerStumblesOnce(t *testing.T) {
	var asked atomic.Int32
	address := serve(t, func(line string) string {
		if line == "alone?" && asked.Add(1) != 2 {
			return "yes\n"
		}
		return "cmderr command not supported\n"
	})
	vital := asksAlone("vital")
	vital.Vital = true
	fails := check("fails", func(t *conform.ServerT) { t.Fail(conform.WrongLine, "one line", "another came") })
	rests := check("rests", func(*conform.ServerT) {})
	rests.Needs = []string{"vital"}
	fails.Phase, rests.Phase = conform.Last, conform.Last
	report := run(t, address, vital, fails, rests)
	if asked.Load() < 2 {
		t.Error("the vital check was not repeated")
	}
	if r := report.Results[2]; r.Status != conform.Passed || report.Harmed != "" {
		t.Errorf("%s: %s; harmed: %q", r.Status, r.Message, report.Harmed)
	}
}

// The same race may fail the vital check among others, and again while their clients leave.
func TestVitalCheckStumblesTwice(t *testing.T) {
	var asked atomic.Int32
	address := serve(t, func(line string) string {
		if line == "alone?" && asked.Add(1) > 2 {
			return "yes\n"
		}
		return "cmderr command not supported\n"
	})
	vital := asksAlone("vital")
	vital.Vital = true
	if r := run(t, address, vital).Results[0]; r.Status != conform.Remark {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// An answer after a pause of the whole server looks like proof of a cause, so it needs a second look.
func TestOnePauseProvesNoCause(t *testing.T) {
	for pauses, want := range map[int]conform.Status{1: conform.Remark, 2: conform.Failed} {
		runs := 0
		c := check("waits", func(t *conform.ServerT) {
			if runs++; runs <= pauses {
				t.FailBecause("it waits for a silent client", conform.Timeout, "an answer", "it came late")
			}
		})
		c.Phase = conform.Last
		if r := run(t, serve(t, polite(nil)), c).Results[0]; r.Status != want {
			t.Errorf("after %d pauses: %s: %s", pauses, r.Status, r.Message)
		}
	}
}

// A pause during a login must neither cost the points of a check, nor fail the run.
func TestOnePauseSkipsNothing(t *testing.T) {
	for phase, want := range map[conform.Phase]conform.Status{conform.Together: conform.Passed, conform.Alone: conform.Remark} {
		runs := 0
		c := check("logs-in", func(t *conform.ServerT) {
			if runs++; runs == 1 {
				t.Unmet("it requires a login, which failed")
			}
		})
		c.Phase = phase
		if r := run(t, serve(t, polite(nil)), c).Results[0]; r.Status != want {
			t.Errorf("%s, want %s: %s", r.Status, want, r.Message)
		}
	}
}

// One pause during a basic check holds back nearly all others. One after the other, their waits would take minutes.
func TestHeldChecksRunTogether(t *testing.T) {
	runs := 0
	basic := check("basic", func(t *conform.ServerT) {
		if runs++; runs == 1 {
			t.Fail(conform.Timeout, "an answer", "none came")
		}
	})
	var running atomic.Int32
	meets := func(id string) *conform.Check {
		c := check(id, func(t *conform.ServerT) {
			running.Add(1)
			for range t.Attempts("the other check", 5*time.Second) {
				if running.Load() == 2 {
					return
				}
			}
			t.Skip("it has run alone")
		})
		c.Needs = []string{basic.ID}
		return c
	}
	for _, r := range run(t, serve(t, polite(nil)), basic, meets("one"), meets("other")).Results[1:] {
		if r.Status != conform.Passed {
			t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
}

// A mistake may harm the server so that the repeat cannot even begin. That must not hide the mistake.
func TestHinderedRepeatKeepsTheFailure(t *testing.T) {
	runs := 0
	c := check("deadlocks", func(t *conform.ServerT) {
		if runs++; runs == 1 {
			t.Fail(conform.Timeout, "an answer", "a command has kept a lock")
		}
		t.Unmet("it requires an answer to help")
	})
	c.Phase = conform.Last
	if r := run(t, serve(t, polite(nil)), c).Results[0]; r.Kind != conform.Timeout {
		t.Errorf("%s, %s: %s", r.Status, r.Kind, r.Message)
	}
}

// A slow server needs the rest of the limit for its verdict.
func TestNoTimeToRuleOutAPause(t *testing.T) {
	const limit = 2 * time.Second
	runs := 0
	c := check("waits", func(t *conform.ServerT) {
		runs++
		t.Let(limit * 6 / 10)
		t.FailBecause("it waits for a silent client", conform.Timeout, "an answer", "it came late")
	})
	c.Phase = conform.Last
	if runWith(t.Context(), t, conform.Options{Address: serve(t, polite(nil)), Limit: limit}, c); runs > 1 {
		t.Errorf("%d runs", runs)
	}
}

// After a failure, the next check has a fresh server. It still gets a second chance if it has waited in vain.
func TestOnePauseOfAFreshServer(t *testing.T) {
	program := newFake(t, nil)
	program.slow = -1
	runs := 0
	c := check("waits", func(t *conform.ServerT) {
		if runs++; runs == 1 {
			t.Fail(conform.Timeout, "an answer", "none came")
		}
	})
	c.Phase = conform.Last
	if r := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program}, c).Results[0]; r.Status != conform.Remark {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// A finished server must not wear out, so its author learns of a failure that a new start has ended.
func TestPassOnAFreshServerIsARemark(t *testing.T) {
	for step, want := range map[int]conform.Status{0: conform.Remark, 21: conform.Remark, 20: conform.Passed} {
		program := newFake(t, func(net.Conn) bool { return false })
		program.slow = -1
		c := check("counts", func(t *conform.ServerT) {
			if program.starts.Load() == 1 {
				t.Fail(conform.WrongLine, "msgok 0", "it was msgok 25")
			}
		})
		c.Phase = conform.Last
		opts := conform.Options{Address: program.address, Server: program, Step: step}
		if r := runWith(t.Context(), t, opts, check("uses", func(*conform.ServerT) {}), c).Results[1]; r.Status != want {
			t.Errorf("step %d: %s: %s", step, r.Status, r.Message)
		}
	}
}

// Real timeouts use up the time for repeats. A check that fails only by chance still gets its points
// afterwards, or says that it may be innocent.
func TestRepeatsAfterManyTimeouts(t *testing.T) {
	for limit, want := range map[time.Duration]conform.Status{0: conform.Remark, 110 * time.Second: conform.Remark, 45 * time.Second: conform.Failed} {
		synctest.Test(t, func(t *testing.T) {
			runs := 0
			unlucky := check("unlucky", func(t *conform.ServerT) {
				if runs++; runs == 1 {
					t.Fail(conform.WrongLine, "one line", "another came")
				}
			})
			opts := conform.Options{Limit: limit, Timeout: conform.DefaultTimeout, Workers: 31, Dial: func(context.Context, string) (net.Conn, error) {
				here, there := net.Pipe()
				return here, there.Close()
			}}
			report := runWith(t.Context(), t, opts, append(timeouts(30), unlucky)...)
			r := report.Results[30]
			if warns := strings.Contains(strings.Join(r.Remarks, ""), "no time was left"); r.Status != want || warns != (want == conform.Failed) {
				t.Errorf("limit %v: %s with the remarks %q", limit, r.Status, r.Remarks)
			}
			if report.Took > 40*time.Second {
				t.Errorf("limit %v: the run took %v", limit, report.Took)
			}
		})
	}
}

// sleepy is a program that greets each client, but none in its first second.
type sleepy struct{ awake atomic.Pointer[time.Time] }

func (s *sleepy) Start(context.Context) error {
	s.awake.Store(new(time.Now().Add(time.Second)))
	return nil
}

func (*sleepy) Output() (last, ending string) { return "", "" }
func (*sleepy) Elsewhere() string             { return "" }
func (*sleepy) Stop()                         {}

func (s *sleepy) dial(context.Context, string) (net.Conn, error) {
	here, there := net.Pipe()
	time.AfterFunc(time.Until(*s.awake.Load()), func() {
		io.WriteString(there, "yes\n")
		there.Close()
	})
	return here, nil
}

// A glance follows a failure, so its server has just started.
func TestGlanceWaitsForASlowStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := 0
		unlucky := check("unlucky", func(t *conform.ServerT) {
			if runs++; runs == 1 {
				t.Fail(conform.WrongLine, "one line", "another came")
			}
			t.Dial("alice").ExpectLine("yes")
		})
		program := new(sleepy)
		opts := conform.Options{Timeout: conform.DefaultTimeout, Workers: 31, Server: program, Dial: program.dial}
		if r := runWith(t.Context(), t, opts, append(timeouts(30), unlucky)...).Results[30]; r.Status != conform.Remark {
			t.Errorf("%s: %s", r.Status, r.Message)
		}
	})
}

// timeouts returns n checks that always wait in vain.
func timeouts(n int) (checks []*conform.Check) {
	for i := range n {
		checks = append(checks, check(fmt.Sprint("silent-", i), func(t *conform.ServerT) {
			t.Pause(t.Timeout())
			t.Fail(conform.Timeout, "an answer", "none came")
		}))
	}
	return checks
}

// Each hang among parallel checks costs three timeouts, and such a server had no grade after five minutes.
func TestServerThatKeepsHanging(t *testing.T) {
	var served, ignored atomic.Int32
	var program *fakeProgram
	program = newFake(t, func(conn net.Conn) bool {
		if start := program.starts.Load(); served.Swap(start) != start { // it serves one client after each start
			conn.Read(make([]byte, 100))
			conn.Write([]byte("cmderr command not supported\n"))
		} else {
			ignored.Add(1)
		}
		io.Copy(io.Discard, conn)
		return false
	})
	var checks []*conform.Check
	for id := range strings.FieldsSeq("a b c d e f g h i j k l m n o p") {
		checks = append(checks, check(id, func(t *conform.ServerT) { t.Connect("alice") }))
	}
	report := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program, Timeout: 500 * time.Millisecond, Workers: 1}, checks...)
	if passed := report.Count(conform.Passed) + report.Count(conform.Remark); passed != len(checks) || int(ignored.Load()) >= len(checks) {
		t.Errorf("%d of %d checks passed, and %d connections waited in vain", passed, len(checks), ignored.Load())
	}
}

// A start can take seconds. So a server that hangs only at one command serves the other checks without one.
func TestHangsCostOtherChecksNoStart(t *testing.T) {
	var hung atomic.Int32 // the start that hangs
	var program *fakeProgram
	program = newFake(t, func(conn net.Conn) bool {
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			if lines.Text() == "hang" {
				hung.Store(program.starts.Load())
			}
			if hung.Load() != program.starts.Load() {
				conn.Write([]byte("cmderr command not supported\n"))
			}
		}
		return false
	})
	var checks []*conform.Check
	for i := range 33 {
		c := check(fmt.Sprint(i), func(t *conform.ServerT) {
			if alice := t.Connect("alice"); i < 3 {
				alice.Send("hang")
				alice.Expect(conform.Exactly("an answer"))
			}
		})
		if i < 3 {
			c.Wave = i + 1
		}
		checks = append(checks, c)
	}
	report := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program, Timeout: 500 * time.Millisecond}, checks...)
	if failed, starts := report.Count(conform.Failed), program.starts.Load(); failed != 3 || starts >= 30 {
		t.Errorf("%d checks failed, after %d starts", failed, starts)
	}
}
