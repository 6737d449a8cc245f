package record_test

import (
	"context"
	"io"
	"net"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/conform/record"
)

// A line that comes after the deadline is not quoted as if it had come before.
func TestPendingAtDeadline(t *testing.T) {
	here, there := net.Pipe()
	defer there.Close()
	conn := record.New("alice", here, &record.Log{Began: time.Now(), Unread: new(atomic.Int64)})
	go conn.Receive()
	defer conn.Close()
	io.WriteString(there, "first\nhal")
	if line, err := conn.Next(t.Context()); line != "first" || err != nil {
		t.Fatalf("%q, %v", line, err)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if line, err := conn.Next(over); err == nil {
		t.Fatalf("got %q", line)
	}
	io.WriteString(there, "f\nsecond\n")
	io.WriteString(there, "x") // the connection reads it after it has stored the lines
	if got := conn.Pending(); got != "hal" {
		t.Errorf("pending is %q", got)
	}
	if line, err := conn.Next(t.Context()); line != "half" || err != nil {
		t.Errorf("%q, %v", line, err)
	}
}

// A flood of empty lines ends the connection long before their bytes would.
func TestFloodOfEmptyLines(t *testing.T) {
	here, there := net.Pipe()
	defer here.Close()
	go func() {
		defer there.Close()
		io.WriteString(there, strings.Repeat("\n", 1<<20))
	}()
	log := &record.Log{Began: time.Now(), Unread: new(atomic.Int64)}
	record.New("alice", here, log).Receive()
	if lines := log.Unread.Load(); lines == 1<<20 {
		t.Errorf("all %d lines wait", lines)
	}
}

// The limit of unread bytes does not count taken lines, so they must not stay in memory.
func TestTakenLinesAreFreed(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for _, length := range []int{4 << 20, 1 << 10} {
		before, lines := heap(), (8<<20)/length
		here, there := net.Pipe()
		go func() {
			defer there.Close()
			io.WriteString(there, strings.Repeat(strings.Repeat("x", length)+"\n", lines)+strings.Repeat("y", 2000))
		}()
		conn := record.New("alice", here, &record.Log{Began: time.Now(), Unread: new(atomic.Int64)})
		conn.Receive()
		for range lines {
			if line, err := conn.Next(t.Context()); len(line) != length {
				t.Fatalf("%d bytes, %v", len(line), err)
			}
		}
		if held := heap() - before; held > 2<<20 {
			t.Errorf("after lines of %d bytes, the connection holds %d", length, held)
		}
		conn.Close()
	}
}

// Only the first LF behind an unended line belongs to it.
func TestUnended(t *testing.T) {
	here, there := net.Pipe()
	defer here.Close()
	go func() {
		defer there.Close()
		io.WriteString(there, "okone\n\nok\r\nok\n\nok")
	}()
	conn := record.New("alice", here, &record.Log{Began: time.Now(), Unread: new(atomic.Int64)})
	conn.Unended = []*regexp.Regexp{regexp.MustCompile("^ok")}
	conn.Receive()
	for _, want := range []string{"ok", "one", "", "ok", "ok", "", "ok"} {
		peeked, _ := conn.Peek()
		if line, err := conn.Next(t.Context()); line != want || peeked != want || err != nil {
			t.Fatalf("%q, then %q and %v, want %q", peeked, line, err, want)
		}
	}
}
