package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/spf13/cobra"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/course"
	"parley/internal/doctor"
	"parley/internal/progress"
)

func newCourseLint(w world) *cobra.Command {
	solutions := ""
	cmd := &cobra.Command{
		Use:   "lint [FILE]",
		Short: "Prove that a teacher's course works",
		Long: `lint reads a course.toml, by default that of the whole assignment. For each language, it
writes the folder of a student, and proves that each program builds and fails at its
first step.

With --solutions, it also proves that your own solutions pass. DIR has one folder for
each, as for "parley grade".`,
		Example: `  parley course lint course.toml
  parley course lint course.toml --solutions solutions`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			v := view{file: strings.Join(args, "")}
			if err := v.load(); err != nil {
				return err
			}
			l := &linter{out: w.out, course: v.course}
			err := l.templates(cmd.Context())
			if err == nil && solutions != "" {
				err = l.solutions(cmd.Context(), solutions)
			}
			if err == nil && l.problems > 0 {
				err = exitError{nil, exitFailed}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&solutions, "solutions", "", "`folder` with solutions that must pass")
	return cmd
}

type linter struct {
	out      io.Writer
	course   *course.Course
	problems int
}

// templates proves that students can begin in each language.
func (l *linter) templates(ctx context.Context) error {
	for _, name := range l.course.Languages {
		language, err := l.course.Language(name)
		if err != nil {
			return err
		}
		if err := language.Find(ctx); err != nil {
			l.report(ctx, problem(language.Title+": nothing is proved", err.Error()))
			continue
		}
		if err := l.template(ctx, language); err != nil {
			return err
		}
	}
	return nil
}

func (l *linter) template(ctx context.Context, language course.Language) error {
	folder, err := os.MkdirTemp("", "parley-course-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	files, err := l.course.Files(language)
	if err != nil {
		return err
	}
	if err := txtar.Write(files, folder); err != nil {
		return err
	}
	for _, part := range l.course.Parts {
		first, _ := l.steps(part)
		finding := doctor.Finding{Text: fmt.Sprintf("%s: an untouched %s builds, and fails at step %d", language.Title, part, first)}
		failure, err := l.failure(ctx, folder, part, first)
		switch {
		case err != nil:
			finding = problem(fmt.Sprintf("%s: an untouched %s does not run", language.Title, part), err.Error())
		case failure == "":
			finding = problem(fmt.Sprintf("%s: an untouched %s passes step %d", language.Title, part, first), "Students would have nothing to do. Turn the step off.")
		}
		l.report(ctx, finding)
	}
	return ctx.Err()
}

// solutions proves that each solution passes, up to the last step of the course.
func (l *linter) solutions(ctx context.Context, dir string) error {
	projects, err := filepath.Glob(filepath.Join(dir, "*", "project.toml"))
	if err != nil {
		return err
	}
	if len(projects) == 0 {
		return fmt.Errorf("--solutions: no folder in %s has a project.toml", dir)
	}
	for _, project := range projects {
		folder := filepath.Dir(project)
		for _, part := range l.course.Parts {
			_, last := l.steps(part)
			finding := doctor.Finding{Text: fmt.Sprintf("%s: the %s passes step %d", folder, part, last)}
			failure, err := l.failure(ctx, folder, part, last)
			if err != nil {
				failure = err.Error()
			}
			if failure != "" {
				finding = problem(fmt.Sprintf("%s: the %s does not pass up to step %d", folder, part, last), failure)
			}
			l.report(ctx, finding)
		}
	}
	return ctx.Err()
}

func problem(text, advice string) doctor.Finding {
	return doctor.Finding{Problem: true, Text: text, Advice: advice}
}

// report prints a finding, unless the run was interrupted.
func (l *linter) report(ctx context.Context, f doctor.Finding) {
	if ctx.Err() != nil {
		return
	}
	if f.Problem {
		l.problems++
	}
	printFindings(l.out, []doctor.Finding{f})
}

// steps returns the first and the last step of a part. The optional steps count only if the
// teacher gives points for them.
func (l *linter) steps(part conform.Target) (first, last int) {
	setting := l.course.Of(part)
	for _, c := range catalog.For(part) {
		if !setting.Has(c.Step) || c.Step == conform.ExtraStep && setting.Points[course.Extra] == 0 {
			continue
		}
		if first == 0 || c.Step < first {
			first = c.Step
		}
		last = max(last, c.Step)
	}
	return first, last
}

// failure builds a program, and checks the steps that are on. It returns the first failure,
// or a required check that could not run, or "".
func (l *linter) failure(ctx context.Context, folder string, part conform.Target, step int) (string, error) {
	program, err := progress.Open(folder, part, l.course)
	if err != nil {
		return "", err
	}
	s, err := program.Assess(ctx, step)
	switch {
	case err != nil:
		return "", err
	case s.Passes():
		return s.Doubt(), nil
	case s.Build != nil:
		return "", fmt.Errorf("%w: %s", s.Build, s.Build.First())
	case s.Absent != nil:
		return s.Absent.Why, nil //nolint:nilerr // a server that does not listen has failed
	case len(s.Failure.Results) == 0:
		return s.Failure.Died, nil
	}
	check := s.Failure.Results[0].Check
	return check.ID + ": " + check.Title, nil
}
