package conform

import (
	"context"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform/record"
	"parley/internal/conform/rig"
)

// On a quiet machine, a second is a second. If the checker rarely runs, it is longer.
func TestClock(t *testing.T) {
	for name, test := range map[string]struct {
		start       func(*clock) (stop func())
		least, most time.Duration
	}{
		"quiet": {(*clock).start, time.Second, time.Second + beat},
		"busy":  {func(*clock) func() { return func() {} }, (slowest - 1) * time.Second, slowest * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &clock{last: time.Now()}
				defer test.start(c)()
				began := time.Now()
				ctx, cancel := c.within(t.Context(), time.Second)
				defer cancel()
				<-ctx.Done()
				if took := time.Since(began); took < test.least || took > test.most {
					t.Errorf("a second took %v", took)
				}
			})
		})
	}
}

// The limit of a run does not count the time that a busy machine has taken from the checker.
func TestLimitOnABusyMachine(t *testing.T) {
	for missed, want := range map[time.Duration]Status{0: Skipped, 2 * time.Second: Passed} {
		synctest.Test(t, func(t *testing.T) {
			check := &Check{ID: "slow", Target: Client, TestClient: func(t *ClientT) {
				t.Pause(2 * time.Second)
				t.clock.miss(missed)
				t.Pause(2 * time.Second)
			}}
			report, err := Run(t.Context(), Client, []*Check{check}, Options{Programs: noPrograms{}, Limit: 3 * time.Second})
			if err != nil {
				t.Fatal(err)
			}
			if got := report.Results[0].Status; got != want || (report.Broken == "") != (want == Passed) {
				t.Errorf("missed %v: %s; broken: %q", missed, got, report.Broken)
			}
		})
	}
}

// A wrong server can make the machine busy itself, for example with a loop that ignores EOF.
func TestHurryOnABusyMachine(t *testing.T) {
	for fails, want := range map[bool]Status{false: Passed, true: Skipped} {
		synctest.Test(t, func(t *testing.T) {
			first := &Check{ID: "first", Target: Client, Phase: Alone, TestClient: func(t *ClientT) {
				if fails {
					t.Fail(WrongLine, "this", "that")
				}
			}}
			slow := &Check{ID: "slow", Target: Client, Phase: Alone, TestClient: func(t *ClientT) {
				t.clock.miss(time.Minute)
				t.Pause(6 * time.Second)
			}}
			report, err := Run(t.Context(), Client, []*Check{first, slow}, Options{Programs: noPrograms{}, Limit: 3 * time.Second, Hurry: true})
			if err != nil {
				t.Fatal(err)
			}
			if got := report.Results[1].Status; got != want || strings.HasPrefix(report.Broken, OutOfTime) != fails {
				t.Errorf("after a failure (%v): %s; broken: %q", fails, got, report.Broken)
			}
		})
	}
}

func TestDeadlineOnABusyMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		busy := &T{ctx: t.Context(), log: &record.Log{}, clock: &clock{last: time.Now()}}
		silent, _ := net.Pipe()
		deadline := time.Now().Add(time.Second)
		if _, came := newPeer(busy, "client", silent).LineBy(deadline); came || time.Since(deadline) != 0 {
			t.Errorf("a line came: %v; %v after the deadline", came, time.Since(deadline))
		}
	})
}

// miss pretends that the checker could not run for d.
func (c *clock) miss(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counted -= d
}

// noPrograms is for checks that start none.
type noPrograms struct{ rig.Programs }

func (noPrograms) Together() bool { return true }

// A busy machine may delay the answers to an impatient client. So a client that fails then gets
// another chance. On a quiet machine it does not.
func TestBusyMachine(t *testing.T) {
	for _, test := range []struct {
		busy  bool
		fails int // how often
		tries int
		want  Status
	}{{false, 1, 1, Failed}, {true, 0, 1, Passed}, {true, 2, 3, Passed}, {true, 9, 3, Failed}} {
		synctest.Test(t, func(t *testing.T) {
			tries := 0
			check := &Check{ID: "impatient", Target: Client, TestClient: func(t *ClientT) {
				tries++
				time.Sleep(time.Second) //nolint:forbidigo // in a synctest bubble
				if test.busy {
					t.clock.miss(time.Second / 2)
				}
				if tries <= test.fails {
					t.Fail(Timeout, "an answer", "it hangs")
				}
			}}
			report, err := Run(context.Background(), Client, []*Check{check}, Options{Programs: noPrograms{}})
			if err != nil {
				t.Fatal(err)
			}
			if got := report.Results[0].Status; got != test.want || tries != test.tries {
				t.Errorf("%+v: %s after %d tries", test, got, tries)
			}
		})
	}
}
