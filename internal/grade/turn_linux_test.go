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
