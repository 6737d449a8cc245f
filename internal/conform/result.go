package conform

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"parley/internal/conform/record"
	"parley/proto"
)

// Status is the outcome of a check.
type Status string

// The statuses. A remark is a pass with a comment.
const (
	Passed  Status = "passed"
	Remark  Status = "remark"
	Failed  Status = "failed"
	Skipped Status = "skipped"
)

// Kind is the type of a failure.
type Kind string

// The kinds. A result that is not a failure has an empty one.
const (
	WrongLine    Kind = "wrong line"    // another line than the expected one
	MissingLine  Kind = "missing line"  // the program answers, but not with this line
	ExtraLine    Kind = "extra line"    // a line that no command asked for
	Closed       Kind = "closed"        // the connection ended
	Timeout      Kind = "timeout"       // nothing came in time: the program hangs
	NotConnected Kind = "not connected" // there was no connection
	NotShown     Kind = "not shown"     // a client did not show what it must
	Ended        Kind = "ended"         // a client program ended too early, without an error
	Crashed      Kind = "crashed"       // it ended with an error
	Unmet        Kind = "unmet need"    // a mistake has stopped the check, and no other check has found it
	BrokeOff     Kind = "broke off"     // the check itself could not continue
)

// Result is the result of one check.
type Result struct {
	Check    *Check
	Status   Status
	Kind     Kind   // of a failure
	Message  string // what happened, or why the check was skipped
	Expected string // of a failure: what a correct program does here
	Cause    string // of a failure: the program's mistake, if the bytes show it
	Excused  bool   // skipped because the assignment does not require it; keeps its points
	CutShort bool   // the run was over before the result was final; only for [Options.Progress]
	Habit    *Habit // of a failure: what other checks overlook because of it; may be nil
	Printed  string // of a failure: the last lines of a server that the run has started
	Remarks  []string
	Events   []record.Event
	Token    string // part of the check's names and texts; empty if it did not run
	Seed     uint64
	Rerun    string // the command that repeats only this check
	Began    time.Time
	Took     time.Duration

	overlooked int    // number of habits
	lesson     string // see [T.Learn]
	habit      *Habit // see [T.Overlook]
	byHand     bool   // a person operates the program
	blocked    bool   // see [ClientT.noteBlocked]
	wasBusy    bool   // the machine, during the check
	used       bool   // an earlier check has used the same start of the server program
	unmet      bool   // see [T.Unmet]
	afresh     bool   // the check has run a second time, on a fresh server
}

// Report is the result of a run. Its results are in the order of the checks.
type Report struct {
	Target  Target
	Address string // or the command of a client
	Dialect Dialect
	Step    int
	Seed    uint64
	Results []Result
	Took    time.Duration
	Broken  string // why the run ended early, or empty
	Died    string // how the server was found to be dead, or empty
	Harmed  string // how the server was found to be broken by the checks, or empty

	Overlooked []Overlooked // failures that all other checks have overlooked
}

// Count returns the number of results with a status.
func (r *Report) Count(s Status) int {
	n := 0
	for i := range r.Results {
		if r.Results[i].Status == s {
			n++
		}
	}
	return n
}

// failUnmet keeps a run from passing if its only sign of a mistake is a skipped check; see [T.Unmet].
func (r *Report) failUnmet() {
	first := slices.IndexFunc(r.Results, func(result Result) bool { return result.unmet })
	if first >= 0 && r.Count(Failed) == 0 && r.Broken == "" && r.Died == "" {
		result := &r.Results[first]
		result.Status, result.Kind, result.Expected = Failed, Unmet, "no mistake that stops this check"
	}
}

// Points returns the points reached and the total. The total depends only on the checks,
// not on the program.
func (r *Report) Points() (reached, total int) {
	for i := range r.Results {
		got, of := r.Results[i].Points()
		reached += got
		total += of
	}
	return reached, total
}

// Points returns the points reached and the maximum.
func (r *Result) Points() (reached, of int) {
	if r.Excused || r.Status == Passed || r.Status == Remark {
		return r.Check.Points, r.Check.Points
	}
	return 0, r.Check.Points
}

// isUnexplained reports whether the bytes do not prove why the check has failed.
func (r *Result) isUnexplained() bool {
	return r.Status == Failed && r.Kind != BrokeOff && r.Cause == ""
}

// isHindered reports whether the check was skipped although the program has to pass it.
func (r *Result) isHindered() bool { return r.Status == Skipped && !r.Excused }

func (r *Result) isRight() bool { return r.Status == Passed || r.Status == Remark }

// Hint returns the most common cause of the failure. If the real cause is known, it returns "".
func (r *Result) Hint() string {
	if r.Cause != "" {
		return ""
	}
	if r.Kind == Unmet {
		return "No other check has met this mistake, so it shows only in some cases. Look for what is special about the last lines."
	}
	if strings.HasSuffix(r.Message, onlyWithNext) {
		return "The line waits in a buffer of the program. Call flush() after you have written it."
	}
	return r.Check.Hint
}

// StartedLate reports whether a client may have failed only because it has missed [StartTime].
func (r *Result) StartedLate() bool {
	absent := r.Kind == NotConnected || r.Kind == Timeout && r.Check.Target == Client // only it has a menu
	return r.Check.TestClient != nil && !r.blocked && (r.Message == LateStart || absent && r.Check.Step == 1 && r.Took >= StartTime)
}

