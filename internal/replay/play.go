package replay

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"parley/proto"
)

// Options say how to play a recording.
type Options struct {
	Side    proto.Side // the side to play
	Connect func(ctx context.Context) (net.Conn, error)
	Speed   float64       // 1 is that of the recording; 0 only shortens long pauses
	Timeout time.Duration // to wait for a line, or to send a segment
	Ignore  bool          // plays to the end, whatever the other side sends
}

// Difference is a line that is not as recorded.
type Difference struct {
	Connection int    // counts from 1
	After      string // the last line of the played side on that connection
	Want, Got  string // empty: none
	WantEnd    bool   // of the connection, instead of a line
}

func (d *Difference) String() string {
	show := func(line string) string {
		if line == "" {
			return "nothing"
		}
		return `"` + proto.Visible(line) + `"`
	}
	want := show(d.Want)
	if d.WantEnd {
		want = "its end"
	}
	return fmt.Sprintf("connection %d, after %s: expected %s, got %s", d.Connection, show(d.After), want, show(d.Got))
}

// player plays a recording.
type player struct {
	opts  Options
	conns []*conn
	wake  chan struct{} // holds a value if a line may have arrived
	lines []int         // recorded ones of the other side, for each connection
	waits int           // that have timed out

	unblocked time.Time // when the recorded blocks for spam have ended
}

// maxWaits limits the timeouts of a run with [Options.Ignore].
const maxWaits = 5

// conn is one connection, with the lines that have arrived and those that should.
type conn struct {
	net.Conn
	number  int
	partial strings.Builder // recorded, without its newline so far
	want    []string
	said    string    // the last line of the played side
	checked int       // lines that were compared
	asked   time.Time // when the recorded client connected or sent; zero after an answer or its end
	wantEnd bool      // the recorded server answered with the end of the connection

	mu  sync.Mutex // guards the fields below
	got []string
	end bool
}

// Play plays one side. Before each of its segments it waits for all lines that the other
// side had sent by then, on all connections. It returns the first difference, or nil.
func (r *Recording) Play(ctx context.Context, opts Options) (*Difference, error) {
	p := &player{opts: opts, conns: make([]*conn, r.conns), wake: make(chan struct{}, 1)}
	defer p.close()
	p.lines = make([]int, r.conns)
	for _, e := range r.events {
		if e.from != opts.Side {
			p.lines[e.conn] += bytes.Count(e.bytes, []byte("\n"))
		}
	}
	var last time.Time
	for _, e := range r.events {
		if e.from != opts.Side && !e.begin {
			p.expect(e)
			continue
		}
		if different, err := p.settle(ctx, false); different != nil || err != nil {
			return different, err
		}
		if err := p.pause(ctx, last, e.at); err != nil {
			return nil, err
		}
		last = e.at
		if err := p.act(ctx, e); err != nil {
			return nil, err
		}
	}
	return p.finish(ctx)
}

// lastWords is how long the player waits for a server's lines behind the recorded ones.
const lastWords = 250 * time.Millisecond

func (p *player) finish(ctx context.Context) (*Difference, error) {
	if different, err := p.settle(ctx, false); different != nil || err != nil {
		return different, err
	}
	if p.opts.Side == proto.Client { // a client may just go on where the capture ends
		if err := sleep(ctx, lastWords); err != nil {
			return nil, err
		}
	}
	return p.settle(ctx, true)
}

func (p *player) close() {
	for _, c := range p.conns {
		if c != nil {
			_ = c.Close()
		}
	}
}

// longPause is enough for a server to free a name (P-11), and to forget earlier messages (P-60).
const longPause = 1100 * time.Millisecond

// pause waits as long as the recording did between two events.
func (p *player) pause(ctx context.Context, last, next time.Time) error {
	if last.IsZero() || p.opts.Speed == 0 && p.opts.Side == proto.Server { // a client makes its pauses itself
		return ctx.Err()
	}
	wait := min(next.Sub(last), max(p.unblocked.Sub(last), 0)+longPause)
	if p.opts.Speed != 0 {
		wait = time.Duration(float64(next.Sub(last)) / p.opts.Speed)
	}
	return sleep(ctx, wait)
}

func sleep(ctx context.Context, wait time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(wait):
		return nil
	}
}

