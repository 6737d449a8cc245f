package loop

import (
	"bytes"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"syscall"
	"time"
)

// guestRead is the size of a guest's read buffer. guestWrite is the maximum size of one
// write: one TLS record, one WebSocket frame.
const (
	guestRead  = 4 << 10
	guestWrite = 16 << 10
)

// guest is a connection that the loop cannot poll: TLS, a WebSocket, or TCP on a system
// without epoll. One goroutine reads from it, and another exists during each write.
// Both post to the loop. A write has a timeout (P-71c), which shows as
// [os.ErrDeadlineExceeded].
type guest struct {
	loop *Loop
	nc   net.Conn
	next chan struct{} // allows the next read; closed at the end

	// Owned by the loop.
	conn    Conn
	watched *sock  // reports a broken connection; nil if nothing does
	brought []byte // input that the session has not taken
	rerr    error  // the error that ended reading
	reading bool   // a read is running
	writing bool
	dropped bool // the output is discarded, and so is EOF
	closed  func()
	owed    int // bytes that the writer must send to keep up with messages; see charge
	charged int // the session's Delivered at the last charge
}

// Serve adds nc to the loop, gives it the session returned by serve, and reads from nc
// until it is closed. If serve returns nil, Serve closes nc. The loop owns nc from then
// on.
func (l *Loop) Serve(nc net.Conn, serve func(c *Conn) Peer) {
	g := &guest{loop: l, nc: nc, next: make(chan struct{}, 1)}
	l.Post(func() {
		g.conn = l.newConn(g)
		if g.conn.begin(serve(&g.conn)); !g.conn.closed {
			l.poller.watch(g)
		}
	})
	if ws, ok := nc.(interface{ OnEnd(f func()) }); ok { // the socket below does not show a close frame
		ws.OnEnd(func() {
			l.Post(func() {
				g.conn.deaf, g.conn.finished = true, true
				g.conn.Touch()
			})
		})
	}
	buf := make([]byte, guestRead)
	for range g.next {
		n, err := nc.Read(buf)
		l.Post(func() {
			g.reading, g.brought, g.rerr = false, buf[:n], err
			g.conn.ready(true, false, false)
		})
	}
	g.end()
	l.Post(g.closed)
}

// read returns the reader's input, or starts the next read.
func (g *guest) read(buf []byte) ([]byte, bool, error) {
	b := g.brought[:min(len(g.brought), len(buf))]
	g.brought = g.brought[len(b):]
	switch {
	case len(b) > 0:
		return b, true, nil
	case g.rerr != nil:
		return nil, false, g.rerr
	case !g.reading:
		g.reading = true
		_ = g.nc.SetReadDeadline(time.Time{}) // renews MaxRead of a wire.Patient
		g.next <- struct{}{}
	}
	return nil, false, errWait
}

func (g *guest) drained() bool { return len(g.brought) == 0 }

// write starts a write. It reports success only when the peer has taken everything.
// Until then the session's state is unchanged, and the session can still be ended.
func (g *guest) write(iov [][]byte) (n int, all bool, err error) {
	for _, b := range iov {
		n += len(b)
	}
	out := make([]byte, 0, min(n, guestWrite))
	for _, b := range iov {
		out = append(out, b[:min(len(b), cap(out)-len(out))]...)
	}
	if end := bytes.LastIndexByte(out, '\n') + 1; end > 0 && n > len(out) {
		out = out[:end] // or a WebSocket would split a message into frames (P-90)
	}
	g.writing = true
	g.loop.guests.Go(func() {
		_, err := g.nc.Write(out)
		g.loop.Post(func() { g.wrote(out, err) })
	})
	return 0, false, errWait
}

func (g *guest) wrote(out []byte, err error) {
	g.writing = false
	g.owed -= len(out)
	switch peer, now := g.conn.peer, g.loop.now; {
	case g.conn.closed || peer.Dropped(): // the result no longer matters
	case errors.Is(err, os.ErrDeadlineExceeded):
		peer.Disconnect(now)
	case err != nil:
		peer.Broken(now)
	default:
		g.conn.writable = true
		g.conn.sent([][]byte{out}, len(out))
		peer.Wrote(now, len(out))
		if peer.Queued() > sweepSize { // a long answer must not wait a sweep for each write
			g.loop.spoke = append(g.loop.spoke, &g.conn)
		}
	}
	g.conn.Touch()
}

// charge adds new messages to what the writer owes. They count twice, so that it also catches up
// with older output. Answers do not count: a client could make everybody wait for megabytes of them.
func (g *guest) charge() (owed int) {
	peer := g.conn.peer
	g.owed = min(max(g.owed, 0)+2*(peer.Delivered()-g.charged), peer.Queued())
	g.charged = peer.Delivered()
	return g.owed
}

// lags reports whether the writer owes much output, although the socket has room.
func (g *guest) lags() bool {
	if (g.writing || g.conn.dirty) && g.charge() > sweepSize && hasRoom(g.nc) {
		return true
	}
	g.owed = min(g.owed, sweepSize) // or a client could save up for a long pause
	return false
}

func (g *guest) busy() bool { return g.writing }

func (*guest) retry() bool { return false } // its writer does that

// past is a deadline that has always passed.
var past = time.Unix(1, 0)

// endStream sends EOF, which may wait too. Only discarded output can still be in a
// write.
func (g *guest) endStream(dropped bool) {
	if dropped {
		_ = g.nc.SetWriteDeadline(past)
	}
	g.loop.guests.Go(func() {
		nc := g.layerToEnd(dropped)
		half, ok := nc.(interface{ CloseWrite() error })
		if !ok || half.CloseWrite() != nil {
			_ = nc.Close()
		}
	})
}

// layerToEnd returns the connection below TLS if the output is dropped. A record may be incomplete
// or missing then, so the peer would take the last record of TLS for a forgery.
func (g *guest) layerToEnd(dropped bool) net.Conn {
	if secure, ok := g.nc.(*tls.Conn); ok && dropped {
		return secure.NetConn()
	}
	return g.nc
}

// close makes the reader close the connection.
func (g *guest) close(dropped bool, closed func()) {
	g.dropped, g.closed = dropped, closed
	g.loop.poller.unwatch(g)
	_ = g.nc.SetReadDeadline(past)
	if dropped {
		_ = g.nc.SetWriteDeadline(past) // a read of TLS may write, for example an alert
	}
	close(g.next)
}

// goodbye limits the time for closing a connection whose peer does not read. TLS sends
// a last record then.
const goodbye = time.Second

// end closes the connection.
func (g *guest) end() {
	nc := g.layerToEnd(g.dropped)
	if secure, ok := nc.(*tls.Conn); ok {
		defer time.AfterFunc(goodbye, func() { _ = secure.NetConn().Close() }).Stop()
	}
	_ = nc.Close()
}

// socketOf returns the socket at the bottom of a connection.
func socketOf(nc net.Conn) (syscall.RawConn, error) {
	for {
		switch c := nc.(type) {
		case syscall.Conn:
			return c.SyscallConn()
		case interface{ NetConn() net.Conn }:
			nc = c.NetConn()
		default:
			return nil, errors.ErrUnsupported
		}
	}
}
