package web

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"math"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// pingEvery and pongWithin find a browser that has vanished: if it sends nothing
	// for pingEvery, it gets a ping, and has pongWithin to send something.
	pingEvery  = 20 * time.Second
	pongWithin = 10 * time.Second
	// A browser sees a ping only after all earlier output, which is at most maxUnread.
	// So it gets as much more time as a slow browser needs to read that, at slowest
	// bytes per second.
	slowest   = 8 << 10
	maxUnread = 1 << 20
	// closeWithin is how long a browser has to read the rest of a frame and our close
	// frame, and to answer it.
	closeWithin = time.Second
	// maxAhead is how much the reader reads ahead of the session. It sees a close
	// frame that comes after no more than that.
	maxAhead = 16 << 10
	// MaxHeld is the most memory, in bytes, that a WebSocket uses for a session that does not
	// read. It has its read-ahead, and two copies of a frame that the browser does not take.
	MaxHeld = maxAhead + 2*frameSize
	// readSize is the size of the reader's buffer, and the most that an idle
	// connection keeps for reading ahead.
	readSize = 4 << 10
)

// conn is a WebSocket as its session sees it: a connection of bytes. A goroutine, the
// reader, unpacks the frames ahead of the session. So it notices the end at once,
// whatever the session waits for.
type conn struct {
	// Fixed after construction.
	nc       net.Conn
	received chan struct{}        // closed when the reader has ended
	patience time.Duration        // the least time for a pong
	idle     func() time.Duration // see [Options.IdleTimeout]

	// Owned by the reader.
	in    *bufio.Reader
	early []byte // what came with the request
	seen  int64  // how much of sent even a slow browser has read

	sent  atomic.Int64 // bytes so far; a ping carries this number, and its pong returns it
	flush sync.WaitGroup

	mu      sync.Mutex // guards all below
	changed sync.Cond
	ahead   []byte   // read, but not yet by the session
	ended   error    // why nothing more arrives
	said    *closing // what the browser's end was, if it was not the connection's
	noRead  bool     // the session takes no more
	noWrite bool     // nor is anything of it sent
	due     [2][]byte
	waiting bool        // something in due is on its way
	hard    *time.Timer // ends the connection, whatever happens; nil before its end has begun
	ending  Ending
	onEnd   func() // see OnEnd

	hungUp sync.Once

	sending chan struct{} // full while somebody writes, who has out
	out     frames
}

func newConn(nc net.Conn, early []byte, opts Options) *conn {
	c := &conn{nc: nc, early: early, idle: opts.IdleTimeout, received: make(chan struct{}), sending: make(chan struct{}, 1)}
	c.patience = pongWithin + max(opts.PeerTimeout-pingEvery, 0)
	c.in = bufio.NewReaderSize(lifeline{c}, readSize)
	c.changed.L = &c.mu
	return c
}

// NetConn is the connection below.
func (c *conn) NetConn() net.Conn    { return c.nc }
func (c *conn) LocalAddr() net.Addr  { return c.nc.LocalAddr() }
func (c *conn) RemoteAddr() net.Addr { return c.nc.RemoteAddr() }

// Read waits for lines.
func (c *conn) Read(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.ahead) == 0 && c.ended == nil && !c.noRead {
		c.changed.Wait()
	}
	switch {
	case c.noRead:
		return 0, os.ErrDeadlineExceeded
	case len(c.ahead) == 0:
		return 0, c.ended
	}
	n := copy(p, c.ahead)
	if c.ahead = c.ahead[:copy(c.ahead, c.ahead[n:])]; len(c.ahead) == 0 && cap(c.ahead) > readSize {
		c.ahead = nil
	}
	c.changed.Broadcast()
	return n, nil
}

// hand passes bytes to the session. It waits if the session is too far behind.
func (c *conn) hand(piece []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.ahead) >= maxAhead && !c.noRead {
		c.changed.Wait()
	}
	if !c.noRead && c.ended == nil {
		c.ahead = append(c.ahead, piece...)
		c.changed.Broadcast()
	}
}

