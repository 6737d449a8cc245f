package chat_test

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"parley/docs"
	"parley/internal/conform"
	"parley/internal/conform/chat"
	"parley/internal/conform/record"
)

// aboutLines returns the checks of connections, lines and names.
func aboutLines() []*conform.Check {
	others := make(map[string]bool)
	for _, c := range chat.Commanded() {
		others[c.ID] = true
	}
	return slices.DeleteFunc(chat.Checks(), func(c *conform.Check) bool { return others[c.ID] })
}

func run(t *testing.T, checks []*conform.Check, opts conform.Options) *conform.Report {
	t.Helper()
	held, err := conform.Select(checks, &opts)
	if err != nil {
		t.Fatal(err)
	}
	report, err := conform.Run(t.Context(), conform.Server, held, opts)
	if err != nil {
		t.Fatal(err)
	}
	if report.Broken != "" {
		t.Error(report.Broken)
	}
	return report
}

// Our own server passes without a remark.
func TestLinesPassOnParley(t *testing.T) {
	for _, opts := range []conform.Options{
		{Step: forwardStep},
		{Step: 16},
		{Step: 18},
		{},
		{Dialect: conform.DialectParley},
	} {
		t.Run(fmt.Sprintf("%s %d", opts.Dialect, opts.Step), func(t *testing.T) {
			t.Parallel()
			opts.Address, opts.SpamBlock, opts.Seed = parley(t, block), block, uint64(time.Now().UnixNano())
			report := run(t, aboutLines(), opts)
			t.Logf("seed %d, %d checks in %v", opts.Seed, len(report.Results), report.Took)
			allPassed(t, report)
			givesNothingAway(t, report)
		})
	}
}

// givesNothingAway fails if checks reveal what students have to discover.
func givesNothingAway(t *testing.T, report *conform.Report) {
	t.Helper()
	for i := range report.Results {
		for _, e := range report.Results[i].Events {
			told := e.Kind == record.Sent || e.Kind == record.Note
			if told && report.Step != 0 && report.Step < 19 && (strings.Contains(e.Data, "users") || strings.Contains(e.Data, "joke")) {
				t.Errorf("step %d, %s: %q", report.Step, report.Results[i].Check.ID, e.Data)
			}
		}
	}
}

// forwardStep is the first step at which our finished server can be checked: before it,
// servers echo messages.
const forwardStep = 14

// A server at each of the first steps passes the checks of that step. It gets only
// commands that it knows.
func TestStepsPass(t *testing.T) {
	for _, step := range []int{1, 2, 3, 5, 6, 8, 9, 10, 11, 12, 13} {
		t.Run(fmt.Sprint(step), func(t *testing.T) {
			t.Parallel()
			report := run(t, aboutLines(), conform.Options{Address: early(t, step), Step: step})
			if report.Died != "" {
				t.Error(report.Died)
			}
			if len(report.Results) == 0 || step == 1 && report.Took > time.Second {
				t.Errorf("%d checks in %v", len(report.Results), report.Took)
			}
			allPassed(t, report)
		})
	}
}

// In the assignment, a server serves one client after the other, for ten seconds each. If
// the system's queue is short, others cannot even connect meanwhile.
func TestFullQueue(t *testing.T) {
	for _, step := range []int{3, 5} {
		t.Run(fmt.Sprint(step), func(t *testing.T) {
			var dials atomic.Int32
			report := run(t, aboutLines(), conform.Options{
				Address: early(t, step), Step: step, Timeout: 50 * time.Millisecond,
				Dial: func(ctx context.Context, address string) (net.Conn, error) {
					if dials.Add(1) > 1 {
						<-ctx.Done()
						return nil, ctx.Err()
					}
					return net.Dial("tcp", address) // it must succeed, also after the short timeout
				},
			})
			if reached, total := report.Points(); reached < total || report.Died != "" {
				t.Errorf("%d of %d points; %s", reached, total, report.Died)
			}
		})
	}
}

