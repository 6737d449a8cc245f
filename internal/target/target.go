// Package target resolves the address of the server that a tool tests. It rejects
// public addresses by default, because such tools flood servers and send incomplete
// lines. Users may only do that to their own servers.
package target

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"sync"
	"syscall"

	"parley/internal/errno"
	"parley/internal/wire"
)

// Target is the server that the user chose.
type Target struct {
	Address     string // host, with or without a port
	Port        int    // the default if Address has no port
	AllowRemote bool   // allow public addresses
}

// Error is a mistake in the address, or an address that is not allowed. Other errors
// come from the network.
type Error struct{ Problem string }

func (e *Error) Error() string { return e.Problem }

func wrong(format string, args ...any) error { return &Error{fmt.Sprintf(format, args...)} }

// Reach returns the first address of the server that accepts a connection. Callers
// connect to this address and do not resolve the name again, because DNS could then
// return a public address.
func Reach(ctx context.Context, t Target) (netip.AddrPort, error) {
	server, err := Resolve(ctx, t)
	if err != nil {
		return netip.AddrPort{}, err
	}
	conn, err := server.Dial(ctx)
	if err != nil {
		return netip.AddrPort{}, unreachable(wire.WithPort(t.Address, t.Port), err)
	}
	return server.Address(), conn.Close()
}

// Server is a server whose name has been resolved, once for all connections.
type Server struct {
	mu  sync.Mutex
	all []netip.AddrPort // only the right one, as soon as it is known
}

// Resolve returns the server. It opens no connection.
func Resolve(ctx context.Context, t Target) (*Server, error) {
	all, err := resolve(ctx, t, net.DefaultResolver.LookupNetIP)
	return &Server{all: all}, err
}

// Address returns the address that has accepted a connection, or else the first one.
func (s *Server) Address() netip.AddrPort {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[0]
}

// Dial connects to the first address that accepts, and to the same one from then on.
func (s *Server) Dial(ctx context.Context) (net.Conn, error) {
	s.mu.Lock()
	all := s.all
	s.mu.Unlock()
	var failures []error
	for _, address := range all {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address.String())
		if err == nil {
			s.mu.Lock()
			s.all = []netip.AddrPort{address}
			s.mu.Unlock()
			return conn, nil
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}

// unreachable explains why nothing accepts a connection at address.
func unreachable(address string, err error) error {
	switch {
	case errno.IsRefused(err):
		return fmt.Errorf("cannot connect to %s: %w; start the server first, or check the port", address, syscall.ECONNREFUSED) //nolint:forbidigo // for its short text
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("cannot connect to %s: no answer in time; check the address and the firewall", address)
	}
	return fmt.Errorf("cannot connect to %s: %w", address, err)
}

// lookup resolves a host name.
type lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)

// resolve returns all addresses of t. Unless t allows public addresses, all of them
// must belong to this machine or to a private network.
func resolve(ctx context.Context, t Target, find lookup) ([]netip.AddrPort, error) {
	host, port, err := net.SplitHostPort(wire.WithPort(t.Address, t.Port))
	if err != nil {
		return nil, wrong("%q is not an address such as 127.0.0.1:1300", t.Address)
	}
	number, err := net.DefaultResolver.LookupPort(ctx, "tcp", port)
	if err != nil || number == 0 {
		return nil, wrong("%q is not a port from 1 to 65535", port)
	}
	if host == "" {
		host = "127.0.0.1"
	}
	if _, err := strconv.ParseUint(host, 10, 16); err == nil {
		return nil, wrong("%s is not a host; for a port on this machine, write :%s", host, host)
	}
	ips, err := addressesOf(ctx, host, find)
	if err != nil {
		return nil, fmt.Errorf("%w; check the host name", err)
	}
	var all []netip.AddrPort
	for _, ip := range ips {
		if !t.AllowRemote && !isNear(ip) {
			return nil, wrong("%s is not a private address; if the server is yours, add --allow-remote", ip)
		}
		all = append(all, netip.AddrPortFrom(ip, uint16(number)))
	}
	return all, nil
}

func addressesOf(ctx context.Context, host string, find lookup) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip.Unmap()}, nil
	}
	ips, err := find(ctx, "ip", host)
	for i := range ips {
		ips[i] = ips[i].Unmap()
	}
	return ips, err
}

// isNear reports whether ip belongs to this machine or to a private network. The
// caller has unmapped addresses such as ::ffff:8.8.8.8.
func isNear(ip netip.Addr) bool {
	return ip.IsLoopback() || ip.IsPrivate() || ip.IsLinkLocalUnicast()
}
