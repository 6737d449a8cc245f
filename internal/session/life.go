package session

import (
	"bytes"
	"time"

	"parley/proto"
)

// State is a stage in the life of a connection. From Draining on, it only moves
// forward.
type State uint8

// The states. In Asking and Full, lines wait inside the session.
const (
	Open      State = iota // lines are handled as they arrive
	Asking                 // the next line waits for the reply to an [Ask]
	Full                   // lines wait until the peer has taken more output (P-71a)
	Draining               // no further line is handled; the output is sent
	Lingering              // EOF is sent; further input is discarded (P-15)
	Gone                   // the driver closes the connection
)

const (
	// backlog is the size of the unsent output, in bytes, at which the peer's commands
	// have to wait (P-71a).
	backlog = 64 << 10
	// maxAhead limits the input that is read while the session is Asking. Reading ahead
	// finds the end of a connection behind that input.
	maxAhead = 64 << 10
	// linger is how long input is still read and discarded after our FIN. Closing with
	// unread input would send a reset, which could discard the last line (P-15).
	linger = time.Second
	// lastWords is how long a connection is still read after writing to it has failed.
	// Its peer may have sent something before it left (P-11).
	lastWords = time.Second / 2
	// lastLines replaces lastWords once the end of the stream has arrived, because its lines must take
	// effect (P-10, P-90). They may wait for a busy loop. It is longer than a node waits for NATS.
	lastLines = 20 * time.Second
)

// Handler handles the lines of a [Life].
type Handler interface {
	// Handle handles the next line, or the error that stands for it. If it returns
	// false it has sent a request, and gets the same line again after the reply.
	Handle(now time.Time, line []byte, err error) bool
	// Pause is called when all lines of a read or a turn are handled.
	Pause(now time.Time)
	// Depart is called once, when the last line has taken effect (P-10). If it returns
	// false, [Life.Departed] follows, and the peer sees EOF only after that.
	Depart() bool
}

// Life is a connection of lines without the connection. Its input is bytes and times,
// its output is bytes, and all transitions of its state are in this file. The driver
// owns the connection and acts on State.
type Life struct {
	limits  *Limits
	handler Handler

	state    State
	reason   Reason
	eof      bool // the peer has sent EOF
	ends     bool // its EOF has arrived, perhaps behind unread input
	leaving  bool // Depart was called
	left     bool // the session is no longer a member
	broken   bool // sending has failed
	stopping bool
	expelled bool // taking output no longer restarts the write timeout
	locked   bool // the peer still owes a token, and is not a member
	idle     bool // the request that Asking waits for has no effect except its answer
	hurried  bool // the lines of a broken connection get no more than lastWords
	handled  int  // number of lines

	lines proto.Splitter

	out       outbox
	answers   []byte // gathered answers that are not in the outbox yet
	aside     int    // bytes of memory in an inbox
	question  int    // bytes of text in the request that Asking waits for
	delivered int    // bytes of all messages so far
	spoken    int    // see Spoken

	reported, reportedInbox int // bytes reported to Memory, and how many of them are in the inbox

	wrote time.Time // when the peer last took output; zero if nothing can be sent
	// When the peer last sent a byte (P-70). After a failure, in Lingering, or while
	// locked, when that began.
	since time.Time
}

// Init begins the life of a new connection.
func (l *Life) Init(now time.Time, limits *Limits, h Handler) {
	l.limits, l.handler = limits, h
	l.lines = proto.NewSplitter(limits.MaxLine)
	l.since = now
}

// State returns the state, which tells the driver what to do. Up to Asking the driver
// reads if [Life.Reads] allows it. It sends the output in all states. In Lingering it
// sends EOF and discards input, and in Gone it closes the connection.
func (l *Life) State() State { return l.state }

// Reason returns the reason why the session ended, or [Running].
func (l *Life) Reason() Reason { return l.reason }

// Dropped reports whether the output was discarded.
func (l *Life) Dropped() bool { return l.out.dropped }

// Leaving reports whether the peer's last line has taken effect (P-10).
func (l *Life) Leaving() bool { return l.leaving }

// Lines returns the number of lines from the peer.
func (l *Life) Lines() int { return l.handled }

// Reads reports whether the driver should read from the connection now.
func (l *Life) Reads() bool {
	switch l.state {
	case Open, Lingering:
		return true
	case Asking:
		return !l.eof && !l.stopping && len(l.lines.Rest()) < maxAhead
	default:
		return l.broken && !l.eof && l.state < Gone
	}
}

// WaitsToAnswer reports whether lines, or the end, wait only so that the peer gets answers.
func (l *Life) WaitsToAnswer() bool {
	return l.state == Full || l.state == Asking && l.idle || l.state == Draining && l.out.places > 0
}

// Receive handles bytes from the peer. It does not hold on to b.
func (l *Life) Receive(now time.Time, b []byte) {
	if l.feed(now, b) {
		l.Proceed(now)
	}
}

