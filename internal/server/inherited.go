package server

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"parley/internal/wire"
)

// inherited are listeners that another program has opened. They stay open while the server
// restarts, so the kernel refuses no connection.
type inherited []*net.TCPListener

// listen takes the listener that has this address, or opens one.
func (in *inherited) listen(ctx context.Context, address string, silence time.Duration) (*wire.Listener, error) {
	for i, ln := range *in {
		if hasAddress(ln, address) {
			*in = slices.Delete(*in, i, i+1)
			return wire.Adopt(ln, silence)
		}
	}
	return wire.Listen(ctx, address, silence)
}

// hasAddress compares the hosts too: a service for loopback must not get a public listener.
func hasAddress(ln *net.TCPListener, address string) bool {
	has := ln.Addr().(*net.TCPAddr)
	want, err := net.ResolveTCPAddr("tcp", address)
	if err != nil || want.Port != has.Port {
		return false
	}
	if want.IP == nil || want.IP.IsUnspecified() {
		return has.IP.IsUnspecified()
	}
	return want.IP.Equal(has.IP)
}

// listenWithInherited opens all listeners or none. An inherited listener without a service is an
// error, because its clients would wait forever.
func (s *Server) listenWithInherited(ctx context.Context, opts Options) error {
	s.inherited = slices.Clone(opts.Inherited)
	err := s.listen(ctx, opts)
	if len(s.inherited) == 0 {
		return err
	}
	const advice = "the settings and the socket need the same address (systemctl edit parley.socket)"
	if err != nil {
		return fmt.Errorf("%w; systemd listens on %s, and %s", err, s.inherited[0].Addr(), advice)
	}
	s.closeServices(nil)
	return fmt.Errorf("systemd listens on %s, but no service has this address; %s", s.inherited[0].Addr(), advice)
}
