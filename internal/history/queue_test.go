package history_test

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"parley/internal/history"
	"parley/proto"
)

// The queue for a stuck disk is limited. When the disk works again, messages are stored
// again. While a flood lasts, the log does not tell of each group that is stored.
//
// Rules: X-4
func TestQueueIsBounded(t *testing.T) {
	file := newFile(t)
	var m *model
	disks := make(chan history.Disk, 100)
	m = open(t, history.Options{File: file, MemoryBytes: 160_000, Committed: func(int64, bool, time.Duration) { disks <- m.h.Disk() }})
	unlock := lockFile(t, file)
	line := []byte("msg bob " + strings.Repeat("x", 10_000) + "\n")
	queued := 0
	for ; queued < 100; queued++ {
		if _, _, waits := m.h.Append(line, 1); !waits {
			break
		}
	}
	if d := m.h.Disk(); queued != 15 || d.Refused != 1 || d.Err == nil {
		t.Errorf("%d messages of 10 kB are queued: %+v", queued, d)
	}
	unlock()
	for waiting := true; waiting; {
		d := <-disks
		if waiting = d.Waiting > 0; waiting != (d.Err != nil) {
			t.Fatalf("%+v", d)
		}
	}
	if _, saved := m.h.Store(line, 1); !saved.Stored() || m.h.Disk().Err != nil {
		t.Errorf("%+v", m.h.Disk())
	}
}

// Short messages fill the queue too: a sender with stamps waits for all before its own.
//
// Rules: X-4
func TestQueueOfShortMessagesIsBounded(t *testing.T) {
	const most, block = 20_000, 100
	file := newFile(t)
	m := open(t, history.Options{File: file})
	defer lockFile(t, file)()
	wire := bytes.Repeat([]byte("msg bob x\n"), block)
	for range most/block + 1 {
		m.h.Append(wire, block)
	}
	if d := m.h.Disk(); d.Waiting != most || d.Refused != block || d.Err == nil {
		t.Errorf("%+v", d)
	}
	m.h.Hurry(true) // storing them all takes long
	m.h.Close(t.Context())
}

// Messages that the full queue refuses do not pile up in memory behind those that wait.
//
// Rules: P-74, X-7
func TestFloodWithAStuckDisk(t *testing.T) {
	file := newFile(t)
	m := open(t, history.Options{File: file, MemoryBytes: 10_000})
	defer lockFile(t, file)()
	for range 100 {
		m.say(strings.Repeat("x", 1000-len("msg alice \n")))
	}
	if head, _ := m.page(proto.Page{Range: proto.Since, ID: m.all[0].id - 1, N: 100}); head != "history 10 gap" {
		t.Errorf("memory for 10 messages: %s", head)
	}
}

// A search goes through a long queue in parts, from the newest on.
//
// Rules: X-10
func TestSearchOfALongQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		m := open(t, history.Options{File: file}.WithRetry(100*time.Millisecond))
		defer lockFile(t, file)()
		want := ""
		for i := range 12 {
			m.say(fmt.Sprint("word ", i, strings.Repeat(".", 16_000)))
			want = m.all[i].line + want
		}
		if got, err := m.h.Search(t.Context(), []byte("word"), m.h.Newest(), func() {}); string(got) != "search 12\n"+want {
			t.Errorf("%.80q, %v", got, err)
		}
	})
}

// A query that got no turn arrives cancelled. Nothing else limits how many of those run at a time.
func TestCancelledQueryDoesNotBegin(t *testing.T) {
	m := open(t, history.Options{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if block, err := m.h.Page(ctx, proto.MaxBlock, proto.Page{N: 1}, m.h.Newest()); err == nil {
		t.Errorf("it has the answer %q", block)
	}
}

// Messages may share an array. If a stuck disk has no room for long ones, the short ones between
// them must not hold that array.
//
// Rules: P-74
func TestRefusedMessagesAreNotHeld(t *testing.T) {
	const short = "msg bob x\n"
	file := newFile(t)
	m := open(t, history.Options{File: file, MemoryBytes: 10_000})
	defer lockFile(t, file)()
	m.say("first")
	array := []byte("msg bob " + strings.Repeat("x", 20_000) + "\n" + short)
	held := weak.Make(&array[0])
	m.h.Append(array[:len(array)-len(short)], 1)
	if _, _, waits := m.h.Append(array[len(array)-len(short):], 1); !waits {
		t.Error("the short message is refused")
	}
	if runtime.GC(); held.Value() != nil {
		t.Error("the long message is still in memory")
	}
}

// Each message waits 30 s for a locked file, however many wait before it. A sender with stamps
// gets nothing else meanwhile.
//
// Rules: X-4
func TestMessagesWaitForALockedFileTogether(t *testing.T) {
	file := newFile(t)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file}.WithRetry(100*time.Millisecond))
		unlock := lockFile(t, file)
		var receipts []*history.Receipt
		for _, pause := range []time.Duration{time.Second, 9 * time.Second, 22 * time.Second} {
			_, r := m.h.Store([]byte("msg bob hi\n"), 1)
			receipts = append(receipts, r)
			time.Sleep(pause) //nolint:forbidigo // in a synctest bubble
		}
		if d := m.h.Disk(); d.Refused != 2 || d.Waiting != 1 {
			t.Errorf("after 32, 31 and 22 s: %+v", d)
		}
		if unlock(); !receipts[2].Stored() {
			t.Error("the last one is not stored")
		}
	})
}

// A sender gets its answer before a client gives up on the server, and so loses the messages
// behind that answer. The message is still stored.
//
// Rules: X-4
func TestSendersStopWaitingForALockedFile(t *testing.T) {
	file := newFile(t)
	synctest.Test(t, func(t *testing.T) {
		var overdue atomic.Int64
		m := open(t, history.Options{File: file, Overdue: overdue.Store}.WithRetry(100*time.Millisecond))
		unlock := lockFile(t, file)
		first, _, _ := m.h.Append([]byte("msg bob one\n"), 1)
		time.Sleep(4 * time.Second) //nolint:forbidigo // in a synctest bubble
		m.h.Append([]byte("msg bob two\n"), 1)
		time.Sleep(5 * time.Second) //nolint:forbidigo // in a synctest bubble
		if got := overdue.Load(); got != first.ID {
			t.Errorf("overdue up to %d, want %d", got, first.ID)
		}
		if m.h.Disk().Err == nil { // a disk that hangs shows in no other way
			t.Error("the wait is not reported")
		}
		unlock()
		if !m.say("three").Stored() || m.h.Disk().Err != nil {
			t.Errorf("afterwards: %v", m.h.Disk().Err)
		}
		if m.h.Close(t.Context()); m.h.Disk().Stored != 3 {
			t.Errorf("%+v", m.h.Disk())
		}
	})
}
