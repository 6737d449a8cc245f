package server

import (
	"net"
	"testing"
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
