package progress

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/course"
	"parley/internal/rules"
)

// Standing says how far a program is.
type Standing struct {
	Program *Program

	// Step is the earliest step that fails. If none does, it is the last one that passes.
	Step int
	// Furthest is the last step whose main feature works, or 0.
	Furthest int
	// Worked means that the failing step has passed earlier. Only [Project.Watch] knows that.
	Worked bool

	// At most one of these says what is wrong.
	Failure *conform.Report      // has only the first failure
	Build   *BuildError          // the program cannot be built
	Absent  *conform.AbsentError // the server does not listen

	skipped []conform.Result // of required checks that could not run, by step
	unmet   *conform.Report  // of the first of them that has met a mistake; see [conform.T.Unmet]
	warning string           // the first one; see [conform.T.Warn]
	passed  map[string]bool  // in any run, by ID: each run has its own copy of a check

	unconfirmed bool // Failure is from a run that has ended early
}

// unfinishedError is the reason why there is no verdict, and what was known until then.
type unfinishedError struct {
	error
	known *Standing
}

func (e unfinishedError) Unwrap() error { return e.error }

// Passes reports whether nothing is wrong up to s.Step.
func (s *Standing) Passes() bool { return s.Failure == nil && s.Build == nil && s.Absent == nil }

// Assess builds the program and finds its earliest failing step. If step is not 0, it runs
// just the checks that apply at that step. An error means that there is no verdict.
func (p *Program) Assess(ctx context.Context, step int) (*Standing, error) {
	return p.assess(ctx, func(s *Standing) error {
		if step == 0 {
			return s.find(ctx, 0, func() {})
		}
		s.Step = step
		return s.verify(ctx, conform.Options{Step: step}, func(*conform.Check) bool { return true })
	})
}

// assess builds the program and calls check. The program's own mistakes are not errors.
func (p *Program) assess(ctx context.Context, check func(*Standing) error) (*Standing, error) {
	s := &Standing{Program: p, Step: 1, passed: make(map[string]bool)}
	p.say("building")
	err := p.Build(ctx)
	if err == nil {
		err = check(s)
	}
	switch {
	case ctx.Err() != nil:
		return nil, unfinishedError{ctx.Err(), s}
	case errors.As(err, &s.Build), errors.As(err, &s.Absent):
		s.Step, s.Furthest, s.Failure = 1, 0, nil
	case err != nil:
		return nil, unfinishedError{err, s}
	case s.isUncertain() && s.unmet != nil: // no later check has found that mistake
		s.Failure, s.Step = s.unmet, s.unmet.Results[0].Check.Step
	}
	return s, nil
}

// find climbs from where the program seems to be until a step fails. The student is known to
// have arrived at the step reached, which may be 0. Then find calls climbed, and checks the earlier
// steps, which takes longest.
func (s *Standing) find(ctx context.Context, reached int, climbed func()) error {
	first, err := s.locate(ctx, reached)
	if err != nil {
		return err
	}
	passed, err := s.climbFrom(ctx, first)
	if later, doubt := s.pastTheEcho(ctx); later != 0 || doubt != nil { // the failed echo may be no mistake
		s.Failure, s.skipped, s.unmet, first = nil, nil, nil, later
		if err = cmp.Or(err, doubt); err == nil {
			passed, err = s.climbFrom(ctx, first)
		}
	}
	if err != nil {
		return err
	}
	climbed()
	if cannotSync(s.Failure) {
		return nil
	}
	// Work on one step can break earlier ones, and their checks ask for more at later steps.
	last, at := max(s.Step, first), passed
	if s.Program.replaces(passed, last) {
		at = last // earlier checks would need that feature
	}
	return s.verify(ctx, conform.Options{Step: at}, func(c *conform.Check) bool {
		return c.Step < max(passed, first) && c.HoldsAt(last)
	})
}

// cannotSync reports whether a client has a proven mistake in its first command. It then hangs
// whenever it connects, and the checks of earlier steps would name other mistakes.
func cannotSync(run *conform.Report) bool {
	return run != nil && slices.ContainsFunc(run.Results, func(r conform.Result) bool {
		return r.Check.ID == "client-sync" && r.Cause != ""
	})
}

// climbFrom climbs until a step fails, and returns the one before.
func (s *Standing) climbFrom(ctx context.Context, first int) (passed int, err error) {
	for _, step := range s.Program.Steps() {
		if step >= first {
			if err := s.climb(ctx, step); err != nil || !s.Passes() {
				return passed, err
			}
		}
		passed = step
	}
	return passed, nil
}

// climb runs the checks that a step adds. If its landmark has failed at a glance, that gets its
// second chance first: without the feature, all other checks would wait for their timeouts.
func (s *Standing) climb(ctx context.Context, step int) error {
	s.Step = step
	if step > s.Furthest {
		err := s.verify(ctx, conform.Options{Step: step, Once: true}, func(c *conform.Check) bool { return c.Step == step && isLandmark(c) })
		if err != nil || !s.Passes() {
			return err
		}
	}
	return s.verify(ctx, conform.Options{Step: step}, func(c *conform.Check) bool { return c.Step == step })
}

