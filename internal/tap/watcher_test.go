package tap

import (
	"testing"

	"parley/proto"
)

// Neither tiny segments nor losses in both directions grow the queue without limit.
func TestQueueIsBounded(t *testing.T) {
	for _, segment := range [][]byte{{'x'}, make([]byte, 1000)} {
		w := new(watcher) // which reports nothing
		for range 50_000 {
			w.send(proto.Client, segment)
			w.send(proto.Server, segment)
		}
		if len(w.queue) > 60_000 {
			t.Errorf("%d segments of %d bytes wait", len(w.queue), len(segment))
		}
	}
}
