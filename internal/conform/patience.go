package conform

import (
	"fmt"
	"iter"
	"time"
)

// A program may answer each line within the timeout, and still need minutes for a thousand. So
// the long loops of checks have a limit too (decision 47).

// Times of a loop, in timeouts.
const (
	loopTimeouts   = 5 // its limit
	sampleTimeouts = 2 // after this time, its pace says whether it will end within the limit
)

// countTimeouts returns a function that says how many timeouts have passed since now. A timeout
// below the default counts as the default, and a busy machine gets more time.
func (t *T) countTimeouts() func() float64 {
	began, wasBusy := t.Clock(), t.clock.watch()
	return func() float64 {
		passed := float64(t.Clock()-began) / float64(max(t.opts.Timeout, DefaultTimeout))
		if wasBusy() {
			return passed / slowest
		}
		return passed
	}
}

// count yields 0 to n-1. If that takes too long, it calls tooSlow and stops. haste divides the limit.
func (t *T) count(n int, haste float64, tooSlow func(done int)) iter.Seq[int] {
	return func(yield func(int) bool) {
		timeouts := t.countTimeouts()
		for done := 1; done <= n && yield(done-1); done++ {
			if passed := haste * timeouts(); done < n && passed >= sampleTimeouts && passed*float64(n)/float64(done) > loopTimeouts {
				tooSlow(done)
				return
			}
		}
	}
}

// UpTo counts from 0 to n-1, for a loop over clients or rounds, which what names. If the server is
// too slow for all, it stops early with a remark. After that, such loops get only one timeout.
func (t *ServerT) UpTo(n int, what string) iter.Seq[int] {
	haste := 1.0
	if t.run.slow.Load() {
		haste = loopTimeouts
	}
	return t.count(n, haste, func(done int) {
		t.run.slow.Store(true)
		t.Remark("the server is slow, so the check used only %d of %d %s; look for a sleep, or raise --timeout", done, n, what)
	})
}

// UpTo is [ServerT.UpTo] for a client, which gets twice the time: many pause after each action.
func (t *ClientT) UpTo(n int, what string) iter.Seq[int] {
	if t.ByHand() {
		return t.count(n, 0, nil) // a person has no limit
	}
	return t.count(n, 0.5, func(done int) {
		t.Remark("the program is slow, so the check used only %d of %d %s; look for a sleep, or raise --timeout", done, n, what)
	})
}

// AllOf is [ServerT.UpTo] for a check that proves nothing with fewer, and fails instead.
func (t *ServerT) AllOf(n int, what string) iter.Seq[int] {
	return t.count(n, 1, func(done int) {
		t.FailBecause("the server or the network is too slow for this check: look for a sleep, or raise --timeout", Timeout,
			fmt.Sprintf("%d %s to be served in a few seconds", n, what), "the check gave up after %d", done)
	})
}

// Lines returns the results of [Peer.Line] until there is none. It fails the check if they do not end.
func (p *Peer) Lines(within time.Duration) iter.Seq[string] {
	return func(yield func(string) bool) {
		began, passed := time.Now(), p.t.countTimeouts()
		for line, ok := p.Line(within); ok && yield(line); line, ok = p.Line(within) {
			if passed() > loopTimeouts {
				p.t.FailBecause("it sends very slowly or without end: look for a sleep, or a loop that repeats lines", Timeout,
					"the last line to "+p.Who, "after %v, lines still came, such as %s", time.Since(began).Round(time.Second), Quote(line+"\n"))
			}
		}
	}
}
