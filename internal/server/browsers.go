package server

import (
	"net"
	"net/http"
	"time"

	"parley/internal/loop"
	"parley/internal/session"
	"parley/internal/web"
)

const (
	// answerTimeout limits how long a browser may take to read an answer.
	answerTimeout = 30 * time.Second
	// connsOfBrowser is the smallest limit for HTTP connections from one address: a
	// browser opens up to six.
	connsOfBrowser = 8
)

// browsers returns the service of the page. Its WebSockets are sessions of the chat.
func (s *Server) browsers(opts Options) *service {
	address := opts.Web
	if address == "" {
		address = DefaultWeb
	}
	svc := s.chat("web", "web", address)
	svc.idle.Store(int64(opts.IdleTimeout))
	svc.opts.IdleTimeout = 0 // the WebSocket measures it, because only it sees pongs (P-70)
	svc.opts.Transport = web.MaxHeld
	svc.visits = newGate(s.maxVisits, opts.forPage(s.proxies.HTTP))
	svc.visits.share = max(s.maxVisits*3/4, connsOfBrowser) // a class may share an address, but others need room too
	svc.downloads = newGate(0, opts.forPage(nil))
	svc.downloads.share = svc.visits.share
	svc.secure = s.secure
	svc.http = s.newHTTP(web.New(web.Options{
		Origins: origins(opts), Refused: s.logForeign, Board: opts.Board != Off, Serve: svc.browse, Go: s.goWithConnection,
		Downloads: opts.Downloads, PeerTimeout: opts.PeerTimeout, Stripped: s.logStripped,
		IdleTimeout: func() time.Duration { return time.Duration(svc.idle.Load()) },
	}), answerTimeout, func(nc net.Conn, state http.ConnState) {
		if s.ignoreBodies(nc, state); state != http.StateNew { // a browser repeats only a later request
			svc.unused.track(nc, state)
		}
	})
	svc.trustProxies()
	return svc
}

// origins returns the hosts under whose names we are known.
func origins(opts Options) (own []web.Origin) {
	for _, text := range append([]string{"https://" + opts.ACME.Host}, opts.WebOrigins...) {
		if o, err := web.ParseOrigin(text); err == nil { // they are validated, but the first may have no host
			own = append(own, o)
		}
	}
	return own
}

// logForeign logs a request with a foreign Host or Origin, and the setting that would
// allow it, at most once a second.
func (s *Server) logForeign(header, value, allow string) {
	attrs := []any{"header", header, "value", excerpt(value)}
	if allow != "" {
		attrs = append(attrs, "allow_with", "--web-origin "+excerpt(allow))
	}
	s.seldom.Warn("browser refused: its Host or Origin is not ours", attrs...)
}

// logStripped logs a request for a WebSocket without its Upgrade, at most once a second.
func (s *Server) logStripped() {
	s.seldom.Warn("a proxy does not pass WebSockets: let it use HTTP/1.1, and send the headers Upgrade and Connection")
}

// browser is a session over WebSocket; its close frame gives the reason for the end.
type browser struct {
	loop.Peer
	server *Server
	nc     net.Conn
	end    func(web.Ending)
}

// endings maps the reason of a session's end to its close frame (P-91).
var endings = map[session.Reason]web.Ending{
	session.Stopping: web.Stopping, session.ServerFull: web.Full, session.Lost: web.Lost, session.NameLost: web.Displaced,
	session.SlowReader: web.NotServed, session.Idle: web.NotServed, session.OverMemory: web.NotServed,
	session.Kicked: web.Unwelcome, session.Banned: web.Unwelcome, session.NoToken: web.Unwelcome,
}

// Closing implements [loop.Peer].
func (b browser) Closing() {
	reason := b.Peer.(interface{ Reason() session.Reason }).Reason()
	ending := endings[reason]
	// A refused browser must not wait in its HTTP place. Behind a proxy, no limit for its address covers that.
	if r, ok := b.Peer.(*refused); ok && r.part() {
		visitorOf(b.nc).leave()
	} else if ok {
		ending = web.Crowded
	}
	b.end(ending)
	if b.Dropped() && b.server.accepting.Err() != nil {
		_ = visitorOf(b.nc).Close() // its time is over, and nobody waits for it (P-73)
	}
	b.Peer.Closing()
}

// browse serves one WebSocket until it ends. Without a place in the chat, the
// connection keeps its HTTP place until it is closing.
func (svc *service) browse(nc net.Conn, end func(web.Ending)) {
	if !visitorOf(nc).stay() {
		_ = nc.Close()
		return
	}
	s, remote := svc.server, remoteOf(nc)
	at := place{gate: s.gate, ip: remote.Addr(), limit: notAllowed}
	if s.welcomes(s.gate, at.ip) { // a banned client can make its last line wait, so it gets no place meanwhile
		at = s.gate.enter(at.ip, true)
	}
	if at.taken {
		visitorOf(nc).leave()
		s.withTail(visitorOf(nc).Patient, at)
	}
	s.loop.Serve(nc, func(c *loop.Conn) loop.Peer {
		return browser{s.admit(svc, c, remote, svc.encrypts(nc), at), s, nc, end}
	})
}
