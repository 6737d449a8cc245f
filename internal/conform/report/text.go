package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"parley/internal/conform"
	"parley/internal/conform/record"
	"parley/internal/conform/rig"
	"parley/internal/rules"
)

// TextOptions are the settings of a text report.
type TextOptions struct {
	All     bool // describes all failures, not only the first
	Verbose bool // also lists what has passed or was skipped
	Brief   bool // leaves out the rule and the events, so that a failure fits on a screen
	Colour  bool
	Width   int // of a line; default 100
}

// textWidth is the default width of texts.
const textWidth = 100

// text is a text report in the making.
type text struct {
	strings.Builder
	TextOptions
	indent string // of the parts of a failure
}

func newText(opts TextOptions) *text {
	opts.Width = max(cmp.Or(opts.Width, textWidth), 40)
	return &text{TextOptions: opts, indent: "  "}
}

// The colours of a terminal.
const (
	red    = "1;31"
	green  = "32"
	yellow = "33"
	bold   = "1"
	faint  = "2"
)

func (t *text) in(colour, words string) string {
	if !t.Colour || colour == "" {
		return words
	}
	return "\x1b[" + colour + "m" + words + "\x1b[0m"
}

func (t *text) line(format string, args ...any) {
	fmt.Fprintf(t, format, args...)
	t.WriteByte('\n')
}

// WriteText writes the report for people. It describes the first failure and lists the
// others. At the end, it says what to do next.
func (r *Report) WriteText(w io.Writer, opts TextOptions) error {
	t := newText(opts)
	if t.Verbose {
		t.list(green, r.with(conform.Passed), nil)
	}
	if t.Verbose || r.run.Count(conform.Failed) == 0 && r.run.Broken == "" {
		t.list(yellow, r.with(conform.Remark), func(e *entry) string { return strings.Join(e.Remarks, "; ") })
		t.list(yellow, r.with(conform.Skipped), func(e *entry) string { return e.Message })
	}
	failed := r.with(conform.Failed)
	r.writeFailures(t, failed)
	r.writeResult(t, failed)
	_, err := io.WriteString(w, t.String())
	return err
}

// Failures returns the part of the text that says what is wrong, without counts and points.
func (r *Report) Failures(opts TextOptions) string {
	t := newText(opts)
	r.writeFailures(t, r.with(conform.Failed))
	return strings.TrimRight(t.String(), "\n")
}

// Paragraph returns Markdown as plain lines that are safe for a terminal.
func Paragraph(markdown string, opts TextOptions) string {
	return strings.Join(wrapped(printable(plain(markdown)), newText(opts).Width), "\n")
}

// writeFailures describes the first failure, and lists the others.
func (r *Report) writeFailures(t *text, failed []*entry) {
	for _, note := range slices.Concat(r.troubles(), r.likelyTexts()) {
		for _, line := range wrapped(printable(note), t.Width) {
			t.line("%s", t.in(yellow, line))
		}
		t.line("")
	}
	shown := min(len(failed), 1)
	switch {
	case r.detail == Verdicts:
		shown = 0
	case t.All:
		shown = len(failed)
	}
	for _, e := range failed[:shown] {
		status := t.in(red, "FAILED ")
		for _, line := range wrapped(printable(e.name()), t.Width-9) {
			t.line("%s  %s", status, t.in(bold, line))
			status = "       "
		}
		t.line("")
		t.block(e)
		t.line("")
	}
	if others := failed[shown:]; shown > 0 && len(others) > 0 {
		t.line("%s failed, often for the same reason (details: --all or --only ID):", plural(len(others), "more check"))
	}
	t.list(red, failed[shown:], nil)
}

// writeResult writes the result and what to do next.
func (r *Report) writeResult(t *text, failed []*entry) {
	colour := red
	if r.Verdict() == AllPassed {
		colour = green
	}
	for _, line := range wrapped(printable(strings.Join(append(r.early(), r.sentence()), ".\n")), t.Width) {
		t.line("%s", t.in(colour, line))
	}
	summary := r.summary()
	if !t.Verbose && r.run.Count(conform.Failed) < len(r.entries) {
		summary += " · -v lists all"
	}
	for _, line := range wrapped(summary, t.Width) {
		t.line("%s", line)
	}
	if len(failed) == 0 || failed[0].Kind == conform.BrokeOff {
		return
	}
	first := failed[0]
	if r.looksUnfinished() {
		t.line("")
		for _, line := range wrapped("Is the program not finished yet? Then add --step N, the last step of the assignment that it has.", t.Width) {
			t.line("%s", line)
		}
	}
	if first.Rerun != "" {
		t.line("\nBegin with the check %s. To run it alone:\n  %s", t.in(bold, first.Check.ID), printable(first.Rerun))
	}
	if first.Wireshark != "" {
		t.line("To see its packets, with the failure selected:\n  %s", printable(first.Wireshark))
	}
}

