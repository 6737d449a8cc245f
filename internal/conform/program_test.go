package conform_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
)

// fakeProgram is a server program inside the test. It listens when it has been asked for
// its output a few times, as if it were slow to start.
type fakeProgram struct {
	address string
	slow    int
	drowsy  time.Duration // between its listen and its first accept
	serve   func(net.Conn) (ends bool)

	mu       sync.Mutex
	asked    int
	listener net.Listener
	ended    string
	sessions sync.WaitGroup
	starts   atomic.Int32
	accepted atomic.Int32
}

func newFake(t *testing.T, serve func(net.Conn) (ends bool)) *fakeProgram {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return &fakeProgram{address: l.Addr().String(), slow: 3, serve: serve}
}

func (f *fakeProgram) Start(context.Context) error {
	f.Stop()
	f.starts.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked, f.ended = 0, ""
	return nil
}

func (f *fakeProgram) Elsewhere() string { return "" }

func (f *fakeProgram) Output() (last, ending string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.asked++; f.asked == f.slow {
		f.listener, _ = net.Listen("tcp", f.address)
		f.sessions.Go(f.run)
	}
	return "hello", f.ended
}

func (f *fakeProgram) run() {
	<-time.After(f.drowsy)
	for {
		conn, err := f.listener.Accept()
		if err != nil {
			return
		}
		f.accepted.Add(1)
		f.sessions.Go(func() {
			defer conn.Close()
			if f.serve(conn) {
				f.mu.Lock()
				defer f.mu.Unlock()
				f.ended = "exit status 0"
				f.listener.Close()
			}
		})
	}
}

func (f *fakeProgram) Stop() {
	f.mu.Lock()
	if f.listener != nil {
		f.listener.Close()
	}
	f.mu.Unlock()
	f.sessions.Wait()
}

// The run starts the program, and opens no connection that is not part of a check. After
// the program has ended or a check has failed, the next check has a fresh one. A check that fails on a
// used program gets a second chance.
func TestStartsTheServer(t *testing.T) {
	program := newFake(t, func(conn net.Conn) bool {
		buf := make([]byte, 100)
		for {
			n, err := conn.Read(buf)
			if err != nil {
				return false
			}
			if string(buf[:n]) == "die\n" {
				return true
			}
			conn.Write([]byte("cmderr command not supported\n"))
		}
	})
	connects := func(id string) *conform.Check {
		c := check(id, func(t *conform.ServerT) { t.Connect("alice") })
		c.Phase = conform.Last
		return c
	}
	kills := connects("kills")
	kills.TestServer = func(t *conform.ServerT) {
		p := t.Connect("alice")
		p.Send("die")
		p.ExpectLine("cmderr command not supported")
	}
	fails := connects("fails")
	fails.TestServer = func(t *conform.ServerT) { t.Fail(conform.WrongLine, "right", "wrong") }
	report := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program, Timeout: 300 * time.Millisecond},
		connects("one"), connects("two"), kills, connects("three"), fails, connects("four"))
	for _, r := range report.Results {
		want, printed, cause := conform.Passed, "", ""
		switch r.Check.ID {
		case "kills":
			want, printed, cause = conform.Failed, "hello", "the whole program ended without an error: a server keeps accepting clients in a loop"
		case "fails":
			want, printed = conform.Failed, "hello"
		}
		if r.Status != want || r.Printed != printed || r.Cause != cause {
			t.Errorf("%s %s: %s, because %q; printed %q", r.Check.ID, r.Status, r.Message, r.Cause, r.Printed)
		}
	}
	if starts, accepted := program.starts.Load(), program.accepted.Load(); starts != 5 || accepted != 6 {
		t.Errorf("%d starts and %d connections; want 5 and 6", starts, accepted)
	}
	if !strings.Contains(report.Died, "exit status 0") || !strings.Contains(report.Died, "before kills") {
		t.Errorf("died: %q", report.Died)
	}
}

