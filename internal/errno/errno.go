// Package errno recognises the errors of sockets on all systems. Winsock has its own numbers, and on
// Windows no error of a socket matches a constant such as syscall.EADDRINUSE.
package errno

import (
	"errors"
	"slices"
	"syscall"
)

// The numbers of Winsock. No other system has them.
const (
	wsaAccess       syscall.Errno = 10013
	wsaManyFiles    syscall.Errno = 10024
	wsaAddrInUse    syscall.Errno = 10048
	wsaAddrNotAvail syscall.Errno = 10049
	wsaConnAborted  syscall.Errno = 10053
	wsaConnReset    syscall.Errno = 10054
	wsaNoBuffers    syscall.Errno = 10055
	wsaConnRefused  syscall.Errno = 10061
)

// IsInUse reports whether an address to listen on is taken. Windows denies access to a port that
// it has reserved, or that a program holds exclusively.
func IsInUse(err error) bool { return isAny(err, syscall.EADDRINUSE, wsaAddrInUse, wsaAccess) }

// IsUnavailable reports whether this machine does not have an address, or has no free port on it.
func IsUnavailable(err error) bool { return isAny(err, syscall.EADDRNOTAVAIL, wsaAddrNotAvail) }

// IsRefused reports whether nobody listens at an address.
func IsRefused(err error) bool { return isAny(err, syscall.ECONNREFUSED, wsaConnRefused) }

// IsReset reports whether the peer has reset the connection. Windows calls it aborted if the reset
// answers bytes that we sent after the peer had closed.
func IsReset(err error) bool { return isAny(err, syscall.ECONNRESET, wsaConnReset, wsaConnAborted) }

// IsShortage reports whether this machine has no file descriptor, memory or port left for a connection.
func IsShortage(err error) bool {
	return IsUnavailable(err) || isAny(err, syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM, wsaManyFiles, wsaNoBuffers)
}

func isAny(err error, codes ...syscall.Errno) bool {
	return slices.ContainsFunc(codes, func(code syscall.Errno) bool { return errors.Is(err, code) })
}
