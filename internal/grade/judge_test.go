package grade_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
	"parley/internal/grade"
)

// Without a sandbox, the checks of a client leave connections on the port of the server. A server
// without SO_REUSEADDR cannot listen until they are gone.
func TestServerAfterAClient(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("NOT RUN: connections do not block a port there")
	}
	listener, err := net.ListenTCP("tcp", nil) // the judge needs a port that is free at all addresses
	if err != nil {
		t.Fatal(err)
	}
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	left, err := listener.AcceptTCP()
	if err = errors.Join(err, listener.Close()); err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir()) // the judge changes it
	job, _ := json.Marshal(grade.Job{Submission: t.TempDir(), Work: t.TempDir(), Part: conform.Server, Port: listener.Addr().(*net.TCPAddr).Port})
	rest, end := io.Pipe()
	defer end.Close()
	var outcome strings.Builder
	err = grade.Judge(t.Context(), io.MultiReader(bytes.NewReader(job), rest), &outcome, func(context.Context, []string, func([]string) []string) (string, error) {
		if left.SetLinger(0) == nil && left.Close() == nil { // the first time
			return "", errors.New("address already in use")
		}
		return "", nil
	})
	if err != nil || outcome.String() != "{}\n" {
		t.Errorf("%s, %v", &outcome, err)
	}
}

// A class from an earlier build must not be graded. A link must not make the judge remove those of others.
func TestOldClassesAreNotGraded(t *testing.T) {
	if _, err := exec.LookPath("javac"); err != nil {
		t.Skip("NOT RUN: ", err)
	}
	job := grade.Job{Submission: t.TempDir()}
	others := t.TempDir()
	submit(t, others+"/server", "Chat.class", "foreign")
	for _, job.Part = range []conform.Target{conform.Server, conform.Client} {
		build := filepath.Join(job.Submission, "build")
		if job.Part == conform.Client {
			_ = os.Remove(build)
			submit(t, build+"/client", "Chat.class", "old")
		} else if err := os.Symlink(others, build); err != nil {
			t.Skip("NOT RUN: ", err)
		}
		t.Chdir(t.TempDir()) // the judge changes it
		job.Work, job.Limits.Build = t.TempDir(), time.Hour
		job.Program.Build = fmt.Sprintf("javac -d build/%s -version", job.Part)
		text, _ := json.Marshal(job)
		rest, end := io.Pipe()
		var classes []string
		var outcome bytes.Buffer
		err := grade.Judge(t.Context(), io.MultiReader(bytes.NewReader(text), rest), &outcome, func(context.Context, []string, func([]string) []string) (string, error) {
			classes, _ = filepath.Glob("build/*/*.class")
			return "", nil
		})
		end.Close()
		if err != nil || outcome.String() != "{}\n" || (len(classes) == 0) != (job.Part == conform.Client) {
			t.Errorf("%s: %v are left: %s, %v", job.Part, classes, &outcome, err)
		}
	}
}

func TestServerCompilesAtItsStart(t *testing.T) {
	for problem, late := range map[string]bool{
		conform.LateListen + " on 127.0.0.1:1300 within 1m0s":    true,
		"the program ended before it listened on 127.0.0.1:1300": false,
	} {
		job, _ := json.Marshal(grade.Job{Submission: t.TempDir(), Work: t.TempDir(), Part: conform.Server})
		t.Chdir(t.TempDir()) // the judge changes it
		rest, end := io.Pipe()
		var outcome bytes.Buffer
		err := grade.Judge(t.Context(), io.MultiReader(bytes.NewReader(job), rest), &outcome, func(context.Context, []string, func([]string) []string) (string, error) {
			return "", errors.New(problem)
		})
		end.Close()
		if err != nil || strings.Contains(outcome.String(), `"late":true`) != late {
			t.Errorf("%s, %v", &outcome, err)
		}
	}
}

