package cluster

import (
	"context"
	"strings"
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

// fetched returns a link, and n entries that wait for its loop. NATS had no later one when it sent each.
func fetched(t *testing.T, n int) (*link, <-chan Entry) {
	l := &link{room: &Room{opts: Options{DoInTurn: func(_ string, f func() int) { f() }}}}
	l.ctx, l.fail = context.WithCancelCause(t.Context())
	entries := make(chan Entry, n)
	for i := range n {
		entries <- Entry{Sequence: uint64(i + 1), Value: make([]byte, atOnce)}
	}
	close(entries)
	return l, entries
}

// The next link waits for this one, and nobody renews the lease meanwhile.
func TestEndedLinkLeavesItsBacklog(t *testing.T) {
	l, entries := fetched(t, 10)
	next := l.applyAtPace(entries, func(Entry) int {
		l.fail(errPartitioned)
		return 0
	})
	if next != 2 {
		t.Errorf("it has applied %d entries, want 1", next-1)
	}
}

func TestSlowNodeDoesNotBlameNATS(t *testing.T) {
	for moves, want := range map[uint64]string{0: "NATS does not deliver", 1: "too far behind"} {
		synctest.Test(t, func(t *testing.T) {
			l, _ := fetched(t, 0)
			time.AfterFunc(time.Second, func() { l.applied.move(moves) })
			if err := l.await(&l.applied, 2); err == nil || !strings.Contains(context.Cause(l.ctx).Error(), want) {
				t.Errorf("got %v, want %q", context.Cause(l.ctx), want)
			}
		})
	}
}
