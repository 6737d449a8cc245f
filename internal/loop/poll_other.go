//go:build !linux

package loop

import (
	"errors"
	"net"
	"net/netip"
	"time"

	"parley/internal/wire"
)

// Polls reports whether the loop polls TCP connections here.
const Polls = false

// poller waits for posted functions; on this system all connections are guests.
type poller struct{ mail chan struct{} }

func newPoller() (*poller, error) { return &poller{make(chan struct{}, 1)}, nil }

func (p *poller) wake() {
	select {
	case p.mail <- struct{}{}:
	default: // the loop is awake
	}
}

func (p *poller) wait(until time.Time) {
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	select {
	case <-p.mail:
	case <-timer.C:
	}
}

func (*poller) report()                     {}
func (*poller) breakVanished(time.Duration) {}
func (*poller) close()                      {}

// sock is a polled socket; this system has none.
type sock struct{}

// watch does nothing: the kernel breaks connections to vanished peers.
func (*poller) watch(g *guest) {
	if raw, err := socketOf(g.nc); err == nil {
		_ = raw.Control(func(fd uintptr) { wire.BoundRetransmission(fd, g.loop.silence) })
	}
}

func (*poller) unwatch(*guest) {}

// Listen is not supported on this system.
func (*Loop) Listen(*net.TCPListener, func(*Conn, netip.AddrPort) Peer, func(error) time.Duration) error {
	return errors.ErrUnsupported
}

// Unlisten closes a listener.
func (*Loop) Unlisten(ln *net.TCPListener) { _ = ln.Close() }