// act does what the played side did.
func (p *player) act(ctx context.Context, e event) error {
	if e.begin {
		nc, err := p.opts.Connect(ctx)
		if err != nil {
			return err
		}
		c := &conn{Conn: nc, number: e.conn + 1, asked: e.at}
		p.conns[e.conn] = c
		go c.read(p.wake, p.lines[e.conn]+spareLines)
		return nil
	}
	c := p.conns[e.conn]
	if c.asked = e.at; e.end {
		c.asked = time.Time{}
		half, ok := c.Conn.(interface{ CloseWrite() error })
		if ok && !e.reset {
			_ = half.CloseWrite() // a connection that has ended already shows in the lines
			return nil
		}
		if tcp, ok := c.Conn.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0)
		}
		_ = c.Close()
		return nil
	}
	if lines := strings.Split(strings.TrimSuffix(string(e.bytes), "\n"), "\n"); lines[len(lines)-1] != "" {
		c.said = lines[len(lines)-1]
	}
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	_ = c.SetWriteDeadline(time.Now().Add(p.opts.Timeout))
	if _, err := c.Write(e.bytes); errors.Is(err, os.ErrDeadlineExceeded) { // other errors show in the lines
		return fmt.Errorf("connection %d: the other side does not read for %v", c.number, p.opts.Timeout)
	}
	return ctx.Err()
}

// expect adds what the other side has sent in the recording. A server's end counts only in the place
// of an answer, because a timeout or a stop would not happen again.
func (p *player) expect(e event) {
	c := p.conns[e.conn]
	c.wantEnd = c.wantEnd || e.end && e.from == proto.Server && e.at.Sub(c.asked) < longPause
	c.asked = time.Time{}
	for piece := range bytes.Lines(e.bytes) {
		c.partial.Write(piece)
		if line, whole := strings.CutSuffix(c.partial.String(), "\n"); whole {
			c.want = append(c.want, line)
			c.partial.Reset()
			if until := e.at.Add(blockOf(line)); until.After(p.unblocked) && until.After(e.at) {
				p.unblocked = until
			}
		}
	}
}

// Limits of what is stored of one connection.
const (
	maxReceived = 64 << 20 // bytes
	spareLines  = 10_000   // more than the recording has
)

func (c *conn) read(wake chan struct{}, lines int) {
	in := proto.NewReader(io.LimitReader(c.Conn, maxReceived), proto.MaxServerLine)
	for range lines {
		line, err := in.ReadLine()
		if errors.Is(err, proto.ErrLineTooLong) {
			line, err = []byte("(a line of more than 1 MiB)"), nil
		}
		c.mu.Lock()
		if err == nil {
			c.got = append(c.got, string(line))
		}
		c.end = err != nil
		c.mu.Unlock()
		select {
		case wake <- struct{}{}:
		default:
		}
		if err != nil {
			return
		}
	}
}

// settle waits until all expected lines have arrived, and compares them. Further lines
// may belong to later events, so they are a difference only at the end.
func (p *player) settle(ctx context.Context, atEnd bool) (*Difference, error) {
	timeout := time.NewTimer(p.opts.Timeout)
	defer timeout.Stop()
	late := false
	for {
		if different, missing := p.compare(late, atEnd); !missing {
			return different, nil
		}
		select {
		case <-p.wake:
		case <-timeout.C:
			late = true
			if p.waits++; p.waits == maxWaits {
				return nil, fmt.Errorf("recorded lines or ends were missing %d times; replay against this server alone to see the first one", maxWaits)
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// compare is [conn.compare] for all connections.
func (p *player) compare(late, atEnd bool) (_ *Difference, missing bool) {
	for _, c := range p.conns {
		if c == nil {
			continue
		}
		different, waits := c.compare(late, atEnd)
		if different != nil && !p.opts.Ignore {
			return different, false
		}
		for different != nil && c.checked < len(c.want) {
			c.overlook()
			different, waits = c.compare(late, atEnd)
		}
		missing = missing || waits
	}
	return nil, missing
}

// compare compares the lines that have arrived. It reports whether others are missing;
// if it is late, that is a difference.
func (c *conn) compare(late, atEnd bool) (different *Difference, waits bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for ; c.checked < len(c.want); c.checked++ {
		want := c.want[c.checked]
		if c.checked == len(c.got) {
			if late || c.end {
				return &Difference{c.number, c.said, want, "", false}, false
			}
			return nil, true
		}
		if got := c.got[c.checked]; normal(got) != normal(want) {
			return &Difference{c.number, c.said, want, got, false}, false
		}
	}
	open := c.wantEnd && !c.end
	switch {
	case (atEnd || c.wantEnd) && len(c.got) > len(c.want):
		return &Difference{c.number, c.said, "", c.got[len(c.want)], c.wantEnd}, false
	case open && late:
		c.wantEnd = false // or [Options.Ignore] would wait again
		return &Difference{c.number, c.said, "", "", true}, false
	}
	return nil, open
}

// overlook passes over the line that differs or is missing, so that the player waits for later ones.
func (c *conn) overlook() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.checked < len(c.got) {
		c.checked++
	} else {
		c.want = c.want[:c.checked]
	}
}
