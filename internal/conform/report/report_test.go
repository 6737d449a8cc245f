package report_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/record"
	"parley/internal/conform/report"
	"parley/proto"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// golden compares a report with a file in testdata.
func golden(t *testing.T, name string, write func(io.Writer) error) string {
	t.Helper()
	var got bytes.Buffer
	if err := write(&got); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, got.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("%s differs; look at the difference after go test ./internal/conform/report -update\n%s", path, got.String())
	}
	return got.String()
}

// hostile is what a program may send to attack the reader of the report.
const hostile = "\x1b]0;owned\a\x1b[2J<script>alert(1)</script>]]>&amp;\u202e\u009b31m\xff\xfe\u2028⏎⟧ \r\n"

func at(ms float64, who string, kind record.Kind, data string) record.Event {
	return record.Event{At: time.Duration(ms * float64(time.Millisecond)), Who: who, Kind: kind, Data: data}
}

var (
	cutLogin = &conform.Check{
		ID: "cut-login", Rule: "P-6", Also: []proto.Rule{"P-22"}, Target: conform.Server, Step: 18, Points: 3,
		Title: "A line in two segments is one line",
		Hint:  "The program takes the result of one recv() for one line. Read until there is an LF, and store the rest for the next line.",
	}
	given = &conform.Check{
		ID: "given-names", Rule: "P-20", Target: conform.Server, Step: 12, Points: 1, Title: "A client without a login has a name",
	}
	private = &conform.Check{
		ID: "private-message", Rule: "P-51", Target: conform.Server, Step: 20, Points: 2, Title: "Only the recipient gets a private message",
	}
	echo = &conform.Check{
		ID: "no-echo", Rule: "P-50", Target: conform.Server, Step: 14, Points: 2, Title: "A message goes to all other clients",
		Hint: "The loop over all clients includes the sender.",
	}
	help = &conform.Check{
		ID: "help", Rule: "P-56", Target: conform.Server, Step: 17, Points: 1, Title: "`help` lists the commands",
	}
)

// found returns the same made-up run each time.
func found() *conform.Report {
	again := "parley check server 127.0.0.1:1300 --seed 7 --only "
	return &conform.Report{
		Target: conform.Server, Address: "127.0.0.1:1300", Dialect: conform.DialectCourse, Seed: 7, Took: 1234 * time.Millisecond,
		Results: []conform.Result{
			{
				Check: cutLogin, Status: conform.Failed, Kind: conform.WrongLine, Seed: 7, Took: 31 * time.Millisecond, Token: "k7m2n9x4",
				Message: `alice got "cmderr command not supported\n"`, Expected: `as the next line to alice: "loginok\n"`,
				Cause: "it took the first part, login al, for the whole line", Rerun: again + "cut-login",
				Events: []record.Event{
					at(0.21, "alice", record.Connected, "127.0.0.1:50332 to 127.0.0.1:1300"),
					at(0.32, "", record.Note, "The client sends `login` in two segments, with 25 ms between them."),
					at(0.4, "alice", record.Sent, "login al"),
					at(0.9, "alice", record.Received, "msg stranger how are you?\n"),
					at(25.7, "alice", record.Sent, "icek7m2n9x4\n"),
					at(26.1, "alice", record.Received, "cmderr command not supported\n"),
					at(30.5, "alice", record.HungUp, ""),
				},
			},
			{
				Check: given, Status: conform.Remark, Seed: 7, Took: 2 * time.Millisecond, Rerun: again + "given-names",
				Message: `its given names look like "user3"; those of parley look like Anonymous3`, Remarks: []string{`its given names look like "user3"; those ` +
					`of parley look like Anonymous3`},
			},
			{
				Check: private, Status: conform.Skipped, Seed: 7, Message: "it depends on login, which failed", Rerun: again + "private-message",
			},
			{
				Check: echo, Status: conform.Failed, Kind: conform.ExtraLine, Seed: 7, Took: 12 * time.Millisecond, Token: "b3c4d5f6",
				Message: "bob got " + conform.Quote(hostile) + " first, which no command had asked for", Expected: "nothing more to bob", Rerun: again + "no-echo",
				Events: []record.Event{
					at(0, "alice", record.Connected, "127.0.0.1:50333 to 127.0.0.1:1300"),
					at(0.1, "bob", record.Connected, "127.0.0.1:50334 to 127.0.0.1:1300"),
					at(0.2, "carol", record.Connected, "127.0.0.1:50335 to 127.0.0.1:1300"),
					at(1, "alice", record.Sent, "m"), at(2, "alice", record.Sent, "s"), at(3, "alice", record.Sent, "g hi  b3c4d5f6 \n"),
					at(4, "bob", record.Received, hostile),
					at(5, "carol", record.Received, "msg Anonymous1 "+strings.Repeat("æøå ", 80)+"b3c4d5f6\n"),
					at(6, "carol", record.EndSent, ""),
					at(7, "carol", record.EndSeen, ""),
					at(8, "bob", record.ResetSeen, "connection reset by peer"),
				},
			},
			{
				Check: help, Status: conform.Passed, Seed: 7, Took: time.Millisecond, Token: "z9y8x7w6", Rerun: again + "help",
				Events: []record.Event{
					at(0, "alice", record.Connected, "127.0.0.1:50336 to 127.0.0.1:1300"),
					at(0.1, "alice", record.Sent, "help\n"),
					at(0.4, "alice", record.Received, "supported login msg privmsg users help sync async inbox joke\n"),
				},
			},
		},
	}
}

