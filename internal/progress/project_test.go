package progress_test

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"testing"

	"parley/internal/conform"
)

// impatient is a terminal whose user presses Ctrl-C as soon as it has shown a pattern.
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

func TestInterruptedCheckShowsWhatIsKnown(t *testing.T) {
	for name, c := range map[string]struct {
		after string
		fails bool
	}{
		"before the failure":       {`step 14, 3 of`, false},
		"during the earlier steps": {`(?s)step 16, .*step 15, 2 of`, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStudent(t, "python")
			s.solve(conform.Server, 14)
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			screen := &impatient{pattern: regexp.MustCompile(c.after), interrupt: interrupt}
			s.Out, s.Terminal = screen, true
			if passed, err := s.Check(ctx, []conform.Target{conform.Server}, 0); passed || !errors.Is(err, context.Canceled) {
				t.Errorf("passed: %v, %v", passed, err)
			}
			text := screen.String()
			if !regexp.MustCompile(`Interrupted.* so far: [1-9]`).MatchString(text) || strings.Contains(text, "hint server 16") != c.fails {
				t.Errorf("the screen has %q", text)
			}
		})
	}
}
