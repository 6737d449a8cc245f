package session

import (
	"parley/internal/hub"
	"parley/proto"
)

// inbox stores the newest messages to a connection in sync mode (P-53, P-54).
type inbox struct {
	maxLines int
	maxBytes int
	level    int // if not 0, the memory beyond which it drops lines instead of growing; see [Memory]

	lines fifo[hub.Line]
	bytes int
	held  int // bytes of memory that lines refer to, as if no other inbox shared it
	shed  int // lines dropped because of level, until the session counts them
}

// size returns the memory that the inbox holds, in bytes.
func (b *inbox) size() int { return b.held + b.lines.size() }

// fewLines is how many messages an inbox has room for even if it may not grow.
const fewLines = 10

// add stores lines and returns how many others it has dropped for them. Unless mayGrow is set, it
// drops as many as it must to stay within its slice.
func (b *inbox) add(lines []hub.Line, mayGrow bool) (dropped int) {
	most := b.maxLines
	if !mayGrow {
		most = min(most, max(b.lines.room(), fewLines))
	}
	// Lines that would be dropped at once need not be added.
	if dropped = len(lines) - most; dropped > 0 {
		lines = lines[dropped:]
	}
	dropped = max(dropped, 0)
	for _, line := range lines {
		for ; b.lines.len() >= most; dropped++ {
			b.drop()
		}
		b.shed += b.makeRoom(cap(line.Bytes))
		b.lines.push(line)
		b.held += cap(line.Bytes)
		b.bytes += len(line.Bytes)
		for ; b.bytes > b.maxBytes; dropped++ {
			b.drop()
		}
	}
	return dropped
}

// makeRoom drops the oldest lines, so that one more of this size does not take the inbox above its
// level. It returns their number.
func (b *inbox) makeRoom(size int) (dropped int) {
	if b.level == 0 {
		return 0
	}
	if b.lines.full() && b.size()+b.lines.size() > b.level { // a full slice may double
		for room := max(b.lines.len()/8, 1); b.lines.head < room && b.lines.len() > fewLines; dropped++ {
			b.drop()
		}
		b.lines.compact()
	}
	for ; b.size()+size > b.level && b.lines.len() > fewLines; dropped++ {
		b.drop()
	}
	return dropped
}

// drop removes the oldest line.
func (b *inbox) drop() {
	line := b.lines.oldest().Bytes
	b.bytes -= len(line)
	b.held -= cap(line)
	b.lines.pop()
}

// trim drops the oldest lines until the inbox holds at most size bytes of memory. It
// returns how many it has dropped.
func (b *inbox) trim(size int) (dropped int) {
	if b.size() <= size {
		return 0
	}
	for b.lines.len() > 0 && b.held+b.lines.leastSize() > size {
		b.drop()
		dropped++
	}
	b.lines.fit()
	return dropped
}

// onWire returns a line of the inbox as it is sent.
func onWire(l hub.Line, stamped bool) []byte {
	if !stamped {
		return l.Bytes
	}
	return append(proto.AppendStamp(nil, l.Stamp), l.Bytes...)
}
