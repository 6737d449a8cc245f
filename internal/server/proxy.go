package server

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"
	"github.com/pires/go-proxyproto/tlvparse"

	"parley/internal/access"
	"parley/internal/web"
)

// Proxies are the peers that may name the address of a client. The log, lists, limits and bans
// then go by that address.
type Proxies struct {
	TCP  access.Networks // must send a PROXY header to the chat, its TLS port and the warm-up service
	HTTP access.Networks // may send X-Forwarded-For or Forwarded to the page
}

// A connection has no place at the gate until its PROXY header has arrived. maxHeaders of them
// can wait, each for headerTime; further ones stay in the kernel's queue.
const (
	maxHeaders = 64
	headerTime = 5 * time.Second
)

// forwarded is the [net.Addr] of a client behind a proxy.
type forwarded struct {
	netip.AddrPort
	secure bool // the client uses TLS
}

func (forwarded) Network() string { return "tcp" }

// encrypts reports whether the client of a connection uses TLS, with us or with a proxy.
func (svc *service) encrypts(nc net.Conn) bool {
	if client, ok := nc.RemoteAddr().(forwarded); ok {
		return client.secure
	}
	return svc.secure != nil
}

// proxied is a connection after its PROXY header.
type proxied struct {
	*net.TCPConn
	in     *bufio.Reader // may have read beyond the header
	client net.Addr
}

func (p proxied) Read(b []byte) (int, error) { return p.in.Read(b) }
func (p proxied) RemoteAddr() net.Addr       { return p.client }

// welcome takes a connection that the loop does not poll, after its PROXY header if it owes one.
func (svc *service) welcome(nc *net.TCPConn) {
	s := svc.server
	if !s.proxies.TCP.Contains(remoteOf(nc).Addr()) {
		svc.take(nc)
		return
	}
	s.headers <- struct{}{}
	s.running.Go(func() {
		if p, ok := svc.readHeader(nc); ok {
			svc.take(p)
		}
		<-s.headers
	})
}

// readHeader reads the PROXY header of a connection, or else closes it.
func (svc *service) readHeader(nc *net.TCPConn) (p proxied, ok bool) {
	const longestLine = 108 // of version 1, which must fit into one read
	s := svc.server
	defer context.AfterFunc(s.accepting, func() { _ = nc.Close() })()
	p = proxied{nc, bufio.NewReaderSize(nc, longestLine), nc.RemoteAddr()}
	_ = nc.SetReadDeadline(time.Now().Add(headerTime))
	if _, err := p.in.Peek(1); err != nil && !os.IsTimeout(err) {
		_ = nc.Close() // a health check, which is not worth a warning
		return p, false
	}
	header, err := proxyproto.Read(p.in)
	if err != nil {
		s.seldom.Warn("no PROXY header from an address of --proxy-protocol", "service", svc.name, "remote", p.client.String(), "error", err)
		_ = nc.Close()
		return p, false
	}
	_ = nc.SetReadDeadline(time.Time{})
	if source, _, ok := header.TCPAddrs(); ok && header.Command.IsProxy() { // else the proxy speaks for itself
		at := source.AddrPort()
		fields, _ := header.TLVs() // broken ones promise no TLS
		ssl, _ := tlvparse.FindSSL(fields)
		p.client = forwarded{netip.AddrPortFrom(at.Addr().Unmap(), at.Port()), svc.secure != nil || ssl.ClientSSL()}
	}
	return p, true
}

// trustProxies gives each connection of an HTTP server the client of its present request. A proxy
// uses one connection for many clients, until that becomes a WebSocket.
func (svc *service) trustProxies() {
	s, next := svc.server, svc.limitDownloads(svc.http.Handler)
	var warned sync.Once
	svc.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v := r.Context().Value(visitorKey{}).(*visitor)
		v.client = v.Patient.RemoteAddr()
		switch peer := remoteOf(v); {
		case !web.IsForwarded(r.Header):
		case s.proxies.HTTP.Contains(peer.Addr()):
			client, err := web.ClientOf(r.Header, s.proxies.HTTP.Contains)
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			v.client = forwarded{netip.AddrPortFrom(client.Addr, 0), client.Secure}
		case peer.Addr().IsLoopback() || peer.Addr().IsPrivate():
			warned.Do(func() {
				s.log.Warn("a proxy is not trusted, so its clients share its address: if it is yours, set --trusted-proxy", "remote", peer.String())
			})
		}
		if remote := remoteOf(v); !s.gate.allows(remote.Addr()) {
			s.tellRefusal(svc, remote, notAllowed)
			http.Error(w, "address not allowed", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// ignoreBodies is [ignoreBody] for requests through a proxy. A client that withholds a body would
// occupy a connection of the proxy.
func (s *Server) ignoreBodies(nc net.Conn, state http.ConnState) {
	if s.proxies.HTTP.Contains(remoteOf(visitorOf(nc).Patient).Addr()) {
		ignoreBody(nc, state)
	}
}

// downloadPause is how long the client of a download may take nothing. On a link that a class
// shares, TCP often waits longer than the chat's write timeout until it repeats a segment.
const downloadPause = time.Minute

// limitDownloads gives each download its own write timeout. One through a proxy counts as a connection
// of its client. Other answers fit into the kernel's buffer, so a slow client cannot prolong them.
func (svc *service) limitDownloads(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v := r.Context().Value(visitorKey{}).(*visitor)
		client, ok := v.client.(forwarded)
		isDownload := strings.HasPrefix(r.URL.Path, "/get/")
		if isDownload {
			v.SetTimeout(max(svc.opts.WriteTimeout, downloadPause))
			defer v.SetTimeout(svc.opts.WriteTimeout) // the connection may still become a WebSocket
		}
		if ok && isDownload {
			at := svc.downloads.enter(client.Addr(), false)
			defer at.leave()
			if !at.taken {
				svc.server.tellRefusal(svc, client.AddrPort, at.limit)
				http.Error(w, "too many downloads from your address; try again later", http.StatusServiceUnavailable)
				return
			}
			defer v.awaitSent(w)
		}
		next.ServeHTTP(w, r)
	})
}

// awaitSent treats the tail of a download like the rest of it. After the handler, a tail
// would count only for the proxy, which has no limit.
func (v *visitor) awaitSent(w http.ResponseWriter) {
	if http.NewResponseController(w).Flush() != nil || !v.Drain() {
		v.Reset()
	}
}
