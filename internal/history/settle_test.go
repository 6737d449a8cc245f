package history

import (
	"context"
	"errors"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"weak"
)

// During a flood the queue never becomes empty.
//
// Rules: P-74
func TestQueueReleasesWhatIsStored(t *testing.T) {
	l := &Log{queue: []*batch{{first: 1, n: 1}, {first: 2, n: 1}}, progress: make(chan struct{})}
	stored := weak.Make(l.queue[0])
	l.settle(l.queue[:1], 0, nil)
	if runtime.GC(); stored.Value() != nil || len(l.queue) != 1 {
		t.Errorf("%d batches wait, and the stored one is %v", len(l.queue), stored.Value())
	}
}

// A search of the queue repeats the writer's work. Many of them would keep it from catching up.
//
// Rules: X-10
func TestSearchWaitsForAWriterThatCatchesUp(t *testing.T) {
	const each, queued = 100 * time.Millisecond, 70
	for name, c := range map[string]struct {
		groups int // that the writer stores
		newest int64
		wait   time.Duration
		left   int
		err    error
	}{
		"behind":     {groups: queued, newest: 10, wait: 10 * each},
		"far behind": {groups: queued, newest: 60, wait: each/2 + lookTime, err: errCostly},
		"stuck":      {groups: 5, newest: 10, wait: 5*each + settleTime, left: 5},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := &Log{progress: make(chan struct{})}
			for id := range int64(queued) {
				l.queue = append(l.queue, &batch{first: id + 1, n: 1, since: time.Now()})
			}
			began := time.Now()
			for i := range c.groups {
				group := l.queue[i : i+1]
				defer time.AfterFunc(time.Duration(i+1)*each, func() { l.settle(group, 0, nil) }).Stop()
			}
			synctest.Sleep(each / 2)
			ctx, cancel := context.WithTimeout(t.Context(), lookTime)
			defer cancel()
			queue, stored, err := l.await(ctx, c.newest)
			if time.Since(began) != c.wait || !errors.Is(err, c.err) || len(queue) != c.left || err == nil && stored != c.newest-int64(c.left) {
				t.Errorf("%s: after %v, %d batches are left behind ID %d: %v", name, time.Since(began), len(queue), stored, err)
			}
		})
	}
}
