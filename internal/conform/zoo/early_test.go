package zoo_test

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"sync/atomic"
	"testing"

	"parley/internal/conform"
	"parley/internal/conform/record"
	"parley/internal/conform/zoo"
)

// A server of an early step passes at that step. Each connection that it gets is part of a
// check, because it may accept only one.
func TestEarly(t *testing.T) {
	for _, m := range zoo.Early() {
		for _, step := range m.Steps {
			t.Run(fmt.Sprintf("%s at step %d", m.Name, step), func(t *testing.T) {
				t.Parallel()
				var dialed atomic.Int32
				report := run(t, m, conform.Options{Step: step, Dial: func(ctx context.Context, address string) (net.Conn, error) {
					dialed.Add(1)
					return new(net.Dialer).DialContext(ctx, "tcp", address)
				}})
				connected := 0
				for _, r := range report.Results {
					if r.Status != conform.Passed {
						t.Error(describe(r))
					}
					for _, e := range r.Events {
						if e.Kind == record.Connected {
							connected++
						}
					}
				}
				if n := int(dialed.Load()); n != connected || n == 0 {
					t.Errorf("%d connections, %d of them in checks", n, connected)
				}
			})
		}
	}
}

// The kernel completes a connection that nobody accepts, so it looks the same with and without threads.
func TestStepOfThreadsNeedsThem(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("NOT RUN: only Linux tells whether a connection was accepted")
	}
	t.Parallel()
	for name, want := range map[string]int{"early-one-at-a-time": 1, "early-sleeps": 1, zoo.Correct(conform.Server).Name: 0} {
		m, err := zoo.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		if failed := failures(run(t, m, conform.Options{Step: 6, Timeout: impatience})); len(failed) != want {
			t.Errorf("%s fails %d checks", name, len(failed))
		}
	}
}