func TestSlowBuild(t *testing.T) {
	for build, limit := range map[string]time.Duration{"sleep 60": time.Millisecond, "false": time.Hour} {
		opts, _ := options(t)
		opts.Course.Limits.Build = limit
		submit(t, opts.Folder+"/alice", "project.toml", runs+"build = '"+build+"'")
		if class, err := grade.Run(t.Context(), opts); err != nil || class.Students[0].Grades[0].SlowBuild != (build != "false") {
			t.Errorf("%s: %+v, %v", build, class, err)
		}
	}
}

// Build tools leave a daemon, which may keep their output open.
func TestBuildLeavesAProcess(t *testing.T) {
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs+"build = 'while echo; do sleep 1; done &'", "report.json", report(conform.Passed, ""))
	if class, err := grade.Run(t.Context(), opts); err != nil || class.Students[0].Points == nil {
		t.Errorf("%+v, %v", class, err)
	}
}

// A build tool compares the times of files. An old program must not seem as new as its source.
func TestCopyKeepsTimes(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it needs a shell")
	}
	const build = "build = 'touch now && test main.c -nt old && test ! main.c -nt now'"
	for _, ahead := range []time.Duration{0, time.Minute, 9 * time.Hour} { // a zip file knows no time zone
		opts, _ := options(t)
		alice := filepath.Join(opts.Folder, "alice")
		submit(t, alice, "project.toml", runs+build, "main.c", "", "old", "", "report.json", report(conform.Passed, ""))
		for name, age := range map[string]time.Duration{"main.c": 0, "old": time.Hour} {
			if err := os.Chtimes(filepath.Join(alice, name), time.Time{}, time.Now().Add(ahead-age)); err != nil {
				t.Fatal(err)
			}
		}
		if class, err := grade.Run(t.Context(), opts); err != nil || class.Students[0].Points == nil {
			t.Errorf("%v ahead: got %+v, %v", ahead, class, err)
		}
	}
}

// ssh passes on locales that the machine lacks, and containers have none.
func TestSameLocaleForEveryTeacher(t *testing.T) {
	t.Setenv("LANG", "")
	t.Setenv("LC_CTYPE", "UTF-8")
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs+`build = 'test "$LC_ALL$LC_CTYPE$LANG" = C.UTF-8'`, "report.json", report(conform.Passed, ""))
	if class, err := grade.Run(t.Context(), opts); err != nil || class.Students[0].Points == nil {
		t.Errorf("%+v, %v", class, err)
	}
}

// A built C# program finds its runtime through this variable.
func TestRuntimeIsFound(t *testing.T) {
	t.Setenv("DOTNET_ROOT", "/opt/dotnet")
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs+`build = 'test "$DOTNET_ROOT" = /opt/dotnet'`, "report.json", report(conform.Passed, ""))
	if class, err := grade.Run(t.Context(), opts); err != nil || class.Students[0].Points == nil {
		t.Errorf("%+v, %v", class, err)
	}
}

// Without a sandbox, a process that one build has left could hold the port of all later students.
func TestBuildLeavesNoProcess(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it needs a shell")
	}
	opts, _ := options(t)
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := exec.Command("mkfifo", pipe).Run(); err != nil {
		t.Fatal(err)
	}
	submit(t, filepath.Join(opts.Folder, "alice"), "project.toml", runs+"build = 'sh build.sh'\n",
		"build.sh", "exec >"+pipe+" 2>&1; (sleep 20; echo left) &", "report.json", report(conform.Passed, ""))
	printed := make(chan []byte)
	go func() {
		text, _ := os.ReadFile(pipe) // it ends with the last process
		printed <- text
	}()
	if _, err := grade.Run(t.Context(), opts); err != nil {
		t.Fatal(err)
	}
	if text := <-printed; len(text) > 0 {
		t.Errorf("the build has printed %q", text)
	}
}

