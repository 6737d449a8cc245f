package load

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"time"
)

// client is one connection under load.
type client struct {
	// Fixed once it is logged in.
	run      *run
	index    int
	name     string
	nc       net.Conn
	lines    *lines
	role     role
	messages *flow // nil if it sends none
	requests *flow // nil if it sends none

	listening bool  // it has a listener; read when all writers have ended
	unsent    error // of the first write that has failed

	// The listener's.
	ledger  ledger
	batch   batch
	foreign int64 // messages of people outside this run
	unknown int64 // lines that nobody can have sent
	final   bool  // the last fence was answered: lines that are missing now are late
	end     error // why the connection ended, unless we ended it; read after done

	fences   atomic.Int32  // fences that were sent; counted before sending
	fenced   atomic.Int32  // fences that were answered
	reached  chan struct{} // a token for each answered fence; never closed
	vanished atomic.Bool   // it has reset its connection, as planned
	done     chan struct{} // closed when the listener has ended
}

// role is the plan for a client.
type role int

const (
	stays    role = iota
	vanishes      // resets its connection at some time
	deaf          // never reads after its login
)

// maxFences is the number of fences for each client.
const maxFences = 2

func newClient(r *run, index int) *client {
	return &client{
		run: r, index: index, name: clientName(r.tag, index),
		ledger:  ledger{next: make([]int64, r.opts.senders())},
		batch:   batch{tally: r.tallies[index%len(r.tallies)]},
		reached: make(chan struct{}, maxFences),
		done:    make(chan struct{}),
	}
}

// dial connects, from any address if from is nil.
func (c *client) dial(ctx context.Context, from net.Addr) error {
	ctx, cancel := context.WithTimeout(ctx, c.run.opts.Timeout)
	defer cancel()
	d := net.Dialer{LocalAddr: from}
	nc, err := d.DialContext(ctx, "tcp", c.run.target.String())
	if err != nil {
		if op, ok := errors.AsType[*net.OpError](err); ok {
			err = op.Err // without the addresses, so that equal reasons are equal
		}
		return fmt.Errorf("no connection: %w", err)
	}
	c.nc = nc
	c.lines = newLines(nc)
	return nil
}

// greet requests help. The answer shows that the client is a member (P-12). Some
// servers lose earlier lines.
func (c *client) greet(ctx context.Context) error {
	return c.expect(ctx, "help", "supported ")
}

func (c *client) login(ctx context.Context) error {
	return c.expect(ctx, "login "+c.name, "loginok")
}

// expect sends a command and checks the first words of its answer.
func (c *client) expect(ctx context.Context, command, want string) error {
	word, _, _ := strings.Cut(command, " ")
	got, err := c.request(ctx, command)
	switch {
	case err != nil:
		return fmt.Errorf("no answer to %s: %w", word, err)
	case !strings.HasPrefix(got, want):
		return fmt.Errorf("the answer to %s was %q", word, got[:min(len(got), 80)])
	}
	return nil
}

var errSilent = errors.New("the server was silent")

// request sends a command and returns its answer. It works only before the client has
// a listener.
func (c *client) request(ctx context.Context, command string) (string, error) {
	timeout := time.AfterFunc(c.run.opts.Timeout, c.abort)
	defer timeout.Stop()
	defer context.AfterFunc(ctx, c.abort)()
	if err := c.write([]byte(command + "\n")); err != nil {
		return "", c.reason(ctx, err)
	}
	for {
		line, ok, err := c.lines.Next()
		if !ok {
			err = c.lines.wait()
		}
		if err != nil {
			return "", c.reason(ctx, err)
		}
		if ok && !isMessage(line) {
			return string(line), nil
		}
	}
}

// reason describes the end of a connection. Equal ends have equal texts.
func (c *client) reason(ctx context.Context, err error) error {
	var timeout net.Error
	var op *net.OpError
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Errorf("%w for %v", errSilent, c.run.opts.Timeout)
	case errors.Is(err, io.EOF):
		return errors.New("the server closed the connection")
	case errors.As(err, &op):
		return op.Err
	}
	return err
}

func isMessage(line []byte) bool {
	return bytes.HasPrefix(line, []byte("msg ")) || bytes.HasPrefix(line, []byte("privmsg "))
}

// write sends all of b. Only one goroutine may write at a time. After a failure it sends
// nothing, because half a line may have left.
func (c *client) write(b []byte) error {
	if c.unsent == nil {
		_ = c.nc.SetWriteDeadline(time.Now().Add(c.run.opts.Timeout)) // if this fails, so does Write
		_, c.unsent = c.nc.Write(b)
	}
	return c.unsent
}

// fence sends a request whose answer follows the answers to all earlier lines.
func (c *client) fence() {
	c.fences.Add(1)
	_ = c.write([]byte("help\n")) // the listener reports errors
}

// reset ends the connection like a machine that loses power.
func (c *client) reset() {
	if tcp, ok := c.nc.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // if this fails, the connection still ends
	}
	c.close()
}

func (c *client) close() {
	if c.nc != nil {
		_ = c.nc.Close()
	}
}
