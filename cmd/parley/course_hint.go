package main

import (
	"bufio"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"parley/internal/blocking"
	"parley/internal/course"
)

func newCourseHint(w world) *cobra.Command {
	grade := 0
	cmd := &cobra.Command{
		Use:   "hint [PART] [STEP]",
		Short: "Show what helps with a step",
		Long: `hint has three hints for each step: a question, an idea, and the function to use. On a
terminal, Enter shows the next one. By default, PART is the one that you have saved last,
and STEP is its earliest step that fails.`,
		Example: `  parley course hint
  parley course hint client 3 --grade 2    only the second hint`,
		Args: takes(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			hints, err := w.hints(cmd.Context(), args)
			switch {
			case err != nil:
				return err
			case grade < 0 || grade > len(hints):
				return usagef("--grade: choose from 1 to %d", len(hints))
			case grade > 0:
				fmt.Fprintln(w.out, hints[grade-1])
				return nil
			}
			w.showHints(cmd.Context(), hints)
			return nil
		},
	}
	cmd.Flags().IntVar(&grade, "grade", 0, "show only this hint, from 1 to 3")
	return cmd
}

// hints returns the hints that the arguments PART and STEP ask for. Both may be missing.
func (w world) hints(ctx context.Context, args []string) (hints []string, err error) {
	step := 0
	if last := len(args) - 1; last >= 0 {
		if step, err = parseStep(args[last]); err == nil {
			args = args[:last]
		} else if last > 0 {
			return nil, err
		}
	}
	project, part, err := w.project(args)
	if err != nil {
		return nil, err
	}
	if step == 0 {
		standing, err := project.Assess(ctx, part, 0)
		if err != nil {
			return nil, err
		}
		if step = standing.Next(); step == 0 {
			return nil, usagef("the %s passes all steps; name another part or a step", part)
		}
		fmt.Fprintf(w.out, "For step %s of the %s:\n", course.StepName(step), part)
	}
	if hints, err = project.Hints(part, step); err == nil && len(hints) == 0 {
		err = usagef("the %s has no step %s", part, course.StepName(step))
	}
	return hints, err
}

// showHints shows the first hint. On a terminal, the user can ask for the next ones.
func (w world) showHints(ctx context.Context, hints []string) {
	fmt.Fprintln(w.out, hints[0])
	keyboard := asTerminal(w.in)
	if keyboard == nil || w.terminal(w.out) == nil {
		return
	}
	lines := bufio.NewReader(keyboard)
	enter := func() error { _, err := lines.ReadString('\n'); return err }
	for _, hint := range hints[1:] {
		fmt.Fprint(w.out, "\nPress Enter for the next hint, or Ctrl-C to think about it. ")
		if blocking.Call(ctx, enter) != nil {
			fmt.Fprintln(w.out)
			return
		}
		fmt.Fprintln(w.out, "\n"+hint)
	}
}