// A prompt is overlooked, even if a client gets it late.
func TestLatePrompt(t *testing.T) {
	for late := range int32(2) {
		var clients atomic.Int32
		address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
			if clients.Add(1) == late+2 { // the check accepts has the first
				<-time.After(2 * conform.Silence)
			}
			_, _ = io.WriteString(conn, "> ")
			_, _ = io.Copy(io.Discard, conn)
			return true
		})
		report := run(t, aboutLines(), conform.Options{Address: address, Only: []string{"no-greeting"}, Workers: 1})
		if len(report.Overlooked) != 1 {
			t.Errorf("client %d is late: %v", late+2, report.Overlooked)
		}
	}
}

// If all answers come late, none of them is a second answer.
func TestLateAnswers(t *testing.T) {
	answers := map[string]string{"help": "supported help\n", "users": "users Anonymous1\n"}
	address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
		late := ""
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			late += cmp.Or(answers[lines.Text()], "cmderr command not supported\n")
			if strings.Count(late, "\n") == 4 { // the checker has tried all commands
				_, _ = io.WriteString(conn, late)
			}
		}
		return true
	})
	report := run(t, aboutLines(), conform.Options{Address: address, Only: []string{"answers"}, Timeout: 100 * time.Millisecond})
	for _, r := range report.Results {
		if r.Check.ID == "answers" && (r.Kind != conform.Timeout || r.Cause != "") {
			t.Errorf("%s, %s: %s, because %q", r.Status, r.Kind, r.Message, r.Cause)
		}
	}
}

// A server without a loop fails the step of the loop, although its system accepts a second
// connection while the first one lasts.
func TestNoLoop(t *testing.T) {
	address := serve(t, true, func(_ context.Context, conn net.Conn) bool {
		_, _ = io.Copy(io.Discard, conn)
		return false
	})
	second := slices.DeleteFunc(chat.Checks(), func(c *conform.Check) bool { return c.ID != "second-connects" })
	report, err := conform.Run(t.Context(), conform.Server, second, conform.Options{Address: address, Step: 3})
	if err != nil {
		t.Fatal(err)
	}
	if r := report.Results[0]; r.Kind != conform.NotConnected {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// early starts a server at a step before [forwardStep].
func early(t *testing.T, step int) (address string) {
	var (
		mu   sync.Mutex
		last int
	)
	return serve(t, step < 6, func(ctx context.Context, conn net.Conn) bool {
		mu.Lock()
		last++
		id := last
		mu.Unlock()
		switch {
		case step < 3:
			return false
		case step < 9: // busy for ten seconds, as in the assignment
			<-ctx.Done()
			return true
		}
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			switch text := lines.Text(); {
			case step < 11:
			case step < 13:
				fmt.Fprintf(conn, "%s\n", text)
			default:
				fmt.Fprintf(conn, "msg user%d %s\n", id, strings.TrimPrefix(text, "msg "))
			}
		}
		return true
	})
}

// serve serves connections one after the other, or all at once, until session returns
// false.
func serve(t *testing.T, oneByOne bool, session func(ctx context.Context, conn net.Conn) (goOn bool)) (address string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	all.Go(func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			one := func() {
				defer conn.Close()
				defer context.AfterFunc(ctx, func() { conn.Close() })()
				if !session(ctx, conn) {
					ln.Close()
				}
			}
			if oneByOne {
				one()
			} else {
				all.Go(one)
			}
		}
	})
	t.Cleanup(func() { cancel(); ln.Close(); all.Wait() })
	return ln.Addr().String()
}

// faulty is a small chat server with these mistakes.
type faulty struct {
	oneRead    bool   // takes one read for one line
	greeting   string // for new clients
	end        string // of its lines
	bySegment  bool   // decodes each read separately
	contains   bool   // compares names by "contains"
	oneByOne   bool   // serves one client after the other
	unended    string // lines with this beginning have no end
	needsSpace bool   // a line without one ends its connection
	loginFirst bool   // refuses all other commands before a login

	mu    sync.Mutex
	names map[net.Conn]string
	given int
}

func (f *faulty) start(t *testing.T) (address string) {
	f.names = make(map[net.Conn]string)
	return serve(t, f.oneByOne, func(_ context.Context, conn net.Conn) bool {
		f.mu.Lock()
		f.given++
		f.names[conn] = fmt.Sprintf("user%d", f.given)
		f.mu.Unlock()
		defer func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			delete(f.names, conn)
		}()
		io.WriteString(conn, f.greeting)
		rest, buf := "", make([]byte, 32<<10)
		for {
			n, err := conn.Read(buf)
			if err != nil {
				return true
			}
			part := string(buf[:n])
			if f.bySegment {
				part = strings.ToValidUTF8(part, "\ufffd")
			}
			if rest += part; f.oneRead && !strings.HasSuffix(rest, "\n") {
				rest += "\n"
			}
			for line := ""; strings.Contains(rest, "\n"); {
				line, rest, _ = strings.Cut(rest, "\n")
				f.obey(conn, strings.TrimSpace(line))
			}
		}
	})
}

