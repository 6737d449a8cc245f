package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"

	"parley/internal/conform"
	"parley/internal/course"
	"parley/internal/progress"
	"parley/internal/terminal"
)

func newCourseCheck(w world) *cobra.Command {
	stepName := ""
	cmd := &cobra.Command{
		Use:   "check [PART]",
		Short: "Show how far your programs are, and what comes next",
		Long: `check builds and starts your programs, and finds the earliest step that fails. PART is
sum-client, sum-server, client or server. Without it, check looks at all of them.

The bar has a mark for each step: ✓ passes, ✗ fails, · comes later. A step with ?
changes nothing that a check can see, or one of its checks could not run. Try it by hand.`,
		Example: `  parley course check
  parley course check client --step 4    is the client right up to step 4?`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			project, part, err := w.project(args)
			if err != nil {
				return err
			}
			step, err := parseStep(stepName)
			if err != nil {
				return err
			}
			parts := project.Course.Parts
			if len(args) > 0 || step != 0 {
				parts = []conform.Target{part}
			}
			passed, err := project.Check(cmd.Context(), parts, step)
			if err == nil && !passed {
				err = exitError{code: exitFailed}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&stepName, "step", "", "check up to this `step`: a number, or extra")
	return cmd
}

func newCourseWatch(w world) *cobra.Command {
	return &cobra.Command{
		Use:   "watch [PART]",
		Short: "Check a program whenever you save it",
		Long: `watch checks the part that you have saved last, and does so again at each save. It first
repeats the check that has failed, so you soon know whether your change has helped.

Keys: Enter checks again, h shows the next hint, a checks all steps of all parts, and q
quits. The key d shows the details of a failure: its rule and its bytes.`,
		Example: `  parley course watch`,
		Args:    takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			project, part, err := w.project(args)
			if err != nil {
				return err
			}
			keys := w.in
			if keyboard, ok := w.in.(*os.File); ok && project.Terminal {
				if raw, err := terminal.MakeRaw(keyboard, w.out); err == nil {
					defer raw.Close()
					keys, project.Out = terminal.Presses(keyboard, raw.Suspend), rawTerminal{w.out}
				}
			}
			project.Watch(cmd.Context(), part, keysOf(cmd.Context(), keys))
			return cmd.Context().Err()
		},
	}
}

// rawTerminal returns the cursor at each line end, which a terminal in raw mode does not.
type rawTerminal struct{ io.Writer }

func (t rawTerminal) Write(text []byte) (int, error) {
	_, err := t.Writer.Write(bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n")))
	return len(text), err
}

// keysOf delivers what the user types. Nobody waits for its goroutine, because a read of standard
// input cannot be cancelled.
func keysOf(ctx context.Context, in io.Reader) <-chan byte {
	keys := make(chan byte)
	go func() {
		typed := bufio.NewReader(in)
		for key, err := typed.ReadByte(); err == nil; key, err = typed.ReadByte() {
			_, _ = typed.Discard(typed.Buffered()) // the rest of a line or of an arrow key
			select {
			case keys <- key:
			case <-ctx.Done():
				return
			}
		}
	}()
	return keys
}

// project returns the student's project around the current folder, and the part that args name.
// Without a name, that is the part in work.
func (w world) project(args []string) (*progress.Project, conform.Target, error) {
	folder, err := course.FindFolder(".")
	if err != nil {
		return nil, "", err
	}
	c, err := course.Load(filepath.Join(folder, courseFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, "", err
	}
	p := &progress.Project{
		Folder: folder, Course: cmp.Or(c, course.Default()),
		Out: w.out, Log: w.err, Terminal: w.terminal(w.out) != nil, Text: w.textOptions(w.out, textFlags{}),
	}
	if len(args) == 0 {
		return p, p.Current(), nil
	}
	part := conform.Target(filepath.Clean(args[0])) // a shell completes the folder's name with a slash
	if !p.Course.Has(part) {
		return nil, "", usagef("there is no part %q; choose from %s", part, p.Course.Parts)
	}
	return p, part, nil
}

// parseStep returns the step with a name, or 0 for "".
func parseStep(name string) (int, error) {
	step, err := strconv.Atoi(name)
	switch {
	case name == course.Extra:
		return conform.ExtraStep, nil
	case name != "" && (err != nil || step < 1):
		return 0, usagef("%q is not the number of a step", name)
	}
	return step, nil
}