// feed passes bytes to the splitter. It reports false if the state discards them.
func (l *Life) feed(now time.Time, b []byte) bool {
	if l.state >= Draining || l.eof || l.stopping {
		return false
	}
	l.listen(now)
	l.lines.Feed(b)
	return true
}

// listen restarts the idle timeout (P-70).
func (l *Life) listen(now time.Time) {
	if !l.broken && !l.locked {
		l.since = now
	}
}

// gone enters the last state.
func (l *Life) gone() {
	l.state = Gone
	l.account()
}

// Head returns the first bytes of the stream, see [proto.Splitter.Head].
func (l *Life) Head() []byte { return l.lines.Head() }

// EOF handles the end of the peer's stream. Complete lines before it still take effect;
// an unfinished line does not (P-7, P-10).
func (l *Life) EOF(now time.Time) {
	l.eof = true
	switch l.state {
	case Lingering:
		l.gone()
	case Open:
		l.Proceed(now)
	default: // lines wait, or the session has ended
	}
}

// Probe reports that EOF has arrived, perhaps behind unread input. Only a write can tell a close from a
// half-close (P-10, P-11). So Probe finds something to send even if all output waits for the disk.
func (l *Life) Probe() {
	l.ends = true
	if ((l.state == Full || l.state == Asking) && !l.leaving || l.state == Draining) && !l.out.empty() {
		l.out.foretell()
	}
}

// Lost reports that the connection is broken. It discards all input and output.
func (l *Life) Lost(time.Time) { l.Kill(Lost) }

// Silent reports an idle timeout that the driver has measured.
func (l *Life) Silent(now time.Time) {
	if l.state >= Draining {
		l.Lost(now)
		return
	}
	l.Drain(now, Idle)
}

// Broken reports that sending has failed. Input from before the failure is still read
// for a moment, but commands that have no effect except their answer do not run.
func (l *Life) Broken(now time.Time) {
	if l.state >= Draining {
		l.Lost(now)
		return
	}
	if !l.broken {
		l.broken, l.since = true, now
	}
	l.drop()
	l.resume(now)
	l.account()
}

// drop discards the output, and everything that is added later.
func (l *Life) drop() {
	l.out.drop(l.limits)
	l.wrote = time.Time{}
}

// Stop ends the session in order. Lines that wait have no effect, because a message would miss the
// members that have left (P-73). Only a request that has an effect still gets its answer.
func (l *Life) Stop(now time.Time, r Reason) {
	if l.state >= Draining || l.stopping {
		return
	}
	l.stopping = true
	l.end(r)
	if l.lines.Drop(); l.state != Asking || l.idle {
		l.Drain(now, r)
	}
	l.account()
}

// Expel sends a last line behind the output, and ends the session in order. Lines that wait
// have no effect (P-75). The peer has one more write timeout for all its output, even if the session
// was ending already.
func (l *Life) Expel(now time.Time, r Reason, line string) {
	l.Acknowledged(now) // for the last time
	l.expelled = true
	if l.state < Draining {
		l.Reply(line)
		l.Drain(now, r)
	}
}

// Kill ends the session at once.
func (l *Life) Kill(r Reason) {
	l.end(r)
	l.drop()
	l.gone()
	l.leave()
}

// Acknowledged reports that the peer has taken bytes, perhaps too few to make room for a write. The
// write timeout begins again (P-71c), unless the peer is expelled.
func (l *Life) Acknowledged(now time.Time) {
	if !l.expelled && !l.wrote.IsZero() {
		l.wrote = now
	}
}

// Wrote reports that the first n bytes of [Life.Output] are sent.
func (l *Life) Wrote(now time.Time, n int) {
	l.out.took(n, l.limits)
	switch {
	case !l.out.ready():
		l.wrote = time.Time{}
	case n > 0 && !l.expelled || l.wrote.IsZero():
		l.wrote = now
	}
	l.resume(now)
	l.account()
}

// resume continues after Asking or Full. [Life.TakeTurn] handles the lines that had to
// wait.
func (l *Life) resume(now time.Time) {
	switch {
	case l.state == Full && l.out.waiting <= backlog:
		l.state = Open
		l.listen(now) // the timeout did not run while the peer was slow
	case l.state == Draining:
		l.drained(now)
	}
}

// Output appends unsent pieces to iov, up to its capacity. They stay valid until
// [Life.Wrote].
func (l *Life) Output(iov [][]byte) [][]byte { return l.out.gather(iov) }

// Queued returns the number of unsent bytes.
func (l *Life) Queued() int { return l.out.waiting }

// Delivered returns the size of all messages that were queued so far, in bytes.
func (l *Life) Delivered() int { return l.delivered }

// Spoken returns the bytes of all public messages from the peer so far, with their stamps.
func (l *Life) Spoken() int { return l.spoken }

// HasLine reports whether a complete line waits for its turn, a reply or room in the outbox.
func (l *Life) HasLine() bool { return l.lines.HasLine() }

