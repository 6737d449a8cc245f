package menu

import (
	"runtime"
	"strings"
	"testing"

	"parley/client"
	"parley/proto"
)

// A server may send a long line byte by byte. The trace must not copy the line each time.
func TestTraceIsLinear(t *testing.T) {
	const length = 10_000
	var out strings.Builder
	trace, segment := (&screen{out: &out}).tracer(), client.Segment{From: proto.Server, Bytes: []byte("x")}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range length {
		trace(segment)
	}
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / length; each > 1000 {
		t.Errorf("%d bytes allocated for each byte", each)
	}
	trace(client.Segment{From: proto.Server, Bytes: []byte("\ny")})
	trace(client.Segment{From: proto.Server, Err: client.ErrClosed})
	if want := "    < " + strings.Repeat("x", length) + "⏎\n    < y\n"; out.String() != want {
		t.Errorf("got %d bytes, want %d", out.Len(), len(want))
	}
}
