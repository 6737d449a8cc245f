// Package report writes the result of a run. The formats are text, JSON, JUnit's XML,
// Gradescope's results, and a page with a sequence diagram of each check.
//
// Everything that the program under test has sent is hostile. It reaches a terminal, a
// page or an XML file only through [visible] or [conform.Quote].
package report

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/record"
	"parley/internal/rules"
	"parley/proto"
)

// Detail is how much a report says.
type Detail string

// The levels of detail.
const (
	// Full includes what was expected, the rule, and the most common cause.
	Full Detail = "full"
	// Own includes what the program did, but not what it should have done.
	Own Detail = "own"
	// Verdicts includes only the status of each check.
	Verdicts Detail = "none"
)

// Details returns all levels of detail.
func Details() []string { return []string{string(Full), string(Own), string(Verdicts)} }

// Options are the settings of a report.
type Options struct {
	Detail  Detail  // default [Full]
	Version string  // version of parley
	Known   []Known // mistakes to compare the program with

	// Explain returns the names of the known mistakes for which the cause of a failure is true.
	Explain func(failure *conform.Result) []string

	Hide bool // conceals the commands that students have to discover
}

// Report is the result of a run with a level of detail.
type Report struct {
	run     *conform.Report
	detail  Detail
	version string
	book    *rules.Book
	likely  []Likeness
	entries []entry
}

// entry is one result, limited to the level of detail.
type entry struct {
	*conform.Result
	Title     string
	Rule      proto.Rule
	Also      []proto.Rule
	Message   string
	Expected  string
	Cause     string
	Hint      string
	RuleText  string
	Remarks   []string
	Events    []record.Event
	Printed   string
	Rerun     string
	Wireshark string // the command that opens the capture at the failure
}

// New returns a report of a run.
func New(run *conform.Report, opts Options) *Report {
	step := run.Step
	if opts.Hide {
		step = 1
	}
	r := &Report{detail: cmp.Or(opts.Detail, Full), version: opts.Version, book: rules.For(run.Target == conform.Client, step)}
	if r.detail == Full {
		r.likely = opts.likenesses(run, r.book.Handout)
	}
	if opts.Hide {
		run = conceal(run)
	}
	r.run = limited(run)
	for i := range r.run.Results {
		r.entries = append(r.entries, r.entry(&r.run.Results[i]))
	}
	return r
}

func (r *Report) entry(result *conform.Result) entry {
	e := entry{Result: result}
	if r.detail == Verdicts {
		return e
	}
	e.Message, e.Printed, e.Rerun = result.Message, result.Printed, result.Rerun
	if r.detail == Own {
		e.Message = ownMessage(result)
		e.Events = deedsOf(result.Events)
		return e
	}
	c := result.Check
	rule, _ := r.book.Rule(c.Rule)
	e.Title, e.Rule, e.Also, e.Hint, e.RuleText = c.Title, c.Rule, c.Also, result.Hint(), rule.Text
	e.Expected, e.Cause, e.Remarks, e.Events = result.Expected, result.Cause, result.Remarks, result.Events
	if result.Kind == conform.BrokeOff { // the program did not cause it
		e.Hint, e.RuleText, e.Expected = "", "", ""
	}
	return e
}

// name returns the ID of the check, and its title unless that says too much.
func (e *entry) name() string {
	if e.Title == "" {
		return e.Check.ID
	}
	return e.Check.ID + ": " + plain(e.Title)
}

// history matches remarks about the course's earlier servers, which help nobody to correct
// a program.
var history = regexp.MustCompile(` *\((?:the course's old|R2)[^()]*\)`)

// ruleInShort returns the rule with its ID.
func (e *entry) ruleInShort() string {
	if e.RuleText == "" {
		return ""
	}
	return string(e.Rule) + ": " + inShort(history.ReplaceAllString(plain(e.RuleText), ""), e.Rule)
}

// block returns the details for other formats than text.
func (e *entry) block() string {
	t := newText(TextOptions{All: true})
	t.block(e)
	if e.Rerun != "" {
		t.line("\n  To run only this check:\n    %s", printable(e.Rerun))
	}
	return t.String()
}

// ownMessage omits remarks, because they reveal the rule.
func ownMessage(result *conform.Result) string {
	if result.Status == conform.Remark {
		return ""
	}
	return result.Message
}

// deedsOf returns the events without notes.
func deedsOf(events []record.Event) []record.Event {
	var deeds []record.Event
	for _, e := range events {
		if e.Kind != record.Note {
			deeds = append(deeds, e)
		}
	}
	return deeds
}

// Verdict is the result of the run as a whole.
type Verdict int

// The verdicts. Their numbers are the exit codes.
const (
	AllPassed Verdict = iota
	SomethingFailed
	NoVerdict
)

// word returns the verdict for programs.
func (v Verdict) word() string { return [...]string{"passed", "failed", "none"}[v] }

