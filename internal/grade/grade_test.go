package grade_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/course"
	"parley/internal/grade"
	"parley/internal/rules"
	"parley/proto"
)

// TestMain makes this program a judge if its argument says so. Its submissions contain the
// report that the checker would write.
func TestMain(m *testing.M) {
	if len(os.Args) != 2 || os.Args[1] != "judge" {
		os.Exit(m.Run())
	}
	if err := grade.Judge(context.Background(), os.Stdin, os.Stdout, check); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// check writes the file that the submission's command names, as its report.
func check(_ context.Context, args []string, _ func([]string) []string) (string, error) {
	text, err := os.ReadFile(args[len(args)-1])
	if err != nil {
		return "", err
	}
	return "", os.WriteFile(args[slices.Index(args, "--json")+1], text, 0o600)
}

// submit writes the files of a submission. Their names and contents alternate.
func submit(t *testing.T, folder string, files ...string) {
	t.Helper()
	if err := os.MkdirAll(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(files); i += 2 {
		if err := os.WriteFile(filepath.Join(folder, files[i]), []byte(files[i+1]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// options returns the settings for submissions in a new folder, and counts the judges.
func options(t *testing.T) (opts grade.Options, judges *int) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	judges = new(int)
	opts = grade.Options{Folder: t.TempDir(), Results: filepath.Join(t.TempDir(), "grades"), Course: course.Default(), Jobs: 1, Version: "1", Executable: os.DevNull}
	opts.Course.Parts = []conform.Target{conform.SumClient, conform.Client}
	opts.Course.Client.Step = 2
	opts.Course.Client.Points = map[string]int{"1": 3, "2": 0}
	opts.Judge = func(ctx context.Context) *exec.Cmd {
		*judges++
		return exec.CommandContext(ctx, self, "judge")
	}
	return opts, judges
}

const runs = "[client]\nrun = 'report.json'\n"

// report returns a report in which all checks have passed, except that client-connect has
// another status.
func report(connect conform.Status, message string) string {
	type result struct {
		ID, Title, Message string
		Rule               proto.Rule
		Step, Points       int
		Status             conform.Status
	}
	var results []result
	for _, c := range catalog.For(conform.Client) {
		results = append(results, result{c.ID, c.Title, "", c.Rule, c.Step, c.Points, conform.Passed})
		if last := &results[len(results)-1]; c.ID == "client-connect" {
			last.Status, last.Message = connect, message
		}
	}
	text, _ := json.Marshal(map[string]any{"verdict": "failed", "results": results}) // it has no other types
	return string(text)
}

// blocked begins a report in which one failure has prevented all other checks.
const blocked = `{"results": [{"id": "client-connect", "status": "failed", "kind": "timeout", "message": "nothing came to alice"}, {"status": "skipped"}, {"status": "skipped"}]`

func TestClass(t *testing.T) {
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs, "report.json", report(conform.Passed, ""))
	submit(t, opts.Folder+"/=A1", "project.toml", runs+"build = \"a\\u0000\"", "report.json", "")
	submit(t, opts.Folder+"/bob", "project.toml", runs+"key = 'keys.toml'", "report.json", report(conform.Failed, "<b>\x1b[31m"))
	submit(t, opts.Folder+"/carol", "project.toml", runs+"build = 'printf \"no \\033[1;31mcompiler\\033[m\\b\"; exit 3'")
	submit(t, opts.Folder+"/dave", "project.toml", runs, "report.json", `{"verdict": "none", "broken": "time is up; raise --limit for more", "died": "it hangs"}`)
	submit(t, opts.Folder+"/eve")
	submit(t, opts.Folder+"/frank", "project.toml", "points = 100")
	submit(t, opts.Folder+"/grace/project.toml")
	submit(t, opts.Folder+"/heidi: #1", "project.toml", runs, "report.json", blocked+`}`)
	submit(t, opts.Folder+"/ivan", "project.toml", runs, "report.json", blocked+`, "died": "it has ended; start it again"}`)
	submit(t, opts.Folder, "alice.zip", "", "judy.zip", "")
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	var text, table strings.Builder
	if err := class.WriteText(&text); err != nil {
		t.Fatal(err)
	}
	want := `client      1  points
maximum     3       3
=A1         -       -  project.toml: client: a command cannot contain a NUL character
alice       3       3
bob         1       1  project.toml: there is no setting client.key
carol       -       -  the build failed: exit status 3
dave        -       -  time is up; it hangs
eve         -       -  no project.toml in its main folder names a command
frank       -       -  project.toml: there is no setting points
grace       -       -  project.toml must be a regular file of at most 4KiB
heidi: #1   0       0  the program does not answer; check: client-connect
ivan        0       0  it has ended

ignored, because a submission is a folder: judy.zip
`
	if text.String() != want {
		t.Errorf("got\n%swant\n%s", &text, want)
	}
	if err := class.WriteCSV(&table); err != nil {
		t.Fatal(err)
	}
	if want := "name,points,client 1,client points,remarks\n'=A1,-,-,-,project.toml: client: a command cannot contain a NUL character\nalice,3,3,3,\nbob,1,1,1,"; !strings.HasPrefix(table.String(), want) {
		t.Errorf("got\n%swant\n%s", &table, want)
	}
	for page, want := range map[string]string{
		"index.html":       `<a href="./heidi:%20%231/index.html">heidi: #1</a>`,
		"bob/index.html":   `: &lt;b&gt;\x1b[31m`,
		"carol/index.html": `no compiler\b`,
	} {
		if text, err := os.ReadFile(filepath.Join(opts.Results, page)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %v, %s\nwant %s", page, err, text, want)
		}
	}
}

// Nobody gets 0 points because the teacher has forgotten the commands.
func TestNoCommands(t *testing.T) {
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "server.py", "")
	if class, err := grade.Run(t.Context(), opts); err == nil || !strings.Contains(err.Error(), "project.toml") {
		t.Errorf("%+v, %v", class, err)
	}
}

func TestGradescope(t *testing.T) {
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs, "report.json", report(conform.Passed, ""))
	submit(t, opts.Folder+"/bob", "project.toml", runs, "report.json", `{"verdict": "none"}`)
	submit(t, opts.Folder+"/carol", "project.toml", runs, "report.json", `{"results": [{"step": 1, "status": "skipped"}]}`)
	for name, want := range map[string]string{
		"alice": `{"score":3,"output":"","tests":[{"name":"client, step 1","score":3,"max_score":3,"output":""}]}`,
		"bob":   `{"output":"client: no check could run"}`,
		"carol": `{"score":0,"output":"","tests":[{"name":"client, step 1","score":0,"max_score":3,"output":"checks that could not run: 1"}]}`,
	} {
		opts.Only = []string{name}
		class, err := grade.Run(t.Context(), opts)
		if err != nil {
			t.Fatal(err)
		}
		var results, short bytes.Buffer
		if err := class.WriteGradescope(&results); err != nil {
			t.Fatal(err)
		}
		if err := json.Compact(&short, results.Bytes()); err != nil || short.String() != want {
			t.Errorf("%v, got\n%s\nwant\n%s", err, &short, want)
		}
	}
}

// A program without the optional parts gets no points that the teacher gives for them. The
// assignment does not suggest an asynchronous client.
func TestExtraPoints(t *testing.T) {
	opts, _ := options(t)
	opts.Course.Client.Step, opts.Course.Client.Points = 0, map[string]int{course.Extra: 10}
	submit(t, opts.Folder+"/alice", "project.toml", runs, "report.json", report(conform.Passed, ""))
	submit(t, opts.Folder+"/bob", "project.toml", runs, "report.json",
		strings.ReplaceAll(report(conform.Passed, ""), `"Step":22,"Points":0,"Status":"passed"`, `"Step":22,"Excused":true,"Status":"skipped"`))
	submit(t, opts.Folder+"/carol", "project.toml", runs, "report.json",
		regexp.MustCompile(`(client-async[^}]*)"passed"`).ReplaceAllString(report(conform.Passed, ""), `$1"skipped","Excused":true`))
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []int{10, 0, 10} {
		if steps := class.Students[i].Grades[0].Steps; steps[len(steps)-1] != want {
			t.Errorf("%s got %v, want %d for the optional parts", class.Students[i].Name, steps, want)
		}
	}
}

// A server gets more for each optional part, and all points without sync mode.
func TestExtraPointsOfServers(t *testing.T) {
	opts, _ := options(t)
	opts.Course.Parts = []conform.Target{conform.Server}
	opts.Course.Server.Step, opts.Course.Server.Points = 0, map[string]int{course.Extra: 12}
	for name, missing := range map[string]string{"a": "sync|inbox|switch", "b": "sync|inbox|switch|joke", "c": "sync|inbox|switch|joke|spam"} {
		var results []map[string]any
		for _, c := range catalog.For(conform.Server) {
			excused := c.Step == conform.ExtraStep && regexp.MustCompile(missing).MatchString(c.ID)
			status := map[bool]conform.Status{false: conform.Passed, true: conform.Skipped}[excused]
			results = append(results, map[string]any{"id": c.ID, "step": c.Step, "status": status, "excused": excused})
		}
		text, _ := json.Marshal(map[string]any{"verdict": "passed", "results": results})
		submit(t, opts.Folder+"/"+name, "project.toml", strings.Replace(runs, "client", "server", 1), "report.json", string(text))
	}
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	var got []int
	for _, s := range class.Students {
		got = append(got, s.Grades[0].Steps[len(s.Grades[0].Steps)-1])
	}
	if got[0] != 12 || got[1] >= got[0] || got[2] >= got[1] {
		t.Errorf("with all parts, without the joke, and without the filter too: %v", got)
	}
}

// A course that hides commands hides them in the IDs of checks too.
func TestHiddenCommandsCostNothing(t *testing.T) {
	opts, _ := options(t)
	opts.Course.Client.Step, opts.Course.Client.Points, opts.Course.HideCommands = 0, nil, true
	submit(t, opts.Folder+"/alice", "project.toml", runs, "report.json", rules.Conceal(report(conform.Passed, "")))
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	if got := *class.Students[0].Points; got != class.Points {
		t.Errorf("%d of %d points", got, class.Points)
	}
}

// A failure that the other checks overlook has not blocked them.
func TestOverlookedFailureIsNoCause(t *testing.T) {
	opts, _ := options(t)
	opts.Course.Parts = []conform.Target{conform.Server}
	submit(t, opts.Folder+"/alice", "project.toml", "[server]\nrun = 'report.json'", "report.json", `{"overlooked": ["answers"], "results": [
		{"id": "answers", "status": "failed", "message": "two lines"}, {"id": "msg-reaches-others", "status": "failed", "message": "no sender"},
		{"status": "skipped"}, {"status": "skipped"}, {"status": "skipped"}]}`)
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := class.Students[0].Grades[0].Remark(), "no sender; check: msg-reaches-others"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A run that continues another one checks only what is new.
func TestContinues(t *testing.T) {
	opts, judges := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs, "report.json", report(conform.Passed, ""))
	submit(t, opts.Folder+"/bob", "project.toml", runs, "report.json", report(conform.Passed, ""))
	ctx, interrupt := context.WithCancel(t.Context())
	opts.Progress = func(p grade.Progress) {
		if p.Graded == 1 {
			interrupt()
		}
	}
	if _, err := grade.Run(ctx, opts); err == nil {
		t.Error("no error after an interruption")
	}
	opts.Progress, *judges = nil, 0
	points := func(want int, why string) {
		t.Helper()
		class, err := grade.Run(t.Context(), opts)
		if err != nil {
			t.Fatal(err)
		}
		if *judges != want || class.Students[1].Points == nil || class.Students[0].Points == nil {
			t.Errorf("%s: %d judges, want %d; %+v", why, *judges, want, class.Students)
		}
		*judges = 0
	}
	points(1, "after an interruption")
	points(0, "again")
	submit(t, opts.Folder+"/bob", "report.json", report(conform.Failed, ""))
	points(1, "after a new submission")
	opts.Course.Client.Points["1"] = 10
	points(0, "with other points")
	builds := t.TempDir()
	submit(t, builds, "new", "another build", "copy", "another build")
	opts.Executable = filepath.Join(builds, "new")
	points(2, "with another build of the same version")
	opts.Executable = filepath.Join(builds, "copy")
	points(0, "with the same build in another place")
	submit(t, opts.Folder+"/carol", "project.toml", runs+"build = 'sleep 10'")
	opts.Course.Limits.Build = time.Millisecond
	points(3, "with another limit")
	points(1, "after a build that took too long")
}

// A teacher who notices a wrong setting and interrupts the run keeps the grades whose judges have not started.
func TestInterruptKeepsOtherGrades(t *testing.T) {
	opts, judges := options(t)
	for _, name := range []string{"alice", "bob"} {
		submit(t, filepath.Join(opts.Folder, name), "project.toml", runs, "report.json", report(conform.Passed, ""))
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	wrong := opts
	wrong.Flags, wrong.Progress = []string{"--seed", "2"}, func(grade.Progress) { interrupt() }
	_, _ = grade.Run(t.Context(), opts)
	page := filepath.Join(opts.Results, "alice", "index.html")
	submit(t, filepath.Dir(page), "index.html", "the old grade")
	_, _ = grade.Run(ctx, wrong)
	if _, err := os.Stat(page); err != nil {
		t.Error(err)
	}
	*judges = 0
	if _, err := grade.Run(t.Context(), opts); err != nil || *judges != 0 {
		t.Errorf("got %d judges, %v; want none", *judges, err)
	}
}

// A student has the same maximum alone as in the class.
func TestOnlyKeepsMaximum(t *testing.T) {
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs, "report.json", report(conform.Passed, ""))
	submit(t, opts.Folder+"/bob", "project.toml", "sum-client.run = 'report.json'")
	opts.Only = []string{"alice"}
	if class, err := grade.Run(t.Context(), opts); err != nil || len(class.Parts) != 2 {
		t.Errorf("got %+v, %v; want both parts", class, err)
	}
}

// The page of the class must not show a grade that a later run has replaced.
func TestNoOldPage(t *testing.T) {
	opts, _ := options(t)
	for _, status := range []conform.Status{conform.Passed, conform.Failed} {
		submit(t, opts.Folder+"/alice", "project.toml", runs, "report.json", report(status, ""))
		if _, err := grade.Run(t.Context(), opts); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(opts.Results, "index.html")); (err == nil) != (opts.Only == nil) {
			t.Errorf("only %v: the page of the class: %v", opts.Only, err)
		}
		opts.Only = []string{"alice"}
	}
}

// A teacher gives the folder to the student. So it must not keep the reports of an earlier
// submission, even if the new one cannot be graded.
func TestNoOldReport(t *testing.T) {
	for name, change := range map[string][]string{
		"too large":      {"video", strings.Repeat("x", 2<<20)},
		"broken project": {"project.toml", "["},
	} {
		opts, _ := options(t)
		opts.Course.Limits.Disk = 1 << 20
		submit(t, opts.Folder+"/bob", "project.toml", runs, "report.json", report(conform.Passed, ""))
		for i, files := range [][]string{{"project.toml", runs, "report.json", report(conform.Passed, "")}, change} {
			submit(t, opts.Folder+"/alice", files...)
			if _, err := grade.Run(t.Context(), opts); err != nil {
				t.Fatal(err)
			}
			for _, file := range []string{"index.html", "alice/client/report.json"} {
				if _, err := os.Stat(filepath.Join(opts.Results, file)); (err == nil) != (i == 0) {
					t.Errorf("%s, run %d: %s: %v", name, i+1, file, err)
				}
			}
			opts.Only = []string{"alice"}
		}
	}
}

func TestCSVHasOnlyText(t *testing.T) {
	for name, want := range map[string]string{
		"a\x1b[2J\n\u202e": `a\x1b[2J\n\u202e`,
		" =A1":             "' =A1",
		"a;=A1;@A2":        "a;'=A1;'@A2",
		"Anne-Marie":       "Anne-Marie",
	} {
		var table strings.Builder
		class := grade.Class{Students: []grade.Student{{Name: name}}}
		if err := class.WriteCSV(&table); err != nil || !strings.HasSuffix(table.String(), "\n"+want+",-,\n") {
			t.Errorf("got %q, %v; want the name %q", &table, err, want)
		}
	}
}

// The student has a program, so the teacher must look before it counts as 0 points.
func TestBuildWithoutRunHasNoGrade(t *testing.T) {
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs+"[sum-client]\nbuild = 'make'\n")
	submit(t, opts.Folder+"/bob", "project.toml", "[sum-client]\nrun = 'report.json'\n") // so that the part counts
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(class.Students[0].Remarks(), "; "); !strings.Contains(got, "no run in [sum-client]") {
		t.Errorf("the remarks are %q", got)
	}
}

// Archives from Windows have such names. The teacher must learn which one to change.
func TestNamesThatAreNotUTF8(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("NOT RUN: other systems refuse such names")
	}
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs, "l\x9bsning", "")
	submit(t, opts.Folder+"/bj\x9brn", "project.toml", runs)
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	for _, student := range class.Students {
		if got := student.Grades[0].Problem; !strings.Contains(got, `\x9b`) {
			t.Errorf("%q: %s", student.Name, got)
		}
	}
}
