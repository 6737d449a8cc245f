package conform_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"parley/internal/conform"
	"parley/internal/conform/record"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// serve answers each line of each connection with the bytes that answer returns for it.
// The answer "close" ends the connection, "die" the server.
func serve(t *testing.T, answer func(line string) string) (address string) {
	t.Helper()
	return serveFirst(t, "", answer)
}

// serveFirst is serve for a server that sends something first.
func serveFirst(t *testing.T, first string, answer func(line string) string) (address string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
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
				conn.Write([]byte(first))
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					switch out := answer(lines.Text()); out {
					case "close":
						return
					case "die":
						ln.Close()
						return
					default:
						conn.Write([]byte(out))
					}
				}
			}()
		}
	}()
	t.Cleanup(func() { ln.Close(); <-done })
	return ln.Addr().String()
}

// polite answers help, as every server does, and the lines in answers.
func polite(answers map[string]string) func(string) string {
	return func(line string) string {
		if out, ok := answers[line]; ok {
			return out
		}
		return "cmderr command not supported\n"
	}
}

func check(id string, run func(*conform.ServerT)) *conform.Check {
	return &conform.Check{ID: id, Rule: "P-30", Target: conform.Server, Step: 16, Title: id, Hint: "the usual mistake", TestServer: run}
}

func run(t *testing.T, address string, checks ...*conform.Check) *conform.Report {
	t.Helper()
	return runWith(t.Context(), t, conform.Options{Address: address, Timeout: 300 * time.Millisecond}, checks...)
}

func runWith(ctx context.Context, t *testing.T, opts conform.Options, checks ...*conform.Check) *conform.Report {
	t.Helper()
	report, err := conform.Run(ctx, conform.Server, checks, opts)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// Each kind of failure has its own name.
func TestKindsOfFailure(t *testing.T) {
	for _, test := range []struct {
		name   string
		answer string
		run    func(*conform.ServerT)
		want   conform.Kind
		says   string
	}{
		{"right", "yes\n", nil, "", ""},
		{"another line", "no\n", nil, conform.WrongLine, `"no\n"`},
		{"carriage return", "yes\r\n", nil, conform.WrongLine, `"yes\r\n"`},
		{"a line before it", "well\nyes\n", nil, conform.ExtraLine, `"well\n"`},
		{"a line behind it", "yes\nyes\n", nil, conform.ExtraLine, `"yes\n"`},
		{"no line", "", nil, conform.MissingLine, "answers other commands"},
		{"no line feed", "yes", nil, conform.Timeout, "without an LF"},
		{"hang up", "close", nil, conform.Closed, "closed"},
	} {
		address := serve(t, polite(map[string]string{"well?": test.answer}))
		result := run(t, address, check("asks", func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.Send("well?")
			p.ExpectLine("yes")
		})).Results[0]
		if result.Kind != test.want || !strings.Contains(result.Message, test.says) {
			t.Errorf("%s: %s %q: %s", test.name, result.Status, result.Kind, result.Message)
		}
		if (test.want == "") != (result.Status == conform.Passed) {
			t.Errorf("%s: %s", test.name, result.Status)
		}
	}
}

func TestSkipQuotesAnUnusualAnswer(t *testing.T) {
	var changed atomic.Bool
	address := serve(t, func(line string) string {
		if changed.Load() {
			return "too many\n"
		}
		return polite(nil)(line)
	})
	result := run(t, address, check("connects", func(t *conform.ServerT) {
		changed.Store(true)
		t.Connect("alice")
	})).Results[0]
	if result.Kind != conform.Unmet || !strings.Contains(result.Message, "too many") {
		t.Errorf("%s: %s", result.Status, result.Message)
	}
}

// A server that does not answer at all is reported as hanging.
func TestHang(t *testing.T) {
	address := serve(t, func(string) string { return "" })
	result := run(t, address, check("asks", func(t *conform.ServerT) {
		p := t.Dial("alice")
		p.Send("well?")
		p.ExpectLine("yes")
	})).Results[0]
	if result.Kind != conform.Timeout {
		t.Errorf("%s %q: %s", result.Status, result.Kind, result.Message)
	}
}

