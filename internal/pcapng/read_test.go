package pcapng

import (
	"testing"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/reassembly"

	"parley/proto"
)

// backlog is 100 segments of 1,000 bytes that have waited for a missing one. It also receives them.
type backlog struct {
	reassembly.ScatterGather
	Conversation
	lookups, whole int
}

func (*backlog) Info() (dir reassembly.TCPFlowDirection, start, end bool, skip int) { return }
func (*backlog) Lengths() (all, saved int)                                          { return 100_000, 0 }

func (*backlog) Fetch(n int) []byte { return make([]byte, n) }

func (b *backlog) CaptureInfo(offset int) gopacket.CaptureInfo {
	b.lookups++
	return gopacket.CaptureInfo{Timestamp: time.Unix(int64(offset/1000), 0)}
}

func (b *backlog) Send(_ time.Time, _ proto.Side, segment []byte) { b.whole += len(segment) / 1000 }

// The test counts lookups, because their time depends on the machine.
func TestSegmentsBehindAGap(t *testing.T) {
	b := new(backlog)
	(&stream{to: b}).ReassembledSG(b, moment{})
	if b.whole != 100 || b.lookups > 2000 {
		t.Errorf("%d segments with %d lookups", b.whole, b.lookups)
	}
}
