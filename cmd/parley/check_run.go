package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/conform/report"
	"parley/internal/conform/zoo"
)

// check runs the checks, reports the results and returns the verdict as an error.
// prepare finds the program after the flags have been validated. Until the run is
// complete, the report's files say that there is no verdict.
func (f *checkFlags) check(ctx context.Context, w world, kind conform.Target, prepare func() error) error {
	f.forms.salvage(w.args)
	if err := f.forms.begin(f.noVerdict(kind, "the checks are still running, or were killed")); err != nil {
		prepare = func() error { return err }
	}
	checks, err := f.begin(kind, prepare)
	if err != nil {
		_ = f.forms.write(f.noVerdict(kind, err.Error()), w.out) // a file that cannot be written now could not be written before
		return err
	}
	screen, end := f.showProgress(w, kind, len(checks))
	run, err := conform.Run(ctx, kind, checks, f.opts)
	end()
	if err != nil {
		if f.opts.Server != nil {
			err = fmt.Errorf("%w%s", err, drive.ReuseAdvice(ctx, f.opts.Address))
		}
		_ = f.forms.write(f.noVerdict(kind, err.Error()), w.out)
		if absent, ok := errors.AsType[*conform.AbsentError](err); ok {
			report.Printed(w.err, absent.Printed)
		}
		return err
	}
	known, err := knownMistakes()
	if err != nil {
		return err
	}
	rep := report.New(run, f.reportOptions(known))
	err = errors.Join(f.text.capture(rep), f.forms.write(rep, w.out))
	if screen != nil {
		err = errors.Join(err, rep.WriteText(screen, w.textOptions(screen, f.text)))
	}
	if err != nil {
		return err
	}
	return verdict(rep.Verdict())
}

// refuse reports wrong flags in the report's files too, which may still contain the
// grade of another program.
func (f *checkFlags) refuse(w world, kind conform.Target) func(*cobra.Command, error) error {
	return func(cmd *cobra.Command, wrong error) error {
		f.opts.Timeout = conform.DefaultTimeout // a wrong value leaves 0, whose error would hide this one
		return f.check(cmd.Context(), w, kind, func() error { return flagError(cmd, wrong) })
	}
}

// begin returns the checks to run, after it has validated the flags and found the program.
func (f *checkFlags) begin(kind conform.Target, prepare func() error) ([]*conform.Check, error) {
	if err := f.validate(); err != nil {
		return nil, err
	}
	if err := f.view.load(); err != nil {
		return nil, err
	}
	f.opts.Step = f.view.step(f.opts.Step, kind)
	checks, err := f.selectChecks(kind)
	if err != nil {
		return nil, err
	}
	return checks, errors.Join(f.text.prepare(checks), prepare())
}

// noVerdict is the report of a run without results.
func (f *checkFlags) noVerdict(kind conform.Target, why string) *report.Report {
	run := &conform.Report{
		Target: kind, Address: f.opts.Address, Dialect: conform.Dialect(f.dialect.value), Step: f.opts.Step, Seed: f.opts.Seed, Broken: why,
	}
	return report.New(run, f.reportOptions(nil))
}

func (f *checkFlags) reportOptions(known []report.Known) report.Options {
	return report.Options{Detail: report.Detail(f.detail.value), Version: version, Known: known, Explain: zoo.Explain, Hide: f.view.hides()}
}

// showProgress shows how far the run is, until end is called. It returns where. If a form
// of the report takes standard output, that is standard error, if it is a terminal.
func (f *checkFlags) showProgress(w world, kind conform.Target, checks int) (out io.Writer, end func()) {
	out = w.out
	if f.forms.onStdout() {
		out = w.terminal(w.err)
	}
	if out == nil {
		return nil, func() {}
	}
	p := &report.Progress{
		Out: out, Terminal: w.terminal(out) != nil, Each: f.byHand, Detail: report.Detail(f.detail.value), Hide: f.view.hides(),
	}
	p.Begin(kind, checks, &f.opts)
	f.opts.Progress, f.opts.Waiting = p.Result, p.Waiting
	return out, p.End
}

// verdict returns the exit code. The report contains everything else.
func verdict(v report.Verdict) error {
	switch v {
	case report.AllPassed:
		return nil
	case report.SomethingFailed:
		return exitError{code: exitFailed}
	default:
		return exitError{code: exitNoVerdict}
	}
}

// knownMistakes returns the mistakes of the zoo, each with the checks that it fails.
func knownMistakes() ([]report.Known, error) {
	table, err := zoo.CrossTable()
	if err != nil {
		return nil, err
	}
	fails := make(map[string]map[string]conform.Kind)
	for _, row := range table {
		fails[row.Name] = make(map[string]conform.Kind)
		for _, failure := range row.Failed {
			fails[row.Name][failure.Check] = failure.Kind
		}
	}
	var known []report.Known
	for _, m := range zoo.All() {
		known = append(known, report.Known{Name: m.Name, Target: m.Target, Rule: m.Rule, Check: m.Check, About: m.About, Fails: fails[m.Name]})
	}
	return known, nil
}