// Write sends lines. Each frame has as many whole ones as fit. If the network takes
// only a part of p, the next call, whose p begins with the rest, continues the frame.
func (c *conn) Write(p []byte) (written int, err error) {
	c.sending <- struct{}{}
	defer func() { <-c.sending }()
	for written < len(p) && err == nil {
		if c.silent() {
			return written, net.ErrClosed
		}
		if !c.out.pending() {
			c.out.fill(c.control, p[written:])
		}
		var n int
		n, err = c.send()
		written += n
	}
	if err != nil && c.silent() {
		err = net.ErrClosed // the end came first: the browser was not too slow
	}
	return written, err
}

// send writes the pending frame and returns how many bytes of lines the network
// took. The caller holds sending.
func (c *conn) send() (n int, err error) {
	n, sent, err := c.out.writeTo(c.nc)
	c.sent.Add(int64(sent))
	return n, err
}

func (c *conn) silent() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.noWrite
}

// answer sends a control frame after the frame that is being sent. It never
// blocks, because the reader calls it. Only the newest of each kind is kept, so a
// flood of pings cannot grow a queue.
func (c *conn) answer(op byte, payload []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	due := &c.due[op&1]
	*due = append(appendHeader((*due)[:0], op, true, len(payload)), payload...)
	if c.waiting || c.noWrite {
		return
	}
	c.waiting = true
	c.flush.Go(func() {
		c.sending <- struct{}{}
		defer func() { <-c.sending }()
		if !c.out.pending() && !c.silent() { // otherwise the next frame includes it
			c.out.fill(c.control, nil)
			// The reader gets any other error too. After a timeout, TLS can send nothing more (P-71c).
			if _, err := c.send(); errors.Is(err, os.ErrDeadlineExceeded) && !c.silent() {
				c.end(err)
			}
		}
	})
}

// control appends the control frames that are due, and forgets them.
func (c *conn) control(dst []byte) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, due := range c.due {
		dst = append(dst, due...)
		c.due[i] = due[:0]
	}
	c.waiting = false
	return dst
}

// SetReadDeadline ends the reading if t has passed. Other deadlines have no
// effect: pings find a silent browser (P-70).
func (c *conn) SetReadDeadline(t time.Time) error {
	if !t.IsZero() && !t.After(time.Now()) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.noRead = true
		c.changed.Broadcast()
	}
	return nil
}

// SetWriteDeadline ends the sending if t has passed. The browser may still read
// the rest of the present frame, so that the close frame can follow.
func (c *conn) SetWriteDeadline(t time.Time) error {
	if t.IsZero() || t.After(time.Now()) {
		return c.nc.SetWriteDeadline(t)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.beginEnd()
	return nil
}

// SetDeadline is both.
func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// Close ends the connection in order, within closeWithin. It sends the rest of the
// present frame and our close frame, and waits for the browser's. If the browser has
// closed or broken the rules, our close frame is the answer to that.
func (c *conn) Close() error {
	c.hungUp.Do(c.hangUp)
	return nil
}

// endsWith sets what our close frame will say.
func (c *conn) endsWith(e Ending) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ending = e
}

// beginEnd stops the session's output and starts the clock after which the
// connection is closed, whatever happens. The lock is held.
func (c *conn) beginEnd() {
	c.noWrite = true
	if c.hard == nil {
		c.hard = time.AfterFunc(closeWithin, c.abort)
	}
}

// abort closes the connection below TLS, whose own Close can wait for a browser that does not read.
func (c *conn) abort() {
	nc := c.nc
	if secure, ok := nc.(*tls.Conn); ok {
		nc = secure.NetConn()
	}
	_ = nc.Close()
}

// end records why nothing more arrives. A browser that has closed reads no more
// either, so a write to it stops.
func (c *conn) end(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended != nil {
		return
	}
	if errors.As(err, &c.said) && c.said.polite || errors.Is(err, io.ErrUnexpectedEOF) {
		err = io.EOF
	}
	c.ended = err
	c.noWrite = true
	c.changed.Broadcast()
	deadline := past
	if _, secure := c.nc.(*tls.Conn); secure { // after a timeout, TLS could not send our close frame
		deadline = time.Now().Add(closeWithin)
	}
	_ = c.nc.SetWriteDeadline(deadline)
	if c.onEnd != nil {
		c.onEnd()
	}
}

// OnEnd calls f once nothing more arrives or can be sent, even if nobody reads or writes then.
// f must not wait.
func (c *conn) OnEnd(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.onEnd = f; c.ended != nil {
		f()
	}
}

