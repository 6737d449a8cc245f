package server

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"parley/internal/errno"
	"parley/internal/loop"
	"parley/internal/session"
	"parley/internal/warmup"
	"parley/internal/wire"
)

// maxRecord is the maximum size of a TLS record. A record that the peer does not take is in
// memory twice: plain and encrypted.
const maxRecord = 16 << 10

// maxTLSRead is how many bytes TLS may read for its handshake, or for the next input: a record with
// its encryption. Otherwise it collects handshake messages of up to 256 KiB, at any time (P-74).
const maxTLSRead = maxRecord + 4<<10

// handshakeTime limits a TLS handshake.
const handshakeTime = 10 * time.Second

// service is one listener and the way in which its connections are served.
type service struct {
	server  *Server
	name    string // in logs and in the address file
	option  string // the option with its address
	address string
	secure  *tls.Config // nil without TLS

	// A connection is a session and has a place at the gate of all sessions. An HTTP
	// connection has a place at its own gate until it becomes a WebSocket session.
	opts      session.Options
	open      func(v visit) peer // nil if there are no sessions
	http      *http.Server       // nil for connections that speak lines
	visits    *gate              // for HTTP connections
	downloads *gate              // for downloads through a proxy
	unused    unused             // HTTP connections that can make room for new ones
	idle      atomic.Int64       // the idle timeout of WebSockets, whose readers load it
	private   bool               // only for administrators

	listener  *wire.Listener
	accepting sync.WaitGroup
	connected atomic.Int64 // connections that have a session
}

func (s *Server) chat(name, option, address string) *service {
	svc := &service{server: s, name: name, option: option, address: address, opts: s.sessions}
	svc.open = func(v visit) peer {
		m := &member{visit: v}
		m.Guard = &m.visit
		m.Join(s.room, v.conn, &svc.opts, &s.stats)
		return m
	}
	return svc
}

func (s *Server) sum(address string) *service {
	svc := &service{server: s, name: "sum", option: "sum", address: address, opts: s.sessions}
	svc.open = func(v visit) peer { return &adder{warmup.NewSession(s.loop.Now(), &svc.opts.Limits), v} }
	return svc
}

// polled reports whether the loop accepts and polls the service's connections.
func (svc *service) polled() bool {
	return loop.Polls && svc.secure == nil && svc.http == nil && len(svc.server.proxies.TCP) == 0
}

// serve starts to accept connections.
func (svc *service) serve() error {
	s, pauses := svc.server, &pauses{svc, minPause}
	switch {
	case svc.http != nil:
		var ln net.Listener = &visits{svc.listener, svc, svc.visits}
		if svc.secure != nil {
			ln = tls.NewListener(ln, svc.secure)
		}
		svc.accepting.Go(func() { _ = svc.http.Serve(ln) }) // ends with close
	case svc.polled():
		return s.loop.Listen(svc.listener.TCPListener, func(c *loop.Conn, remote netip.AddrPort) loop.Peer {
			pauses.next = minPause
			return s.admit(svc, c, remote, false, s.gate.enter(remote.Addr(), false))
		}, pauses.after)
	default:
		svc.accepting.Go(svc.accept)
	}
	return nil
}

// accept accepts connections that the loop does not poll.
func (svc *service) accept() {
	for {
		nc, err := svc.next(svc.listener)
		if err != nil {
			return
		}
		svc.welcome(nc.(*net.TCPConn))
	}
}

// next returns the next connection of ln. It fails only if ln is closed.
func (svc *service) next(ln net.Listener) (net.Conn, error) {
	for pauses := (pauses{svc, minPause}); ; {
		nc, err := ln.Accept()
		if err == nil || errors.Is(err, net.ErrClosed) {
			return nc, err
		}
		time.Sleep(pauses.after(err))
	}
}

// close stops accepting connections. HTTP connections end too, but WebSockets end as
// sessions.
func (svc *service) close() {
	if svc.http != nil {
		_ = svc.http.Close()
	}
	if svc.polled() {
		svc.server.loop.Unlisten(svc.listener.TCPListener)
	} else {
		_ = svc.listener.Close() // a second call does nothing
	}
	svc.accepting.Wait()
}

// Pauses after a failed accept prevent a busy loop when descriptors run out.
const (
	minPause = 5 * time.Millisecond
	maxPause = time.Second
)

type pauses struct {
	svc  *service
	next time.Duration
}

func (p *pauses) after(err error) (pause time.Duration) {
	pause, p.next = p.next, min(2*p.next, maxPause)
	p.svc.server.log.Warn("could not accept a connection", "service", p.svc.name, "error", err, "pause", pause)
	return pause
}

// take leads a connection that the loop does not poll through the gate. Only then does it start a
// goroutine, or a burst of connections could take all descriptors before their goroutines run.
func (svc *service) take(nc net.Conn) {
	s, ip := svc.server, remoteOf(nc).Addr()
	at := s.gate.enter(ip, true)
	if !at.taken {
		svc.turnAway(nc, at, svc.phrase(at.refusal()))
		return
	}
	// A banned address gets a handshake so that it can read the reason, but no place while it does.
	if svc.secure != nil && !s.welcomes(s.gate, ip) && !at.partBelow(maxClosing/2) {
		svc.turnAway(nc, at, refusal{limit: "banned"})
		return
	}
	s.running.Go(func() { svc.host(nc, at) })
}

