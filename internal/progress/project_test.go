package progress_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
)

// impatient is a terminal that stops the checks as soon as it has shown a pattern.
type impatient struct {
	strings.Builder
	pattern   *regexp.Regexp
	interrupt func()
}

func (s *impatient) Write(p []byte) (int, error) {
	if s.Builder.Write(p); s.pattern.MatchString(s.String()) {
		s.interrupt()
	}
	return len(p), nil
}

func TestUnfinishedCheckShowsWhatIsKnown(t *testing.T) {
	checks, err := conform.Select(catalog.For(conform.Server), &conform.Options{Step: 21})
	must(t, err)
	together := slices.DeleteFunc(slices.Clone(checks), func(c *conform.Check) bool { return c.Phase != conform.Together })
	for name, c := range map[string]struct {
		solved, step int
		after        string
		timeIsUp     bool // instead of Ctrl-C
		failing      string
	}{
		"Ctrl-C before the failure":       {solved: 14, after: `step 14, 3 of`},
		"Ctrl-C in the earlier steps":     {solved: 14, after: `(?s)step 16, .*step 15, 2 of`, failing: "16"},
		"time limit in the earlier steps": {solved: 14, after: `step 16, `, timeIsUp: true, failing: "16"},
		"Ctrl-C after a later failure":    {solved: 21, step: 21, after: fmt.Sprintf("step 21, %d of", len(together)), failing: "18"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStudent(t, "python")
			s.solve(conform.Server, c.solved, "loginerr username already in use", "loginerr taken")
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			screen := &impatient{pattern: regexp.MustCompile(c.after), interrupt: interrupt}
			if s.Out, s.Terminal = screen, true; c.timeIsUp {
				screen.interrupt = func() { s.Course.Limits.Time = time.Nanosecond } // from the next run on
			}
			if passed, err := s.Check(ctx, []conform.Target{conform.Server}, c.step); passed || err == nil {
				t.Errorf("passed: %v, %v", passed, err)
			}
			got := regexp.MustCompile(`(?s)Stopped .* so far: [1-9](?:.*hint server (\d+))?`).FindStringSubmatch(screen.String())
			if got == nil || got[1] != c.failing {
				t.Errorf("the screen has %q", screen)
			}
		})
	}
}

func TestCheckWithARemarkCountsAsPassed(t *testing.T) {
	t.Parallel()
	checks, err := conform.Select(catalog.For(conform.SumServer), &conform.Options{Step: 1})
	must(t, err)
	s := newStudent(t, "python")
	s.solve(conform.SumServer, 1, `not line.endswith(b"\n") or `, "") // it answers a request without a line end
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	screen := &impatient{pattern: regexp.MustCompile(fmt.Sprintf("step 1, %d of", len(checks))), interrupt: interrupt}
	s.Out, s.Terminal = screen, true
	_, err = s.Check(ctx, []conform.Target{conform.SumServer}, 1)
	if want := fmt.Sprintf("passed so far: %d.", len(checks)); err == nil || !strings.Contains(screen.String(), want) {
		t.Errorf("%v, and the screen has %q, want %q", err, screen, want)
	}
}

// solveOnce saves a server with a mistake. It hangs at its second start, so the time limit comes
// before the failure is confirmed. On a busy machine, any run may meet that limit. So call it only
// after the runs that must finish.
func (s student) solveOnce(part conform.Target, step int, right, wrong string) {
	const hang = "import os, sys, time\nif os.path.exists('started'): time.sleep(60)\nopen('started', 'w')"
	s.solve(part, step, right, wrong, "import sys", hang)
	s.Course.Limits.Time = 5 * time.Second
}

func TestUnconfirmedFailureIsNoVerdict(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solveOnce(conform.SumServer, 1, "int(numbers[1]) + int(numbers[2])", "7")
	if _, err := s.Assess(t.Context(), conform.SumServer, 1); err == nil || !strings.Contains(err.Error(), "limits.time") {
		t.Errorf("the error is %v", err)
	}
}

