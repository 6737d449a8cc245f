package server

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/pprof"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"parley/internal/web"
)

// adminAnswerTimeout limits the time for one answer, and so the length of a profile.
const adminAnswerTimeout = 5 * time.Minute

// maxProfiles is the maximum number of profiles at once. Each may hold a place for minutes.
const maxProfiles = 4

// administration returns a service for administrators or teachers, over HTTP. Its pages
// are private, so by default it listens on loopback only.
func (s *Server) administration(name, address string, pages http.Handler, known []web.Origin) *service {
	// One address cannot take all places.
	svc := &service{
		server: s, name: name, option: name, address: onLoopback(address), private: true,
		visits: newGate(maxAdminVisits, Admission{MaxConnsPerIP: maxAdminVisits / 2}),
	}
	svc.http = s.newHTTP(s.ownHost(ownPages(inTime(pages)), known), adminAnswerTimeout, func(nc net.Conn, state http.ConnState) {
		ignoreBody(nc, state)
		svc.unused.track(nc, state)
	})
	return svc
}

// inTime cancels a request after adminAnswerTimeout. The write deadline is not enough, because a
// profile extends it.
func inTime(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), adminAnswerTimeout)
		defer cancel()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// reports answers requests for health, metrics and profiles. A profile shows the
// program's memory.
func (s *Server) reports() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		if s.cluster != nil {
			if err := s.cluster.Partitioned(); err != nil {
				_, _ = fmt.Fprintf(w, "ok, but partitioned from the cluster: %v\n", err)
				return
			}
		} else if err := s.history.Disk().Err; err != nil {
			_, _ = fmt.Fprintf(w, "ok, but messages are not stored: %v\n", err)
			return
		}
		if err := s.certificate.failure(time.Now()); err != nil {
			_, _ = fmt.Fprintf(w, "ok, but %v\n", err)
			return
		}
		_, _ = w.Write([]byte("ok\n")) // an asker who has left needs no answer
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if s.accepting.Err() != nil {
			http.Error(w, "stopping", http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write([]byte("ready\n"))
	})
	mux.Handle("GET /metrics", promhttp.HandlerFor(s.newRegistry(), promhttp.HandlerOpts{}))
	mux.Handle("GET /debug/pprof/", profiles())
	return mux
}

// profiles answers requests for profiles, up to maxProfiles at once.
func profiles() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", func(w http.ResponseWriter, _ *http.Request) { // the index links to it
		http.Error(w, "there is no execution trace, because Go buffers it without limit for a slow reader; use profile", http.StatusNotFound)
	})
	running := make(chan struct{}, maxProfiles)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 { // Go would not notice that its sender has left
			http.Error(w, "a request for a profile must not have a body", http.StatusBadRequest)
			return
		}
		select {
		case running <- struct{}{}:
			defer func() { <-running }()
			ctx, cancel := whileThere(r)
			defer cancel()
			mux.ServeHTTP(w, r.WithContext(ctx))
		default:
			http.Error(w, "too many profiles are running; try again when one has ended", http.StatusTooManyRequests)
		}
	})
}

// whileThere returns a context that ends within a second after the client has left. Go stops looking
// for that once a byte of the next request has arrived.
func whileThere(r *http.Request) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(r.Context())
	v := ctx.Value(visitorKey{}).(*visitor)
	go func() {
		defer cancel()
		for tick := time.Tick(time.Second); !v.HungUp(); {
			select {
			case <-tick:
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, cancel
}

// ownHost admits only requests to an address, to localhost or to a name of ours. A web page whose
// host name was pointed at this machine is refused. Browsers always name a host, but HAProxy's health
// checks do not.
func (s *Server) ownHost(next http.Handler, ours []web.Origin) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := r.Host
		if h, _, err := net.SplitHostPort(host); err == nil {
			host = h
		}
		if r.Host != "" && host != "localhost" && net.ParseIP(strings.Trim(host, "[]")) == nil &&
			!slices.ContainsFunc(ours, func(o web.Origin) bool { return o.HasName(r.Host) }) {
			if _, err := web.ParseOrigin(host); err != nil {
				host = "" // no setting allows it
			}
			s.logForeign("Host", r.Host, host)
			http.Error(w, "use the address of this machine, or allow its name with --web-origin", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// ownPages refuses requests that a browser marks as those of a foreign page, except for links.
// Such a page cannot read answers, but its long profiles would block those of the operator.
func ownPages(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		site := r.Header.Get("Sec-Fetch-Site")
		if (site == "cross-site" || site == "same-site") && r.Header.Get("Sec-Fetch-Dest") != "document" {
			w.Header().Set("Connection", "close")
			http.Error(w, "other pages may not use this address; open it in its own tab", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// onLoopback returns the address to listen on: a port alone means loopback.
func onLoopback(address string) string {
	if strings.HasPrefix(address, ":") {
		return "127.0.0.1" + address
	}
	return address
}