// Messages of other clients are ignored, those of the check are not.
func TestOthersOnTheServer(t *testing.T) {
	address := serve(t, func(line string) string {
		switch text, isMessage := strings.CutPrefix(line, "msg "); {
		case isMessage:
			return "msg stranger hello\nmsgok 3\nprivmsg stranger psst\nmsg me " + text + "\n"
		default:
			return "msg stranger again\nsupported\n"
		}
	})
	result := run(t, address, check("says", func(t *conform.ServerT) {
		p := t.Connect("alice")
		p.Send("msg " + t.Text("hi"))
		p.ExpectLine("msgok 3")
		p.Quiet()
	})).Results[0]
	if result.Kind != conform.ExtraLine || !strings.Contains(result.Message, "msg me hi") {
		t.Errorf("%s %q: %s", result.Status, result.Kind, result.Message)
	}
}

// A check runs after those that it needs. If one of them fails, it is skipped and says
// so.
func TestNeeds(t *testing.T) {
	address := serve(t, polite(nil))
	var ran atomic.Bool
	bad := check("first", func(t *conform.ServerT) { t.Fail(conform.WrongLine, "right", "wrong") })
	good := check("second", func(t *conform.ServerT) { t.Pause(50 * time.Millisecond) })
	onBad := check("on-first", func(*conform.ServerT) { ran.Store(true) })
	onBad.Needs = []string{"first"}
	onGood := check("on-second", func(*conform.ServerT) {})
	onGood.Needs = []string{"second"}
	report := run(t, address, onBad, onGood, bad, good)
	if ran.Load() || report.Results[0].Status != conform.Skipped || !strings.Contains(report.Results[0].Message, "first") {
		t.Errorf("%s: %s", report.Results[0].Status, report.Results[0].Message)
	}
	if report.Results[1].Status != conform.Passed {
		t.Errorf("%s: %s", report.Results[1].Status, report.Results[1].Message)
	}
}

// Checks that are excused cost no points, nor do those that need them. Failed ones do.
// The total is the same for every program.
func TestExcused(t *testing.T) {
	address := serve(t, polite(nil))
	without := check("without", func(t *conform.ServerT) { t.Excuse("there is no such thing here") })
	on := check("on-without", func(*conform.ServerT) {})
	on.Needs = []string{"without"}
	bad := check("bad", func(t *conform.ServerT) { t.Fail(conform.WrongLine, "right", "wrong") })
	onBad := check("on-bad", func(*conform.ServerT) {})
	onBad.Needs = []string{"bad"}
	good := check("good", func(*conform.ServerT) {})
	all := []*conform.Check{without, on, bad, onBad, good}
	for i, c := range all {
		c.Points = 1 << i
	}
	if reached, total := run(t, address, all...).Points(); reached != 1+2+16 || total != 1+2+4+8+16 {
		t.Errorf("%d of %d points", reached, total)
	}
}

