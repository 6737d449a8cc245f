package loop

import (
	"bytes"
	"errors"
	"io"
	"os"
	"time"

	"parley/internal/session"
)

// errWait means that a link can neither give nor take bytes now.
var errWait = errors.New("not now")

// link carries the bytes of a connection. Its methods never wait.
type link interface {
	// read returns bytes that are valid until the next call; more reports whether
	// another read may find more. The error is [errWait], [io.EOF],
	// [os.ErrDeadlineExceeded] after an idle timeout, or a network error.
	read(buf []byte) (b []byte, more bool, err error)
	// drained reports whether read has no bytes to return now.
	drained() bool
	// write sends the beginning of iov; all reports whether it could take more.
	write(iov [][]byte) (n int, all bool, err error)
	// busy reports whether write must wait for room.
	busy() bool
	// retry prepares a write of output that has waited for a while. It reports whether the
	// peer has acknowledged a byte since the last call.
	retry() (taken bool)
	// endStream sends EOF behind the written bytes or, if dropped, discards those that
	// are not sent yet. close then closes the connection and calls closed in the loop.
	endStream(dropped bool)
	close(dropped bool, closed func())
}

// Observer sees the bytes of a connection when they have passed. They are valid during the
// call only. The loop calls it, so it must never wait.
type Observer interface {
	Received(at time.Time, b []byte)
	// Sent also reports whether b consists of whole lines.
	Sent(at time.Time, b []byte, whole bool)
}

// Conn is a connection that a loop owns. Only the loop's goroutine uses it.
type Conn struct {
	Observer Observer // nil if nobody observes

	loop *Loop
	peer Peer
	link link

	readable bool // a read would not wait
	writable bool // a write would not wait
	failed   bool // the network has reported an error
	finished bool // the peer's EOF has arrived, perhaps behind unread input
	deaf     bool // the peer has said that it reads no more
	queued   bool // in loop.ready
	dirty    bool // in loop.dirty
	urgent   bool // in loop.private.recipients
	ended    bool // EOF is sent
	closed   bool
	cut      bool // the observer has seen only the beginning of the last line

	unfinished int // bytes of a line whose end has not arrived

	place int // in loop.timers, or -1
	alarm time.Time
}

// Touch makes the loop look at c in this round, because its session has new output or a
// new state. Only the loop's goroutine may call it.
func (c *Conn) Touch() {
	c.loop.visits++
	if !c.dirty {
		c.dirty = true
		c.loop.dirty = append(c.loop.dirty, c)
	}
}

// Hear is Touch for a session that can now handle lines which had to wait. Only the
// loop's goroutine may call it.
func (c *Conn) Hear() {
	c.Touch()
	c.queue()
}

// InTurn queues a function that gives c a long answer. Each round runs only a few of them, oldest
// first, so other commands pass them. If c is closed by then, it may or may not run. Only the loop's
// goroutine may call InTurn.
func (c *Conn) InTurn(answer func()) {
	c.loop.long = append(c.loop.long, longAnswer{c, answer})
}

// longAnswer is an answer that waits for its turn.
type longAnswer struct {
	to   *Conn
	give func()
}

// ready records an event of the poller.
func (c *Conn) ready(read, write, failed bool) {
	c.readable = c.readable || read || failed
	c.writable = c.writable || write || failed
	c.failed = c.failed || failed
	c.noteEnd()
	c.queue()
	if write || failed || c.finished {
		c.Touch()
	}
}

// noteEnd lets c pass a long queue in this round, if only its end is left by then.
func (c *Conn) noteEnd() {
	if c.finished {
		c.loop.ending = append(c.loop.ending, c)
	}
}

// queue schedules c for reading, if there may be input.
func (c *Conn) queue() {
	if !c.queued && !c.closed && c.peer.Reads() && (c.readable || len(c.peer.Waiting()) > 0) {
		c.queued = true
		c.loop.ready = append(c.loop.ready, c)
	}
}

// readLine reads at most so many bytes, and more if no line ends in them. Otherwise thousands of
// sessions could each hold most of a line, although its end has arrived (P-74).
func (c *Conn) readLine(most int) bool {
	if !c.read(most) {
		return false
	}
	for got := most; c.unfinished >= got && got <= longLine && len(c.peer.Waiting()) == 0 && c.read(most); {
		got += most
	}
	return true
}

