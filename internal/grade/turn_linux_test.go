package grade_test

import (
	"context"
	"os/exec"
	"strings"
	"sync"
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
