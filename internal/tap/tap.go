// Package tap is a transparent proxy. It passes the bytes of connections on, unchanged and
// in the segments in which they arrived, and reports them to observers.
package tap

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"parley/internal/pcapng"
	"parley/internal/wire"
	"parley/proto"
)

// Proxy accepts connections and passes them on to a server.
type Proxy struct {
	Listener net.Listener
	Dial     func(ctx context.Context) (net.Conn, error) // connects to the server
	// Watch begins to watch a connection. Calls for one connection come one after the
	// other, from a goroutine that the connection does not wait for.
	Watch func(number int, at time.Time, route pcapng.Route) pcapng.Conversation
	// Failed reports a server that cannot be reached. The client's connection is closed.
	Failed func(number int, err error)

	shared shared
}

// acceptPause prevents a busy loop while connections cannot be accepted.
const acceptPause = 50 * time.Millisecond

// ErrOurselves means that the server's address is that of the proxy. Each connection would
// cause another one.
var ErrOurselves = errors.New("the server has the same address as the tap")

// Run serves connections until ctx ends, and waits for their ends.
func (p *Proxy) Run(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	defer context.AfterFunc(ctx, func() { _ = p.Listener.Close() })()
	var running sync.WaitGroup
	defer running.Wait()
	for number := 1; ; number++ {
		client, err := p.Listener.Accept()
		for err != nil && ctx.Err() == nil { // such as no free descriptor
			time.Sleep(acceptPause)
			client, err = p.Listener.Accept()
		}
		if errors.Is(context.Cause(ctx), ErrOurselves) {
			return ErrOurselves
		}
		if ctx.Err() != nil {
			return nil
		}
		running.Go(func() {
			if err := p.serve(ctx, number, client); err != nil {
				stop(err)
			}
		})
	}
}

// serve passes one connection on. Its error ends the proxy.
func (p *Proxy) serve(ctx context.Context, number int, client net.Conn) error {
	defer client.Close()
	server, err := p.Dial(ctx)
	if err != nil {
		if ctx.Err() == nil {
			p.Failed(number, err)
		}
		return nil
	}
	defer server.Close()
	if server.RemoteAddr().String() == client.LocalAddr().String() {
		return ErrOurselves
	}
	defer context.AfterFunc(ctx, func() { _, _ = client.Close(), server.Close() })()

	// The server's address, and not ours, is what the client believes to talk to.
	route := pcapng.Route{Client: addressOf(client.RemoteAddr()), Server: addressOf(server.RemoteAddr())}
	w := newWatcher(p.Watch(number, time.Now(), route), &p.shared)
	defer w.close()
	var both sync.WaitGroup
	both.Go(func() { pass(w, proto.Client, client, server) })
	both.Go(func() { pass(w, proto.Server, server, client) })
	both.Wait()
	return nil
}

func addressOf(a net.Addr) netip.AddrPort {
	if tcp, ok := a.(*net.TCPAddr); ok {
		return tcp.AddrPort()
	}
	return netip.AddrPort{}
}

// pass copies one direction until it ends, and ends the other connection in the same way.
func pass(w *watcher, from proto.Side, source, target net.Conn) {
	buf := make([]byte, 64<<10)
	for {
		n, err := source.Read(buf)
		if n > 0 {
			w.send(from, buf[:n])
			if failed := forward(buf[:n], source, target); errors.Is(failed, errSourceReset) {
				err = failed
			} else if failed != nil {
				reset(source)
				return
			}
		}
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return // the other direction, or the end of the program, has closed it
			}
			broken := !errors.Is(err, io.EOF)
			w.end(from, broken)
			if half, ok := target.(interface{ CloseWrite() error }); ok && !broken {
				_ = half.CloseWrite() // if it fails, the connection is closed already
				return
			}
			reset(target)
			return
		}
	}
}

// probeEvery is how often a blocked write looks at the connection that its bytes came from.
const probeEvery = time.Second

var errSourceReset = errors.New("the sender has reset its connection")

// forward writes b to target. Nobody reads from source meanwhile, so forward looks for a reset
// there. That is how a server ends a client that does not read (P-71).
func forward(b []byte, source, target net.Conn) error {
	for {
		if _, ok := target.(*net.TCPConn); ok { // TLS cannot go on after a timeout
			_ = target.SetWriteDeadline(time.Now().Add(probeEvery))
		}
		n, err := target.Write(b)
		if b = b[n:]; !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		if wire.IsBroken(source) {
			return errSourceReset
		}
	}
}

// reset closes a connection so that its peer sees a reset.
func reset(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.Close()
}
