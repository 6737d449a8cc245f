package cluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A lease would expire if the pause only began after a slow renewal.
func TestEveryCountsTheTimeOfASlowCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		l, calls := &link{ctx: ctx}, 0
		l.every(3*time.Second, func() error {
			calls++
			l.pause(2 * time.Second)
			return nil
		})
		if l.running.Wait(); calls != 3 {
			t.Errorf("%d calls in 10 s, want 3", calls)
		}
	})
}
