package history_test

import (
	"context"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
	"parley/proto"
)

// logSize is how large the log of changes of a history file is.
func logSize(t *testing.T, file string) int64 {
	t.Helper()
	info, err := os.Stat(file + "-wal")
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

// awaitSmallLog waits until the log is small again: the store looks after it once a
// second.
func awaitSmallLog(t *testing.T, file string, limit int64) {
	t.Helper()
	await(t, "the log is small", func() bool { return logSize(t, file) <= limit })
}

func await(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	within := time.After(30 * time.Second)
	for look := time.Tick(10 * time.Millisecond); !isTrue(); {
		select {
		case <-look:
		case <-within:
			t.Fatalf("waited in vain until %s", what)
		}
	}
}

// fill says about so many bytes, and waits until they are on disk.
func fill(t *testing.T, h *history.Log, bytes int) {
	t.Helper()
	line := "msg bob " + strings.Repeat("x", 16_000) + "\n"
	lines := bytes/len(line) + 1
	if _, saved := h.Store([]byte(strings.Repeat(line, lines)), lines); !saved.Stored() {
		t.Fatal("not kept")
	}
}

// While another program reads, the log of changes grows. It shrinks once that program
// has gone, although nobody says anything. No sender waits until all of it is copied.
func TestLogShrinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 512 << 10
		file := newFile(t)
		m := open(t, history.Options{File: file}.WithLimits(limit, 0))
		m.say("hi").Stored()
		end := holdSnapshot(t, file)
		fill(t, m.h, 3*limit/2)
		if size := logSize(t, file); size <= limit {
			t.Fatalf("%d bytes: the reader does not hold it", size)
		}
		await(t, "commits stop copying the log", func() bool { return m.h.Pragma("wal_autocheckpoint") == "0" })
		end()
		awaitSmallLog(t, file, limit)
		await(t, "commits copy the log again", func() bool { return m.h.Pragma("wal_autocheckpoint") != "0" })
		_, saved := m.h.Store([]byte("msg bob the last\n"), 1)
		if !saved.Stored() {
			t.Error("not kept")
		}
		if block, err := m.h.Search(context.Background(), []byte("last"), m.h.Newest(), func() {}); err != nil || !strings.HasPrefix(string(block), "search 1\n") {
			t.Errorf("%q, %v", block, err)
		}
	})
}

// Senders wait while the system frees a part of the log. So neither the server nor a commit frees
// a large log at once.
func TestLargeLogShrinksInSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		m := open(t, history.Options{File: file})
		m.say("hi").Stored()
		end := holdSnapshot(t, file)
		edit(t, file, "CREATE TABLE ballast AS SELECT zeroblob(?)", 5*history.LogStep/2)
		end()
		until := time.Now().Add(time.Minute)
		for size := logSize(t, file); size > history.LogStep; {
			time.Sleep(300 * time.Millisecond) //nolint:forbidigo // in a bubble
			m.say("more").Stored()
			before := size
			if size = logSize(t, file); before-size > history.LogStep || time.Now().After(until) {
				t.Fatalf("the log had %d bytes, and now has %d", before, size)
			}
		}
	})
}

// Members that query the history without a pause do not let the log of changes grow
// without limit.
func TestLookersLetTheLogShrink(t *testing.T) {
	const limit = 512 << 10
	file := unindexed(t)
	m := open(t, history.Options{File: file, MemoryLines: 1}.WithLimits(limit, 0))
	m.say("hi").Stored()
	ctx, stop := context.WithCancel(context.Background())
	var lookers sync.WaitGroup
	for range 6 {
		lookers.Go(func() {
			for {
				done, err := m.h.Turn(ctx, proto.History)
				if err != nil {
					return
				}
				_, _ = m.h.Page(ctx, proto.MaxBlock, proto.Page{Range: proto.Since, N: proto.MaxPage}, m.h.Newest())
				done()
			}
		})
	}
	fill(t, m.h, 3*limit)
	awaitSmallLog(t, file, limit)
	stop()
	lookers.Wait()
}
