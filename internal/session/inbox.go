package session

import (
	"parley/internal/hub"
	"parley/proto"
)

// inbox stores the newest messages to a connection in sync mode (P-53, P-54).
type inbox struct {
	maxLines int
	maxBytes int

	lines chain
	bytes int
	held  int // bytes of memory that lines refer to, as if no other inbox shared it
}

// size returns the memory that the inbox holds, in bytes.
func (b *inbox) size() int { return b.held + b.lines.size() }

// InboxSize returns about how many bytes the answer to inbox would queue now.
func (s *Session) InboxSize() int {
	if s.inbox == nil {
		return 0
	}
	return s.inbox.bytes + s.inbox.lines.size()
}

// fewLines is how many messages an inbox has room for even if it may not grow.
const fewLines = 10

// add stores lines and returns how many others it has dropped for them. Unless mayGrow is set, it
// drops as many as it must to stay within its number of lines.
func (b *inbox) add(lines []hub.Line, mayGrow bool) (dropped int) {
	most := b.maxLines
	if !mayGrow {
		most = min(most, max(b.lines.len(), fewLines))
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
		b.lines.push(line)
		b.held += cap(line.Bytes)
		b.bytes += len(line.Bytes)
		for ; b.bytes > b.maxBytes; dropped++ {
			b.drop()
		}
	}
	return dropped
}

// drop removes the oldest line.
func (b *inbox) drop() {
	line := b.lines.pop().Bytes
	b.bytes -= len(line)
	b.held -= cap(line)
}

// trim drops the oldest lines until the inbox holds at most size bytes of memory. It
// returns how many it has dropped.
func (b *inbox) trim(size int) (dropped int) {
	for b.lines.dropSpare(); b.size() > size; dropped++ {
		b.drop()
		b.lines.dropSpare()
	}
	return dropped
}

// leastShared is the size from which a line counts once for all answers (P-74). That takes a record,
// which is not worth it for a shorter line.
const leastShared = 2 * sharingSize

// inAnswer returns a line of the inbox as it is sent.
func inAnswer(l hub.Line, stamped bool) entry {
	switch {
	case stamped:
		return owned(append(proto.AppendStamp(nil, l.Stamp), l.Bytes...))
	case len(l.Bytes) < leastShared:
		return owned(l.Bytes)
	}
	return entry{bytes: l.Bytes, shared: true}
}
