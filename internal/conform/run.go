package conform

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"parley/internal/conform/record"
)

// Run runs checks against one program and reports the results. The checks of phase
// [Together] run first, in parallel, and failed ones again alone. The others follow one
// at a time. Run returns an error only if it could not begin. If something ends the run
// early, the report says so and has the results so far.
func Run(ctx context.Context, target Target, checks []*Check, opts Options) (*Report, error) {
	if err := opts.Validate(); err != nil {
		return nil, err
	}
	opts = opts.orDefaults()
	r := &run{
		target: target, opts: &opts, checks: checks, waves: wavesOf(checks), host: host{program: opts.Server},
		ended: make(map[string]chan struct{}), results: make(map[string]Result),
	}
	defer r.clock.start()()
	ctx, cancel := r.limited(ctx)
	defer cancel()
	r.ctx, r.giveUp = context.WithCancelCause(ctx)
	defer r.giveUp(nil)
	defer r.host.stop()
	r.fence.Store(fenceOf(target, opts.Step))
	defer r.reportWaits()()
	began := time.Now()
	r.together(checks)
	r.retry()
	for _, phase := range []Phase{Alone, Last} {
		for _, c := range checks {
			if c.Phase == phase {
				r.oneAlone(c)
				r.checkAlive([]string{c.ID})
				r.checkVital(c.ID, "fails since "+c.ID)
			}
		}
	}
	if r.absent != nil {
		return nil, r.absent
	}
	if ctx.Err() != nil {
		r.breakOff(r.host.whyOver(ctx))
	}
	report := &Report{
		Target: target, Address: opts.Address, Dialect: opts.Dialect, Step: opts.Step, Seed: opts.Seed,
		Took: time.Since(began), Broken: r.broken, Died: cmp.Or(r.dead, r.died), Harmed: r.harmed, Overlooked: r.overlooked(""),
	}
	for _, c := range checks {
		report.Results = append(report.Results, r.results[c.ID])
	}
	report.failUnmet()
	return report, nil
}

// run is the state of one [Run].
type run struct {
	ctx    context.Context
	giveUp context.CancelCauseFunc // ends ctx
	target Target
	opts   *Options
	checks []*Check // in their order
	waves  [][]*Check
	host   host
	alone  atomic.Bool // only one check runs at a time; an abandoned check may still read it
	clock  clock
	unread atomic.Int64             // see [record.Log]
	ended  map[string]chan struct{} // of checks that run together, by id; closed when the result is there

	repeats time.Duration // how long failed checks may still be repeated; belongs to the run's goroutine
	frail   bool          // a check has passed only on a fresh server; belongs to the run's goroutine
	early   bool          // the check has a fresh server only for speed, and keeps its repeat; belongs to the run's goroutine
	stalls  bool          // see [run.ruleOutPause]; belongs to the run's goroutine

	looking  sync.Mutex   // held while a goroutine checks whether the server is alive
	answered atomic.Bool  // the server has answered at least once
	hangs    atomic.Int32 // how often a started server has stopped answering
	slow     atomic.Bool  // see [ServerT.UpTo]
	accepted atomic.Int64 // the number of connections that the server has accepted
	fence    atomic.Pointer[Fence]
	eof      eofWatch

	promptless       atomic.Bool  // a client's first menu has ended with a line feed, so later starts do not wait
	promptlessFields sync.Map     // the same for each field
	blocks           atomic.Bool  // a client has connected and shown nothing; see [ClientT.noteBlocked]
	spins            atomic.Int32 // how often a client has not finished its work; see maxSpins

	mu      sync.Mutex // guards all below
	results map[string]Result
	running []*T   // the checks that run now
	news    bool   // a check has ended since the last look of reportWait
	latest  string // the check that ended last
	before  string // the one that ended before it
	absent  error  // why there is no server to check
	dead    string // why no check can run any more
	died    string // how a server that was started again has died
	harmed  string // why checks that need the vital one cannot run
	broken  string // why the run ended early
}

// oneAlone is one for a check that runs alone. If it fails and the bytes do not prove why, it
// runs again. If the run has started the server, attempt does that with a fresh one.
func (r *run) oneAlone(c *Check) {
	// On a frail server, about every third check would first wait for its timeout.
	r.early = r.frail && r.host.replaceIfQuick(r.opts.Timeout/3)
	result := r.attempt(c, c.ID)
	r.early = false
	if r.opts.Programs == nil && r.opts.Server == nil && result.isUnexplained() {
		result = r.repeat(&result)
	}
	result = r.ruleOutPause(&result)
	r.conclude(&result)
}

// conclude stores and announces a result after its repeats.
func (r *run) conclude(result *Result) {
	if result.Status == Failed && r.ctx.Err() != nil && !slices.Contains(result.Remarks, notRepeated) {
		result.Remarks = append(result.Remarks, notRepeated)
	}
	r.store(result)
	r.announce(result)
}

