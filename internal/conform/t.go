package conform

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"parley/internal/conform/record"
)

// T is what checks of servers and of clients share: settings, names, time, notes and
// verdicts. [ServerT] and [ClientT] embed it. It belongs to the check's goroutine.
type T struct {
	Rand *rand.Rand // depends on the seed and the check only; names and texts do not use it

	ctx     context.Context
	clock   *clock
	eof     *eofWatch
	opts    *Options
	check   *Check
	log     *record.Log
	token   string
	waits   atomic.Pointer[string] // what the check waits for
	polling atomic.Bool            // see [T.Attempts]
	readers sync.WaitGroup
	habits  []Overlooked
	learned func(check string) string

	peers     []*Peer
	firstWait time.Duration // the least time for the first line; see [run.glance] and [ServerT.AllowForStart]
	slowEnds  int           // see [Peer.Leave]
	extraGaps int           // see [Peer.LetRead]
	remarks   []string
	habit     *Habit // what other checks overlook if this one fails
	taken     int    // see [maxTaken]
	overheard int    // see [maxOverheardBytes]
	lesson    string // see [T.Learn]
	blocked   bool   // see [ClientT.noteBlocked]
}

// Step returns the step that the program has reached, or [ExtraStep] if it is finished.
func (t *T) Step() int {
	if t.opts.Step == 0 {
		return ExtraStep
	}
	return t.opts.Step
}

// Timeout returns how long a reply may take.
func (t *T) Timeout() time.Duration { return t.opts.Timeout }

// Name returns a user name that begins with base and is unique to this check.
func (t *T) Name(base string) string { return base + t.token }

// Text returns a text that begins with base and is unique to this check. The check
// recognises its own traffic by such texts and by names from [T.Name].
func (t *T) Text(base string) string { return base + " " + t.token }

// isForeign reports whether a line is a message from another check or user.
func (t *T) isForeign(line string) bool {
	return !strings.Contains(line, t.token) && t.isMessage(line)
}

func (t *T) isMessage(line string) bool {
	return t.check.Target == Server && (strings.HasPrefix(line, "msg ") || strings.HasPrefix(line, "privmsg "))
}

// Clock returns the time on the checker's clock, which slows down on a busy machine.
func (t *T) Clock() time.Duration { return t.clock.look() }

// within returns a context that ends after d on the checker's clock, or with the run.
func (t *T) within(d time.Duration) (context.Context, context.CancelFunc) {
	return t.clock.within(t.ctx, d)
}

// Pause waits for d, for example between the parts of a line.
func (t *T) Pause(d time.Duration) {
	t.waitsFor("%v to pass", d.Round(time.Millisecond))
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-t.ctx.Done():
		t.stopIfInterrupted()
	}
}

// Poll is the pause between two attempts. It is long enough for messages not to be spam.
const Poll = 150 * time.Millisecond

// Attempts yields until this much time has passed, with a pause after each attempt. The last one
// begins when the time is over, because a server may use all of it. Meanwhile, the progress says that
// the check waits for goal.
func (t *T) Attempts(goal string, within time.Duration) func(yield func() bool) {
	return func(yield func() bool) {
		t.waitsFor("%s, at most %v", goal, within.Round(time.Second))
		t.polling.Store(true)
		defer t.polling.Store(false)
		end := t.Clock() + within
		for began := t.Clock(); yield() && began < end; began = t.Clock() {
			t.Let(min(Poll, end-t.Clock()))
		}
	}
}

// Let waits for d on the checker's clock, for a time that a rule gives to the program.
func (t *T) Let(d time.Duration) {
	for end := t.Clock() + d; t.Clock() < end; {
		t.Pause(end - t.Clock())
	}
}

// attempts is how often a program may be late before a check fails.
const attempts = 3

// InTime gives a program several attempts to be in time, because a busy machine must
// not fail a correct program. try reports how the program was late, or "" if it was in
// time. InTime returns the last report if all attempts were late.
func (t *T) InTime(try func(attempt int) (late string)) (late string) {
	for attempt := range attempts {
		if late = try(attempt + 1); late == "" {
			return ""
		}
		t.Note("Late in attempt %d of %d: %s.", attempt+1, attempts, late)
	}
	return late
}

// Note adds a note to the report: what the check does next, and why.
func (t *T) Note(format string, args ...any) {
	t.log.Add("", record.Note, fmt.Sprintf(format, args...))
}

// Course reports whether the run uses the dialect of the assignment.
func (t *T) Course() bool { return t.opts.Dialect == DialectCourse }

