package history

import (
	"runtime"
	"testing"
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