func TestUnconfirmedFailureHidesNoProvenOne(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Server, 14)
	screen := &impatient{pattern: regexp.MustCompile(`step 16, [1-9]`), interrupt: sync.OnceFunc(func() { // for the earlier steps
		s.solveOnce(conform.Server, 14, "self.forward(text)", `self.forward(text + "!")`)
	})}
	s.Out, s.Terminal = screen, true
	if _, err := s.Check(t.Context(), []conform.Target{conform.Server}, 0); err == nil || !strings.Contains(screen.String(), "hint server 16") {
		t.Errorf("%v, and the screen has %q", err, screen)
	}
}

func TestUnconfirmedFailureHidesNoEarlierPart(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	screen := &impatient{pattern: regexp.MustCompile(`does not pass yet`), interrupt: sync.OnceFunc(func() { // for the next part
		s.solveOnce(conform.SumServer, 1, "int(numbers[1]) + int(numbers[2])", "7")
	})}
	s.Out = screen
	_, err := s.Check(t.Context(), []conform.Target{conform.SumClient, conform.SumServer}, 1)
	if err == nil || !strings.Contains(screen.String(), "hint sum-client 1") {
		t.Errorf("%v, and the screen has %q", err, screen)
	}
}

func TestEarlierPartHidesNoProvenFailure(t *testing.T) {
	t.Parallel()
	s, later := newStudent(t, "python"), time.Now().Add(time.Minute)
	s.solve(conform.Server, 14)
	must(t, os.Chtimes(filepath.Join(s.Folder, "server", "server.py"), later, later)) // so it is the current part
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	screen := &impatient{pattern: regexp.MustCompile(`(?s)step 16, .*step 15, `), interrupt: interrupt}
	s.Out, s.Terminal = screen, true
	if _, err := s.Check(ctx, []conform.Target{conform.SumClient, conform.Server}, 0); err == nil || !strings.Contains(screen.String(), "hint server 16") {
		t.Errorf("%v, and the screen has %q", err, screen)
	}
}

// Without the landmarks, a server that is past the echo would fail at step 11.
func TestTimeLimitAtTheLandmarks(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	const hangOnce = "import os, sys, time\nif not os.path.exists('started'): open('started', 'w'); time.sleep(60)"
	s.solve(conform.Server, 16, "import sys", hangOnce)
	s.Course.Limits.Time = 3 * time.Second
	raise := func() { s.Course.Limits.Time = time.Minute } // from the next run on
	s.Out, s.Terminal = &impatient{pattern: regexp.MustCompile(`waiting for`), interrupt: raise}, true
	if _, err := s.Assess(t.Context(), conform.Server, 0); err == nil || !strings.Contains(err.Error(), "limits.time") {
		t.Errorf("the error is %v", err)
	}
}

func TestStatusNamesAWaitForTheStart(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	write(t, filepath.Join(s.Folder, "project.toml"), "[server]\nrun = 'sleep 60 {port}'")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	screen := &impatient{pattern: regexp.MustCompile(`waiting for`), interrupt: interrupt}
	s.Out, s.Terminal = screen, true
	if s.Assess(ctx, conform.Server, 0); !strings.Contains(screen.String(), "server: waiting for the program to start") {
		t.Errorf("the screen has %q", screen)
	}
}

func TestErrorHidesNoFailureOfAnEarlierPart(t *testing.T) {
	t.Parallel()
	s, screen := newStudent(t, "python"), new(strings.Builder)
	s.Out = screen
	write(t, filepath.Join(s.Folder, "project.toml"), "language = \"python\"\n[sum-client]\nrun = \"python3 -c pass\"\n")
	if _, err := s.Check(t.Context(), []conform.Target{conform.SumClient, conform.Server}, 0); err == nil || !strings.Contains(screen.String(), "FAILED") {
		t.Errorf("%v, and the screen has %q", err, screen)
	}
}