// attempt runs a check if nothing prevents it. Its names and texts depend on stream, so a
// second attempt with another stream changes only them.
func (r *run) attempt(c *Check, stream string) Result {
	r.eof.turn.RLock()
	result := r.hindrance(c)
	if result.Message == "" {
		result = r.tryFairly(c, stream)
		r.mu.Lock()
		r.before, r.latest, r.news = r.latest, c.ID, true
		r.mu.Unlock()
	}
	if r.mayBeDead(&result) {
		r.checkAlive(r.suspects(c.ID))
		switch {
		case !r.isOver():
		case result.Kind == NotConnected && r.accepted.CompareAndSwap(1, 2): // so only one check fails for it
			result.Cause = "the server ended after its first client: accept clients in a loop"
			if _, ending := r.host.look(); ending != "" && ending != "exit status 0" {
				result.Cause = wholeProgram(ending)
			}
		case !result.hasSent():
			result = r.hindrance(c)
		case r.ctx.Err() == nil && c.Phase == Together:
			result.blameDeath()
		}
	}
	r.eof.turn.RUnlock()
	r.checkEOF()
	result.blameFilter()
	result.blameInvisible()
	result.Seed = r.opts.Seed
	if r.opts.Again != nil {
		result.Rerun = r.opts.Again(fmt.Sprintf("--seed %d --only %s", r.opts.Seed, c.ID))
	}
	return result
}

// tryFairly runs a check, and again if something else than the program may have failed it.
func (r *run) tryFairly(c *Check, stream string) Result {
	result := r.try(c, stream)
	if r.opts.Once {
		return result
	}
	starved := result.Kind == Timeout && r.eof.ignored.Load()                                                     // not every reset ends a busy thread
	if r.alone.Load() && (result.used || r.early) && (result.isUnexplained() || result.isHindered() || starved) { // an earlier check may be the reason
		r.checkAlive(slices.Compact([]string{c.ID, r.latest})) // a new start would hide that the program has ended
		result = r.tryAfresh(&result, stream)
	}
	for n := 1; n < attempts && c.TestClient != nil && result.wasBusy && !result.byHand && result.isUnexplained(); n++ {
		result = r.try(c, fmt.Sprintf("%s, repeated %d", stream, n)) // our answers may have come late
	}
	r.survey(&result)
	return result
}

// tryAfresh repeats a check on a new start of the server. A finished server must not need that, so it
// gets a remark. Before the last step, it need not forget departed clients.
func (r *run) tryAfresh(first *Result, stream string) Result {
	result := r.try(first.Check, stream+" afresh")
	result.afresh = true
	r.frail = r.frail || result.isRight()
	if finished := r.opts.Step == 0 || r.opts.Step >= ExtraStep-1; finished && result.isRight() {
		result.remarkOn(first)
	}
	return result
}

// survey finds out what the other checks can overlook after a failure.
func (r *run) survey(failure *Result) {
	c := *failure.Check
	if c.Survey == nil || failure.Status != Failed || failure.Kind == BrokeOff || failure.byHand || r.isOver() {
		return
	}
	c.TestClient = c.Survey
	if found := r.try(&c, c.ID+" survey"); found.Status == Passed && found.habit != nil {
		failure.Habit, failure.lesson = found.habit, found.lesson
	}
}

func (r *run) store(result *Result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.results[result.Check.ID] = *result
}

func (r *run) resultOf(id string) Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.results[id]
}

// announce passes a result to [Options.Progress], one at a time.
func (r *run) announce(result *Result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.opts.Progress != nil && r.absent == nil {
		result.CutShort = r.ctx.Err() != nil
		r.opts.Progress(*result)
	}
}

// isOver reports whether no check can run any more.
func (r *run) isOver() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ctx.Err() != nil || r.dead != ""
}

// hindrance returns the result of a check that cannot run. Its message is empty if the
// check can run.
func (r *run) hindrance(c *Check) Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	result := Result{Check: c, Status: Skipped}
	switch {
	case r.ctx.Err() != nil:
		result.Message = whyOver(r.ctx)
		return result
	case r.dead != "":
		result.Message = r.dead
		return result
	case r.harmed != "" && r.dependsOn(c, r.vital().ID):
		result.Message = r.harmed
		return result
	}
	for _, id := range c.Needs {
		needed, ended := r.results[id]
		if !ended || needed.isRight() || needed.Habit != nil {
			continue
		}
		how := "failed"
		if needed.Status == Skipped {
			how, result.Excused = "was skipped", needed.Excused
		}
		result.Message = fmt.Sprintf("it depends on %s, which %s", id, how)
		break
	}
	return result
}

// abandonTime is how long a check may take to clean up after the run has ended.
const abandonTime = 5 * time.Second