// A program that serves only one client may still accept the next connection while it ends. The
// check of that connection is not skipped: it gets a fresh program.
func TestServesOneClient(t *testing.T) {
	var (
		program *fakeProgram
		served  atomic.Int32 // the last start that has had its client
	)
	program = newFake(t, func(conn net.Conn) bool {
		if start := program.starts.Load(); served.Swap(start) != start {
			_, _ = io.WriteString(conn, "supported help\n")
			_, _ = io.Copy(io.Discard, conn)
		}
		return false
	})
	asks := func(id string) *conform.Check {
		c := check(id, func(t *conform.ServerT) { t.Connect("alice").Ignore() })
		c.Phase = conform.Last
		return c
	}
	for _, r := range runWith(t.Context(), t, conform.Options{Address: program.address, Server: program}, asks("first"), asks("second")).Results {
		if r.Status != conform.Passed && r.Status != conform.Remark {
			t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
}

// Without a server there is no report, and the error says what to do.
func TestNoServer(t *testing.T) {
	program := newFake(t, nil)
	program.slow = -1
	for says, opts := range map[string]conform.Options{
		"start the server first": {Address: program.address},
		"or start it by hand":    {Address: program.address, Server: endedProgram{program}},
	} {
		opts.Progress = func(r conform.Result) { t.Errorf("%s was announced", r.Check.ID) }
		_, err := conform.Run(t.Context(), conform.Server, []*conform.Check{check("connects", func(t *conform.ServerT) { t.Dial("alice") })}, opts)
		absent, ok := errors.AsType[*conform.AbsentError](err)
		if !ok || !strings.Contains(absent.Why, says) || !strings.Contains(absent.Why, program.address) {
			t.Errorf("%v; want %q", err, says)
		}
	}
}

// endedProgram is a program that ends before it listens.
type endedProgram struct{ *fakeProgram }

func (endedProgram) Output() (last, ending string) { return "Traceback", "exit status 1" }

// dying is a program that accepts one client, ends, and cannot be started again.
type dying struct {
	*fakeProgram
	ending string
}

func (d dying) Output() (last, ending string) {
	if last, ending = d.fakeProgram.Output(); ending != "" || d.starts.Load() > 1 {
		ending = d.ending
	}
	return last, ending
}

// A server that ends after its first client needs a loop, unless its program has ended for another
// reason.
func TestEndsAfterItsFirstClient(t *testing.T) {
	for ending, cause := range map[string]string{
		"exit status 0":                "the server ended after its first client: accept clients in a loop",
		"exit status 0, and left more": "the whole program ended (exit status 0, and left more)",
	} {
		program := dying{newFake(t, func(conn net.Conn) bool {
			_, _ = io.Copy(io.Discard, conn)
			return true
		}), ending}
		connects := func(id string) *conform.Check {
			c := check(id, func(t *conform.ServerT) { t.Dial("alice") })
			c.Phase = conform.Last
			return c
		}
		report := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program}, connects("first"), connects("second"))
		if got := report.Results[1]; got.Status != conform.Failed || got.Cause != cause {
			t.Errorf("%s: %s: %s, because %q", ending, got.Status, got.Message, got.Cause)
		}
	}
}

// A beginner's server breaks when its first client leaves. The run finds that out only once.
func TestRepeatsOnAFreshServer(t *testing.T) {
	program := newFake(t, nil)
	program.slow = -1
	var used sync.Map // the starts that have had a check
	var failures atomic.Int64
	var checks []*conform.Check
	for id := range strings.FieldsSeq("a b c d e f") {
		checks = append(checks, check(id, func(t *conform.ServerT) {
			if _, again := used.LoadOrStore(program.starts.Load(), true); again {
				failures.Add(1)
				t.Fail(conform.WrongLine, "right", "wrong")
			}
		}))
	}
	report := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program}, checks...)
	if report.Count(conform.Failed) != 0 || failures.Load() > 6 {
		t.Errorf("%d checks and %d attempts failed; want 0, and at most 6", report.Count(conform.Failed), failures.Load())
	}
}

// Such a server would make each check that runs alone wait for its timeout. A new start is quicker,
// but not for every program.
func TestFreshServerBeforeATimeout(t *testing.T) {
	for startup, want := range map[time.Duration]int{100 * time.Millisecond: 1, 2 * time.Second: 4} {
		synctest.Test(t, func(t *testing.T) {
			program, timeouts := slowStarter{new(fakeProgram), startup}, 0
			var used int32 // the last start that has had a check
			var checks []*conform.Check
			for id := range strings.FieldsSeq("a b c d e") {
				c := check(id, func(t *conform.ServerT) {
					if used == program.starts.Load() {
						timeouts++
						t.Fail(conform.Timeout, "a line", "nothing")
					}
					used = program.starts.Load()
				})
				c.Phase = conform.Alone
				checks = append(checks, c)
			}
			report := runWith(t.Context(), t, conform.Options{Address: "127.0.0.1:1", Server: program, Timeout: 3 * time.Second}, checks...)
			if passed := report.Count(conform.Passed) + report.Count(conform.Remark); passed != 5 || timeouts != want {
				t.Errorf("a start takes %v: %d checks passed after %d timeouts; want 5 and %d", startup, passed, timeouts, want)
			}
		})
	}
}