// known has several mistakes, of which the first fits.
var known = []report.Known{
	{
		Name: "one-read", Target: conform.Server, Rule: "P-6", Check: "cut-login", About: "takes one recv() for one message",
		Fails: map[string]conform.Kind{"cut-login": conform.WrongLine, "no-echo": conform.ExtraLine, "private-message": conform.WrongLine},
	},
	{
		Name: "half", Target: conform.Server, Rule: "P-6", Check: "cut-login", About: "does something else",
		Fails: map[string]conform.Kind{"cut-login": conform.Timeout, "help": conform.Timeout},
	},
	{
		Name: "of-clients", Target: conform.Client, Rule: "P-6", Check: "cut-login", About: "is a client",
		Fails: map[string]conform.Kind{"cut-login": conform.WrongLine, "no-echo": conform.ExtraLine},
	},
}

// explain returns the mistakes for which a cause of the made-up run is true.
func explain(failure *conform.Result) []string {
	if failure.Cause == "it could be either" {
		return []string{"one-read", "half", "of-clients"}
	}
	return []string{"one-read", "of-clients"}
}

func full(run *conform.Report) *report.Report {
	return report.New(run, report.Options{Version: "1.2.3", Known: known, Explain: explain})
}

func detailed(run *conform.Report, detail report.Detail) *report.Report {
	return report.New(run, report.Options{Detail: detail, Version: "1.2.3", Known: known, Explain: explain})
}

func TestText(t *testing.T) {
	for _, detail := range details() {
		golden(t, string(detail)+".txt", func(w io.Writer) error { return detailed(found(), detail).WriteText(w, report.TextOptions{}) })
	}
	golden(t, "all.txt", func(w io.Writer) error {
		return full(found()).WriteText(w, report.TextOptions{All: true, Verbose: true, Colour: true, Width: 80})
	})
}

// plainText writes a report as text with the default options.
func plainText(r *report.Report) func(io.Writer) error {
	return func(w io.Writer) error { return r.WriteText(w, report.TextOptions{All: true, Verbose: true}) }
}

// writers has all formats of a report.
func writers(r *report.Report) map[string]func(io.Writer) error {
	return map[string]func(io.Writer) error{
		"text": plainText(r), "json": r.WriteJSON, "junit": r.WriteJUnit, "gradescope": r.WriteGradescope, "html": r.WriteHTML,
	}
}