// try runs a check once. A check notices the end of the run only when it waits, and a hostile program
// might keep it computing for minutes. Then try leaves it behind; its programs have ended with the run.
func (r *run) try(c *Check, stream string) Result {
	done := make(chan Result, 1)
	go func() { done <- r.execute(c, stream) }()
	select {
	case result := <-done:
		return result
	case <-r.ctx.Done():
	}
	late, cancel := r.clock.within(context.Background(), abandonTime)
	defer cancel()
	select {
	case result := <-done:
		return result
	case <-late.Done():
		return Result{Check: c, Status: Skipped, Message: whyOver(r.ctx)}
	}
}

// execute calls the function of a check, and turns its end into a result.
func (r *run) execute(c *Check, stream string) (result Result) {
	t := &T{
		Rand: rngFor(r.opts.Seed, c.ID), ctx: r.ctx, clock: &r.clock, eof: &r.eof, opts: r.opts, check: c, token: newToken(rngFor(r.opts.Salt, stream)),
		log: &record.Log{Began: time.Now(), Unread: &r.unread}, habits: r.overlooked(c.ID),
		learned: func(id string) string { return r.resultOf(id).lesson },
	}
	r.mu.Lock()
	r.running = append(r.running, t)
	r.mu.Unlock()
	server, client := &ServerT{T: t, run: r, fence: r.fence.Load()}, &ClientT{T: t, run: r}
	wasBusy := r.clock.watch()
	defer func() {
		result = t.result(recover())
		server.report(&result)
		if result.Kind == Crashed && client.rig != nil {
			result.Printed = client.rig.Tail(traceLines) // a stack trace is hard to read in quotes
		}
		result.byHand, result.wasBusy = client.ByHand(), wasBusy()
		if result.Kind == BrokeOff {
			r.breakOff(c.ID + ": " + result.Message)
		} else if result.Status == Failed && r.ctx.Err() != nil { // the end of the run has killed the program
			result = Result{Check: c, Status: Skipped, Message: whyOver(r.ctx)}
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.running = slices.DeleteFunc(r.running, func(other *T) bool { return other == t })
	}()
	for _, o := range t.habits {
		t.Note("%s", o)
	}
	if c.TestClient != nil {
		defer client.close()
		c.TestClient(client)
	} else {
		server.ready()
		defer server.close()
		c.TestServer(server)
	}
	t.finish()
	return
}

// overlooked returns the habits found so far, in the order of the checks. It omits those of the check
// except and of the checks that depend on it. They would hide its own mistake from a repeat. But it
// needs their line end, to read any line. A check of a client gets no habit of a later one.
func (r *run) overlooked(except string) (all []Overlooked) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.checks {
		habit := r.results[c.ID].Habit
		if habit == nil || c.ID == except || c.TestClient != nil && except != "" && r.isEarlier(except, c.ID) {
			continue
		}
		if habit.Delimiter != 0 || !r.dependsOn(c, except) {
			all = append(all, Overlooked{c.ID, habit})
		}
	}
	return all
}

func (r *run) breakOff(why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.broken == "" {
		r.broken = why
	}
}

// result returns what the check has found. ended is the value it panicked with, or nil.
func (t *T) result(ended any) Result {
	result := Result{Check: t.check, Status: Passed, Remarks: t.remarks, Events: t.log.Events(), Token: t.token, Began: t.log.Began, Took: time.Since(t.log.Began), overlooked: len(t.habits), lesson: t.lesson, habit: t.habit, blocked: t.blocked}
	switch e := ended.(type) {
	case nil:
		if len(t.remarks) > 0 {
			result.Status, result.Message = Remark, strings.Join(t.remarks, "; ")
		}
	case verdict:
		result.Status, result.Kind, result.Expected, result.Message = e.status, e.kind, clip(e.expected), clip(e.message)
		result.Excused, result.unmet = e.excused, e.unmet
		if e.status == Failed {
			result.Cause, result.Habit = clip(e.cause), t.habit
		}
	default:
		result.Status, result.Kind = Failed, BrokeOff
		result.Message = fmt.Sprintf("the check itself crashed: %v\n%s", e, debug.Stack())
	}
	return result
}

// reportWaits calls [Options.Waiting] from now on whenever no result has come for a
// second, until stop is called.
func (r *run) reportWaits() (stop func()) {
	if r.opts.Waiting == nil {
		return func() {}
	}
	return every(time.Second, r.reportWait)
}

// reportWait reports what the oldest running check waits for, unless a check has ended
// since the last call.
func (r *run) reportWait() {
	r.mu.Lock()
	defer r.mu.Unlock()
	news := r.news
	r.news = false
	if news || len(r.running) == 0 {
		return
	}
	if what := r.running[0].waits.Load(); what != nil {
		r.opts.Waiting(r.running[0].check, *what)
	}
}
