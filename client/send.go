package client

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"

	"parley/proto"
)

// request is a command whose answer has not arrived.
type request struct {
	verb   proto.Verb
	answer chan answer // buffered, so the reader never waits for the caller
}

// answer is the result of a request; the command decides which fields are set.
type answer struct {
	count    int
	stamp    Stamp
	gap      bool
	text     string
	messages []Message
	refused  *Refused // nil if the server did as asked
}

// lastWords is how long the reader continues after a failed write. A server that ends a
// connection gives the reason in its last line (P-15, P-72).
const lastWords = time.Second

// cutGrace is how much longer a line may take that is being sent when its context ends.
// A healthy connection needs less, and so survives the cancelled call.
const cutGrace = 100 * time.Millisecond

// do sends a command and waits for its answer. After a cancelled wait the request stays
// in unanswered, so the reader can skip its answer.
func (c *Client) do(ctx context.Context, cmd proto.Command) (answer, error) {
	line, err := encode(cmd)
	if err != nil {
		return answer{}, err
	}
	r := &request{verb: cmd.Verb, answer: make(chan answer, 1)}
	if err := c.send(ctx, r, line); err != nil {
		return answer{}, fmt.Errorf("%s not sent: %w", cmd.Verb, err)
	}
	a, err := c.await(ctx, r)
	switch {
	case err != nil:
		return answer{}, fmt.Errorf("no answer to %s: %w", cmd.Verb, err)
	case a.refused != nil:
		return answer{}, a.refused
	}
	return a, nil
}

// lineBreaks are the characters at which Python's splitlines breaks lines. Readers in
// other languages use fewer.
const lineBreaks = "\n\v\f\r\x1c\x1d\x1e\u0085\u2028\u2029"

// encode returns the line of a command, or an error if a server could read it as
// something else. In this protocol only LF ends a line (P-2, P-3). But some languages'
// readers know other line breaks, and servers in these would execute the rest as a
// command.
func encode(cmd proto.Command) ([]byte, error) {
	line := proto.AppendCommand(nil, cmd)
	body := line[:len(line)-1]
	named := cmd.Verb == proto.Login || cmd.Verb == proto.Privmsg
	worded := cmd.Verb == proto.Msg || cmd.Verb == proto.Privmsg || cmd.Verb == proto.Search
	reason := ""
	switch {
	case bytes.ContainsAny(body, lineBreaks):
		reason = "there is a line break in it"
	case named && len(proto.Trim(cmd.Name)) == 0:
		reason = "the name is empty"
	case cmd.Verb == proto.Privmsg && bytes.IndexByte(cmd.Name, ' ') >= 0:
		reason = "there is a space in the name"
	case worded && len(proto.Trim(cmd.Text)) == 0:
		reason = "the text is empty"
	case cmd.Page.ID < 0 || cmd.Page.N < 0:
		reason = "a number is below zero"
	case len(body) > proto.MaxLine:
		reason = fmt.Sprintf("the line has %d bytes, %d are allowed", len(body), proto.MaxLine)
	default:
		return line, nil
	}
	return nil, &InputError{Command: cmd.Verb, Reason: reason}
}

// send writes the line of a request when it is its turn. After an error, either nothing
// was sent or the connection has ended.
func (c *Client) send(ctx context.Context, r *request, line []byte) error {
	select {
	case c.turn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	case <-c.done:
		return c.Err()
	}
	defer func() { <-c.turn }()
	// The context may have ended at the same moment.
	if err := cmp.Or(ctx.Err(), c.ending()); err != nil {
		return err
	}
	select {
	case c.unanswered <- r:
	case <-ctx.Done():
		return ctx.Err()
	case <-c.done:
		return c.Err()
	}
	return c.write(ctx, r.verb, line)
}

// write sends a whole line or ends the connection, because a server would misunderstand
// everything after half a line. If the write fails, the reader decides about the cause:
// it may still find the server's last line.
func (c *Client) write(ctx context.Context, verb proto.Verb, line []byte) error {
	if c.opts.Trace != nil {
		shown := line
		if verb == proto.Token {
			shown = []byte(tracedToken)
		}
		c.opts.Trace(Segment{From: proto.Client, At: time.Now(), Bytes: shown})
	}
	cut := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		_ = c.conn.SetWriteDeadline(time.Now().Add(cutGrace))
		close(cut)
	})
	_, err := c.conn.Write(line)
	if !stop() {
		<-cut // otherwise it could interrupt the next line
		_ = c.conn.SetWriteDeadline(time.Time{})
	}
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		c.end(fmt.Errorf("%w: a %s was cut off while it was sent", ErrClosed, verb))
		return ctx.Err()
	}
	c.sendFailed(err)
	return nil
}

func (c *Client) sendFailed(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sendErr == nil {
		c.sendErr = err
		_ = c.conn.SetReadDeadline(time.Now().Add(lastWords))
	}
}

// sendFailure returns the failed write that explains a timeout of the reader.
func (c *Client) sendFailure(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return cmp.Or(c.sendErr, err)
}

// await waits for the answer to a sent request.
func (c *Client) await(ctx context.Context, r *request) (answer, error) {
	select {
	case a := <-r.answer:
		return a, nil
	case <-ctx.Done():
		return answer{}, ctx.Err()
	case <-c.done:
	}
	select {
	case a := <-r.answer: // the answer arrived just before the end
		return a, nil
	default:
		return answer{}, c.Err()
	}
}
