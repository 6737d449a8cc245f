package tap

import (
	"testing"

	"parley/proto"
)

// Neither tiny segments nor losses in both directions grow the queue without limit.
func TestQueueIsBounded(t *testing.T) {
	for _, segment := range [][]byte{{'x'}, make([]byte, 1000)} {
		w := &watcher{all: new(shared)} // which reports nothing
		for range 50_000 {
			w.send(proto.Client, segment)
			w.send(proto.Server, segment)
		}
		if len(w.queue) > 60_000 {
			t.Errorf("%d segments of %d bytes wait", len(w.queue), len(segment))
		}
	}
}

// Many connections do not add up without limit, and a quiet one still has room.
func TestAllQueuesAreBounded(t *testing.T) {
	all, total := new(shared), 0
	for range 40 {
		w := &watcher{all: all}
		w.send(proto.Client, make([]byte, maxBehind))
		total += w.bytes
	}
	quiet := &watcher{all: all}
	if quiet.send(proto.Client, []byte("users\n")); total > maxAllBehind+2*maxBehind || quiet.queue[0].lost > 0 {
		t.Errorf("%d bytes wait, and a quiet connection has lost %d", total, quiet.queue[0].lost)
	}
}