// Bytes from the program never reach a terminal or a page unescaped.
func TestHostile(t *testing.T) {
	bad := regexp.MustCompile("[\x00-\x08\x0b-\x1f\x7f\u0080-\u009f\u202a-\u202e\u2028\u2066-\u2069]")
	run := found()
	run.Broken, run.Died, run.Address = "b\x1b[2J", "d\x1b[2J\u202e", "here\x1b[2J"
	run.Results[2].Message += hostile
	run.Results[1].Remarks[0] += hostile
	run.Results[0].Rerun += hostile
	run.Results[0].Cause += hostile
	run.Results[0].Printed = "Traceback\n" + hostile
	for name, write := range writers(full(run)) {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		if at := bad.FindIndex(b.Bytes()); at != nil {
			t.Errorf("%s lets through %q", name, b.Bytes()[max(0, at[0]-20):at[1]+20])
		}
		if name != "gradescope" && !strings.Contains(b.String(), "Traceback") { // a broken run has no tests there
			t.Errorf("%s does not have the program's output", name)
		}
		if name == "html" && strings.Contains(b.String(), "<script") {
			t.Errorf("%s has a tag from the program", name)
		}
	}
}

// With less detail, a report does not reveal the expected behaviour.
func TestDetail(t *testing.T) {
	secrets := map[report.Detail][]string{
		report.Own: {
			"two segments", "loginok", "one recv", "TCP segments", "took the first part", "looks like", "those of parley", "with 25 ms", "Only the recipient",
		},
		report.Verdicts: {"alice", "wrong line", "extra line", "it depends", "--only"},
	}
	secrets[report.Verdicts] = append(secrets[report.Verdicts], secrets[report.Own]...)
	for detail, words := range secrets {
		forms := writers(detailed(found(), detail))
		forms["progress"] = func(w io.Writer) error {
			p := report.Progress{Out: w, Terminal: true, Detail: detail}
			for _, result := range found().Results {
				p.Result(result)
				p.Waiting(result.Check, "alice to get loginok")
			}
			return nil
		}
		for name, write := range forms {
			var b bytes.Buffer
			if err := write(&b); err != nil {
				t.Fatal(err)
			}
			for _, word := range words {
				if strings.Contains(b.String(), word) {
					t.Errorf("%s with --detail %s says %q", name, detail, word)
				}
			}
			if !strings.Contains(b.String(), "cut-login") && (name != "text" || detail != report.Verdicts) {
				t.Errorf("%s with --detail %s does not name the check", name, detail)
			}
		}
	}
}

var greeting = conform.Overlooked{Check: "no-greeting", Habit: &conform.Habit{Says: "the first line of each connection", First: []string{"hello"}}}

// A report mentions overlooked mistakes, with less detail if so requested.
func TestOverlooked(t *testing.T) {
	run := found()
	run.Overlooked = []conform.Overlooked{greeting}
	for _, detail := range details() {
		var b strings.Builder
		if err := plainText(detailed(run, detail))(&b); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(b.String(), "no-greeting has failed; all other checks overlook") {
			t.Errorf("--detail %s does not mention it", detail)
		}
		if strings.Contains(b.String(), greeting.Habit.Says) != (detail == report.Full) {
			t.Errorf("--detail %s describes it, or full does not", detail)
		}
	}
}

