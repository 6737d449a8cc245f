package rig

import (
	"context"
	"math/rand/v2"
	"net"
	"runtime"
	"slices"
	"strconv"
)

// Listen opens the address to which a program will connect.
//
// On Linux, 127.0.0.1 stands for all addresses of this machine, unless the port is in use at one
// of them. A program may take localhost for ::1, or connect to its machine's name. Other machines
// are still refused. Elsewhere, a firewall would ask the user about such a listener.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	var config net.ListenConfig
	if host, port, _ := net.SplitHostPort(address); host == loopback && runtime.GOOS == "linux" {
		if l, err := config.Listen(ctx, "tcp", ":"+port); err == nil {
			return localListener{l.(*net.TCPListener)}, nil
		}
	}
	return config.Listen(ctx, "tcp", address)
}

const loopback = "127.0.0.1"

// localListener listens at all addresses, but accepts only connections from this machine.
type localListener struct{ *net.TCPListener }

// Addr returns the address for which [Listen] opens the same listener again.
func (l localListener) Addr() net.Addr {
	return &net.TCPAddr{IP: net.ParseIP(loopback), Port: l.TCPListener.Addr().(*net.TCPAddr).Port}
}

// Accept closes connections from other machines.
func (l localListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.AcceptTCP()
		if err != nil {
			return nil, err
		}
		if conn.LocalAddr().(*net.TCPAddr).IP.IsLoopback() || isOurs(conn.RemoteAddr().(*net.TCPAddr).IP) {
			return conn, nil
		}
		_ = conn.Close()
	}
}

// isOurs reports whether an interface of this machine has an address.
func isOurs(ip net.IP) bool {
	ours, _ := net.InterfaceAddrs() // without them, only loopback addresses work
	return slices.ContainsFunc(ours, func(a net.Addr) bool {
		prefix, ok := a.(*net.IPNet)
		return ok && prefix.IP.Equal(ip)
	})
}

// reachable returns an address of a listener to which a program with only IPv4 can connect too.
func reachable(listening net.Addr) string {
	if at, ok := listening.(*net.TCPAddr); ok && at.IP.IsUnspecified() {
		return net.JoinHostPort(loopback, strconv.Itoa(at.Port))
	}
	return listening.String()
}

// The ports above those of services and below those that systems assign.
const (
	firstFixed = 20_000
	lastFixed  = 29_999
)

// ListenFixed listens on the host of address, on a port that systems do not assign. No
// other program gets this port while it is closed for a moment.
func ListenFixed(ctx context.Context, address net.Addr) (listener net.Listener, err error) {
	host, _, err := net.SplitHostPort(address.String())
	if err != nil {
		return nil, err
	}
	for range 50 { // a port may be in use
		port := firstFixed + rand.IntN(lastFixed-firstFixed+1)
		listener, err = Listen(ctx, net.JoinHostPort(host, strconv.Itoa(port)))
		if err == nil {
			break
		}
	}
	return listener, err
}