// A sandbox shows some folders as a whole. No submission and no grade may be in them.
func TestClassInAVisibleFolder(t *testing.T) {
	opts, _ := options(t)
	submit(t, filepath.Join(opts.Folder, "alice"), "project.toml", runs)
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(opts.Folder, link); err != nil {
		t.Skip("NOT RUN:", err)
	}
	opts.Sandbox = true
	for _, visible := range []string{opts.Folder, link, filepath.Dir(opts.Results)} {
		opts.Read = []string{visible}
		if _, err := grade.Run(t.Context(), opts); err == nil || !strings.Contains(err.Error(), "could read") {
			t.Errorf("with %s: %v", visible, err)
		}
	}
}

// Clients that compile at the same time can all be too late. Here the first two judges find that.
func TestLateClientIsJudgedAlone(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only sandboxes run at the same time")
	}
	opts, _ := options(t)
	if opts.Sandbox, opts.Jobs = true, 2; grade.Unprotected(t.Context(), &opts) != nil {
		t.Skip("this machine has no sandbox")
	}
	submit(t, opts.Folder+"/alice", "project.toml", runs)
	submit(t, opts.Folder+"/bob", "project.toml", runs)
	var judges atomic.Int32
	both, lock := make(chan struct{}), filepath.Join(t.TempDir(), "lock")
	opts.Judge = func(ctx context.Context) *exec.Cmd {
		script := `echo '{"late": true}'`
		switch judges.Add(1) {
		case 1:
			script = `echo '{"slow_build": true}'`
			<-both
		case 2:
			close(both)
		default:
			script = `mkdir "$0" && sleep 0.2 && rmdir "$0" && echo '{"late": true, "problem": "alone"}'`
		}
		return exec.CommandContext(ctx, "sh", "-c", script, lock)
	}
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range class.Students {
		if got := s.Grades[0].Remark(); !strings.HasPrefix(got, "alone; if run calls a build tool") {
			t.Errorf("%s: %s", s.Name, got)
		}
	}
}

// Two runs without a sandbox share the course's port.
func TestRunsTakeTurns(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has it")
	}
	var both sync.WaitGroup
	defer both.Wait()
	build := fmt.Sprintf("build = 'mkdir %[1]s/lock && sleep 0.3 && rmdir %[1]s/lock'", t.TempDir())
	for range 2 {
		opts, _ := options(t)
		submit(t, opts.Folder+"/alice", "project.toml", runs+build, "report.json", report(conform.Passed, ""))
		both.Go(func() {
			if class, err := grade.Run(t.Context(), opts); err != nil || class.Students[0].Points == nil {
				t.Errorf("%+v, %v", class, err)
			}
		})
	}
}

func TestOtherRunIsSuspended(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has it")
	}
	opts, _ := options(t)
	opts.Course.Client.Port = 1<<16 + os.Getpid() // nobody else waits for it
	claim, err := net.Listen("unix", fmt.Sprint("@parley-grade-port-", opts.Course.Client.Port))
	if err != nil {
		t.Fatal(err)
	}
	defer claim.Close()
	submit(t, opts.Folder+"/alice", "project.toml", runs)
	news := ""
	opts.Progress = func(p grade.Progress) { news += p.News }
	synctest.Test(t, func(t *testing.T) {
		if _, err := grade.Run(t.Context(), opts); err == nil || !strings.Contains(err.Error(), "another run") {
			t.Errorf("got %v", err)
		}
	})
	if strings.Count(news, "another run") != 1 {
		t.Errorf("the run must say once why it waits: %.200q", news)
	}
}

// Go asks git about a repository around the results. For a separate user, that fails.
func TestResultsInARepository(t *testing.T) {
	opts, _ := options(t)
	submit(t, filepath.Join(opts.Results, ".git"))
	submit(t, opts.Folder+"/alice", "project.toml", runs+"build = 'go list -json'", "go.mod", "module client", "main.go", "package main",
		"report.json", report(conform.Passed, ""))
	if class, err := grade.Run(t.Context(), opts); err != nil || class.Students[0].Points == nil {
		t.Errorf("%+v, %v", class, err)
	}
}
