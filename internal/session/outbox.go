package session

import (
	"bytes"

	"parley/internal/hub"
	"parley/proto"
)

// outbox queues the output for one peer: answers and messages. It holds references, so
// a message to many recipients is in memory once.
type outbox struct {
	queue   fifo[entry]
	sent    int // bytes of the oldest entry that are sent
	waiting int // unsent bytes in queue
	foreign int // unsent bytes of messages, except those behind a place
	behind  int // bytes of the messages that came behind a place
	places  int // places of answers that are not known yet
	held    int // bytes of memory held for this peer alone (P-74)
	dropped bool
	busy    bool // see isBusy
	heard   bool // a public message has come since hearNoMore
}

// entry is one piece of the stream: whole lines that must not change.
type entry struct {
	bytes  []byte
	place  *promise // if not nil, bytes has at most the answer's beginning, and nothing behind it is sent
	own    int32    // bytes of memory released with it
	kind   entryKind
	public bool // its array may be much larger, and has messages for all outboxes; until hearNoMore
	shared bool // its array counts through [Memory.share], once for all outboxes
}

// entryKind tells where the lines of an entry come from.
type entryKind uint8

const (
	answer  entryKind = iota // to this peer
	foreign                  // a message
	behind                   // a message behind a place, which even a fast peer cannot read yet
	lent                     // an answer whose memory returns to the limits
)

// promise is an answer that is not known yet but has its place in the stream.
type promise struct {
	// These describe a block that waits for the disk. The block itself may hold copies of
	// its lines, which count nowhere (P-74).
	first proto.Stamp
	lines int // 0 for the answer to a query
	n     int // its number of recipients
}

// size estimates the size of the answer. It bounds what is read from a sender that
// continues while the disk is slow (P-71a).
func (p *promise) size() int {
	return p.lines * (len("msgok 1000 9007199254740991 \n") + proto.TimeLen)
}

// appendAnswer appends the stamped answers to the lines of the block.
func (p *promise) appendAnswer(dst []byte, stored bool) []byte {
	stamp := p.first
	if !stored {
		stamp.ID = 0
	}
	for range p.lines {
		if dst = proto.AppendMsgOKStamped(dst, p.n, stamp); stamp.ID > 0 {
			stamp.ID++
		}
	}
	return dst
}

// owned returns an entry whose memory belongs to this outbox alone.
func owned(lines []byte) entry { return entry{bytes: lines, own: int32(cap(lines))} }

// push appends an answer, or its place.
func (o *outbox) push(e entry, l *Limits) {
	if o.dropped {
		return
	}
	o.add(e)
	if e.place != nil {
		o.places++
		o.waiting += e.place.size()
	}
	if e.shared {
		l.Memory.share(e.bytes, cap(e.bytes))
	}
}

// deliver appends messages that hold own bytes of memory for this peer alone: 0 if they are public.
// It is the inner loop of the fan-out, and makes an entry only if it must (see BenchmarkRound).
func (o *outbox) deliver(lines []byte, own int, m *Memory) {
	if o.dropped {
		return
	}
	kind, public := foreign, own == 0
	if o.places > 0 {
		kind = behind
		o.behind += len(lines)
	} else {
		o.foreign += len(lines)
	}
	if o.queue.len() == 0 || !o.queue.newest().lengthen(lines, kind) {
		o.heard = o.heard || public
		shared := public && kind == behind
		if o.add(entry{bytes: lines, own: int32(own), kind: kind, public: public, shared: shared}); shared {
			m.share(lines, hub.Holds(lines))
		}
		return
	}
	o.waiting += len(lines)
}

func (o *outbox) add(e entry) {
	before := o.queue.size()
	o.queue.push(e)
	o.held += o.queue.size() - before + int(e.own)
	o.waiting += len(e.bytes)
}

// lengthen appends lines of the same kind if they follow the entry in memory. A round
// with many senders then becomes one entry.
func (e *entry) lengthen(lines []byte, kind entryKind) bool {
	n := len(e.bytes)
	if e.kind != kind || cap(e.bytes)-n < len(lines) || &e.bytes[:n+1][n] != &lines[0] {
		return false
	}
	e.bytes = e.bytes[:n+len(lines)]
	return true
}

