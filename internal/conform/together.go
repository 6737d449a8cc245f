package conform

import (
	"cmp"
	"slices"
	"sync"
)

// together runs those of checks that may run in parallel.
func (r *run) together(checks []*Check) {
	r.alone.Store(false)
	defer r.alone.Store(true)
	for _, c := range checks {
		if c.Phase == Together {
			r.ended[c.ID] = make(chan struct{})
		}
	}
	slots := make(chan struct{}, r.workers())
	var all sync.WaitGroup
	for _, c := range checks {
		if c.Phase != Together {
			continue
		}
		all.Go(func() {
			for _, id := range awaited(c, r.waves) {
				if ended, ok := r.ended[id]; ok {
					<-ended
				}
			}
			r.one(c, slots)
		})
	}
	all.Wait()
	r.checkAlive(nil)
}

const lastWave = 5

// wavesOf returns the groups of checks that run before the rest; see [Check.Wave].
func wavesOf(checks []*Check) [][]*Check {
	waves := [][]*Check{WithNeeds(checks, func(c *Check) bool { return c.Vital })}
	for n := 1; n <= lastWave; n++ {
		waves = append(waves, WithNeeds(checks, func(c *Check) bool { return c.Wave == n }))
	}
	return waves
}

// awaited returns the checks that must end before c begins: those that it needs, and the waves before its own.
func awaited(c *Check, waves [][]*Check) []string {
	ids := slices.Clone(c.Needs)
	for _, wave := range waves {
		if slices.Contains(wave, c) {
			break
		}
		for _, earlier := range wave {
			ids = append(ids, earlier.ID)
		}
	}
	return ids
}

// workers returns how many checks run in parallel: fewer if each starts a program on this
// machine.
func (r *run) workers() int {
	switch {
	case r.opts.Programs == nil:
		return r.opts.Workers
	case !r.opts.Programs.Together():
		return 1
	}
	return min(r.opts.Workers, maxCopies)
}

// maxCopies is how many copies of a client run at once. They share the limits of a sandbox, so a
// number that depends on the machine would change grades.
const maxCopies = 4

// one runs a check when one of slots is free, and stores its result. It announces the result unless
// that may still change.
func (r *run) one(c *Check, slots chan struct{}) {
	attempt := func(c *Check, stream string) Result {
		slots <- struct{}{}
		defer func() { <-slots }()
		if r.keepsHanging() {
			return Result{Check: c, Status: Skipped, Message: "the server keeps hanging, and no time was left to run this check alone"}
		}
		return r.attempt(c, stream)
	}
	result := attempt(c, c.ID)
	if r.hasMissedHabit(&result) {
		result = attempt(c, c.ID+" with the habit")
	}
	if h := result.Habit; c.TestClient != nil && h != nil && h.Read != nil && result.gotInvisible() && !result.byHand {
		// The mark has ended the check before it could learn what those need that follow it.
		result.lesson = cmp.Or(attempt(overlooking(c, h), c.ID+" to learn").lesson, result.lesson)
	}
	r.store(&result)
	if ended, ok := r.ended[c.ID]; ok {
		close(ended)
	}
	if !r.isDoubtful(&result) {
		r.announce(&result)
	}
}

// overlooking returns a check of a client that overlooks one more habit.
func overlooking(c *Check, h *Habit) *Check {
	lenient := *c
	lenient.Survey = nil
	lenient.TestClient = func(t *ClientT) {
		t.habits = append(t.habits, Overlooked{Habit: h})
		c.TestClient(t)
	}
	return &lenient
}

// hasMissedHabit reports whether a check of a client has met an invisible mark that an earlier check has
// named meanwhile. It waits for all earlier checks. So the same check pays for that mistake, whichever has met it first.
func (r *run) hasMissedHabit(result *Result) bool {
	c := result.Check
	if c.TestClient == nil || result.isRight() || !result.gotInvisible() {
		return false
	}
	for id, ended := range r.ended {
		if r.isEarlier(id, c.ID) {
			<-ended
		}
	}
	return len(r.overlooked(c.ID)) > result.overlooked && !r.isOver()
}

// isEarlier orders the checks by their waves, and then as in the report. No check of a client awaits a later one.
func (r *run) isEarlier(id, other string) bool {
	order := slices.Concat(slices.Concat(r.waves...), r.checks)
	place := func(id string) int { return slices.IndexFunc(order, func(c *Check) bool { return c.ID == id }) }
	return place(id) < place(other)
}
