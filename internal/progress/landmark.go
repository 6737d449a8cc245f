package progress

import (
	"context"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/conform/record"
)

// landmarks are checks that no program passes before their step. Running all steps in order
// would not do: a server echoes at step 11, and must not at step 14.
var landmarks = []string{
	"sumclient-asks", "sum-adds",
	"client-connect", "client-sync", "client-login", "client-public", "client-users", "client-private", "client-inbox",
	"accepts", "echo", "echo-with-id", "msg-reaches-others", "unknown-command", "help", "login", "users", "privmsg-delivered",
}

func isLandmark(c *conform.Check) bool { return slices.Contains(landmarks, c.ID) }

func isForwarding(c *conform.Check) bool { return c.ID == "msg-reaches-others" }

// isUnseen reports whether a step changes nothing that a peer can prove.
func (p *Program) isUnseen(step int) bool {
	return p.Part == conform.Server && slices.Contains([]int{2, 4, 5, 6, 7, 8, 9, 10, 12}, step)
}

// glance returns the options of a run whose result a patient one will confirm.
func glance(step int) conform.Options {
	return conform.Options{Step: step, Timeout: time.Second, Once: true}
}

// locate sets s.Furthest, and returns the step to check first. That is the furthest one, unless
// the program lacks a feature that it should have there, or at the step reached.
func (s *Standing) locate(ctx context.Context, reached int) (int, error) {
	p := s.Program
	p.say("looking for your step")
	marks := slices.DeleteFunc(slices.Clone(catalog.For(p.Part)), func(c *conform.Check) bool {
		return !isLandmark(c) || !p.setting().Has(c.Step)
	})
	slices.SortFunc(marks, func(a, b *conform.Check) int { return a.Step - b.Step })
	runs, err := p.probe(ctx, marks)
	for i, c := range marks {
		if isRight(runs[i]) || s.Furthest == 1 && forwards(runs[i]) { // an echo may go to the wrong client
			s.Furthest = c.Step
		}
	}
	for i, c := range marks {
		if !isRight(runs[i]) && c.HoldsAt(max(s.Furthest, reached, 1)) || cannotSync(runs[i]) {
			return c.Step, err
		}
	}
	return s.Furthest, err
}

// forwards reports whether alice's message has reached another client, in whatever form. A mistake
// in every line fails all landmarks, but such a server is past the echo.
func forwards(run *conform.Report) bool {
	if run == nil || !isForwarding(run.Results[0].Check) {
		return false
	}
	result := &run.Results[0]
	return slices.ContainsFunc(result.Events, func(e record.Event) bool {
		return e.Kind == record.Received && e.Who != "alice" && strings.Contains(e.Data, result.Token)
	})
}

// replaces reports whether a later step removes the feature of an earlier one, such as the echo.
func (p *Program) replaces(earlier, later int) bool {
	return earlier < later && slices.ContainsFunc(catalog.For(p.Part), func(c *conform.Check) bool {
		return isLandmark(c) && c.HoldsAt(earlier) && !c.HoldsAt(later)
	})
}

// probe returns a run for each landmark, or nil. All of them need a connection, so the first
// one runs before the others.
func (p *Program) probe(ctx context.Context, marks []*conform.Check) ([]*conform.Report, error) {
	runs := make([]*conform.Report, len(marks))
	var all errgroup.Group
	all.SetLimit(1)
	if p.canBeTold() {
		all.SetLimit(2 * runtime.NumCPU())
	}
	for i, c := range marks {
		all.Go(func() (err error) {
			runs[i], err = p.look(ctx, c, glance(c.Step))
			return err
		})
		if c.Step == 1 && (all.Wait() != nil || !isRight(runs[i])) {
			break
		}
	}
	return runs, all.Wait()
}

// look runs one landmark. A run that ends early says nothing about the step, so that is an error.
func (p *Program) look(ctx context.Context, mark *conform.Check, opts conform.Options) (*conform.Report, error) {
	run, err := p.run(ctx, []*conform.Check{mark}, opts)
	if err != nil {
		return nil, err
	}
	return run, whyBroken(run)
}

// answer is a reply that a server learns only after it has lost its echo.
var answer = regexp.MustCompile(`(?m)^(msgok|msgerr|cmderr)\b.*`)

// pastTheEcho returns the step that replaces the echo, if the failed echo shows a later server.
// Otherwise it returns 0. A slow server gets there, because it misses all landmarks. An answer
// is proof, unless another line has come too, which may be an echo. Then only a patient run can tell.
func (s *Standing) pastTheEcho(ctx context.Context) (int, error) {
	if s.Failure == nil || len(s.Failure.Results) == 0 || s.Failure.Results[0].Check.ID != "echo" {
		return 0, nil
	}
	p, failed := s.Program, &s.Failure.Results[0]
	var replies strings.Builder
	for _, e := range failed.Events {
		if e.Kind == record.Received {
			replies.WriteString(e.Data)
		}
	}
	steps := p.Steps()
	next := slices.IndexFunc(steps, func(step int) bool { return p.replaces(failed.Check.Step, step) })
	if next < 0 || !answer.MatchString(replies.String()) {
		return 0, nil
	}
	if strings.TrimSpace(answer.ReplaceAllString(replies.String(), "")) != "" {
		all := catalog.For(p.Part)
		mark := all[slices.IndexFunc(all, isForwarding)]
		if run, err := p.look(ctx, mark, conform.Options{Step: mark.Step, Once: true}); !forwards(run) {
			return 0, err
		}
	}
	return steps[next], nil
}

// isRight reports whether all checks of a run have passed.
func isRight(run *conform.Report) bool {
	return run != nil && run.Count(conform.Failed)+run.Count(conform.Skipped) == 0
}