// If a server dies, the later results name this cause and the check during which it
// happened.
func TestServerDies(t *testing.T) {
	address := serve(t, polite(map[string]string{"die": "die"}))
	kill := check("kills", func(t *conform.ServerT) {
		p := t.Connect("alice")
		p.Send("die")
		p.ExpectLine("cmderr command not supported")
	})
	kill.Phase = conform.Last
	after := check("after", func(t *conform.ServerT) { t.Connect("alice") })
	after.Phase = conform.Last
	report := run(t, address, kill, after)
	if report.Results[0].Kind != conform.Closed {
		t.Errorf("%s %q: %s", report.Results[0].Status, report.Results[0].Kind, report.Results[0].Message)
	}
	if r := report.Results[1]; r.Status != conform.Skipped || !strings.Contains(r.Message, "kills") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// If a server dies during several checks, none of them gives its usual cause.
func TestServerDiesBesideOthers(t *testing.T) {
	address := serve(t, polite(map[string]string{"die": "die", "wait": ""}))
	waiting := make(chan struct{})
	waits := check("waits", func(t *conform.ServerT) {
		p := t.Connect("alice")
		p.Send("wait")
		close(waiting)
		p.ExpectLine("3")
	})
	kills := check("kills", func(t *conform.ServerT) {
		p := t.Connect("bob")
		<-waiting
		p.Send("die")
		p.ExpectLine("4")
	})
	for _, r := range run(t, address, waits, kills).Results {
		if r.Status != conform.Failed || !strings.Contains(r.Cause, "the whole server") || r.Hint() != "" {
			t.Errorf("%s %s: %q; %q", r.Check.ID, r.Kind, r.Cause, r.Hint())
		}
	}
}

// If a server dies when a check closes its connections, the next check does not fail,
// because it has not sent anything. But a server must serve more than one client, so one
// check fails if it does not.
func TestServerDiesOfAnEnd(t *testing.T) {
	for clients, want := range map[int]struct {
		status conform.Status
		says   string
	}{
		1: {conform.Failed, "after its first client"},
		2: {conform.Skipped, "before next, leaves"},
	} {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		gone := make(chan struct{})
		go func() {
			defer close(gone)
			defer ln.Close()
			for range clients {
				if conn, err := ln.Accept(); err == nil {
					defer conn.Close()
					conn.Read(make([]byte, 1)) // returns at EOF
				}
			}
		}()
		leaves := check("leaves", func(t *conform.ServerT) {
			for range clients {
				t.Dial("alice").Close()
			}
		})
		next := check("next", func(t *conform.ServerT) {
			<-gone
			t.Dial("alice")
		})
		next.Needs = []string{"leaves"}
		after := check("after", func(t *conform.ServerT) { t.Dial("alice") })
		after.Needs = []string{"next"}
		report := run(t, ln.Addr().String(), leaves, next, after)
		if r := report.Results[1]; r.Status != want.status || !strings.Contains(r.Message+r.Cause, want.says) {
			t.Errorf("%d clients: %s: %s: %s", clients, r.Status, r.Message, r.Cause)
		}
		if report.Died == "" || report.Count(conform.Failed) > 1 {
			t.Errorf("%d failures; died: %q", report.Count(conform.Failed), report.Died)
		}
	}
}

// A server that accepts connections but answers nobody counts as dead. The remaining
// checks do not each wait for it.
func TestServerAnswersNobody(t *testing.T) {
	var stuck atomic.Bool
	address := serve(t, func(string) string {
		if stuck.Load() {
			return ""
		}
		return "cmderr command not supported\n"
	})
	stick := check("sticks", func(t *conform.ServerT) {
		p := t.Connect("alice")
		stuck.Store(true)
		p.Send("help")
		p.ExpectLine("cmderr command not supported")
	})
	after := check("after", func(t *conform.ServerT) { t.Connect("alice") })
	stick.Phase, after.Phase = conform.Last, conform.Last
	report := run(t, address, check("before", func(t *conform.ServerT) { t.Connect("alice") }), stick, after)
	if !strings.Contains(report.Died, "no longer answers any client") || !strings.Contains(report.Died, "before sticks") {
		t.Errorf("died: %q", report.Died)
	}
	if r := report.Results[2]; r.Status != conform.Skipped || r.Message != report.Died || len(r.Events) > 0 {
		t.Errorf("%s: %s, after %d events", r.Status, r.Message, len(r.Events))
	}
}

// A seed repeats a check's choices, and a salt its names and texts. By default each run has
// new names, because the server may remember the old ones.
func TestSeed(t *testing.T) {
	address := serve(t, polite(nil))
	sent := func(id string, seed, salt uint64) string {
		c := check(id, func(t *conform.ServerT) { t.Dial("alice").Send(fmt.Sprint(t.Rand.Uint64(), t.Text(" x"))) })
		for _, e := range runWith(t.Context(), t, conform.Options{Address: address, Seed: seed, Salt: salt}, c).Results[0].Events {
			if e.Kind == record.Sent {
				return e.Data
			}
		}
		return ""
	}
	first := sent("a", 1, 1)
	choice, text, _ := strings.Cut(first, " ")
	if again := sent("a", 1, 1); again != first || text == "" {
		t.Errorf("%q and %q", first, again)
	}
	for _, test := range []struct {
		name                 string
		got                  string
		sameChoice, sameText bool
	}{
		{"another check", sent("b", 1, 1), false, false},
		{"another seed", sent("a", 2, 1), false, true},
		{"another run", sent("a", 1, 0), true, false},
	} {
		if c, x, _ := strings.Cut(test.got, " "); (c == choice) != test.sameChoice || (x == text) != test.sameText {
			t.Errorf("%s: %q after %q", test.name, test.got, first)
		}
	}
}

// Each part that is sent separately is recorded as a separate segment.
func TestSegmentsAreNoted(t *testing.T) {
	address := serve(t, polite(nil))
	result := run(t, address, check("parts", func(t *conform.ServerT) {
		p := t.Dial("alice")
		p.SendParts("he", "l", "p\n")
		p.ExpectLine("cmderr command not supported")
	})).Results[0]
	var got []string
	for _, e := range result.Events {
		if e.Kind == record.Sent || e.Kind == record.Received {
			got = append(got, string(e.Kind)+" "+e.Data)
		}
	}
	if want := "sent he|sent l|sent p\n|received cmderr command not supported\n"; strings.Join(got, "|") != want {
		t.Errorf("%q", got)
	}
}

// A hidden connection is not recorded. The events of others stay unchanged.
func TestHide(t *testing.T) {
	address := serve(t, polite(nil))
	result := run(t, address, check("hides", func(t *conform.ServerT) {
		alice, bob := t.Connect("alice"), t.Connect("bob")
		bob.Hide()
		bob.Send("x")
		bob.ExpectLine("cmderr command not supported")
		alice.Quiet()
	})).Results[0]
	for i, e := range result.Events {
		if e.Who == "bob" || i == 0 && !strings.Contains(e.Data, " to "+address) {
			t.Errorf("%s %s %q", e.Who, e.Kind, e.Data)
		}
	}
}

func TestSelect(t *testing.T) {
	always := check("always", nil)
	early := check("early", nil)
	early.Step, early.Until = 3, 5
	strict := check("strict", nil)
	strict.Strict, strict.Needs = true, []string{"always"}
	further := check("further", nil)
	further.Strict, further.Needs = true, []string{"strict"}
	all := []*conform.Check{always, early, strict, further}
	for _, test := range []struct {
		opts conform.Options
		want string
	}{
		{conform.Options{Dialect: conform.DialectCourse}, "always"},
		{conform.Options{Dialect: conform.DialectParley}, "always strict further"},
		{conform.Options{Dialect: conform.DialectParley, Only: []string{"further"}}, "always strict further"},
		{conform.Options{Step: 4}, "early"},
		{conform.Options{Step: 6}, ""},
		{conform.Options{Step: 16}, "always"},
		{conform.Options{Dialect: conform.DialectParley, Only: []string{"strict"}}, "always strict"},
		{conform.Options{Only: []string{"P-30"}}, "always"},
	} {
		checks, err := conform.Select(all, &test.opts)
		var ids []string
		for _, c := range checks {
			ids = append(ids, c.ID)
		}
		if got := strings.Join(ids, " "); err != nil || got != test.want {
			t.Errorf("%+v: %q, %v; want %q", test.opts, got, err, test.want)
		}
	}
	for _, name := range []string{"strict", "nonsense"} {
		if _, err := conform.Select(all, &conform.Options{Only: []string{name}}); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// If a check crashes, there is no verdict on the program.
func TestCheckBreaks(t *testing.T) {
	address := serve(t, polite(nil))
	report := run(t, address, check("breaks", func(*conform.ServerT) { panic("oh") }))
	if !strings.Contains(report.Broken, "breaks") || report.Results[0].Kind != conform.BrokeOff {
		t.Errorf("%q, %q", report.Broken, report.Results[0].Kind)
	}
}

// A check leaves a mistake to the check that covers it. If that one passes, the run must not.
func TestUnmetNeed(t *testing.T) {
	address := serve(t, polite(nil))
	slow := check("slow", func(t *conform.ServerT) { t.Skip("the machine is too slow") })
	unmet := func(t *conform.ServerT) { t.Unmet("it requires a newline") }
	for want, cover := range map[string]func(*conform.ServerT){
		"skipped failed skipped passed":  func(*conform.ServerT) {},
		"skipped skipped skipped failed": func(t *conform.ServerT) { t.Fail(conform.WrongLine, "a newline", "none came") },
	} {
		var got []string
		for _, r := range run(t, address, slow, check("first", unmet), check("second", unmet), check("cover", cover)).Results {
			got = append(got, string(r.Status))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}
