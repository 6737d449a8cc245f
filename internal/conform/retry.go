package conform

import (
	"slices"
	"strings"
	"time"
)

// retryTime limits how long repeated checks may take to fail again: first those that ran among
// others, then the rest. After that, a check is only repeated if it passes a [run.glance].
const retryTime = 20 * time.Second

// glanceHaste divides the timeout of a glance.
const glanceHaste = 6

const notRepeated = "other checks may have caused this failure: no time was left to repeat the check alone"

// retry repeats, alone, the checks that failed among others. Otherwise a data race on the
// list of clients could look like a mistake in reading lines. It belongs to the run's
// goroutine.
type retry struct {
	*run
	seen map[string]bool
}

func (r *run) retry() {
	again := &retry{run: r, seen: make(map[string]bool)}
	r.repeats = retryTime
	// A repeat that passes may free a hundred checks. One after the other, they would take minutes.
	canRun := func(c *Check) bool { return !r.keepsHanging() && r.hindrance(c).Message == "" }
	for held := again.settleBegun(r.checks); slices.ContainsFunc(held, canRun); held = again.settleBegun(held) {
		r.together(held)
	}
	for _, c := range r.checks {
		again.settle(c)
	}
	r.repeats = retryTime
}

// settleBegun settles those of checks that have begun. It returns those that a needed check has held back.
func (r *retry) settleBegun(checks []*Check) (held []*Check) {
	for _, c := range checks {
		switch first := r.resultOf(c.ID); {
		case first.Token != "":
			r.settle(c)
		case c.Phase == Together && r.isDoubtful(&first):
			held = append(held, c)
		}
	}
	return held
}

// isDoubtful reports whether other checks may have caused a result. They cannot if a
// program is started for each check.
func (r *run) isDoubtful(result *Result) bool {
	return r.opts.Programs == nil && result.Check.Phase == Together && !result.Excused &&
		(result.Status == Failed && result.Kind != BrokeOff || result.Status == Skipped)
}

// settle makes the result of c final, after the results of the checks that c needs.
func (r *retry) settle(c *Check) {
	first := r.resultOf(c.ID)
	if r.seen[c.ID] || c.Phase != Together || !r.isDoubtful(&first) {
		return
	}
	r.seen[c.ID] = true
	for _, need := range r.checks {
		if slices.Contains(c.Needs, need.ID) {
			r.settle(need)
		}
	}
	r.checkVital(c.ID, "fails now that many checks have run")
	first = r.repeat(&first)
	if r.isOver() && r.ctx.Err() == nil {
		first.blameDeath()
	}
	r.conclude(&first)
}

// repeat runs a check again, alone, and returns the result that counts: the second one if it
// differs, as long as the server is alive. The check uses new names and texts, because the
// server may still have the old ones. If it passes now, other connections, a data race or a
// busy machine have caused the failure. Chance must not decide about points, so that is only
// a remark: the checks of crowds judge how the server handles many connections.
func (r *run) repeat(first *Result) Result {
	if r.opts.Once || r.isOver() || !r.affordsRepeat(first) {
		return *first
	}
	if r.frail { // on the used server, the check would first wait for its timeout
		start, _ := r.host.look()
		r.host.replace(start)
	}
	alone := r.attempt(first.Check, first.Check.ID+" alone")
	// Most checks need the vital one, and the clients of earlier checks may still have been leaving.
	if first.Check.Vital && r.opts.Server == nil && alone.isUnexplained() && !r.isOver() {
		alone = r.attempt(first.Check, first.Check.ID+" alone again")
	}
	if alone.Status == Failed && alone.Cause != noMoreClients { // that one would leave no time for checks with few clients
		r.repeats -= alone.Took
	}
	switch {
	case r.isOver():
		return *first
	case alone.unmet && first.Check.Phase != Together: // no other check has caused the failure, and it may have harmed the server
		return *first
	case alone.Status == Failed && alone.Kind == first.Kind:
		if r.opts.Server != nil {
			return alone // the program has printed nothing about other checks
		}
		if alone.Habit != nil {
			return alone // other checks may have hidden the cause, or feigned one
		}
		return *first
	case first.Status == Skipped || alone.Status == Failed || alone.Status == Skipped:
		return alone
	case alone.overlooked > first.overlooked: // the first failure was a habit that another check has named since
		return alone
	}
	alone.remarkOn(first)
	return alone
}

// affordsRepeat reports whether a repeat is worth its time. If none is left, it adds a remark to a failure.
func (r *run) affordsRepeat(first *Result) bool {
	switch {
	case first.Token == "", // it has not run yet
		r.repeats > 0,
		r.hindrance(first.Check).Message != "": // that repeat ends at once
		return true
	case !r.isLate():
		return r.glance(first.Check)
	case first.Status == Failed:
		first.Remarks = append(first.Remarks, notRepeated)
	}
	return false
}

// glance reports whether a check that has failed may pass alone. It runs the check with a short timeout,
// so a real failure costs little time. That proves nothing: some checks pass if nothing arrives in time.
func (r *run) glance(c *Check) bool {
	defer r.fence.Store(r.fence.Load()) // a late answer must not change it
	hasty, opts := *c, *r.opts
	opts.Timeout /= glanceHaste
	hasty.TestServer = func(t *ServerT) {
		if r.opts.Server != nil && !t.used { // a program may listen well before it accepts
			t.firstWait = r.opts.Timeout
		}
		t.opts = &opts
		c.TestServer(t)
	}
	fails := func(result *Result) bool { return result.Status == Failed || result.isHindered() }
	result := r.try(&hasty, c.ID+" at a glance")
	if fails(&result) && result.used { // the failure has replaced that server
		result = r.try(&hasty, c.ID+" at a glance afresh")
	}
	return !fails(&result)
}

// isLate reports whether half of the limit is over. The checks that have not run yet need the rest.
func (r *run) isLate() bool { return r.opts.Limit > 0 && r.clock.look() > r.opts.Limit/2 }

// remarkOn adds to a pass that the check has failed at first.
func (r *Result) remarkOn(first *Result) {
	r.Status = Remark
	r.Remarks = append(slices.Clone(r.Remarks), "it passes now, but failed at first: "+first.Message)
	r.Message = strings.Join(r.Remarks, "; ")
}

// ruleOutPause repeats a check if one pause of the whole server explains its result. That is so for
// a timeout, and for a skip after the check has begun, unless that was a repeat already. A slow server
// would run out of time, so this stops after half of the limit, or when a repeat does not pass.
func (r *run) ruleOutPause(first *Result) Result {
	skipped := first.isHindered() && first.Token != "" && !first.afresh
	timedOut := first.Kind == Timeout && (first.Cause != "" || r.opts.Server != nil && !first.afresh) // else oneAlone has repeated it
	r.stalls = r.stalls || r.isLate()
	if first.Check.TestServer == nil || !skipped && !timedOut || r.stalls || r.opts.Once || r.isOver() {
		return *first
	}
	again := r.attempt(first.Check, first.Check.ID+" after a pause")
	if r.stalls = !again.isRight(); r.stalls {
		return *first
	}
	again.remarkOn(first)
	return again
}
