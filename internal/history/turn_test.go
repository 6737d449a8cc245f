package history_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
	"parley/proto"
)

// Those who look wait for their turn in the order in which they came; who gives up
// keeps nobody.
//
// Rules: X-10
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		var held []func()
		for {
			done, err := m.h.Turn(t.Context(), proto.Search)
			if err != nil { // all places are taken
				break
			}
			held = append(held, done)
		}
		if done, err := m.h.Turn(t.Context(), proto.History); err != nil {
			t.Error("pages wait for searches")
		} else {
			done()
		}
		var order []int
		for i := range 10 {
			ctx, cancel := context.WithCancel(t.Context())
			go func() {
				done, err := m.h.Turn(ctx, proto.Search)
				if err == nil {
					order = append(order, i) // one place is free, so they come one after the other
					done()
				}
			}()
			synctest.Wait()
			if i%2 == 0 {
				cancel()
			}
			defer cancel()
		}
		held[0]()
		synctest.Wait()
		if want := []int{1, 3, 5, 7, 9}; !slices.Equal(order, want) {
			t.Errorf("turns in the order %v, want %v", order, want)
		}
	})
}

// taking returns a search that needs this time.
func taking(d time.Duration) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		return ctx.Err()
	}
}

// Slow searches run one after the other, and a quick one passes them.
//
// Rules: X-10
func TestSlowSearchesStepAside(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, began := open(t, history.Options{}), time.Now()
		search := func(takes time.Duration) {
			done, err := m.h.Turn(t.Context(), proto.Search)
			if err == nil {
				defer done()
				err = m.h.QuickOrSlow(t.Context(), done, taking(takes))
			}
			if err != nil {
				t.Error(err)
			}
		}
		var slow sync.WaitGroup
		for range 4 {
			slow.Go(func() { search(time.Second) })
		}
		synctest.Wait()
		if search(time.Millisecond); time.Since(began) >= time.Second {
			t.Errorf("the quick search took %v", time.Since(began))
		}
		if slow.Wait(); time.Since(began) < 4*time.Second {
			t.Errorf("the slow searches took %v together", time.Since(began))
		}
	})
}

// One client's costly search must not keep the place for longer than the next one waits. But if a long
// queue shortened that time, no search would finish any more.
//
// Rules: X-10
func TestCostlySearchGivesWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		search := func(after, takes time.Duration) error {
			<-time.After(after)
			ctx, cancel := context.WithTimeout(t.Context(), proto.QuerySeconds*time.Second)
			defer cancel()
			return m.h.QuickOrSlow(ctx, func() {}, taking(takes))
		}
		var others sync.WaitGroup
		for later := time.Millisecond; later < 5*time.Second; later += 100 * time.Millisecond {
			others.Go(func() { _ = search(0, time.Hour) })
			if err := search(later, 800*time.Millisecond); err != nil {
				t.Errorf("%v after a costly search: %v", later, err)
			}
			others.Wait()
		}
		for waiting, takes := range map[int]time.Duration{0: 4500 * time.Millisecond, 10: 3500 * time.Millisecond} {
			for range waiting {
				others.Go(func() { _ = search(time.Millisecond, takes) })
			}
			if err := search(0, takes); err != nil {
				t.Errorf("a search of %v, while %d wait: %v", takes, waiting, err)
			}
			others.Wait()
		}
	})
}

// TestTurnIsBounded has all places taken for good: the wait for one ends.
//
// Rules: X-10
func TestTurnIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		for range 1000 { // more than there are places
			if _, err := m.h.Turn(t.Context(), proto.Search); err != nil {
				return
			}
		}
		t.Error("there is no end of places")
	})
}

// The log of changes gets its turn although there is always somebody who looks: those
// who come later wait for it.
func TestLogGetsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		look := func() (done func(), err error) {
			ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
			defer cancel()
			return m.h.Turn(ctx, proto.History)
		}
		done, err := look()
		if err != nil {
			t.Fatal(err)
		}
		all := make(chan func())
		go func() { all <- m.h.AllTurns() }()
		synctest.Wait()
		if _, err := look(); err == nil {
			t.Fatal("a later query passes it")
		}
		done()
		done = <-all
		if _, err := look(); err == nil {
			t.Error("somebody looks at the same time")
		}
		done()
		if done, err = look(); err != nil {
			t.Error(err)
		}
		done()
	})
}

// In a long queue, each search would begin just before its time ends, and none would finish.
func TestSlowSearchDoesNotBeginTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		defer m.h.AllTurns()()
		ctx, cancel := context.WithTimeout(t.Context(), proto.QuerySeconds*time.Second-time.Second/2)
		defer cancel()
		err := m.h.QuickOrSlow(ctx, func() {}, func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		})
		if err == nil || ctx.Err() != nil {
			t.Errorf("it has waited into its last half second: %v", err)
		}
	})
}
