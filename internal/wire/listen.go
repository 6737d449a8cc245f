package wire

import (
	"context"
	"net"
	"syscall"
	"time"
)

// unsent limits how much data the kernel accepts beyond what it can send at once. By
// default it accepts megabytes, and reports room again only when a third of them is
// sent. Until then a slow reader looks as if it took nothing, and its outbox grows
// (P-71).
const unsent = 128 << 10

// Listener accepts connections whose idle peers the kernel probes.
type Listener struct {
	*net.TCPListener
	keepAlive net.KeepAliveConfig
}

// Listen opens a listener. The kernel probes idle peers and breaks the connection if
// one has been silent for silence (P-11). Package loop finds vanished peers that still
// have data in flight.
func Listen(ctx context.Context, address string, silence time.Duration) (*Listener, error) {
	l := &Listener{keepAlive: probes(silence)}
	config := net.ListenConfig{
		KeepAlive: -1, // AcceptTCP sets it
		Control:   func(_, _ string, raw syscall.RawConn) error { return raw.Control(l.setOptions) },
	}
	// Connections accepted by an MPTCP listener inherit only some of its options.
	config.SetMultipathTCP(false)
	ln, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	l.TCPListener = ln.(*net.TCPListener)
	return l, nil
}

// Adopt is like [Listen] for a listener that another program has opened.
func Adopt(ln *net.TCPListener, silence time.Duration) (*Listener, error) {
	raw, err := ln.SyscallConn()
	if err != nil {
		return nil, err
	}
	l := &Listener{ln, probes(silence)}
	return l, raw.Control(l.setOptions)
}

// setOptions sets the options that accepted connections inherit from their listener.
func (l *Listener) setOptions(fd uintptr) {
	tune(fd)
	bequeath(fd, l.keepAlive)
}

// Accept implements [net.Listener].
func (l *Listener) Accept() (net.Conn, error) {
	conn, err := l.AcceptTCP()
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// AcceptTCP returns the next connection. It sets the probes, because Go gives its own default to
// the connections of an adopted listener.
func (l *Listener) AcceptTCP() (*net.TCPConn, error) {
	conn, err := l.TCPListener.AcceptTCP()
	if err != nil {
		return nil, err
	}
	_ = conn.SetKeepAliveConfig(l.keepAlive) // if the connection is broken, the first read reports it
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(tune) // it may have arrived before Adopt
	}
	return conn, nil
}

// probes configures keep-alive for peers without data in flight. Probes begin at half
// of the silence, so that a living peer may lose several of them.
func probes(silence time.Duration) net.KeepAliveConfig {
	const least = time.Second // a kernel counts in seconds
	idle := max((silence / 2).Truncate(least), least)
	every := max((silence / 10).Truncate(least), least)
	return net.KeepAliveConfig{Enable: true, Idle: idle, Interval: every, Count: int(max((silence-idle)/every, 1))}
}