// list writes a line for each check. Checks with the same explanation share it.
func (t *text) list(colour string, entries []*entry, explain func(*entry) string) {
	if len(entries) == 0 {
		return
	}
	width := 0
	for _, e := range entries {
		width = max(width, len(e.Check.ID))
	}
	for i, e := range entries {
		title := short(plain(e.Title), t.Width-width-len("skipped  ")-2)
		t.line("%s  %s", t.in(colour, fmt.Sprintf("%-7s", word(e.Status))), strings.TrimRight(fmt.Sprintf("%-*s  %s", width, e.Check.ID, title), " "))
		if explain == nil || explain(e) == "" || i+1 < len(entries) && explain(entries[i+1]) == explain(e) {
			continue
		}
		for _, line := range wrapped(printable(explain(e)), t.Width-11) {
			t.line("           %s", t.in(faint, line))
		}
	}
	t.line("")
}

func capitalized(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// short shortens a text to a width.
func short(text string, width int) string {
	if utf8.RuneCountInString(text) <= width {
		return text
	}
	return strings.TrimRight(string([]rune(text)[:width-1]), " ") + "…"
}

// block writes the details of one result.
func (t *text) block(e *entry) {
	actual := e.Message
	if e.Kind != "" && actual != "" {
		actual = string(e.Kind) + ": " + actual
	}
	for _, part := range []struct{ name, text string }{
		{"actual", actual},
		{"expected", e.Expected},
		{"cause", e.Cause},
		{"remark", strings.Join(e.Remarks, "; ")},
		{"common cause", plain(e.Hint)},
	} {
		if part.text != "" && (part.name != "actual" || e.Status != conform.Remark) {
			t.part(part.name, part.text)
		}
	}
	if t.Brief {
		const most = 5
		Printed(t, strings.Join(rig.LastLines(e.Printed, most), "\n"))
		return
	}
	if rule := e.ruleInShort(); rule != "" {
		t.part("rule", rule)
	}
	t.transcript(e)
	Printed(t, e.Printed)
}

// part writes a text with its name in the margin.
func (t *text) part(name, words string) {
	const margin = 14
	for i, line := range wrapped(printable(words), t.Width-margin-2) {
		if i > 0 {
			name = ""
		}
		t.line("%s%s%s", t.indent, t.in(faint, fmt.Sprintf("%-*s", margin, name)), line)
	}
}

func (t *text) transcript(e *entry) {
	rows := slices.DeleteFunc(rowsOf(e.Events, e.Token, e.decisive()), func(r row) bool { return r.Foreign > 0 })
	if len(rows) == 0 {
		return
	}
	t.line("\n  Events (ms; %c%c is one segment, %c an LF):", markOpen, markClose, markLF)
	rows = fold(rows)
	if !t.All {
		rows = around(rows)
	}
	for _, r := range shorten(rows) {
		t.row(&r)
	}
}

// row writes an event of a transcript. A sign marks the one that shows the failure.
func (t *text) row(r *row) {
	who, what := r.parts()
	clock, mark, colour := fmt.Sprintf("%9s  ", r.clock()), " ", ""
	if r.Decisive {
		mark, colour = t.in(red, ">"), red
	}
	margin := utf8.RuneCountInString(clock + who)
	lines := broken(what, t.Width-margin-2)
	if r.Kind == record.Note {
		lines = wrapped(what, t.Width-margin-2)
	}
	for i, line := range lines {
		line = strings.TrimRight(line, " ")
		if i == 0 {
			t.line("%s%s%s%s", mark, t.in(faint, clock), who, t.in(colour, line))
		} else {
			t.line(" %*s%s", margin, "", t.in(colour, line))
		}
	}
}

// Explain returns everything about a rule.
func Explain(r rules.Rule, opts TextOptions) string {
	t := newText(opts)
	t.indent = ""
	t.part(string(r.ID), plain(r.Text))
	if r.Why != "" {
		t.part("why", plain(r.Why))
	}
	if r.Mistake != "" {
		t.part("common cause", plain(r.Mistake))
	}
	return t.String()
}