// read handles one read of at most so many bytes, or about as many of the lines that had to wait.
// It reports whether there was input.
func (c *Conn) read(most int) bool {
	if c.closed || !c.peer.Reads() {
		return false
	}
	now := c.loop.now
	if lines := len(c.peer.Waiting()); lines > 0 {
		c.peer.TakeTurn(now, most)
		c.loop.input += lines - len(c.peer.Waiting())
		c.queue()
		return true
	}
	if !c.readable {
		return false
	}
	b, more, err := c.link.read(c.loop.buf[:most])
	c.readable = more
	switch {
	case len(b) > 0:
		c.loop.input += len(b)
		c.unfinished += len(b)
		if end := bytes.LastIndexByte(b, '\n'); end >= 0 {
			c.unfinished = len(b) - end - 1
		}
		if c.Observer != nil {
			c.Observer.Received(now, b)
		}
		c.peer.Receive(now, b)
	case errors.Is(err, errWait):
		return false
	case errors.Is(err, io.EOF):
		c.finished = true
		c.peer.EOF(now)
	case errors.Is(err, os.ErrDeadlineExceeded):
		c.peer.Silent(now)
	case c.peer.HasLine(): // reading ahead must not cost the lines that wait (P-10)
		c.peer.Broken(now)
		c.peer.EOF(now)
	default:
		c.peer.Lost(now)
	}
	c.queue()
	return true
}

// tend sends output and acts on the state of the session.
func (c *Conn) tend() {
	c.dirty = false
	if c.closed {
		return
	}
	if c.failed && !c.peer.Reads() || c.deaf && c.peer.WaitsToAnswer() {
		c.peer.Broken(c.loop.now)
	}
	if c.write(); c.finished {
		c.peer.Probe()
		c.write()
	}
	switch state := c.peer.State(); {
	case state == session.Gone:
		c.close()
		return
	case state == session.Lingering && !c.ended:
		c.ended = true
		c.peer.Closing()
		c.link.endStream(c.peer.Dropped())
	}
	c.queue()
	c.loop.timers.hasten(c, c.nextAlarm())
}

// write sends as much output as the network takes.
func (c *Conn) write() {
	for range turns {
		if !c.writable {
			return
		}
		iov := c.peer.Output(c.loop.iov[:0])
		if len(iov) == 0 {
			return
		}
		n, all, err := c.link.write(iov)
		c.sent(iov, n)
		clear(iov)
		switch {
		case err == nil || errors.Is(err, errWait):
			c.writable = all
			c.peer.Wrote(c.loop.now, n)
		default:
			c.peer.Broken(c.loop.now)
			return
		}
	}
	c.Touch() // the rest follows in the next round, after the others
}

// sent reports the first n bytes of iov to the observer, if there is one.
func (c *Conn) sent(iov [][]byte, n int) {
	if c.Observer == nil {
		return
	}
	for _, b := range iov {
		if b = b[:min(len(b), n)]; len(b) == 0 {
			return
		}
		n -= len(b)
		before := c.cut
		c.cut = b[len(b)-1] != '\n'
		c.Observer.Sent(c.loop.now, b, !before && !c.cut)
	}
}

// retry is the time between two calls of tryAgain. A byte counts as taken when that call notices
// it, so the write timeout may begin that much later.
const retry = time.Second

// lacksRoom reports whether output waits until the kernel reports room.
func (c *Conn) lacksRoom() bool { return !c.writable && !c.link.busy() }

// nextAlarm returns when the loop must look at the connection again; zero is never.
func (c *Conn) nextAlarm() time.Time {
	at := c.peer.Deadline()
	if c.lacksRoom() && at.Sub(c.loop.now) > retry {
		return c.loop.now.Add(retry)
	}
	return at
}

// tryAgain writes although the kernel has not reported room. The kernel reports it only
// when there is much, but a slow reader has taken bytes all the time (P-71c).
func (c *Conn) tryAgain() {
	if c.lacksRoom() {
		if c.link.retry() {
			c.peer.Acknowledged(c.loop.now)
		}
		c.writable = true
		c.write()
		c.Touch()
	}
}

func (c *Conn) close() {
	c.closed = true
	c.loop.closes++
	c.loop.timers.set(c, time.Time{})
	if !c.ended {
		c.peer.Closing()
	}
	c.link.close(c.peer.Dropped(), c.peer.Closed)
}

// newConn returns a connection without a session; [Conn.begin] follows.
func (l *Loop) newConn(k link) Conn {
	return Conn{loop: l, link: k, writable: true, readable: true, place: -1}
}

// begin sets the session of c. Without one, it closes c.
func (c *Conn) begin(p Peer) {
	if c.peer = p; p == nil {
		c.closed = true
		c.link.close(true, func() {})
		return
	}
	if p.State() >= session.Draining { // no limit counts a refused connection, so it must not wait for a sweep
		c.loop.spoke = append(c.loop.spoke, c)
	}
	c.queue() // input may have arrived already
	c.Touch()
}
