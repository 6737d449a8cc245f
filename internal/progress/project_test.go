package progress_test

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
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

func TestErrorHidesNoFailureOfAnEarlierPart(t *testing.T) {
	t.Parallel()
	s, screen := newStudent(t, "python"), new(strings.Builder)
	s.Out = screen
	write(t, filepath.Join(s.Folder, "project.toml"), "language = \"python\"\n[sum-client]\nrun = \"python3 -c pass\"\n")
	if _, err := s.Check(t.Context(), []conform.Target{conform.SumClient, conform.Server}, 0); err == nil || !strings.Contains(screen.String(), "FAILED") {
		t.Errorf("%v, and the screen has %q", err, screen)
	}
}
