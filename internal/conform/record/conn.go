package record

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"sync"
	"time"
)

// The received bytes that wait to be taken are limited, because a server may write to all
// clients without end. If all connections of a run together hold more than maxTotal, those
// that hold more than maxUnread are no longer read.
const (
	maxTotal  = 64 << 20
	maxUnread = 1 << 20
)

// maxLines limits the lines that wait in one connection. Each takes time even if it is empty, and
// no deadline ends that work.
const maxLines = 1 << 18

// maxLine limits one line. It holds the longest names of 100,000 users. Judging a line can take thirty
// times its size.
const maxLine = 4 << 20

// Conn is a connection that records every byte. One goroutine may use it; another may
// be in [Conn.Receive].
type Conn struct {
	Who       string // its name in the log and the report: alice, bob
	Arrived   func() // called when something has arrived; may be nil. Set it before Receive
	Delimiter byte   // ends each received line: usually an LF. Set it before Receive

	// Unended matches lines that need no delimiter. Each expression begins with ^, and never includes one.
	Unended []*regexp.Regexp

	conn net.Conn
	log  *Log

	mu       sync.Mutex // guards all below
	changed  chan struct{}
	unread   []byte
	lines    int   // the complete lines in unread
	taken    int   // the bytes before unread that its array may still hold
	partial  int   // the first bytes of unread that have no line end
	open     int   // the bytes since the last read that had a line end
	received int   // all bytes so far
	mayEnd   bool  // the last line was taken without its delimiter
	end      error // why nothing more will arrive; nil while something may
	dropped  bool  // the other side ended the connection first
	leaving  bool  // this side has closed its sending side, or both
	closed   bool  // by this side
	finished bool  // the end no longer matters
	follows  bool  // this side answers EOF with EOF
}

// New returns a Conn that records what passes over conn.
func New(who string, conn net.Conn, log *Log) *Conn {
	log.Add(who, Connected, conn.LocalAddr().String()+" to "+conn.RemoteAddr().String())
	return &Conn{Who: who, Delimiter: '\n', conn: conn, log: log, changed: make(chan struct{}, 1)}
}

type buffer [64 << 10]byte

// buffers saves much garbage, because a run opens a thousand short connections.
var buffers = sync.Pool{New: func() any { return new(buffer) }}

// Receive reads and records until the connection ends.
func (c *Conn) Receive() {
	buf, _ := buffers.Get().(*buffer)
	defer buffers.Put(buf)
	for {
		n, err := c.conn.Read(buf[:])
		if n > 0 {
			c.log.Add(c.Who, Received, string(buf[:n]))
		}
		c.mu.Lock()
		err = cmp.Or(err, c.store(buf[:n]))
		c.end = err
		expected, follows := c.closed || c.finished, c.follows && !c.leaving
		c.dropped = err != nil && !c.leaving
		c.mu.Unlock()
		select {
		case c.changed <- struct{}{}:
		default:
		}
		if c.Arrived != nil {
			c.Arrived()
		}
		switch {
		case err == nil:
			continue
		case expected:
		case errors.Is(err, io.EOF):
			c.log.Add(c.Who, EndSeen, "")
			if follows {
				c.HalfClose()
			}
		default:
			c.log.Add(c.Who, ResetSeen, err.Error())
		}
		return
	}
}

// store adds received bytes, and fails if they pass a limit. The caller holds the lock.
func (c *Conn) store(b []byte) error {
	lines := bytes.Count(b, []byte{c.Delimiter})
	c.unread, c.received, c.lines = append(c.unread, b...), c.received+len(b), c.lines+lines
	if c.open += len(b); lines > 0 {
		c.open = 0 // a limit need not be exact
	}
	switch total := c.log.Unread.Add(int64(len(b))); {
	case min(c.open, len(c.unread)) > maxLine:
		return fmt.Errorf("a line was longer than %d MiB", maxLine>>20)
	case c.lines > maxLines || total > maxTotal && len(c.unread) > maxUnread:
		return errors.New("too much data arrived at once")
	}
	return nil
}

// past is a deadline that has always expired.
var past = time.Unix(1, 0)

// Write sends data in one segment: Go sets TCP_NODELAY. It fails when ctx ends.
func (c *Conn) Write(ctx context.Context, data string) error {
	number := c.log.Add(c.Who, Sent, data)
	defer context.AfterFunc(ctx, func() { _ = c.conn.SetWriteDeadline(past) })()
	n, err := io.WriteString(c.conn, data)
	c.log.truncate(number, n)
	return err
}