// Waiting returns lines that had to wait in Asking or Full and can be handled now. The
// driver calls [Life.TakeTurn] before it reads again. If many peers have such lines, the
// driver writes to others in between (P-71).
func (l *Life) Waiting() []byte {
	if l.state != Open {
		return nil
	}
	return l.lines.Rest()
}

// Proceed handles received lines until one has to wait.
func (l *Life) Proceed(now time.Time) { l.proceed(now, 0) }

// TakeTurn is [Life.Proceed] for the lines that begin within the next share bytes. Otherwise a peer
// could save up lines, and get a longer turn than those whose lines are in the network (P-71).
func (l *Life) TakeTurn(now time.Time, share int) {
	l.listen(now) // the driver does not read meanwhile
	l.proceed(now, max(len(l.lines.Rest())-share, 0))
}

// proceed also stops if at most rest bytes are left. It finishes a block of messages first, because
// each block costs a round trip in a cluster.
func (l *Life) proceed(now time.Time, rest int) {
	for l.state == Open && (len(l.lines.Rest()) > rest || l.limits.messages > 0) {
		if l.out.waiting > backlog && l.lines.HasLine() {
			l.full(now)
			break
		}
		before := l.lines
		line, ok, err := l.lines.Next()
		if !ok {
			break
		}
		if !l.handler.Handle(now, line, err) {
			l.lines = before // the same line comes again after the reply
			break
		}
		l.handled++
		if len(l.answers) > maxAnswers {
			l.flush()
		}
	}
	if l.state == Open {
		l.handler.Pause(now)
	}
	l.flush()
	switch {
	case l.state == Open && len(l.lines.Rest()) == 0 && (l.eof || l.stopping):
		l.Drain(now, Left)
	case l.state < Draining:
		l.lines.Keep() // the memory belongs to the driver
	}
	l.account()
}

// full makes lines wait until the peer has taken more output (P-71a).
func (l *Life) full(now time.Time) {
	if l.handler.Pause(now); l.state == Open {
		l.state = Full
	}
}

// asking makes lines wait for the reply to a request.
func (l *Life) asking(a *Ask) { l.state, l.question, l.idle = Asking, a.size(), a.idle() }

// Reply adds an answer. An empty one takes no memory.
func (l *Life) Reply(line string) {
	if line != "" {
		*l.Answers() = append(*l.Answers(), line...)
	}
}

// Answers returns the buffer in which answers are gathered until the received lines are
// handled.
func (l *Life) Answers() *[]byte {
	if l.answers == nil {
		l.answers = l.limits.borrow()
	}
	return &l.answers
}

// flush moves the gathered answers to the outbox. It copies them into memory of just their size
// if they may stay there for long, or if others have made the buffer large. That would count
// against this peer (P-74).
func (l *Life) flush() {
	switch {
	case len(l.answers) == 0:
		return
	case cap(l.answers) > 2*len(l.answers) && (!l.out.empty() || cap(l.answers) > newSpare):
		l.out.push(owned(bytes.Clone(l.answers)), l.limits)
		l.limits.giveBack(l.answers)
	default:
		l.out.push(entry{bytes: l.answers, kind: lent, own: int32(cap(l.answers))}, l.limits)
	}
	l.answers = nil
}

// end records the reason why the session ends; the first one stays.
func (l *Life) end(r Reason) {
	if l.reason == Running {
		l.reason = r
	}
}

// Drain stops handling lines. The output no longer waits for a query of the history.
func (l *Life) Drain(now time.Time, r Reason) {
	l.end(r)
	l.state = Draining
	l.lines.Drop()
	l.out.withdraw(l.limits)
	l.leave()
	l.flush()
	l.drained(now)
	l.account()
}

// leave ends the membership when the last line has taken effect.
func (l *Life) leave() {
	if !l.leaving {
		l.leaving = true
		l.countMessages()
		l.left = l.locked || l.handler.Depart()
	}
}

// countMessages lets the messages of a peer that leaves count against the memory limit (P-74).
func (l *Life) countMessages() {
	if !l.stopping { // after a stop, nobody gets newer messages
		l.out.hearNoMore(l.limits.Memory)
	}
}

// Departed reports the end of what [Handler.Depart] began.
func (l *Life) Departed(now time.Time) {
	l.left = true
	l.countMessages() // the room may have delivered more
	if l.state == Draining {
		l.drained(now)
	}
	l.account()
}

// drained leaves the state Draining when the output is sent and the membership has
// ended.
func (l *Life) drained(now time.Time) {
	switch {
	case !l.out.empty() || !l.left:
	case l.eof || l.broken:
		l.gone() // all input is read, so closing sends no reset
	default:
		l.state, l.since = Lingering, now
	}
}

// Disconnect ends the session of a peer that is too slow: nothing more is sent except EOF
// (P-71). [Life.Wrote] need not be called for earlier output.
func (l *Life) Disconnect(now time.Time) { l.disconnect(now, SlowReader) }

func (l *Life) disconnect(now time.Time, r Reason) {
	if l.state >= Lingering {
		return // no output is left
	}
	l.drop()
	l.Drain(now, r)
}
