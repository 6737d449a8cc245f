// Package client connects a program to a chat server. It sends commands, returns their
// answers and delivers the messages of others.
//
// Many goroutines may use a [Client] at once. Each call sends one line and waits for
// its one answer (P-43). Calls do not wait for each other: answers arrive in the order
// of the requests (P-83). Messages of others are separate; read them with
// [Client.Messages].
//
// A command returns a [*Refused] if the server says no, and an [*InputError] if its
// arguments cannot be sent. If the context ends first, it returns the context's error.
// Otherwise it returns an error that wraps [Client.Err]: the connection has ended. The
// connection also ends if a context ends while half a line is sent.
//
// The client does not trust the server. Lines, answers and stored messages are limited.
// An answer that does not fit ends the connection with an error that shows it.
package client

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"parley/internal/wire"
	"parley/proto"
)

// ErrClosed means that this side ended the connection. Either [Client.Close] was called,
// or a call was cancelled while half of its line was sent.
var ErrClosed = errors.New("the connection was closed on this side")

// maxUnanswered limits the requests without an answer. Calls that repeatedly give up on
// a silent server do not pile up; further calls wait.
const maxUnanswered = 256

// Client is one connection to a server, and so one user (P-1). One goroutine reads;
// [Client.Close] waits for it.
type Client struct {
	// Fixed after New.
	conn net.Conn
	opts Options

	// turn is a lock that respects contexts. Its holder adds to unanswered and writes
	// to conn, so both have the same order.
	turn chan struct{}

	// unanswered holds the requests that were sent, oldest first. The holder of turn
	// adds to it, the reader takes from it. It is never closed.
	unanswered chan *request

	// Owned by the reader.
	block    *block // the answer of several lines that is arriving, or nil
	farewell error  // the meaning of the latest line if it is the last one, or nil

	messages queue        // messages of others; has its own lock
	received atomic.Int64 // bytes from the server; only the reader adds to it

	mu      sync.Mutex // guards cause and sendErr
	cause   error      // why the connection ended; the first cause stays
	sendErr error      // the first failed write, used if the reader finds no better cause

	done chan struct{} // closed by the reader at its end; cause is set by then
}

// Dial connects to the server at addr, a host with or without a port. The default port
// is 1300 (P-1), or 1380 over TLS. opts may be nil. The context limits connecting, the
// TLS handshake and the answer to Options.Token only.
//
// The connection starts in asynchronous mode (P-40) with a given name (P-20). After the
// first answer it is certain to be a member, whom others reach (P-12).
func Dial(ctx context.Context, addr string, opts *Options) (*Client, error) {
	port := proto.DefaultPort
	if opts != nil && opts.TLS != nil {
		port = proto.DefaultTLSPort
	}
	conn, err := opts.dial(ctx, wire.WithPort(addr, port))
	if err != nil {
		return nil, err
	}
	c := New(conn, opts)
	if err := c.sendToken(ctx); err != nil {
		_ = c.Close() // never fails
		return nil, err
	}
	return c, nil
}

// New returns a client for an existing connection, such as a tunnel or, in tests, a
// [net.Pipe]. The client owns conn from then on. It ignores Options.TLS and Options.Token.
func New(conn net.Conn, opts *Options) *Client {
	o := opts.orDefaults()
	c := &Client{
		conn:       conn,
		opts:       o,
		turn:       make(chan struct{}, 1),
		unanswered: make(chan *request, maxUnanswered),
		messages:   newQueue(o.MaxMessages, o.MaxBytes),
		done:       make(chan struct{}),
	}
	go c.read()
	return c
}

// Close ends the connection, which is how a user leaves (P-11), and waits for its
// goroutine. Calls that wait for an answer get [ErrClosed]. Messages that have arrived
// can still be read. Further calls do nothing; the error is always nil.
func (c *Client) Close() error {
	c.end(ErrClosed)
	<-c.done
	return nil
}

// Done returns a channel that is closed when the connection has ended.
func (c *Client) Done() <-chan struct{} { return c.done }

// Err returns why the connection ended, or nil until [Client.Done] is closed. It wraps
// [io.EOF] if the server closed the connection between two lines, and
// [io.ErrUnexpectedEOF] if it did so within a line or an answer. It wraps [ErrClosed]
// if this side closed the connection. It is a [*ProtocolError] if the server broke the
// protocol, and a [*Refused] if the server refused or ended the connection (P-72, P-75).
// Otherwise it is a network error.
func (c *Client) Err() error {
	select {
	case <-c.done:
		return c.ending()
	default:
		return nil
	}
}

// ending returns why the connection is about to end, or has ended.
func (c *Client) ending() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cause
}

// end ends the connection with this cause, unless it has one already. The reader
// notices by itself.
func (c *Client) end(cause error) {
	c.mu.Lock()
	if c.cause == nil {
		c.cause = cause
	}
	c.mu.Unlock()
	_ = c.conn.Close() // the connection is no longer used, so its error does not matter
}
