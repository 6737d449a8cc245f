package server

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"parley/internal/access"
	"parley/internal/wire"
)

// Time limits for a TLS handshake, for reading a request, and between two requests.
// Each server has its own limit for answers.
const (
	requestTimeout = 10 * time.Second
	idleTimeout    = 5 * time.Second
)

// maxHeader is the maximum size of a request's header; Go allows about twice as much.
// Browsers send one or two KiB.
const maxHeader = 4 << 10

// requestSize is what a request counts in [wire.Turns]. One TLS record can bring hundreds of them.
const requestSize = 1 << 10

// newHTTP returns an HTTP server in which every phase of a connection is limited. It tells changed
// about each new state of a connection.
func (s *Server) newHTTP(handler http.Handler, answer time.Duration, changed func(net.Conn, http.ConnState)) *http.Server {
	return &http.Server{
		Handler:        handler,
		ReadTimeout:    requestTimeout,
		WriteTimeout:   answer,
		IdleTimeout:    idleTimeout,
		MaxHeaderBytes: maxHeader,
		ErrorLog:       log.New(httpReports{s.seldom}, "", 0), //nolint:forbidigo // the server takes no other kind of log
		ConnContext: func(ctx context.Context, nc net.Conn) context.Context {
			return context.WithValue(ctx, visitorKey{}, visitorOf(nc))
		},
		ConnState: func(nc net.Conn, state http.ConnState) {
			if changed(nc, state); state == http.StateIdle { // a handler would not see OPTIONS *
				visitorOf(nc).answered()
			}
		},
	}
}

// visitorKey finds the [visitor] in the context of a request.
type visitorKey struct{}

// ignoreBody keeps Go's server from waiting for the body of a request; no page needs one. A handler
// could not do this, because Go answers some requests by itself, such as OPTIONS *.
func ignoreBody(nc net.Conn, state http.ConnState) {
	if state == http.StateActive {
		_ = nc.SetReadDeadline(time.Now()) // the header has come; without a body, Go lifts this again
	}
}

// visits is the listener of an HTTP server. It has its own gate, so HTTP never
// takes a place from the chat.
type visits struct {
	net.Listener
	svc  *service
	gate *gate
}

// httpFull is the answer to a connection without a place.
const httpFull = "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 5\r\n" +
	"Content-Type: text/plain; charset=utf-8\r\nContent-Length: 12\r\n\r\nserver full\n"

// httpNotAllowed is the answer to an address that the lists exclude.
const httpNotAllowed = "HTTP/1.1 403 Forbidden\r\nConnection: close\r\n" +
	"Content-Type: text/plain; charset=utf-8\r\nContent-Length: 20\r\n\r\naddress not allowed\n"

// Accept returns the next connection that has a place, as a [visitor].
func (v *visits) Accept() (net.Conn, error) {
	for {
		nc, err := v.svc.next(v.Listener)
		if err != nil {
			return nil, err
		}
		at := v.enter(remoteOf(nc).Addr())
		if at.taken {
			return v.visitor(nc, at), nil
		}
		why := at.refusal()
		if why.line = httpFull; why.limit == notAllowed {
			why.line = httpNotAllowed
		}
		if why.limit == total || v.svc.private {
			why.limit = ofHTTP
		}
		v.svc.turnAway(nc, at, why)
	}
}

// visitor returns a visitor that a stop closes below TLS. The HTTP server closes TLS, one connection
// after the other, and a browser can make each wait for seconds (P-73).
func (v *visits) visitor(nc net.Conn, at place) *visitor {
	s := v.svc.server
	guest := &visitor{s.withTail(v.svc.patient(nc), at), at, nc.RemoteAddr(), func() bool { return true }, &v.svc.unused}
	if v.svc.secure != nil {
		guest.stay = context.AfterFunc(s.accepting, func() { _ = guest.Patient.Close() })
	}
	return guest
}

// enter takes a free place, or else that of an unused connection from the same address. At a
// full page, any address will do: each browser leaves six open, and a class comes all at once.
func (v *visits) enter(ip netip.Addr) place {
	at := v.gate.enter(ip, true)
	if at.limit != perAddress && at.limit != ofHTTP && at.limit != total {
		return at
	}
	fits := func(old *visitor) bool {
		return at.limit == total && !v.svc.private || access.Source(old.ip) == access.Source(ip)
	}
	if old := v.svc.unused.pop(fits); old != nil {
		_ = old.Close()
		return v.gate.enter(ip, true)
	}
	return at
}

// visitor is a connection of an HTTP server, below TLS if there is any. It holds its
// HTTP place until it is closed or gets a place in the chat.
type visitor struct {
	*wire.Patient
	place
	client net.Addr    // of the present request, whose goroutine sets it
	stay   func() bool // lets it outlive the beginning of a stop; false if that has closed it
	unused *unused     // of its service
}

// RemoteAddr returns the address of the client, also behind a proxy.
func (v *visitor) RemoteAddr() net.Addr { return v.client }

// answered comes between two requests. Without it, an address that a reload has excluded could keep its
// places with further requests (P-75).
func (v *visitor) answered() {
	if v.Share.Wait(requestSize); !v.gate.allows(v.ip) {
		_ = v.Close()
	}
}

// httpLinger is how long we discard a visitor's input after our FIN, so that no reset destroys the answer.
const httpLinger = time.Second / 2

// CloseWrite ends the connection, and does not return. Only Go's HTTP server calls it, after a request
// that is too long or lacks its body. That server would then sleep with the place, even if others need it.
func (v *visitor) CloseWrite() error {
	v.unused.track(v, http.StateIdle)
	_ = v.Patient.CloseWrite() // an error shows at the read
	_ = v.SetReadDeadline(time.Now().Add(httpLinger))
	_, _ = io.Copy(io.Discard, v)
	panic(http.ErrAbortHandler) // the server recovers, and closes the connection
}

// Close returns the place once the descriptor is free.
func (v *visitor) Close() error {
	defer v.leave()
	v.stay()
	return v.Patient.Close()
}

// visitorOf returns the visitor below a connection.
func visitorOf(nc net.Conn) *visitor {
	for {
		if v, ok := nc.(*visitor); ok {
			return v
		}
		nc = nc.(interface{ NetConn() net.Conn }).NetConn()
	}
}

// httpReports writes the messages of Go's HTTP server to our log, for example failed
// handshakes, at most once a second. By default that server writes to standard error, which may
// block.
type httpReports struct{ log *seldom }

func (r httpReports) Write(text []byte) (int, error) {
	r.log.Info("HTTP reports", "error", excerpt(strings.TrimSpace(string(text))))
	return len(text), nil
}

// excerpt shortens a text of a client for the log. Any host name fits.
func excerpt(text string) string { return text[:min(len(text), 300)] }
