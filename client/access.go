package client

import (
	"context"
	"errors"
	"net"
	"slices"

	"parley/proto"
)

// Reasons why a server does not serve this client. [errors.Is] finds them in a [*Refused], whose
// Reason has the operator's words and the end of a ban.
var (
	ErrKicked        = errors.New("kicked by the operator")    // P-75
	ErrBanned        = errors.New("banned by the operator")    // P-75
	ErrNotAllowed    = errors.New("address not allowed")       // P-75
	ErrTokenRequired = errors.New("access token required")
	ErrWrongToken    = errors.New("wrong access token")
	ErrTokenNeedsTLS = errors.New("an access token needs TLS") // X-13; also from [Dial] itself
)

var unwelcome = []error{ErrKicked, ErrBanned, ErrNotAllowed, ErrTokenRequired, ErrWrongToken, ErrTokenNeedsTLS}

// Unwelcome reports whether err means that the server does not serve this client. Then a program
// must not reconnect until its user asks for that (P-75).
func Unwelcome(err error) bool {
	return slices.ContainsFunc(unwelcome, func(reason error) bool { return errors.Is(err, reason) })
}

// tracedToken replaces the line with the secret in a trace, which others may see.
const tracedToken = "token ********\n"

// sendToken presents Options.Token, if there is one.
func (c *Client) sendToken(ctx context.Context) error {
	if c.opts.Token == "" {
		return nil
	}
	if at, ok := c.conn.RemoteAddr().(*net.TCPAddr); c.opts.TLS == nil && (!ok || !at.IP.IsLoopback()) {
		return ErrTokenNeedsTLS
	}
	_, err := c.do(ctx, proto.Command{Verb: proto.Token, Text: []byte(c.opts.Token)})
	if errors.Is(err, ErrUnsupported) {
		return nil // this server admits everybody
	}
	return err
}