// hasSent reports whether the check has sent anything that could have caused the result.
func (r *Result) hasSent() bool {
	return slices.ContainsFunc(r.Events, func(e record.Event) bool { return e.Kind == record.Sent || e.Kind == record.EndSent })
}

var (
	messageLine = regexp.MustCompile(`(?m)^(priv)?msg `)
	spamLine    = regexp.MustCompile(`(?mi)^msgerr .*spam`)
)

// blameFilter names the spam filter as the cause if it has refused a connection with at most ten
// messages (P-60). A check of something else would take that refusal for a lost or wrong line.
func (r *Result) blameFilter() {
	if r.Status != Failed || r.Check.Target != Server || r.Check.Step == ExtraStep {
		return
	}
	sent := make(map[string]int)
	for _, e := range r.Events {
		switch {
		case e.Kind == record.Sent:
			sent[e.Who] += len(messageLine.FindAllStringIndex(e.Data, -1))
		case e.Kind == record.Received && sent[e.Who] <= 10 && spamLine.MatchString(e.Data):
			r.Cause = "its spam filter refuses too early: count only messages, for each client, and allow ten at once"
			return
		}
	}
}

// BOM is the byte order mark. C# may send it before the first line, or alone when it connects.
const BOM = "\ufeff"

// Marks are the characters that a library may put before a line without the programmer's knowledge.
const Marks = BOM + "\x00"

// blameInvisible explains a failure by what a library has put before a line without the programmer's
// knowledge, and lets other checks overlook that. The check that meets it first differs from step to step.
func (r *Result) blameInvisible() {
	without := func(mark string) func(string) string {
		return func(line string) string { return strings.TrimLeft(line, mark) }
	}
	isClient := r.Check.TestServer == nil
	switch {
	case r.Status != Failed || r.Kind == BrokeOff:
	case r.quotes(BOM) && (r.Cause == "" || strings.Contains(r.Message, Quote(BOM))):
		r.Cause = "it sends a byte order mark: in C#, use new UTF8Encoding(false) instead of Encoding.UTF8"
		r.Habit = cmp.Or(r.Habit, &Habit{Says: "the byte order mark", Read: without(BOM)})
	case r.quotes("\x00") && r.Cause == "" && (r.Kind == WrongLine && r.Habit == nil || isClient && (r.Kind == WrongLine || r.Kind == ExtraLine)):
		r.Cause = "it sends a NUL, as at the end of a C string: send only strlen() bytes"
		r.Habit = &Habit{Says: "each NUL before a line", Read: without("\x00")} // a client's survey finds only "the wrong login"
	}
}

// gotInvisible reports whether the program has sent one of the [Marks].
func (r *Result) gotInvisible() bool {
	return slices.ContainsFunc(r.Events, func(e record.Event) bool {
		return e.Kind == record.Received && strings.ContainsAny(e.Data, Marks)
	})
}

// quotes reports whether the message has output that begins with a mark which the check has not sent.
func (r *Result) quotes(mark string) bool {
	start := strings.TrimSuffix(Quote(mark), `"`)
	isOurs := func(e record.Event) bool { return e.Kind == record.Sent && strings.Contains(e.Data, mark) }
	return (strings.Contains(r.Message, "got "+start) || strings.Contains(r.Message, "it sent "+start)) && !slices.ContainsFunc(r.Events, isOurs)
}

// specific matches the parts of a cause that differ between runs.
var specific = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\d+`)

// CauseInGeneral returns the cause with … for quoted bytes and numbers.
func (r *Result) CauseInGeneral() string { return specific.ReplaceAllString(r.Cause, "…") }

// Rules returns the rules of the check, the main one first.
func (r *Result) Rules() []proto.Rule { return append([]proto.Rule{r.Check.Rule}, r.Check.Also...) }

// Habit is a mistake that shows in many lines of a program, such as a greeting or a CR at
// the end of each line. The check for it fails. All other checks overlook exactly this
// mistake, so that it neither hides nor causes other failures.
type Habit struct {
	Says  string                   // what is overlooked: "the CR at the end of each line"
	First []string                 // lines to drop on each connection, in any words; messages of others do not count
	Drop  func(line string) bool   // reports which lines to drop; may be nil
	Read  func(line string) string // corrects a line, complete or not; may be nil

	Delimiter byte // ends each line instead of the LF; may be 0

	// Unended matches the start of a line that is complete without its LF. It may be nil.
	Unended *regexp.Regexp

	// Trailer returns the lines to drop if they follow this answer to a command, in their order. It
	// may be nil.
	Trailer func(command, answer string) []Want

	// Unanswered returns the answer that a sent line should get but never gets, or "". It may
	// be nil.
	Unanswered func(sent string) (answer string)
}

// Form returns a regular expression for text in which the numbers may differ, such as a time. The
// text need not be UTF-8.
func Form(text string) string {
	return anyNumber.ReplaceAllString(regexp.QuoteMeta(string([]rune(text))), `\d+`)
}

var anyNumber = regexp.MustCompile(`\d+`)

// Overlooked is a habit and the check that found it.
type Overlooked struct {
	Check string
	Habit *Habit
}

func (o Overlooked) String() string {
	return fmt.Sprintf("Overlooked, because the check %s has failed for it: %s.", o.Check, o.Habit.Says)
}
