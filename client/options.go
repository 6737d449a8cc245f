package client

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"parley/proto"
)

// Defaults of [Options].
const (
	DefaultMaxMessages = 1000
	DefaultMaxBytes    = 16 << 20
	DefaultMaxLine     = 4 * proto.MaxServerLine
)

// Options configure a client. The zero value is ready to use; numbers that are not
// positive stand for the default.
type Options struct {
	// TLS, if not nil, makes the client use TLS. An empty ServerName is taken from the
	// address.
	TLS *tls.Config

	// Token, if not empty, is the access token that [Dial] presents, over TLS or
	// loopback only. A server that needs no token is not an error. Trace sees stars instead.
	Token string

	// Trace, if not nil, is called with all bytes as they are on the wire, or within TLS.
	// It sees them right before the client sends them, or before they take effect. Calls
	// for one direction are sequential; both directions may call at the same time. Trace
	// must not call the client.
	Trace func(Segment)

	// MaxLine is the maximum length of a line from the server, in bytes before its LF.
	// A longer line ends the connection. Default [DefaultMaxLine], which is enough for the
	// answer to users among 120,000 members (P-55).
	MaxLine int

	// MaxMessages is the maximum number of unread messages. The oldest are dropped and
	// counted. Default [DefaultMaxMessages].
	MaxMessages int

	// MaxBytes limits the memory of unread messages. It also limits each answer of
	// several lines, such as an inbox; a larger one ends the connection. A message
	// counts with its text, its sender and 96 bytes. Default [DefaultMaxBytes].
	MaxBytes int
}

// Segment is the bytes of one write or one read. A write is one line. A read may have
// many lines or a part of one (P-6), and joins TCP segments that were waiting.
type Segment struct {
	From  proto.Side
	At    time.Time
	Bytes []byte // valid during the call of Options.Trace
	Err   error  // of the read that ends the server's stream, such as io.EOF
}

func (o *Options) orDefaults() Options {
	var d Options
	if o != nil {
		d = *o
	}
	orDefault(&d.MaxLine, DefaultMaxLine)
	orDefault(&d.MaxMessages, DefaultMaxMessages)
	orDefault(&d.MaxBytes, DefaultMaxBytes)
	return d
}

func orDefault(n *int, value int) {
	if *n <= 0 {
		*n = value
	}
}

func (o *Options) dial(ctx context.Context, addr string) (net.Conn, error) {
	if o == nil || o.TLS == nil {
		var d net.Dialer
		return d.DialContext(ctx, "tcp", addr)
	}
	d := tls.Dialer{Config: o.TLS}
	return d.DialContext(ctx, "tcp", addr)
}
