package grade_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"

	"parley/internal/conform"
	"parley/internal/grade"
)

// The second run would delete the copy of the program while the first one checks it.
func TestRunsShareTheirResults(t *testing.T) {
	first, judges := options(t)
	submit(t, first.Folder+"/alice", "project.toml", runs, "report.json", report(conform.Passed, ""))
	run := func(opts grade.Options) {
		if class, err := grade.Run(t.Context(), opts); err != nil || class.Students[0].Points == nil {
			t.Errorf("%+v, %v", class, err)
		}
	}
	second, news := first, make(chan string, 10)
	second.Progress = func(p grade.Progress) {
		if p.News != "" {
			news <- p.News
		}
	}
	var other sync.WaitGroup
	first.Judge = func(ctx context.Context) *exec.Cmd {
		file, _ := os.Open(first.Results + "/alice/client/.lock")
		defer file.Close()
		if err := syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB); !errors.Is(err, syscall.EWOULDBLOCK) {
			t.Errorf("no regular file is locked, so NFS tells no other machine: %v", err)
		}
		os.Remove(file.Name()) // as for a user who may not open it
		other.Go(func() { run(second) })
		if got := <-news; !strings.Contains(got, "waiting for "+second.Results) {
			t.Errorf("the second run says %q", got)
		}
		return second.Judge(ctx)
	}
	run(first)
	if other.Wait(); *judges != 1 {
		t.Errorf("the program was judged %d times", *judges)
	}
}

// A run that has no command for a program must not delete the report that another run is about to read.
func TestMissingProgramWaitsForItsFolder(t *testing.T) {
	opts, _ := options(t)
	for _, name := range []string{"/alice", "/bob"} {
		submit(t, opts.Folder+name, "project.toml", runs, "report.json", report(conform.Passed, ""))
	}
	if _, err := grade.Run(t.Context(), opts); err != nil {
		t.Fatal(err)
	}
	work := opts.Results + "/alice/client"
	other, _ := os.Open(work)
	defer other.Close()
	if err := syscall.Flock(int(other.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	hasReport := func() bool { _, err := os.Stat(work + "/report.json"); return err == nil }
	kept := false
	opts.Progress = func(p grade.Progress) {
		if strings.Contains(p.News, "waiting for "+work) {
			kept = hasReport()
			other.Close()
		}
	}
	submit(t, opts.Folder+"/alice", "project.toml", "")
	if _, err := grade.Run(t.Context(), opts); err != nil || !kept || hasReport() {
		t.Errorf("%v; the report exists during the other run: %v, and after it: %v", err, kept, hasReport())
	}
}