// past is a deadline that has always passed already.
var past = time.Unix(1, 0)

func (c *conn) hangUp() {
	c.mu.Lock()
	c.noRead = true
	c.ahead = nil
	c.changed.Broadcast()
	c.beginEnd()
	crowded := c.ending == Crowded
	c.mu.Unlock()
	c.sending <- struct{}{}
	_ = c.nc.SetWriteDeadline(time.Now().Add(closeWithin)) // an error shows at the write
	if _, err := c.send(); err == nil {
		_, _ = c.nc.Write(appendClose(nil, c.lastWords())) // an error here means that the browser has gone
	}
	c.out.drop()
	<-c.sending
	if crowded {
		c.abort()
	}
	<-c.received // the browser has closed too, or its time is over
	_ = c.nc.Close()
	c.hard.Stop()
	c.flush.Wait()
}

// lastWords are what our close frame says.
func (c *conn) lastWords() *closing {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.said != nil && (c.ending == Done || c.ending == Lost) {
		return c.said
	}
	return &closing{code: codes[c.ending]}
}

func (c *conn) saidLast() *closing {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.said
}

// lifeline reads the bytes of a conn from the network. It pings a silent browser
// and fails with [os.ErrDeadlineExceeded] if that has vanished.
type lifeline struct{ *conn }

func (l lifeline) Read(p []byte) (int, error) {
	if n := copy(p, l.early); n > 0 {
		l.early = l.early[n:]
		return n, nil
	}
	began, idle := time.Now(), time.Duration(math.MaxInt64)
	if l.idle != nil {
		idle = l.idle()
	}
	wait := min(pingEvery, idle/2) // a browser that is still there can answer in time
	for asked := false; ; asked = true {
		n, err := l.readWithin(p, wait)
		if asked && n == 0 && errors.Is(err, os.ErrDeadlineExceeded) {
			n, err = l.readWithin(p, lastLook)
		}
		sent := l.sent.Load()
		l.seen = min(max(l.seen, sent-maxUnread), sent)
		if n > 0 {
			// A browser can send while it is far behind, so only the time counts.
			l.seen = min(l.seen+int64(time.Since(began)*slowest/time.Second), sent)
			return n, nil // the error comes again
		}
		if asked || !errors.Is(err, os.ErrDeadlineExceeded) {
			return 0, err
		}
		wait = min(l.patience, idle-wait) - lastLook + time.Duration(sent-l.seen)*time.Second/slowest
		l.answer(opPing, strconv.AppendInt(nil, sent, 10))
	}
}

// lastLook is the end of the time for a pong. It has its own read, because after a pause of the
// server, the first one can time out although the pong has arrived.
const lastLook = 100 * time.Millisecond

func (l lifeline) readWithin(p []byte, wait time.Duration) (int, error) {
	_ = l.nc.SetReadDeadline(time.Now().Add(wait)) // an error shows at the read
	return l.nc.Read(p)
}

// receive is the reader.
func (c *conn) receive() {
	defer close(c.received)
	c.end(c.readFrames(&message{to: c.hand}))
	if said := c.saidLast(); said != nil && !said.polite {
		// Closing with unread input would send a reset and could discard the close
		// frame. The end of the connection ends this.
		for err := error(nil); err == nil; _, err = io.CopyN(io.Discard, c.nc, readSize) {
			_ = c.nc.SetReadDeadline(time.Time{}) // also renews the bytes that TLS may read
		}
	}
}

// readFrames reads frames until the error that ends them.
func (c *conn) readFrames(m *message) error {
	for {
		h, err := readHeader(c.in)
		if err != nil {
			return err
		}
		if h.op >= opClose {
			err = c.readControl(h)
		} else {
			err = m.read(c.in, h)
		}
		if err != nil {
			return err
		}
	}
}

// readControl reads a control frame.
func (c *conn) readControl(h header) error {
	payload := make([]byte, h.length)
	if _, err := io.ReadFull(c.in, payload); err != nil {
		return err
	}
	unmask(payload, h.mask, 0)
	switch h.op {
	case opClose:
		return parseClose(payload)
	case opPing:
		c.answer(opPong, payload)
	case opPong:
		seen, _ := strconv.ParseInt(string(payload), 10, 64) // 0 if it answers no ping
		c.seen = max(c.seen, seen)
	}
	return nil
}
