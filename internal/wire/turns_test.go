package wire_test

import (
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"parley/internal/wire"
)

// flood is a connection whose peer never pauses.
type flood struct{ net.Conn }

func (flood) Read(b []byte) (int, error) { return len(b), nil }

const floods = 1000

// startFloods has many connections read 1 KiB at a time until the test ends. It returns a function
// that counts their reads during f. With one processor, none runs while the system pauses the test.
func startFloods(t *testing.T, turns *wire.Turns) (during func(f func()) int64) {
	before := runtime.GOMAXPROCS(1)
	var reads atomic.Int64
	var stop atomic.Bool
	var all sync.WaitGroup
	t.Cleanup(func() {
		stop.Store(true)
		all.Wait()
		runtime.GOMAXPROCS(before)
	})
	for range floods {
		all.Go(func() {
			conn := &wire.Patient{Conn: flood{}, Share: turns.Share()}
			for b := make([]byte, 1<<10); !stop.Load(); reads.Add(1) {
				_, _ = conn.Read(b) // never fails
			}
		})
	}
	for reads.Load() < 2*floods {
		runtime.Gosched()
	}
	return func(f func()) int64 {
		began := reads.Load()
		f()
		return reads.Load() - began
	}
}

// Another goroutine, such as the loop, waits for a few floods, however many there are.
//
// Rules: P-71
func TestTheLoopPassesFloods(t *testing.T) {
	during := startFloods(t, new(wire.Turns))
	for range 20 {
		if n := during(runtime.Gosched); n > floods/20 {
			t.Fatalf("we waited for %d reads of %d connections", n, floods)
		}
	}
}

// A connection that sends little waits for a few floods. Over time it gets as many bytes as each of them.
//
// Rules: P-71
func TestConnectionsGetEqualShares(t *testing.T) {
	turns := new(wire.Turns)
	during, share := startFloods(t, turns), turns.Share()
	const lines = 100 // with their overhead, 5 KiB
	n := during(func() {
		for range lines {
			share.Wait(20)
		}
	})
	if n < 2*floods || n > 10*floods {
		t.Errorf("%d short lines waited for %d reads of %d connections, want about 5 of each", lines, n, floods)
	}
}
