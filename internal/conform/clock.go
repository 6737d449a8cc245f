package conform

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"
)

// clock measures the time during which the checker could run. A busy machine delays the
// program under test as much as the checker, so the program gets the time back that the
// checker has missed. On a quiet machine that is none.
type clock struct {
	mu      sync.Mutex // guards all below
	counted time.Duration
	last    time.Time // of the last call of look
}

const (
	// beat is the time between two calls of look. A call after twice that time is late.
	beat = 10 * time.Millisecond
	// slowest limits how slow the clock may be. A program that never answers must not take
	// forever, and one that is much too late must not pass.
	slowest = 4
)

// start runs the clock until stop is called.
func (c *clock) start() (stop func()) {
	c.last = time.Now()
	return every(beat, func() {
		runtime.Gosched() // first run everything that is ready, such as readers of answers
		c.look()
	})
}

// look returns the time measured so far.
func (c *clock) look() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	passed := now.Sub(c.last)
	if passed > 2*beat { // everything that was ready has had one turn since
		passed = max(beat, passed/slowest)
	}
	c.counted += passed
	c.last = now
	return c.counted
}

// watch returns a function that reports whether the machine has been busy since: the checker
// could not run during a tenth of the time. On a quiet machine, it misses less than a hundredth.
func (c *clock) watch() (wasBusy func() bool) {
	began, counted := time.Now(), c.look()
	return func() bool {
		passed := time.Since(began)
		return passed-(c.look()-counted) > passed/10
	}
}

// within returns a context that ends after d on this clock, or with ctx.
func (c *clock) within(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := c.after(d, cancel)
	return ctx, func() { stop(); cancel() }
}

// after calls do when d has passed on this clock, unless stop is called first.
func (c *clock) after(d time.Duration, do func()) (stop func()) {
	end := c.look() + d
	var timer *time.Timer
	timer = time.AfterFunc(math.MaxInt64, func() {
		if left := end - c.look(); left > 0 {
			timer.Reset(left)
		} else {
			do()
		}
	})
	timer.Reset(d) // only now may the function read the variable
	return func() { timer.Stop() }
}

// every calls do at an interval, in a goroutine, until stop is called.
func every(interval time.Duration, do func()) (stop func()) {
	over, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				do()
			case <-over:
				return
			}
		}
	}()
	return func() { close(over); <-ended }
}

// OutOfTime begins the reason why a run that has reached [Options.Limit] has no verdict.
const OutOfTime = "the checks did not finish within"

// limitError is the cause of a context whose run took too long.
type limitError struct{ limit time.Duration }

func (e limitError) Error() string {
	return fmt.Sprintf(OutOfTime+" %v; raise --limit to give them more time, or look for a sleep or a loop that ignores EOF", e.limit)
}

// limited returns a context that ends at [Options.Limit]. The context has no deadline, because a
// dialer would then fail a moment before the context ends.
func (r *run) limited(ctx context.Context) (context.Context, context.CancelFunc) {
	limit, began := r.opts.Limit, time.Now()
	if limit == 0 {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stop := r.clock.after(limit, func() { cancel(limitError{limit}) })
	stopHurry := every(time.Second, func() {
		if r.opts.Hurry && time.Since(began) > limit && r.hasFailure() {
			cancel(limitError{limit})
		}
	})
	return ctx, func() { stop(); stopHurry(); cancel(nil) }
}

func (r *run) hasFailure() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.checks, func(c *Check) bool { return r.results[c.ID].Status == Failed })
}

// whyOver returns why the run of ctx has ended.
func whyOver(ctx context.Context) string {
	if e, ok := errors.AsType[limitError](context.Cause(ctx)); ok {
		return e.Error()
	}
	if errors.Is(context.Cause(ctx), errNoRestart) {
		return errNoRestart.Error()
	}
	return "interrupted"
}