func TestVerdict(t *testing.T) {
	results := func(all ...conform.Result) *conform.Report {
		for i := range all {
			all[i].Check = help
		}
		return &conform.Report{Target: conform.Server, Results: all}
	}
	passed, skipped := conform.Result{Status: conform.Passed}, conform.Result{Status: conform.Skipped}
	failed := conform.Result{Status: conform.Failed, Kind: conform.Timeout}
	brokeOff := conform.Result{Status: conform.Failed, Kind: conform.BrokeOff}
	broken, died, interrupted := results(brokeOff, passed), results(passed, skipped), results(passed, failed, skipped)
	broken.Broken, died.Died, interrupted.Broken = "x", "x", "x"
	for name, tt := range map[string]struct {
		run  *conform.Report
		want report.Verdict
	}{
		"passed":             {results(passed, skipped, conform.Result{Status: conform.Remark}), report.AllPassed},
		"failed":             {results(passed, failed), report.SomethingFailed},
		"all skipped":        {results(skipped, skipped), report.NoVerdict},
		"nothing":            {results(), report.NoVerdict},
		"broken":             {broken, report.NoVerdict},
		"died in no check":   {died, report.SomethingFailed},
		"failed, then ended": {interrupted, report.NoVerdict},
	} {
		if got := full(tt.run).Verdict(); got != tt.want {
			t.Errorf("%s: verdict %d, want %d", name, got, tt.want)
		}
	}
}

// If a required check was skipped, the report does not say that all passed. Its points do not matter.
func TestNotAllRan(t *testing.T) {
	free := &conform.Check{ID: "free"}
	run := &conform.Report{Target: conform.Server, Results: []conform.Result{{Check: help, Status: conform.Passed}, {Check: free, Status: conform.Skipped}}}
	var text strings.Builder
	if err := plainText(full(run))(&text); err != nil || !strings.Contains(text.String(), "some could not run") {
		t.Errorf("%v\n%s", err, &text)
	}
}

// A run without a verdict says so in every format, and none of them has points that could
// become a grade.
func TestNoVerdict(t *testing.T) {
	run := found()
	run.Broken = "interrupted"
	for name, write := range writers(full(run)) {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		says := "No verdict and no grade: of 5 checks, 4 ran and 2 failed."
		if name == "json" {
			says = `"verdict": "none"`
		}
		if !strings.Contains(b.String(), says) {
			t.Errorf("%s does not say %q:\n%s", name, says, b.String())
		}
		if points := regexp.MustCompile(`2/9|2 of 9 points|"reached"|"score"`).FindString(b.String()); points != "" {
			t.Errorf("%s has points: %s", name, points)
		}
	}
}

// A server may end between two checks. A CI system must not accept that run, although no check has failed.
func TestJUnitOfAServerThatEnded(t *testing.T) {
	run := &conform.Report{Target: conform.Server, Died: "it has ended", Results: []conform.Result{{Check: help, Status: conform.Passed}}}
	var b strings.Builder
	if err := full(run).WriteJUnit(&b); err != nil || !strings.Contains(b.String(), `errors="1"`) {
		t.Errorf("%v\n%s", err, &b)
	}
}

func TestLikeness(t *testing.T) {
	text := func(run *conform.Report) string {
		var b bytes.Buffer
		if err := plainText(full(run))(&b); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	if got := text(found()); !strings.Contains(got, "This looks like a server that takes one recv() for one message") || strings.Contains(got, "something else") {
		t.Errorf("the report does not name the right mistake, or names another:\n%s", got)
	}
	last := found()
	slices.Reverse(last.Results)
	if got := text(last); strings.Index(got, "cut-login: A line in two") > strings.Index(got, "no-echo: A message goes") {
		t.Errorf("the check for the mistake does not come first:\n%s", got)
	}
	other := found()
	other.Results[0].Status = conform.Passed
	if got := text(other); strings.Contains(got, "looks like") {
		t.Errorf("the report names a mistake although its check has passed:\n%s", got)
	}
	other = found()
	other.Results[0].Cause = "it could be either"
	if got := text(other); strings.Contains(got, "looks like") {
		t.Errorf("the report names one of two mistakes:\n%s", got)
	}
}

// The page is well-formed, has no script, and loads nothing.
func TestPage(t *testing.T) {
	page := golden(t, "page.html", full(found()).WriteHTML)
	decoder := xml.NewDecoder(strings.NewReader(page))
	decoder.Strict = true
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if element, ok := token.(xml.StartElement); ok && element.Name.Local == "script" {
			t.Error("the page has a script")
		}
	}
	if at := regexp.MustCompile(`(?i)(src|href|url|@import|http:|https:)\s*[=(/]`).FindString(page); at != "" {
		t.Errorf("the page loads something: %q", at)
	}
}