// verify runs some of the checks that apply at opts.Step, and stores their first failure.
func (s *Standing) verify(ctx context.Context, opts conform.Options, wanted func(*conform.Check) bool) error {
	checks := s.Program.checks(opts.Step, wanted)
	if len(checks) == 0 {
		return nil
	}
	failure, err := s.firstFailure(ctx, checks, opts)
	if failure != nil && (err == nil || s.Failure == nil) { // one of an unfinished run replaces no proven one
		s.Failure, s.Step, s.unconfirmed = failure, opts.Step, err != nil
		for _, result := range failure.Results {
			s.Step = result.Check.Step
		}
	}
	return err
}

// checks returns the wanted checks that the course has at a step, and all that they need.
func (p *Program) checks(step int, wanted func(*conform.Check) bool) []*conform.Check {
	if step == 0 {
		return nil
	}
	held, _ := conform.Select(catalog.For(p.Part), &conform.Options{Step: step}) // only names can be wrong
	return conform.WithNeeds(held, func(c *conform.Check) bool { return p.setting().Has(c.Step) && wanted(c) })
}

// firstFailure runs checks until it knows which one fails first in the order of the steps. It
// returns a report with only that result, or nil if all is well. If the run ends before that is
// known, it returns an error, and the first failure so far.
func (s *Standing) firstFailure(ctx context.Context, checks []*conform.Check, opts conform.Options) (*conform.Report, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	open := s.Program.basicsFirst(checks)
	known := make(map[*conform.Check]*conform.Result)
	var first []conform.Result
	proven := false // the run has not ended before first was known
	opts.Progress = func(result conform.Result) {
		if known[result.Check] = &result; result.Status == conform.Passed || result.Status == conform.Remark {
			s.passed[result.Check.ID] = true
		}
		s.Program.say("step %s, %d of %d checks", course.StepName(opts.Step), len(known), len(checks))
		for ; first == nil && len(open) > 0 && known[open[0]] != nil; open = open[1:] {
			s.note(known[open[0]])
			if next := known[open[0]]; next.Status == conform.Failed && next.Kind != conform.BrokeOff {
				first, proven = append(first, *next), !result.CutShort
				stop()
			}
		}
	}
	opts.Waiting = func(_ *conform.Check, what string) {
		s.Program.say("step %s, %d of %d checks, waiting for %s", course.StepName(opts.Step), len(known), len(checks), rules.Conceal(what))
	}
	run, err := s.Program.run(ctx, checks, opts)
	if err != nil {
		return nil, err
	}
	if !proven {
		err = whyBroken(run)
	}
	switch {
	case first == nil && err != nil:
		return nil, err
	case first == nil && run.Died == "":
		run.Results = slices.DeleteFunc(run.Results, func(r conform.Result) bool { return r.Kind != conform.Unmet })
		if run.Overlooked = nil; s.unmet == nil && len(run.Results) > 0 {
			s.unmet = run
		}
		return nil, nil
	}
	run.Results, run.Broken, run.Overlooked = first, "", nil
	return run, err
}

// basicsFirst sorts checks by their steps. Among those that run at the same time, the most needed one
// comes first, because the failures of others often follow from it.
func (p *Program) basicsFirst(checks []*conform.Check) []*conform.Check {
	needed := make(map[string]int)
	for _, c := range catalog.For(p.Part) {
		for _, id := range c.Needs {
			needed[id]++
		}
	}
	return slices.SortedStableFunc(slices.Values(checks), func(a, b *conform.Check) int {
		return cmp.Or(a.Step-b.Step, cmp.Compare(a.Phase, b.Phase), needed[b.ID]-needed[a.ID])
	})
}

// note records a warning, and whether the latest run of a check was skipped.
func (s *Standing) note(result *conform.Result) {
	s.warning = cmp.Or(s.warning, conform.Warning(result.Remarks))
	s.skipped = slices.DeleteFunc(s.skipped, func(r conform.Result) bool { return r.Check.ID == result.Check.ID })
	if s.unmet != nil && s.unmet.Results[0].Check.ID == result.Check.ID {
		s.unmet = nil
	}
	if result.Status == conform.Skipped && !result.Excused {
		s.skipped = append(s.skipped, *result)
		slices.SortStableFunc(s.skipped, func(a, b conform.Result) int { return a.Check.Step - b.Check.Step })
	}
}

// skips reports whether a required check of a step could not run.
func (s *Standing) skips(step int) bool {
	return slices.ContainsFunc(s.skipped, func(r conform.Result) bool { return r.Check.Step == step })
}

// isUncertain reports whether the program passes only as far as the checks could run.
func (s *Standing) isUncertain() bool { return s.Passes() && len(s.skipped) > 0 }

// Doubt says which required check could not run although nothing has failed, or returns "".
func (s *Standing) Doubt() string {
	if !s.isUncertain() {
		return ""
	}
	return fmt.Sprintf("The check %s could not run: %s.", s.skipped[0].Check.ID, s.skipped[0].Message)
}
