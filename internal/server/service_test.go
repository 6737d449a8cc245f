package server

import (
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"parley/internal/session"
	"parley/internal/web"
)

// If connections met the gate only in their goroutines, a burst could take all descriptors first.
//
// Rules: P-72
func TestGateComesBeforeTheNextAccept(t *testing.T) {
	opts := Defaults()
	opts.Listen, opts.Sum, opts.Web = "127.0.0.1:0", Off, Off
	opts.TLSListen, opts.TLSSelf, opts.MaxConns = "127.0.0.1:0", true, 1
	s, err := Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	secure := s.services[1]
	for want := range uint64(10) {
		client, err := net.Dial("tcp", secure.listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { client.Close() })
		nc, err := secure.listener.AcceptTCP()
		if err != nil {
			t.Fatal(err)
		}
		secure.welcome(nc)
		if got := s.refusals.Load(); got != want {
			t.Fatalf("%d connections are refused, want %d", got, want)
		}
	}
}

// A browser can fill the kernel's buffer before it asks for a WebSocket, and then read very slowly. A stop
// waits for its refusal.
//
// Rules: P-72, P-73
func TestRefusalEnds(t *testing.T) {
	opts := Defaults()
	opts.Listen, opts.Sum, opts.Web = "127.0.0.1:0", Off, "127.0.0.1:0"
	s, err := Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.loop.Do(func() {
		at, began := place{gate: s.gate, limit: total}, s.loop.Now()
		p := s.refuse(s.services[1], netip.AddrPort{}, at, at.refusal())
		defer p.Closed()
		p.Wrote(began, 0)
		due := p.Deadline()
		if p.Timeout(due); due.Sub(began) != 3*time.Second || p.State() != session.Gone || !p.Deadline().IsZero() {
			t.Errorf("after %v, its state is %v", due.Sub(began), p.State())
		}
	})
}

// The code 1000 would tell a browser that it has left by itself.
//
// Rules: P-91
func TestEachEndHasItsCloseCode(t *testing.T) {
	inOrder := []session.Reason{session.Left, session.HTTP, session.TLSHello, session.TURNRequest} // the client's input has ended these
	for _, reason := range session.Reasons() {
		if isDone := endings[reason] == web.Done; isDone != slices.Contains(inOrder, reason) {
			t.Errorf("%v has the ending %d", reason, endings[reason])
		}
	}
}