var isName = regexp.MustCompile(`^[A-Za-z0-9]+$`)

func (f *faulty) obey(conn net.Conn, line string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	word, rest, _ := strings.Cut(line, " ")
	switch {
	case f.loginFirst && word != "login" && strings.HasPrefix(f.names[conn], "user"):
		f.write(conn, "msgerr unauthorized")
	case f.needsSpace && rest == "":
		conn.Close()
	case word == "help" && rest == "":
		f.write(conn, "supported msg help login users")
	case word == "login" && rest != "" && !isName.MatchString(rest):
		f.write(conn, "loginerr incorrect username format")
	case word == "login" && rest != "":
		for _, name := range f.names {
			if name == rest || f.contains && strings.Contains(name, rest) {
				f.write(conn, "loginerr username already in use")
				return
			}
		}
		f.names[conn] = rest
		f.write(conn, "loginok")
	case word == "msg" && rest != "":
		for other := range f.names {
			if other != conn {
				f.write(other, "msg "+f.names[conn]+" "+rest)
			}
		}
		f.write(conn, fmt.Sprintf("msgok %d", len(f.names)-1))
	default:
		f.write(conn, "cmderr command not supported")
	}
}

func (f *faulty) write(conn net.Conn, line string) {
	if f.unended == "" || !strings.HasPrefix(line, f.unended) {
		line += f.end
	}
	io.WriteString(conn, line)
}

// A mistake is found by the check for it, which explains it. If it would affect all
// checks, the others overlook it or are skipped.
func TestMistakesInWords(t *testing.T) {
	for _, test := range []struct {
		server *faulty
		check  string
		kind   conform.Kind
		says   string
		alone  bool // whether other checks would fail if they did not overlook it
	}{
		{&faulty{end: "\n", oneRead: true}, "cut-help", conform.ExtraLine, "it answered twice: it took each part of \"help\" for a separate line", false},
		{&faulty{end: "\n", oneRead: true}, "cut-msg", conform.ExtraLine, "it answered twice", false},
		{&faulty{end: "\n", bySegment: true}, "cut-character", conform.WrongLine, "it decodes each segment separately", false},
		{&faulty{end: "\n", contains: true}, "name-whole", conform.WrongLine, "one only contains the other", false},
		{&faulty{end: "\r\n"}, "line-end", conform.WrongLine, "CR LF", true},
		{&faulty{end: "\n\n"}, "line-end", conform.ExtraLine, "two newlines", true},
		{&faulty{end: "\r"}, "line-end", conform.Timeout, "a CR instead of a newline", true},
		{&faulty{end: ""}, "line-end", conform.Timeout, "without a newline", true},
		{&faulty{end: "\n", greeting: "Welcome!\n"}, "no-greeting", conform.ExtraLine, "to each new client before the first command", true},
		{&faulty{end: "\n", greeting: "msg server welcome\n"}, "no-greeting", conform.ExtraLine, "to each new client before the first command", true},
		{&faulty{end: "\n", oneByOne: true}, "second-client-served", conform.Timeout, "as soon as alice had disconnected", true},
	} {
		t.Run(test.check, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{Address: test.server.start(t), Step: 18, Timeout: time.Second, Only: []string{test.check}}
			if test.alone {
				opts.Only = append(opts.Only, "login", "name-taken", "help", "msg-answered", "two-in-one-segment")
			}
			report := run(t, chat.Checks(), opts)
			failed := 0
			for i := range report.Results {
				r := &report.Results[i]
				if r.Check.ID == test.check && (r.Kind != test.kind || !strings.Contains(r.Cause, test.says)) {
					t.Errorf("%s, %s: %s: %s\nexpected %s\ncause: %s", r.Status, r.Kind, r.Check.ID, r.Message, r.Expected, r.Cause)
				}
				if r.Habit != nil && r.Habit.Says == "" {
					t.Errorf("%s does not say what the others overlook", r.Check.ID)
				}
				if r.Status == conform.Failed {
					failed++
					t.Logf("%s, %s: %s\nexpected %s\ncause: %s", r.Check.ID, r.Kind, r.Message, r.Expected, r.Cause)
				}
			}
			if test.alone && failed != 1 {
				t.Errorf("%d checks failed", failed)
			}
		})
	}
}

