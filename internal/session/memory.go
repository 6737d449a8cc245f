package session

import (
	"maps"
	"weak"

	"parley/internal/hub"
	"parley/proto"
)

// Memory limits the bytes that all sessions of a server hold for their peers (P-74).
// Unsent answers and private messages, the queues themselves, unhandled input, requests that
// wait for a reply and inboxes count, by their capacity. The owner of the sessions owns the
// Memory. A nil Memory has no limit.
//
// Public messages in outboxes are shared and do not count here. Each outbox holds only
// the newest messages, up to its limit, so all outboxes together hold at most three
// times that limit; see [SharedBlocks]. Messages behind a place have no such limit, so
// they count, but only once. They also count in an outbox that gets no newer messages; see
// [outbox.hearNoMore].
type Memory struct {
	// Fixed after construction.
	limit int
	full  func()

	held    int
	inboxes int                // the part of held that is in inboxes
	asked   bool               // full was called, and Relieve will follow
	shared  map[*byte]*sharing // by [arrayOf]
	grown   bool               // shared has had manyShared records

	// copied has the bytes that all outboxes have copied from an array. A key must not keep
	// the array alive, because the copies are there to release it.
	copied map[weak.Pointer[byte]]int
	alive  int // its length after the last removal of freed arrays
}

// sharing is an array that counts once, however many entries of outboxes hold it.
type sharing struct{ size, entries int }

// sharingSize is the memory for a sharing and its place in the map, which may be half empty.
const sharingSize = 64

// manyShared is the number of records from which an empty map is worth replacing. A map never shrinks.
const manyShared = 1 << 10

// arrayOf identifies the array of a slice by its last byte.
func arrayOf(b []byte) *byte { return &b[:cap(b)][cap(b)-1] }

// NewMemory returns a Memory with a limit in bytes. Above the limit it calls full once,
// which must arrange a call of [Memory.Relieve] soon.
func NewMemory(limit int, full func()) *Memory {
	return &Memory{limit: limit, full: full, shared: make(map[*byte]*sharing), copied: make(map[weak.Pointer[byte]]int)}
}

// SharedBlocks returns the maximum number of bytes of public messages that all outboxes
// of a server hold together. Each outbox is limited to limit bytes.
//
// An outbox drops its peer when more than limit bytes of messages from others wait. So
// the oldest message in it is followed by at most limit bytes from others, and by any
// number from its own peer. Only one peer can have sent most of the last 2*limit bytes,
// so only its outbox reaches further back. That gives 3*limit bytes, held once as they
// are and once with stamps.
func SharedBlocks(limit int) int { return 6 * limit }

// Held returns the number of bytes that count against the limit now.
func (m *Memory) Held() int { return m.held }

// Limit returns the limit in bytes.
func (m *Memory) Limit() int { return m.limit }

// overrun reports whether twice the limit is held. [Memory.Relieve] comes only after a round of the
// driver, which can bring a thousand messages to every inbox.
func (m *Memory) overrun() bool { return m != nil && m.held/2 > m.limit }

// add counts n more bytes.
func (m *Memory) add(n int) {
	if m == nil {
		return
	}
	if m.held += n; m.held > m.limit && !m.asked {
		m.asked = true
		m.full()
	}
}

// share counts the size of the array of lines, unless another entry holds it already.
func (m *Memory) share(lines []byte, size int) {
	if m == nil {
		return
	}
	s := m.shared[arrayOf(lines)]
	if s == nil {
		s = &sharing{size: size + sharingSize}
		m.shared[arrayOf(lines)] = s
		m.grown = m.grown || len(m.shared) >= manyShared
		m.add(s.size)
	}
	s.entries++
}

// unshare releases an array for one entry.
func (m *Memory) unshare(lines []byte) {
	if m == nil {
		return
	}
	s := m.shared[arrayOf(lines)]
	if s.entries--; s.entries == 0 {
		delete(m.shared, arrayOf(lines))
		m.add(-s.size)
	}
	if m.grown && len(m.shared) == 0 {
		m.shared, m.grown = make(map[*byte]*sharing), false
	}
}

// Limits for copies of public lines. A crowd may hold the same messages, and then sharing is cheaper.
const (
	longestCopy = 1 << 10
	mostCopied  = hub.SpoolSize / 2 // from one array, by all outboxes together
)

// mayCopy counts a copy of public lines, or reports false if it would exceed a limit.
func (m *Memory) mayCopy(lines []byte) bool {
	if m == nil || len(lines) > longestCopy {
		return len(lines) <= longestCopy
	}
	array := weak.Make(arrayOf(lines))
	if m.copied[array]+len(lines) > mostCopied {
		return false
	}
	if m.copied[array] += len(lines); len(m.copied) > manyArrays+2*m.alive {
		maps.DeleteFunc(m.copied, func(array weak.Pointer[byte], _ int) bool { return array.Value() == nil })
		m.alive = len(m.copied)
	}
	return true
}

// manyArrays is the number of counts from which those of freed arrays are worth removing.
const manyArrays = 1 << 10

// leastAnswer is the size to which an answer of the history may always grow. The kernel takes that
// much at once.
const leastAnswer = 16 << 10

// forAnswer returns how many bytes the next answer of the history may have. Each gets half of what is
// free in a quarter of the limit; inboxes do not count. With more, [Memory.Relieve] would disconnect
// readers when inboxes and writes grow. Inboxes that fill the other three quarters still lose messages.
func (m *Memory) forAnswer() int {
	if m == nil {
		return proto.MaxBlock
	}
	free := m.limit/4 - (m.held - m.inboxes)
	return min(max(free/2, leastAnswer), proto.MaxBlock)
}

// account reports the memory held for this peer to Memory.
func (l *Life) account() {
	inbox, waiting := l.alone()
	held := inbox + waiting + l.sending()
	if m := l.limits.Memory; m != nil && (held != l.reported || inbox != l.reportedInbox) {
		m.inboxes += inbox - l.reportedInbox
		m.add(held - l.reported)
		l.reported, l.reportedInbox = held, inbox
	}
}

// alone returns the memory that is held for this peer and no other.
func (l *Life) alone() (inbox, waiting int) {
	if l.state == Gone {
		return 0, 0
	}
	waiting = l.out.held + l.lines.Held()
	if l.linesWait() {
		waiting += l.limits.Transport
	}
	if l.state == Asking {
		waiting += l.question
	}
	return l.aside, waiting
}

// fewBytes is more than a client's first commands, which take one turn. A crowd that arrives must not
// be disconnected for them.
const fewBytes = 1 << 10

// linesWait reports whether input and output may pile up in the connection. Behind a request, the
// session still reads up to maxAhead.
func (l *Life) linesWait() bool {
	rest := len(l.lines.Rest())
	return l.state == Full || l.state == Open && rest > fewBytes || l.state == Asking && rest >= maxAhead
}

// maxSending is the most memory for copies of the output in one write. All connections that make
// such copies fit into the limit with it.
const maxSending = 32 << 10

// sending returns the memory for the connection's two copies of the output that it sends.
func (l *Life) sending() int {
	if l.wrote.IsZero() || l.linesWait() { // then all of Transport counts
		return 0
	}
	return min(2*l.out.waiting, l.limits.Transport, maxSending)
}

func (l *Life) holds() (inbox, waiting int) {
	inbox, waiting = l.alone()
	return inbox, waiting + l.out.part(l.limits.Memory)
}

func (*Life) trimInbox(int) (dropped int) { return 0 }
