package room_test

import (
	"runtime"
	"strings"
	"testing"
	"time"
	"weak"

	"parley/internal/room"
	"parley/internal/session"
	"parley/proto"
)

// slowDisk confirms nothing until the test says so.
type slowDisk struct {
	past
	id int64
}

func (d *slowDisk) Append([]byte, int) (first proto.Stamp, kept, waits bool) {
	d.id++
	return proto.Stamp{ID: d.id}, false, true
}

// A room forgets senders whose messages are on disk.
//
// Rules: P-74
func TestSettledSendersAreForgotten(t *testing.T) {
	now := time.Unix(0, 0)
	out := room.Outside{Now: func() time.Time { return now }, Post: func(f func()) { f() }}
	opts := &session.Options{Limits: session.Limits{MaxLine: 100, OutboxLimit: 1000}}
	disk := new(slowDisk)
	r := room.NewAlone(out, disk)
	var all []weak.Pointer[room.Member]
	for range 10 {
		m := new(room.Member)
		m.Join(r, conn{}, opts, new(session.Stats))
		m.Receive(now, []byte("stamp\nmsg hi\n"))
		m.Kill(session.Left)
		all = append(all, weak.Make(m))
	}
	r.Settled(disk.id, true)
	runtime.GC()
	for i, m := range all {
		if m.Value() != nil {
			t.Errorf("member %d is still held", i)
		}
	}
	runtime.KeepAlive(r)
}

// Until then it holds them, but they count nowhere. So they must not hold their input or inbox.
//
// Rules: P-74
func TestDepartedSendersHoldLittle(t *testing.T) {
	const senders = 200
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	now, long := time.Unix(0, 0), strings.Repeat("x", 16_000)
	opts := &session.Options{Limits: session.Limits{MaxLine: proto.MaxLine}, InboxLimit: 10, InboxBytes: 1 << 20}
	r := room.NewAlone(room.Outside{Now: func() time.Time { return now }}, new(slowDisk))
	before := heap()
	for range senders {
		m := new(room.Member)
		m.Join(r, conn{}, opts, new(session.Stats))
		m.Receive(now, []byte("login amy\nsync\nstamp\nmsg hi\nprivmsg amy "+long+"\n"+long))
		m.Lost(now)
		m.Closing()
	}
	if each := (heap() - before) / senders; each > len(long)/2 {
		t.Errorf("each holds %d bytes", each)
	}
	runtime.KeepAlive(r)
}