// A new start that saves a timeout must not cost a check its second attempt.
func TestEachPauseIsForgiven(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checks []*conform.Check
		for id := range strings.FieldsSeq("a b c d") {
			pauses := id != "a"
			c := check(id, func(t *conform.ServerT) {
				if pauses {
					pauses = false
					t.Fail(conform.MissingLine, "a line", "nothing")
				}
			})
			c.Phase = conform.Alone
			checks = append(checks, c)
		}
		report := runWith(t.Context(), t, conform.Options{Address: "127.0.0.1:1", Server: new(fakeProgram)}, checks...)
		if failed := report.Count(conform.Failed); failed > 0 {
			t.Errorf("%d checks failed", failed)
		}
	})
}

// slowStarter is a program whose start takes some time.
type slowStarter struct {
	*fakeProgram
	startup time.Duration
}

func (s slowStarter) Start(ctx context.Context) error {
	<-time.After(s.startup)
	return s.fakeProgram.Start(ctx)
}

// blockedProgram is one whose port is blocked after so many starts.
type blockedProgram struct {
	*fakeProgram
	after int64
}

func (b blockedProgram) Start(ctx context.Context) error {
	if int64(b.starts.Load()) < b.after {
		return b.fakeProgram.Start(ctx)
	}
	<-ctx.Done()
	return ctx.Err()
}

// Without the cause, a student would look for a sleep in vain. But the first start is not the
// program's fault.
func TestLimitNamesABlockedPort(t *testing.T) {
	for after, want := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			opts := conform.Options{Address: "127.0.0.1:1", Server: blockedProgram{new(fakeProgram), int64(after)}, Limit: time.Minute}
			fails := check("fails", func(t *conform.ServerT) { t.Fail(conform.Closed, "anything", "nothing") })
			report := runWith(t.Context(), t, opts, fails)
			if strings.Contains(report.Broken, "SO_REUSEADDR") != want || report.Broken == "" {
				t.Errorf("blocked after %d starts: %q", after, report.Broken)
			}
		})
	}
}

// The repeat on a fresh program must not hide that the old one has ended.
func TestEndBeforeARepeat(t *testing.T) {
	var clients atomic.Int32
	program := newFake(t, func(conn net.Conn) bool {
		if clients.Add(1) == 3 {
			return true
		}
		_, _ = io.WriteString(conn, "supported\n")
		_, _ = io.Copy(io.Discard, conn)
		return false
	})
	var checks []*conform.Check
	for _, id := range []string{"one", "two", "three"} {
		c := check(id, func(t *conform.ServerT) { t.Connect("alice") })
		c.Phase = conform.Alone
		checks = append(checks, c)
	}
	report := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program}, checks...)
	if passed := report.Count(conform.Passed) + report.Count(conform.Remark); passed != 3 || !strings.HasSuffix(report.Died, "exit status 0; it was alive before three, two") {
		t.Errorf("%d checks have passed; died: %q", passed, report.Died)
	}
}

// startsOnce is a program whose second start fails.
type startsOnce struct {
	*fakeProgram
	err error
}

func (s startsOnce) Start(ctx context.Context) error {
	if s.starts.Load() > 0 {
		return s.err
	}
	return s.fakeProgram.Start(ctx)
}