// Every check is complete and presentable.
func TestChecksAreComplete(t *testing.T) {
	seen := make(map[string]bool)
	together := make(map[string]bool)
	points := 0
	for _, c := range chat.Checks() {
		together[c.ID] = c.Phase == conform.Together
		if !c.Strict && c.HoldsAt(0) {
			points += c.Points
		}
	}
	t.Logf("%d checks; %d points in the dialect of the course", len(together), points)
	asRun := slices.SortedStableFunc(slices.Values(chat.Checks()), func(a, b *conform.Check) int { return int(a.Phase) - int(b.Phase) })
	for _, c := range asRun {
		if c.Target != conform.Server || c.Step < 1 || c.Step > conform.ExtraStep || c.Points < 0 || c.Points > 5 || (c.TestServer == nil) == (c.TestClient == nil) {
			t.Errorf("%s: target %s, step %d, %d points", c.ID, c.Target, c.Step, c.Points)
		}
		if c.Title == "" || c.Hint == "" || strings.ToUpper(c.Title[:1]) != c.Title[:1] || strings.HasSuffix(c.Title, ".") {
			t.Errorf("%s: title %q, hint %q", c.ID, c.Title, c.Hint)
		}
		for _, rule := range append(slices.Clone(c.Also), c.Rule) {
			if !strings.Contains(docs.Protocol, "**"+string(rule)+"** ") {
				t.Errorf("%s: there is no rule %s", c.ID, rule)
			}
		}
		for _, need := range c.Needs {
			if !together[need] && !seen[need] {
				t.Errorf("%s needs %s, which is missing or comes later", c.ID, need)
			}
		}
		text := strings.ToLower(c.ID + c.Title + c.Hint)
		if strings.Contains(text, "users") && c.Step < 19 || strings.Contains(text, "joke") && c.Step < conform.ExtraStep {
			t.Errorf("%s reveals a secret: %s", c.ID, text)
		}
		if seen[c.ID] {
			t.Errorf("%s exists twice", c.ID)
		}
		seen[c.ID] = true
	}
}

// A mistake in one command must not skip the checks of all others.
func TestOneCommandHidesNoOther(t *testing.T) {
	for broken, server := range map[string]*faulty{
		"help":                 {end: "\n", unended: "supported"},
		"msg-reaches-others":   {end: "\n", unended: "msg "},
		"unknown-command":      {end: "\n", needsSpace: true},
		"speaks-without-login": {end: "\n", loginFirst: true},
	} {
		t.Run(broken, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{Address: server.start(t), Step: 18, Timeout: time.Second, Only: []string{broken, "login"}}
			for _, r := range run(t, chat.Checks(), opts).Results {
				if r.Check.ID == broken && r.Status != conform.Failed || r.Check.ID == "login" && r.Status != conform.Passed && r.Status != conform.Remark {
					t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
				}
			}
		})
	}
}

func TestOneMissingNewlineCostsOneCheck(t *testing.T) {
	for broken, answer := range map[string]string{"login": "loginok", "msg-answered": "msgok"} {
		t.Run(broken, func(t *testing.T) {
			t.Parallel()
			server := faulty{end: "\n", unended: answer}
			opts := conform.Options{Address: server.start(t), Step: 18, Only: []string{"one-connection-one-user"}}
			for _, r := range run(t, chat.Checks(), opts).Results {
				if r.Status == conform.Skipped || (r.Status == conform.Failed) != (r.Check.ID == broken) {
					t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
				}
			}
		})
	}
}

func TestEchoWithoutAnIDKeepsItsPoints(t *testing.T) {
	for _, r := range run(t, aboutLines(), conform.Options{Address: early(t, 11), Step: 13}).Results {
		if right := r.Status == conform.Passed || r.Status == conform.Remark; right != (r.Check.Step < 13) {
			t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
}