// host serves a connection that the gate has counted, until it ends.
func (svc *service) host(nc net.Conn, at place) {
	s, remote := svc.server, remoteOf(nc)
	nc = s.withTail(svc.patient(nc), at)
	if svc.secure != nil {
		secure := tls.Server(nc, svc.secure)
		ctx, cancel := context.WithTimeout(s.accepting, handshakeTime)
		defer cancel()
		if err := secure.HandshakeContext(ctx); err != nil {
			if left := errors.Is(err, io.EOF) || errno.IsReset(err); !left { // a health check leaves
				s.seldom.Info("no TLS handshake", "service", svc.name, "remote", remote.String(), "error", excerpt(err.Error()))
			}
			_ = nc.Close()
			at.leave()
			return
		}
		nc = secure // from here on its peer is a member (P-12)
	}
	s.loop.Serve(nc, func(c *loop.Conn) loop.Peer { return s.admit(svc, c, remote, svc.encrypts(nc), at) })
}

// patient adds a write timeout and a share of the processors to a connection that the loop does not poll.
func (svc *service) patient(nc net.Conn) *wire.Patient {
	p := &wire.Patient{Conn: nc, Timeout: svc.server.sessions.WriteTimeout, Share: svc.server.turns.Share()}
	if svc.secure != nil {
		p.MaxRead = maxTLSRead
	}
	return p
}

// turnAway refuses a connection that the loop does not poll. Over TLS it sends no
// message. If too many connections are closing, this one is closed at once.
func (svc *service) turnAway(nc net.Conn, at place, why refusal) {
	s, remote, p := svc.server, remoteOf(nc), svc.patient(nc)
	p.BeforeClose = abandonRefusal
	if svc.secure == nil && at.part() && s.goWithConnection(func() {
		s.loop.Serve(p, func(*loop.Conn) loop.Peer {
			return s.refuse(svc, remote, at, why)
		})
	}) {
		return
	}
	s.tellRefusal(svc, remote, why.limit)
	if svc.secure == nil {
		_ = nc.SetWriteDeadline(time.Now().Add(maxPause)) // a new connection always has room for this
		_, _ = nc.Write([]byte(why.line))
	}
	_ = p.Close()
	at.leave()
}

// admit returns the session of a connection, or a refusal. The loop calls it.
func (s *Server) admit(svc *service, c *loop.Conn, remote netip.AddrPort, secure bool, at place) loop.Peer {
	if why, objects := s.objection(svc, remote.Addr(), secure, at); objects {
		return s.refuse(svc, remote, at, svc.phrase(why))
	}
	s.open.Add(1)
	s.ids++
	v := visit{place: at, svc: svc, conn: c, id: s.ids, remote: remote, began: s.loop.Now()}
	svc.connected.Add(1)
	if v.logged = s.logs(&v); v.logged {
		s.log.Info("session began", "service", svc.name, "session", v.id, "remote", remote.String())
	}
	of := svc.open(v)
	s.peers[of] = struct{}{}
	if s.accepting.Err() != nil {
		of.Stop()
	}
	if s.observer != nil {
		c.Observer = s.observer(Connection{v.began, v.id, svc.name, of.Name()})
	}
	return of
}

// maxLogged is the maximum number of sessions in a minute that the log tells about. Otherwise a
// program that connects in an endless loop would fill the disk: 100 GB a day.
const maxLogged = 1000

// logs reports whether the log tells about a new session.
func (s *Server) logs(v *visit) bool {
	if v.began.Sub(s.minute) >= time.Minute {
		s.minute, s.logged = v.began, 0
	}
	if s.logged++; s.logged == maxLogged+1 {
		s.log.Warn("too many new sessions: the log leaves out others for up to a minute", "latest_remote", v.remote.String())
	}
	return s.logged <= maxLogged && s.log.Enabled(context.Background(), slog.LevelInfo)
}

// refuse returns a peer that refuses the connection.
func (s *Server) refuse(svc *service, remote netip.AddrPort, at place, why refusal) loop.Peer {
	s.tellRefusal(svc, remote, why.limit)
	s.open.Add(1)
	r := &refused{server: s, place: at, until: s.loop.Now().Add(refusalTime)}
	r.Init(s.loop.Now(), &svc.opts.Limits, r)
	r.Reply(why.line)
	if r.part() {
		r.Drain(s.loop.Now(), why.reason)
	} else {
		r.EOF(s.loop.Now()) // too many connections are closing to end this one in order
	}
	return r
}

// tellRefusal counts a refusal and logs it, at most once a second for each limit.
func (s *Server) tellRefusal(svc *service, remote netip.AddrPort, limit string) {
	s.seldom.WarnOfLimit("connection refused", limit, "service", svc.name, "remote", remote.String(), "refused_so_far", s.refusals.Add(1))
}

// remoteOf returns the address of the peer, or the zero value without a network.
func remoteOf(nc net.Conn) netip.AddrPort {
	at, _ := netip.ParseAddrPort(nc.RemoteAddr().String())
	return at
}