// hearNoMore is for a peer that does not get the next messages. Other outboxes drop what this
// one holds, so its messages count from now on (see [Memory]). A short one may hold a large array
// that nobody else uses, so it is copied. For all others the whole array counts,
// once for all outboxes. The array of a message behind a place does so already.
func (o *outbox) hearNoMore(m *Memory) {
	if !o.heard {
		return // a client can repeat sync thousands of times in one read
	}
	o.heard = false
	for i := range o.queue.all() {
		e := &o.queue.all()[i]
		switch {
		case !e.public:
			continue
		case m.mayCopy(e.bytes):
			if e.shared {
				m.unshare(e.bytes)
			}
			*e = entry{bytes: bytes.Clone(e.bytes), own: int32(len(e.bytes)), kind: e.kind}
			o.held += len(e.bytes)
		case !e.shared:
			e.shared = true
			m.share(e.bytes, hub.Holds(e.bytes))
		}
		e.public = false
	}
}

// part returns this outbox's share of the memory that it shares with others.
func (o *outbox) part(m *Memory) (size int) {
	for _, e := range o.queue.all() {
		if e.shared {
			s := m.shared[arrayOf(e.bytes)]
			size += s.size / s.entries
		}
	}
	return size
}

// fill puts an answer into its place.
func (o *outbox) fill(p *promise, lines []byte) {
	for i := range o.queue.all() {
		if e := &o.queue.all()[i]; e.place == p {
			o.waiting += len(lines) - len(e.bytes) - p.size()
			*e = owned(lines)
			o.places--
			o.held += cap(lines)
			return
		}
	}
}

// foretell releases the first word of the oldest entry, if that waits for the disk. The word is
// the same whatever the disk does.
func (o *outbox) foretell() {
	if e := o.queue.oldest(); e.place != nil && e.place.lines > 0 && e.bytes == nil {
		e.bytes = []byte("msgok")
		o.waiting += len(e.bytes)
	}
}

// withdraw removes the place for the answer to a query, if there is one.
func (o *outbox) withdraw(l *Limits) {
	for _, e := range o.queue.all() {
		if e.place != nil && e.place.lines == 0 {
			o.fill(e.place, nil)
			o.took(0, l)
			return
		}
	}
}

// gather appends the entries that can be sent now, up to iov's capacity.
func (o *outbox) gather(iov [][]byte) [][]byte {
	sent := o.sent
	for _, e := range o.queue.all() {
		if len(iov) == cap(iov) {
			break
		}
		if rest := e.bytes[sent:]; len(rest) > 0 {
			iov = append(iov, rest)
		}
		if e.place != nil {
			break
		}
		sent = 0
	}
	return iov
}

// took removes n sent bytes from the queue.
func (o *outbox) took(n int, l *Limits) {
	o.waiting -= n
	o.sent += n
	for o.queue.len() > 0 {
		e := o.queue.oldest()
		if e.place != nil || o.sent < len(e.bytes) {
			break
		}
		o.sent -= len(e.bytes)
		switch e.kind {
		case foreign:
			o.foreign -= len(e.bytes)
		case behind:
			o.behind -= len(e.bytes)
		case answer, lent:
		}
		o.held -= int(e.own)
		e.release(l)
		before := o.queue.size()
		o.queue.pop()
		o.held += o.queue.size() - before
	}
	o.busy = o.busy && o.unread()+o.behind > backlog/2
}

// release returns the memory of an entry.
func (e *entry) release(l *Limits) {
	if e.kind == lent {
		l.giveBack(e.bytes)
	} else if e.shared {
		l.Memory.unshare(e.bytes)
	}
}

// unread returns the bytes of messages that could be sent but are not (P-71b).
func (o *outbox) unread() int {
	if o.sent > 0 && o.queue.oldest().kind == foreign {
		return o.foreign - o.sent
	}
	return o.foreign
}

// burst is how many bytes of messages can wait even for a fast peer, between two writes of the driver.
const burst = 256 << 10

// isBusy reports whether private messages are refused (P-71e). That lasts until the peer's commands
// have had time to run, or a flood would silence it (P-71a).
func (o *outbox) isBusy(l *Limits) bool {
	o.busy = o.busy || o.unread()+o.behind > max(l.OutboxLimit/4, burst)
	return o.busy
}

func (o *outbox) empty() bool { return o.queue.len() == 0 }

// ready reports whether something can be sent: the outbox waits for the peer, not for
// an answer.
func (o *outbox) ready() bool {
	return !o.empty() && (o.queue.oldest().place == nil || o.sent < len(o.queue.oldest().bytes)) // see foretell
}

// drop discards the queue and everything that is added later.
func (o *outbox) drop(l *Limits) {
	for i := range o.queue.all() {
		if e := &o.queue.all()[i]; e.shared {
			e.release(l)
		}
	}
	*o = outbox{dropped: true}
}
