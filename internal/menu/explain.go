package menu

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"

	"parley/client"
	"parley/internal/errno"
	"parley/proto"
)

// refused returns the reason if the server has only rejected one command. A full server
// also ends the connection (P-72), and so does a kick or a ban (P-75).
func refused(err error) (reason string, ok bool) {
	var r *client.Refused
	if !errors.As(err, &r) || r.Command == proto.Unsupported || errors.Is(err, client.ErrServerFull) || client.Unwelcome(err) {
		return "", false
	}
	return cmp.Or(proto.Visible(r.Reason), "it gives no reason"), true
}

// whyEnded explains why a connection has ended.
func (m *menu) whyEnded(err error) string {
	var unwanted *client.Refused
	var broken *client.ProtocolError
	switch {
	case errors.Is(err, client.ErrTokenRequired):
		return "The server rejected the connection: token required. Start the menu with --token-file FILE."
	case errors.As(err, &unwanted) && (errors.Is(err, client.ErrKicked) || errors.Is(err, client.ErrBanned)):
		return fmt.Sprintf("You were %s.", proto.Visible(unwanted.Reason))
	case errors.As(err, &unwanted):
		return fmt.Sprintf("The server rejected the connection: %s.", proto.Visible(unwanted.Reason))
	case errors.As(err, &broken):
		err = broken
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("The server did not answer within %v.", m.opts.Timeout)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return "The server closed the connection in the middle of a line."
	case errors.Is(err, io.EOF):
		return "The server closed the connection."
	case errno.IsReset(err):
		return "The server reset the connection."
	}
	return fmt.Sprintf("The connection failed: %s.", proto.Visible(err.Error()))
}

// whyNotConnected explains why there is no connection.
func (m *menu) whyNotConnected(err error) string {
	var lookup *net.DNSError
	switch {
	case errors.As(err, &lookup) && lookup.IsNotFound:
		return fmt.Sprintf("The address %s does not exist.", m.opts.Address)
	case errno.IsRefused(err):
		return fmt.Sprintf("No server is listening at %s. Start it first, or check the port.", m.opts.Address)
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("%s did not answer within %v.", m.opts.Address, m.opts.Timeout)
	}
	return fmt.Sprintf("Could not connect to %s: %s.", m.opts.Address, proto.Visible(err.Error()))
}
