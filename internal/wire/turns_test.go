package wire_test

import (
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/wire"
)

// flood is a connection whose peer never pauses.
type flood struct{ net.Conn }

func (flood) Read(b []byte) (int, error) { return len(b), nil }

const floods = 1000

// work occupies the processor for a time.
func work(d time.Duration) {
	for began := time.Now(); time.Since(began) < d; {
		continue
	}
}

// startFloods has many connections read 1 KiB and work on it, until the test ends. It returns a function
// that counts their reads during f. With one processor, none runs while the system pauses the test.
func startFloods(t *testing.T, turns *wire.Turns, each time.Duration) (during func(f func()) int64) {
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
				work(each)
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
	during := startFloods(t, new(wire.Turns), 100*time.Microsecond)
	var reads []int64
	for range 21 {
		reads = append(reads, during(runtime.Gosched))
	}
	if slices.Sort(reads); reads[10] > floods/20 {
		t.Errorf("we waited for %d reads of %d connections", reads, floods)
	}
}

// A goroutine that is always busy leaves the connections about as much time as it takes.
//
// Rules: P-71
func TestABusyLoopLeavesTime(t *testing.T) {
	during := startFloods(t, new(wire.Turns), 0)
	var reads int64
	const rounds = 20
	for range rounds {
		reads += during(func() {
			work(5 * time.Millisecond)
			runtime.Gosched()
		})
	}
	if reads < 12*rounds {
		t.Errorf("%d reads in %d rounds", reads, rounds)
	}
}

// Many connections have sent once. A short line passes them, even when most have had their turn.
//
// Rules: P-71
func TestAShortLinePassesABurst(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	turns := new(wire.Turns)
	var served atomic.Int64
	var all sync.WaitGroup
	for range floods {
		all.Go(func() {
			turns.Share().Wait(4 << 10)
			if served.Add(1) == floods*7/10 {
				if turns.Share().Wait(20); served.Load() > floods*9/10 {
					t.Errorf("the line came after %d of %d", served.Load(), floods)
				}
			}
		})
	}
	all.Wait()
}

// New connections come all the time, each with a short turn. A longer turn does not wait for ever.
//
// Rules: P-71
func TestNewcomersStarveNobody(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const crowd, limit = 100, 100_000
	turns := new(wire.Turns)
	var served atomic.Int64
	var all sync.WaitGroup
	for range crowd {
		all.Go(func() {
			for served.Add(1) < limit {
				turns.Share().Wait(500)
				work(100 * time.Microsecond)
			}
		})
	}
	for range floods { // a peak that is over by the time of the longer turn
		all.Go(func() { turns.Share().Wait(500) })
	}
	for served.Load() < 3*floods {
		runtime.Gosched()
	}
	before := served.Load()
	turns.Share().Wait(2000)
	if n := served.Swap(limit) - before; n > 20*crowd {
		t.Errorf("%d newcomers came first, want about %d", n, 4*crowd)
	}
	all.Wait()
}

// Many clients begin a handshake at once. The first ones finish before the last ones have their turn.
//
// Rules: P-72
func TestHandshakesFinishInTurn(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	turns := new(wire.Turns)
	var begun, early atomic.Int64
	var all sync.WaitGroup
	for range floods {
		all.Go(func() {
			share := turns.Share()
			share.WaitForHandshake()
			begun.Add(1)
			if share.Wait(60); begun.Load() < floods*9/10 {
				early.Add(1)
			}
		})
	}
	if all.Wait(); early.Load() < floods/2 {
		t.Errorf("%d of %d finished early", early.Load(), floods)
	}
}

// A connection that sends little waits for a few floods. Over time it gets as many bytes as each of them.
//
// Rules: P-71
func TestConnectionsGetEqualShares(t *testing.T) {
	turns := new(wire.Turns)
	during, share := startFloods(t, turns, 0), turns.Share()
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

// sent is a connection whose peer has sent a lot, even after Close.
type sent struct{ flood }

func (sent) Close() error { return nil }

// A closed connection counts nowhere, so it must not stay in memory until its turn.
//
// Rules: P-74
func TestACloseEndsTheWaitForATurn(t *testing.T) {
	turns := new(wire.Turns)
	during := startFloods(t, turns, 10*time.Microsecond)
	conn, done := &wire.Patient{Conn: sent{}, Share: turns.Share()}, make(chan struct{})
	go func() {
		defer close(done)
		_, _ = conn.Read(make([]byte, 32<<10))
	}()
	runtime.Gosched()
	if reads := during(func() { _ = conn.Close(); <-done }); reads > floods {
		t.Errorf("it has waited for %d reads of others", reads)
	}
}