// Skipped checks become a grade only if they are the program's fault.
func TestRestartFails(t *testing.T) {
	first := check("first", func(t *conform.ServerT) {
		t.Dial("alice")
		t.Fail(conform.WrongLine, "right", "wrong")
	})
	second := check("second", func(*conform.ServerT) {})
	third := check("third", func(*conform.ServerT) {})
	first.Phase, second.Phase, third.Phase = conform.Last, conform.Last, conform.Last
	for err, graded := range map[error]bool{syscall.EADDRINUSE: false, syscall.EMFILE: false, fs.ErrNotExist: true} {
		program := startsOnce{newFake(t, func(net.Conn) bool { return false }), err}
		report := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program}, first, second, third)
		if why := report.Results[2].Message; !strings.HasPrefix(why, "the server could not be started again") {
			t.Errorf("%v: a later check says %q", err, why)
		}
		if (report.Broken == "") != graded || report.Results[0].Status != conform.Failed {
			t.Errorf("%v: the first check has %s, and the run ended because %q", err, report.Results[0].Status, report.Broken)
		}
		if (report.Died != "") != graded {
			t.Errorf("%v: the program is blamed with %q", err, report.Died)
		}
	}
}

// In Java, an exception in the accept loop ends neither the program nor its listener. A server with
// a limit may say that it is full.
func TestFreshServerStopsAnswering(t *testing.T) {
	for _, toSecond := range []string{"", "cmderr server full\n"} {
		servesOnlyOne(t, toSecond)
	}
}

func servesOnlyOne(t *testing.T, toSecond string) {
	t.Helper()
	var clients atomic.Int32
	program := newFake(t, func(conn net.Conn) bool {
		if conn.Read(make([]byte, 100)); clients.Add(1) == 1 {
			conn.Write([]byte("cmderr command not supported\n"))
		} else {
			conn.Write([]byte(toSecond))
		}
		io.Copy(io.Discard, conn)
		return false
	})
	c := check("two", func(t *conform.ServerT) {
		clients.Store(0)
		t.Connect("alice")
		t.Connect("bob")
	})
	c.Phase = conform.Last
	r := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program, Timeout: time.Second}, c).Results[0]
	if r.Status != conform.Failed || r.Printed != "hello" || !strings.Contains(r.Cause, "no more clients") {
		t.Errorf("%s because %q; it has printed %q", r.Status, r.Cause, r.Printed)
	}
}

// A runtime may need a moment to crash. If it ends while the checker asks it, that is no deadlock.
func TestEndDuringTheProbe(t *testing.T) {
	var crashes atomic.Bool
	program := newFake(t, func(conn net.Conn) bool {
		for late := crashes.Load(); !late; conn.Write([]byte("cmderr command not supported\n")) {
			if _, err := conn.Read(make([]byte, 100)); err != nil {
				return false
			}
		}
		return true
	})
	opts := conform.Options{Address: program.address, Server: program, Once: true}
	report := runWith(t.Context(), t, opts, check("crashes", func(t *conform.ServerT) {
		t.Connect("alice")
		crashes.Store(true)
		t.Fail(conform.Timeout, "an answer", "nothing came")
	}))
	if !strings.Contains(report.Died, "the server program ended") {
		t.Errorf("%q", report.Died)
	}
}

// The end of a run kills the program. A check that looks at it just then must not blame it.
func TestEndOfTheRunIsNoCrash(t *testing.T) {
	program := newFake(t, func(conn net.Conn) bool {
		for lines := bufio.NewScanner(conn); lines.Scan(); conn.Write([]byte("cmderr command not supported\n")) {
			if lines.Text() == "killed" {
				return true
			}
		}
		return false
	})
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	survives := check("survives", func(t *conform.ServerT) {
		t.Connect("alice").Send("killed")
		interrupt()
		t.Survives()
	})
	survives.Phase = conform.Alone
	report := runWith(ctx, t, conform.Options{Address: program.address, Server: program}, survives)
	if r := report.Results[0]; r.Status != conform.Skipped {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// A skipped check usually names another one as the cause. That one may pass if the cause is a crash.
func TestSkipNamesACrash(t *testing.T) {
	const usual = "it requires an answer: see another"
	for ends, want := range map[bool]string{
		false: usual,
		true:  "the server program ended while the check ran: exit status 0",
	} {
		program := newFake(t, func(net.Conn) bool { return ends })
		c := check("skips", func(t *conform.ServerT) {
			t.Dial("alice").Line(t.Timeout())
			t.Unmet(usual)
		})
		c.Phase = conform.Alone
		report := runWith(t.Context(), t, conform.Options{Address: program.address, Server: program}, c)
		if r := report.Results[0]; (r.Status == conform.Skipped) != ends || r.Message != want { // a crash fails the run already
			t.Errorf("%s: %s; want: %s", r.Status, r.Message, want)
		}
	}
}