// Verdict returns how the run went. If a run ended early or could check nothing, it has
// no verdict: its points would depend on when it ended.
func (r *Report) Verdict() Verdict {
	switch {
	case r.run.Broken != "":
		return NoVerdict
	case r.run.Died != "" || r.run.Count(conform.Failed) > 0:
		return SomethingFailed
	case r.run.Count(conform.Passed)+r.run.Count(conform.Remark) == 0:
		return NoVerdict
	}
	return AllPassed
}

// sentence returns the verdict for people.
func (r *Report) sentence() string {
	n := r.run.Count(conform.Failed)
	isHindered := func(e entry) bool { return e.Status == conform.Skipped && !e.Excused }
	switch verdict := r.Verdict(); {
	case verdict == AllPassed && slices.ContainsFunc(r.entries, isHindered):
		return "No check failed, but some could not run."
	case verdict == AllPassed:
		return "All checks passed."
	case verdict == NoVerdict:
		made := len(r.entries) - r.run.Count(conform.Skipped)
		return fmt.Sprintf("No verdict and no grade: of %s, %d ran and %d failed.", plural(len(r.entries), "check"), made, n)
	case n > 0:
		return fmt.Sprintf("%d of %s failed.", n, plural(len(r.entries), "check"))
	}
	return "The server ended before all checks could run."
}

// harmAdvice is the most common cause of a server that the checks have broken.
const harmAdvice = "A connection that ended badly may still be in the server's list of clients, so that every message to it fails. Fix the first " +
	"failures, restart the server and check again"

// looksUnfinished reports whether most checks could not run because the program lacks what
// they need, although it was checked as a finished one.
func (r *Report) looksUnfinished() bool {
	hasSteps := r.run.Target == conform.Server || r.run.Target == conform.Client
	return hasSteps && r.run.Step == 0 && r.detail == Full && r.run.Died == "" && r.run.Broken == "" &&
		2*r.run.Count(conform.Skipped) > len(r.run.Results)
}

// troubles returns what a reader must know before the results.
func (r *Report) troubles() []string {
	var all []string
	if r.run.Died != "" {
		all = append(all, capitalized(r.run.Died))
	}
	if r.run.Harmed != "" {
		all = append(all, capitalized(r.run.Harmed))
		if r.detail == Full {
			all = append(all, harmAdvice)
		}
	}
	for _, o := range r.run.Overlooked {
		if r.detail == Full {
			all = append(all, fmt.Sprintf("%s has failed; all other checks overlook this mistake: %s", o.Check, o.Habit.Says))
		} else {
			all = append(all, o.Check+" has failed; all other checks overlook its mistake")
		}
	}
	return all
}

// early returns why the run ended early, if it did.
func (r *Report) early() []string {
	if r.run.Broken == "" {
		return nil
	}
	return []string{"The run ended early: " + r.run.Broken}
}

// summary returns the counts, the points and the time in one line.
func (r *Report) summary() string {
	var counts []string
	for _, s := range []struct {
		status conform.Status
		words  string
	}{{conform.Passed, "passed"}, {conform.Remark, "passed with a remark"}, {conform.Failed, "failed"}, {conform.Skipped, "skipped"}} {
		if n := r.run.Count(s.status); n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, s.words))
		}
	}
	points := "no points"
	if r.Verdict() != NoVerdict {
		reached, total := r.run.Points()
		points = fmt.Sprintf("%d of %s", reached, plural(total, "point"))
	}
	return strings.Join([]string{cmp.Or(strings.Join(counts, ", "), "no checks"), points, took(r.run.Took)}, " · ")
}

// setting returns what the points depend on besides the program.
func (r *Report) setting() string {
	text := fmt.Sprintf("dialect %s · seed %d", r.run.Dialect, r.run.Seed)
	if r.run.Step > 0 {
		text = fmt.Sprintf("step %d · ", r.run.Step) + text
	}
	return text
}

// with returns the entries with a status in the order of the assignment's steps. Of one
// step, those come first that others depend on. If a known mistake explains the failures,
// the check for it comes before all others.
func (r *Report) with(status conform.Status) []*entry {
	var found []*entry
	for i := range r.entries {
		if r.entries[i].Status == status {
			found = append(found, &r.entries[i])
		}
	}
	slices.SortStableFunc(found, func(a, b *entry) int {
		return cmp.Or(r.step(a)-r.step(b), r.dependents(b)-r.dependents(a))
	})
	return found
}

func (r *Report) step(e *entry) int {
	if len(r.likely) > 0 && r.likely[0].Check == e.Check.ID {
		return 0
	}
	return e.Check.Step
}

// dependents returns how many checks need a failed one, and were skipped or had to overlook it.
func (r *Report) dependents(e *entry) (n int) {
	if e.Status != conform.Failed {
		return 0
	}
	for i := range r.run.Results {
		if other := &r.run.Results[i]; (other.Status == conform.Skipped || e.Habit != nil) && slices.Contains(other.Check.Needs, e.Check.ID) {
			n++
		}
	}
	return n
}

func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// took formats a duration for people.
func took(d time.Duration) string {
	if d < time.Second {
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}
