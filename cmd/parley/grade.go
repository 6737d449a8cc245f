package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"parley/internal/conform/report"
	"parley/internal/course"
	"parley/internal/grade"
	"parley/proto"
)

// judgeFlag makes this program a judge of `parley grade`, which runs it again for each
// submission.
const judgeFlag = "judge"

type gradeFlags struct {
	opts      grade.Options
	course    string
	build     string
	seed      uint64
	detail    choice
	noSandbox bool
	judge     bool
	forms     forms[*grade.Class]
}

func newGrade(w world) *cobra.Command {
	f := &gradeFlags{
		detail: newCheckFlags().detail,
		forms: forms[*grade.Class]{
			{flag: "csv", usage: "write the points as CSV", kind: `name,points,(remarks|(sum-)?(client|server) )`, encode: (*grade.Class).WriteCSV},
			{flag: "json", usage: "write the grades as JSON", kind: `\{\s*("title":.*\s*)?"version":.*\s*"points":`, encode: (*grade.Class).WriteJSON},
			{flag: "gradescope", usage: "write one submission's grade as Gradescope's results.json", kind: gradescopeKind, encode: (*grade.Class).WriteGradescope},
		},
	}
	cmd := &cobra.Command{
		Use:   "grade DIR",
		Short: "Grade the submissions of a class",
		Long: `DIR has one folder for each submission. Its project.toml says how to build and start
each part; or name commands for all submissions with the flags below. parley replaces
{host} and {port} in them.

Each program runs in a sandbox, which needs Linux and bubblewrap. If you interrupt the
command and run it again, it continues.`,
		Example: `  parley grade submissions --course course.toml
  parley grade submissions --server "python3 server.py" --csv grades.csv`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.judge {
				return grade.Judge(cmd.Context(), w.in, w.out, judgeWith(w))
			}
			f.forms.salvage(w.args)
			if err := errors.Join(f.forms.begin(new(grade.Class)), takes(1, "DIR")(cmd, args)); err != nil {
				return err
			}
			f.opts.Folder, f.opts.Partial = args[0], cmd.Flags().Changed("gradescope")
			return f.run(cmd.Context(), w)
		},
	}
	f.register(cmd)
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, wrong error) error {
		f.forms.salvage(w.args)
		return errors.Join(flagError(cmd, wrong), f.forms.begin(new(grade.Class)))
	})
	return cmd
}

func (f *gradeFlags) register(cmd *cobra.Command) {
	flags, o := cmd.Flags(), &f.opts
	flags.SortFlags = false
	flags.StringVar(&f.course, "course", "", "TOML `file` with parts, steps, points and limits")
	flags.StringVar(&o.Results, "results", "grades", "`folder` for the reports")
	flags.StringArrayVar(&o.Only, "only", nil, "grade only these submissions, by `name`")
	for _, part := range course.Default().Parts {
		flags.StringVar(&o.Commands.Of(part).Run, string(part), "", "`command` that starts each "+string(part))
	}
	flags.StringVar(&f.build, "build", "", "`command` that builds each submission first")
	flags.Uint64Var(&f.seed, "seed", 1, "random seed; the same for all submissions")
	flags.Var(&f.detail, "detail", "failure details; own shows only what the program did")
	flags.IntVar(&o.Jobs, "jobs", 0, "`number` of programs to check at the same time; 0 means automatic")
	flags.StringArrayVar(&o.Read, "read", nil, "another `folder` that submissions may read, such as a compiler's")
	flags.BoolVar(&f.noSandbox, "no-sandbox", false, "run submissions without protection")
	flags.BoolVar(&o.SeparateUser, "separate-user", false, "use unused user IDs instead of a sandbox; needs root")
	f.forms.register(flags)
	flags.BoolVar(&f.judge, judgeFlag, false, "judge one submission; parley grade starts itself so")
	_ = flags.MarkHidden(judgeFlag)
}