// Next waits for a line and removes it. The error says how the stream ended, or is
// [os.ErrDeadlineExceeded] if ctx has ended. Lines that arrived before that still count.
func (c *Conn) Next(ctx context.Context) (line string, err error) {
	for {
		late := ctx.Err() != nil
		line, ok, end := c.take()
		switch {
		case ok:
			return line, nil
		case end != nil:
			return "", end
		case late:
			return "", os.ErrDeadlineExceeded
		}
		select {
		case <-c.changed:
		case <-ctx.Done():
		}
	}
}

func (c *Conn) take() (line string, ok bool, end error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.unendedLength(); n > 0 {
		c.mayEnd = true
		return c.remove(n, 0), true, nil
	}
	length := bytes.IndexByte(c.unread[c.partial:], c.Delimiter)
	if length < 0 {
		c.partial = len(c.unread)
		return "", false, c.end
	}
	return c.remove(c.partial+length, 1), true, nil
}

// unendedLength returns the length of the first line if it needs no delimiter, or 0. It drops one that
// has followed the last such line after all.
func (c *Conn) unendedLength() (length int) {
	if rest := bytes.TrimPrefix(c.unread, []byte("\r")); c.mayEnd && len(rest) > 0 {
		if c.mayEnd = false; rest[0] == c.Delimiter {
			c.remove(len(c.unread)-len(rest), 1)
		}
	}
	for _, unended := range c.Unended {
		length = max(length, len(unended.Find(c.unread)))
	}
	return length
}

// remove returns the first line, and drops the delimiters behind it.
func (c *Conn) remove(length, delimiters int) (line string) {
	line = string(c.unread[:length])
	c.unread, c.partial = c.unread[length+delimiters:], 0
	if c.taken += length + delimiters; c.taken > len(c.unread) { // so copying costs no more than taking
		c.unread, c.taken = append([]byte(nil), c.unread...), 0
	}
	c.lines -= delimiters
	c.log.Unread.Add(-int64(length + delimiters))
	return line
}

// Peek returns the next line without removing it, if it has arrived.
func (c *Conn) Peek() (line string, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.unendedLength(); n > 0 {
		return string(c.unread[:n]), true
	}
	before, _, ok := bytes.Cut(c.unread, []byte{c.Delimiter})
	return string(before), ok
}

// Pending returns the incomplete line that had arrived when the last [Conn.Next] gave up.
// Later bytes came after the deadline, and may complete it.
func (c *Conn) Pending() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return string(c.unread[:c.partial])
}

// IsMute reports whether no byte has arrived yet.
func (c *Conn) IsMute() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.received == 0
}

// IsEnded reports whether the other side has ended the connection.
func (c *Conn) IsEnded() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.end != nil
}

// IsLocal reports whether the connection goes over loopback.
func (c *Conn) IsLocal() bool {
	other, ok := c.conn.RemoteAddr().(*net.TCPAddr)
	return ok && other.IP.IsLoopback()
}

// HalfClose closes the sending side.
func (c *Conn) HalfClose() {
	c.log.Add(c.Who, EndSent, "")
	c.closeWrite()
}

// FollowEOF closes the sending side once the other side has closed its own, now or later. A client
// may wait for that after a half-close (P-10).
func (c *Conn) FollowEOF() {
	c.mu.Lock()
	due := errors.Is(c.end, io.EOF) && !c.leaving && !c.follows
	c.follows = true
	c.mu.Unlock()
	if due {
		c.HalfClose()
	}
}

// IsDropped reports whether the other side has ended the connection before this side did.
func (c *Conn) IsDropped() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.dropped
}

// Finish closes the sending side without recording what follows.
func (c *Conn) Finish() {
	c.mu.Lock()
	c.finished = true
	c.mu.Unlock()
	c.closeWrite()
}

func (c *Conn) closeWrite() {
	c.mu.Lock()
	c.leaving = true
	c.mu.Unlock()
	if half, ok := c.conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // if it fails, the connection is closed already
	}
}

// Discard drops everything that was not taken. Nothing may arrive any more.
func (c *Conn) Discard() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.log.Unread.Add(-int64(len(c.unread)))
	c.unread, c.lines, c.partial = nil, 0, 0
}

// Close closes both sides.
func (c *Conn) Close() {
	c.mu.Lock()
	first := !c.closed
	c.closed, c.leaving = true, true
	c.mu.Unlock()
	if first {
		c.log.Add(c.Who, HungUp, "")
		_ = c.conn.Close()
	}
}

// Reset closes the connection with a TCP reset, as if the program had crashed.
func (c *Conn) Reset() {
	if tcp, ok := c.conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	c.Close()
}

// Hide removes the connection from the report. Of many connections that do the same,
// only the failed ones matter.
func (c *Conn) Hide() { c.log.hide(c.Who) }