// Reports stay small, however much a program sends to each check.
func TestSize(t *testing.T) {
	for name, data := range map[string][]string{
		"a long line": {strings.Repeat("\x00", 256<<10)},
		"many lines":  slices.Repeat([]string{"\x1b\n"}, 5_000),
	} {
		run := found()
		run.Results = nil
		for range 40 {
			result := found().Results[0]
			result.Message, result.Printed = conform.Quote(data[0]), strings.Repeat("\x1b", 4<<10)
			for i, segment := range data {
				result.Events = append(result.Events, at(float64(i), "alice", record.Received, segment))
			}
			run.Results = append(run.Results, result)
		}
		for format, write := range writers(full(run)) {
			var b bytes.Buffer
			if err := write(&b); err != nil {
				t.Fatal(err)
			}
			if b.Len() > 5<<20 {
				t.Errorf("%s: the report as %s has %d bytes", name, format, b.Len())
			}
		}
	}
}

// If a course hides commands, no format names them, not even in parts.
func TestHide(t *testing.T) {
	run := found()
	list := &conform.Check{ID: "cut-users", Rule: "P-55", Target: conform.Server, Step: 19, Title: "`users` that is split gets one answer"}
	run.Results = append(run.Results, conform.Result{
		Check: list, Status: conform.Failed, Kind: conform.Timeout, Message: `to "us" and then "ers\n", alice got nothing`, Rerun: "check --only cut-users",
		Events: []record.Event{at(0, "alice", record.Sent, "us"), at(1, "alice", record.Sent, "ers\n")},
	})
	run.Results[3].Message = "it depends on cut-users, which failed"
	run.Results[1].Events = []record.Event{at(0, "alice", record.Sent, "users\njoke\n")}
	run.Died = "the server has ended; it was alive before joke"
	for name, write := range writers(report.New(run, report.Options{Hide: true, Known: known, Explain: explain})) {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		if found := regexp.MustCompile(`(?i).{0,20}(joke|\bus\b|\busers\b).{0,20}`).FindString(b.String()); found != "" {
			t.Errorf("%s says %q", name, found)
		}
		if !strings.Contains(b.String(), "cut-command-x") {
			t.Errorf("%s does not have the check", name)
		}
	}
}

func TestPrinted(t *testing.T) {
	var b strings.Builder
	report.Printed(&b, "started\nerror in thread 1\n  at 5\nerror in thread 22\n  at 5\nend")
	want := "\nThe last lines that the program printed:\n  | started\n  | error in thread 1\n  |   at 5\n  | end\n  and 2 lines like these\n"
	if b.String() != want {
		t.Errorf("got %q, want %q", b.String(), want)
	}
}

// Within a step, the report begins with the failure that has affected most other checks.
func TestCauseComesFirst(t *testing.T) {
	for status, habit := range map[conform.Status]*conform.Habit{conform.Skipped: nil, conform.Passed: greeting.Habit} {
		run := found()
		run.Results = []conform.Result{
			{Check: &conform.Check{ID: "symptom", Step: 14}, Status: conform.Failed},
			{Check: echo, Status: conform.Failed, Habit: habit},
			{Check: &conform.Check{ID: "later", Step: 14, Needs: []string{echo.ID}}, Status: status},
		}
		var b strings.Builder
		if err := plainText(full(run))(&b); err != nil {
			t.Fatal(err)
		}
		if before, _, _ := strings.Cut(b.String(), "symptom"); !strings.Contains(before, echo.Title) {
			t.Errorf("with a %s check:\n%s", status, &b)
		}
	}
}