func (f *gradeFlags) run(ctx context.Context, w world) error {
	if err := f.prepare(ctx); err != nil {
		return err
	}
	f.opts.Progress = w.showGrades
	class, err := grade.Run(ctx, f.opts)
	if terminal := w.terminal(w.err); terminal != nil {
		report.ReplaceLine(terminal, "")
	}
	if ctx.Err() != nil {
		fmt.Fprintln(w.err, "Interrupted. Run the same command again to continue.")
	}
	if err != nil {
		return err
	}
	err = f.forms.write(class, w.out)
	if !f.forms.onStdout() {
		err = errors.Join(err, class.WriteText(w.out))
	}
	page := filepath.Join(f.opts.Results, strings.Join(f.opts.Only[:min(1, len(f.opts.Only))], ""), "index.html")
	fmt.Fprintf(w.err, "See %s.\n", page)
	return err
}

// showGrades writes each new grade. On a terminal, the last line says which programs run.
func (w world) showGrades(p grade.Progress) {
	terminal := w.terminal(w.err)
	if terminal != nil {
		report.ReplaceLine(terminal, "")
	}
	if p.News != "" {
		fmt.Fprintf(w.err, "%d of %d  %s\n", p.Graded, p.Programs, proto.Visible(p.News))
	}
	if terminal != nil && len(p.Running) > 0 {
		report.ReplaceLine(terminal, proto.Visible("waiting for "+strings.Join(p.Running, " · ")))
	}
}

func (f *gradeFlags) prepare(ctx context.Context) (err error) {
	o := &f.opts
	o.Version, o.Sandbox, o.Course = version, !f.noSandbox && !o.SeparateUser, course.Default()
	if f.course != "" {
		if o.Course, err = course.Load(f.course); err != nil {
			return usagef("--course: %w", err)
		}
	}
	if o.Jobs < 0 {
		return usagef("--jobs: must not be negative: %d", o.Jobs)
	}
	if f.build != "" {
		for _, part := range o.Course.Parts {
			o.Commands.Of(part).Build = f.build
		}
	}
	o.Flags = []string{"--seed", strconv.FormatUint(f.seed, 10), "--detail", f.detail.value}
	if o.Course.HideCommands { // the reports for students must not name them either
		file, err := filepath.Abs(f.course)
		if err != nil {
			return err
		}
		o.Flags = append(o.Flags, "--course", file)
	}
	for _, path := range append([]*string{&o.Folder, &o.Results}, pointers(o.Read)...) {
		if *path, err = filepath.Abs(*path); err != nil { // judges work in other folders
			return err
		}
	}
	for _, folder := range o.Read { // or the sandbox would seem broken
		if _, err := os.Stat(folder); err != nil {
			return fmt.Errorf("--read: %w", err)
		}
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	o.Executable = self
	o.Judge = func(ctx context.Context) *exec.Cmd { return exec.CommandContext(ctx, self, "grade", "--"+judgeFlag) }
	return tryProtection(ctx, o)
}

// tryProtection returns an error unless the chosen protection works on this machine.
func tryProtection(ctx context.Context, o *grade.Options) error {
	if !o.Sandbox && !o.SeparateUser {
		return nil
	}
	switch err := grade.Unprotected(ctx, o); {
	case err == nil:
		return nil
	case o.SeparateUser:
		return fmt.Errorf("--separate-user: %w", err)
	default:
		return fmt.Errorf("there is no sandbox: %w. Submissions could read your files, use the network, and fill memory and disk. "+
			"To accept this, add --no-sandbox", err)
	}
}

func pointers(all []string) (to []*string) {
	for i := range all {
		to = append(to, &all[i])
	}
	return to
}

// judgeWith returns the function that checks a program for a judge.
func judgeWith(w world) grade.Checker {
	return func(ctx context.Context, args []string, wrap func([]string) []string) (printed string, err error) {
		var screen, problems bytes.Buffer
		code := run(ctx, args, world{in: strings.NewReader(""), out: &screen, err: &problems, environ: w.environ, wrap: wrap})
		text := problems.String()
		if code <= exitFailed || text == "" { // the report says the rest
			return "", nil
		}
		warnings, reason, _ := strings.CutLast(text, errorPrefix)
		return warnings, errors.New(strings.TrimSpace(reason))
	}
}