// warning begins a remark that names a likely mistake.
const warning = "warning: "

// Warn remarks on a mistake that the check cannot prove. It costs no points, but even summaries show it.
func (t *T) Warn(format string, args ...any) { t.Remark(warning+format, args...) }

// Warning returns the first of the remarks that [T.Warn] has made, or "".
func Warning(remarks []string) string {
	for _, remark := range remarks {
		if strings.HasPrefix(remark, warning) {
			return remark
		}
	}
	return ""
}

// Remark accepts behaviour that the assignment leaves open, and reports it.
func (t *T) Remark(format string, args ...any) {
	t.remarks = append(t.remarks, clip(fmt.Sprintf(format, args...)))
}

// clip shortens a text for a report. It may quote a list of any length from the program.
func clip(text string) string {
	const most = 2000
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + " …"
}

// Overlook sets what other checks overlook if this one fails. They then run even if they
// need this check.
func (t *T) Overlook(h Habit) { t.habit = &h }

// Overlooks reports whether a check has failed with a [Habit] that is overlooked here.
func (t *T) Overlooks(id string) bool {
	return slices.ContainsFunc(t.habits, func(o Overlooked) bool { return o.Check == id })
}

// Learn stores what the check has learned about the program, for the checks that need it.
func (t *T) Learn(lesson string) { t.lesson = lesson }

// Learned returns what a check has learned, or "". The present check must need it, or have a later phase.
func (t *T) Learned(id string) string { return t.learned(id) }

// verdict ends a check: the methods of [T] panic with it, and the runner recovers it.
type verdict struct {
	status   Status
	excused  bool
	unmet    bool
	kind     Kind
	expected string
	message  string
	cause    string
}

// Fail ends the check as failed.
func (t *T) Fail(kind Kind, expected, format string, args ...any) {
	panic(verdict{status: Failed, kind: kind, expected: expected, message: fmt.Sprintf(format, args...)})
}

// FailBecause is Fail with the program's mistake. Name a cause only if the bytes that have
// arrived leave no other explanation; an empty one is none.
func (t *T) FailBecause(cause string, kind Kind, expected, format string, args ...any) {
	panic(verdict{status: Failed, kind: kind, expected: expected, message: fmt.Sprintf(format, args...), cause: cause})
}

// Skip ends the check without a verdict and says why.
func (t *T) Skip(format string, args ...any) {
	panic(verdict{status: Skipped, message: fmt.Sprintf(format, args...)})
}

// Unmet skips a check that has met a mistake which another check covers. If no check of the run fails,
// the mistake shows only here. Then the first such check fails after all.
func (t *T) Unmet(format string, args ...any) {
	panic(verdict{status: Skipped, unmet: true, message: fmt.Sprintf(format, args...)})
}

// Excuse skips a check of something that the assignment does not require. The program
// loses no points for it, nor for checks that depend on it.
func (t *T) Excuse(format string, args ...any) {
	panic(verdict{status: Skipped, excused: true, message: fmt.Sprintf(format, args...)})
}

// Manages runs a part of a check that another check judges. It reports false if the program
// fails that part.
func (t *T) Manages(part func()) (ok bool) {
	defer func() {
		if e := recover(); e != nil {
			if v, isVerdict := e.(verdict); !isVerdict || v.status != Failed || v.kind == BrokeOff {
				panic(e)
			}
		}
	}()
	part()
	return true
}

// stopIfInterrupted ends the check if the run is over.
func (t *T) stopIfInterrupted() {
	if t.ctx.Err() != nil {
		t.Skip("%s", whyOver(t.ctx))
	}
}

// waitsFor records what the check waits for from here on, unless that is a step of [T.Attempts].
func (t *T) waitsFor(format string, args ...any) {
	if t.polling.Load() {
		return
	}
	what := fmt.Sprintf(format, args...)
	t.waits.Store(&what)
}

// finish fails the check if unexpected lines have arrived.
func (t *T) finish() {
	end := t.Clock() + Silence
	for _, p := range t.peers {
		if p.ignored {
			continue
		}
		if line, err := p.next(end - t.Clock()); err == nil {
			t.Fail(ExtraLine, "nothing more to "+p.Who, "%s got %s after everything that was expected", p.Who, Quote(line+"\n"))
		}
	}
}

// close closes all connections and waits for their readers.
func (t *T) close() {
	for _, p := range t.peers {
		p.Close()
	}
	t.readers.Wait()
	for _, p := range t.peers {
		p.Discard()
	}
}
