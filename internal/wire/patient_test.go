package wire_test

import (
	"crypto/sha256"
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

// TestFloodsLeaveTheirTurn has many connections that always have something to work on. Another
// goroutine, such as the loop, gets its turn long before each of them has used up its time slice.
//
// Rules: P-71
func TestFloodsLeaveTheirTurn(t *testing.T) {
	const floods, rounds = 50, 5
	var worked atomic.Int64
	var stop atomic.Bool
	var all sync.WaitGroup
	for range floods {
		all.Go(func() {
			conn := &wire.Patient{Conn: flood{}}
			for b := make([]byte, 4<<10); !stop.Load(); worked.Add(1) {
				_, _ = conn.Read(b) // never fails
				sha256.Sum256(b)
			}
		})
	}
	for worked.Load() < floods {
		runtime.Gosched()
	}
	before := worked.Load()
	for range rounds {
		runtime.Gosched()
	}
	if n := (worked.Load() - before) / rounds; n > 10*floods {
		t.Errorf("%d pieces of work were done before it was our turn, want at most %d", n, 10*floods)
	}
	stop.Store(true)
	all.Wait()
}

// TLS gets little at a time, because other goroutines run only between two reads.
//
// Rules: P-71
func TestShortReadsBelowTLS(t *testing.T) {
	near, far := net.Pipe()
	defer near.Close()
	go func() { _, _ = far.Write(make([]byte, 8<<10)) }() // ends with the pipe
	if n, err := (&wire.Patient{Conn: near, MaxRead: 20 << 10}).Read(make([]byte, 8<<10)); n > 1<<10 || err != nil {
		t.Errorf("read %d bytes: %v", n, err)
	}
}
