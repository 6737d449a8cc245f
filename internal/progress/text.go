package progress

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/report"
	"parley/internal/course"
	"parley/internal/rules"
	"parley/proto"
)

// Screen shows standings to a student.
type Screen struct {
	Out      io.Writer
	Terminal bool // understands control sequences
	Text     report.TextOptions
	Log      io.Writer // gets the status now and then if Out is not a terminal; may be nil

	logged time.Time // when Log last got the status, or the work began; zero without work
}

// status replaces the line that says what is running.
func (v *Screen) status(text string) {
	const patience = 10 * time.Second
	switch {
	case v.Terminal:
		report.ReplaceLine(v.Out, text)
	case text == "" || v.Log == nil:
		v.logged = time.Time{}
	case v.logged.IsZero():
		v.logged = time.Now()
	case time.Since(v.logged) > patience:
		v.logged = time.Now()
		fmt.Fprintln(v.Log, text)
	}
}

func (v *Screen) printf(format string, args ...any) {
	v.status("")
	fmt.Fprintf(v.Out, format, args...)
}

// bar writes one line with all steps of a program, and its warning if it has one.
func (v *Screen) bar(s *Standing) {
	steps, next := s.Program.Steps(), s.Next()
	var bar strings.Builder
	for _, step := range steps {
		mark, colour := "✓", "32"
		switch {
		case step > s.Step || s.isDown():
			mark, colour = "·", "2"
		case s.Passes() && step <= s.proven() && !s.skips(step):
		case s.Passes():
			mark, colour = "?", "33"
		case step == s.Step:
			mark, colour = "✗", "1;31"
		case step >= next || s.skips(step) || step > 1 && cannotSync(s.Failure):
			mark, colour = "?", "33"
		}
		if v.Text.Colour {
			mark = "\x1b[" + colour + "m" + mark + "\x1b[0m"
		}
		bar.WriteString(mark)
	}
	v.printf("%-10s  %s%*s  %s\n", s.Program.Part, &bar, conform.ExtraStep-len(steps), "", s.headline())
	if s.warning != "" {
		v.printf("%s\n", report.Paragraph(s.warning, v.Text))
	}
}

// unfinished takes the place of the bar if there is no verdict.
func (v *Screen) unfinished(s *Standing) {
	v.printf("%-10s  Stopped without a verdict. Checks passed so far: %d.\n", s.Program.Part, len(s.passed))
}

// proven returns the last step up to s.Step that a check can see.
func (s *Standing) proven() int {
	step := s.Step
	for s.Program.isUnseen(step) {
		step--
	}
	return step
}

func (s *Standing) headline() string {
	steps, step := s.Program.Steps(), "Step "+course.StepName(s.Step)
	if s.Step == conform.ExtraStep {
		step = "The extra step"
	}
	switch {
	case s.Build != nil:
		return "It does not build."
	case s.isDown():
		return "It does not start any more."
	case s.isUncertain():
		return "No check fails, but some could not run."
	case s.Passes() && s.proven() < s.Step:
		return "Nothing is broken. Try the steps with ? by hand."
	case s.Passes() && s.Step == conform.ExtraStep:
		return "All steps pass. Missing extras do not count."
	case s.Passes() && s.Step == slices.Max(steps):
		return "All steps pass."
	case s.Passes():
		return step + " passes."
	case s.Worked:
		return step + ", which worked, is broken."
	case s.Furthest > s.Step:
		return fmt.Sprintf("%s is broken, although step %d works.", step, s.Furthest)
	}
	return step + " does not pass yet."
}

// isDown reports whether the program fails before any step can be judged, as with a syntax error.
func (s *Standing) isDown() bool { return s.Build != nil || s.Absent != nil && s.Worked }

// Next returns the step to work on, or 0 if the program is finished. If the student has not begun
// the failing step, the steps before it that no check can see come first.
func (s *Standing) Next() int {
	steps := s.Program.Steps()
	i := slices.Index(steps, s.Step)
	switch {
	case s.isUncertain():
		return s.skipped[0].Check.Step
	case i < 0: // the step is off, but others need it
		return s.Step
	case s.Passes():
		return append(steps, 0)[i+1]
	}
	for !s.Worked && s.Furthest > 0 && s.Furthest < s.Step && i > 0 && s.Program.isUnseen(steps[i-1]) {
		i--
	}
	return steps[i]
}

// details writes what is wrong, and what to do next.
func (v *Screen) details(s *Standing) {
	switch {
	case s.Build != nil:
		v.printf("\nThe first error of %s:\n", proto.Visible(s.Build.Command))
		for line := range strings.SplitSeq(s.Build.First(), "\n") {
			v.printf("  | %s\n", proto.Visible(strings.ReplaceAll(strings.TrimSuffix(line, "\r"), "\t", " ")))
		}
	case s.Absent != nil:
		v.printf("\n%s\n", report.Paragraph("No client can connect: "+s.Absent.Why+".", v.Text))
		report.Printed(v.Out, s.Absent.Printed)
	case s.Failure != nil:
		text := v.Text
		text.All = true // there is no flag --all that could show the other events
		v.printf("\n%s\n", report.New(s.Failure, report.Options{Hide: s.hides()}).Failures(text))
	case s.isUncertain():
		text := s.Doubt()
		if s.hides() || s.Program.Part == conform.Client && s.skips(discovery) {
			text = rules.Conceal(text)
		}
		v.printf("\n%s\n", report.Paragraph(text, v.Text))
	}
	v.task(s)
}

// discovery is the step of the client at which students have to find a command on the wire.
const discovery = 7

// hides reports whether a failure could give away a command that the student has to discover.
func (s *Standing) hides() bool {
	return s.Program.Course.HideCommands || s.Program.Part == conform.Client && s.Step == discovery && s.Furthest < discovery
}

// task quotes the assignment.
func (v *Screen) task(s *Standing) {
	p, next := s.Program, s.Next()
	if later := p.Course.Parts[slices.Index(p.Course.Parts, p.Part)+1:]; next == 0 && len(later) > 0 {
		v.printf("\nThe next part is in %s.\n", course.Page(later[0]))
	}
	if next == 0 || s.isDown() || p.replaces(next, s.Furthest) {
		return
	}
	if next < s.Step && !s.Passes() {
		v.printf("\n%s\n", report.Paragraph(fmt.Sprintf("No check can see the steps marked with ?, so try them by hand. "+
			"If you are further, say so: parley course check %s --step %d", p.Part, s.Step), v.Text))
	}
	if title, do := course.Task(p.Folder, p.Part, next); title != "" {
		v.printf("\n%s\n%s\n", proto.Visible(title), report.Paragraph(do, v.Text))
	}
	v.printf("\nRead on in %s. For a hint: parley course hint %s %s\n", course.Page(p.Part), p.Part, course.StepName(next))
}
