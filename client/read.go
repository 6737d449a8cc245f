package client

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"parley/proto"
)

// block is an answer that consists of messages: an inbox (P-53), or a part of the
// history.
type block struct {
	asked    *request
	gap      bool
	size     int // the number of its lines
	bytes    int // the cost of messages, see Options.MaxBytes
	messages []Message
}

// want has the answer to each command if it succeeds, and its own answer if it fails.
// Any command may also be answered with cmderr.
var want = [proto.NumVerbs]struct{ yes, no proto.Kind }{
	proto.Login:   {proto.LoginAccepted, proto.LoginRefused},
	proto.Msg:     {proto.MsgAccepted, proto.MsgRefused},
	proto.Privmsg: {proto.MsgAccepted, proto.MsgRefused},
	proto.Users:   {yes: proto.UserNames},
	proto.Help:    {yes: proto.Commands},
	proto.Sync:    {yes: proto.ModeSwitched},
	proto.Async:   {yes: proto.ModeSwitched},
	proto.Inbox:   {yes: proto.InboxFollows},
	proto.Joke:    {yes: proto.JokeTold},

	proto.StampLines: {yes: proto.ModeSwitched},
	proto.History:    {yes: proto.HistoryFollows},
	proto.Search:     {yes: proto.FoundFollows},
	proto.Token:      {yes: proto.TokenAccepted},
}

// read passes every line from the server to its recipient. It runs in the reader
// goroutine and waits only for the server.
func (c *Client) read() {
	defer close(c.done)
	lines := proto.NewReader(tap{c}, c.opts.MaxLine)
	for {
		line, err := lines.ReadLine()
		if err != nil {
			c.end(c.explain(err))
			return
		}
		if err := c.take(line); err != nil {
			c.end(err)
			return
		}
	}
}

// take handles one line. An error ends the connection.
func (c *Client) take(line []byte) error {
	l, err := proto.ParseServerLine(line)
	c.farewell = farewell(line, l)
	switch {
	case err != nil:
		return broken(line, c.awaited())
	case c.block != nil:
		return c.takeInBlock(line, l)
	case l.IsMessage():
		m, err := newMessage(l)
		if err != nil {
			return broken(line, "a time")
		}
		c.messages.add(m)
		return nil
	}
	select {
	case r := <-c.unanswered:
		return c.answer(r, line, l)
	default:
	}
	if l.Kind == proto.CmdRefused {
		return refusal(proto.Unsupported, line, l)
	}
	return broken(line, c.awaited())
}

// farewell returns the refusal of the connection that a line is if EOF follows it, or nil.
// A server's last line may cross a command, and then it looks like the answer (P-72).
func farewell(line []byte, l proto.ServerLine) error {
	if l.Kind != proto.CmdRefused {
		return nil
	}
	err := refusal(proto.Unsupported, line, l)
	if errors.Is(err, ErrUnsupported) || errors.Is(err, ErrLineTooLong) || errors.Is(err, ErrTooManyRequests) {
		return nil
	}
	return err
}

// answer handles the answer to r.
func (c *Client) answer(r *request, line []byte, l proto.ServerLine) error {
	switch l.Kind {
	case want[r.verb].yes:
		return c.accept(r, line, l)
	case want[r.verb].no, proto.CmdRefused:
		r.answer <- answer{refused: refusal(r.verb, line, l)}
	default:
		return broken(line, answerTo(r))
	}
	return nil
}

// accept handles an answer that says yes, which may be the beginning of a block.
func (c *Client) accept(r *request, line []byte, l proto.ServerLine) error {
	switch l.Kind {
	case proto.InboxFollows, proto.HistoryFollows, proto.FoundFollows:
		return c.beginBlock(r, line, l)
	default:
	}
	stamp, err := newStamp(l.Stamp)
	if err != nil {
		return broken(line, answerTo(r))
	}
	r.answer <- answer{count: l.Count, stamp: stamp, text: string(l.Text)}
	return nil
}

// beginBlock expects the messages that l announces. It reserves no memory for them, and
// refuses a block that would pass the limit.
func (c *Client) beginBlock(r *request, line []byte, l proto.ServerLine) error {
	if l.Count > c.opts.MaxBytes/messageCost {
		return broken(line, c.bound(r))
	}
	c.block = &block{asked: r, size: l.Count, gap: l.Gap}
	c.endBlockIfFull()
	return nil
}

func (c *Client) takeInBlock(line []byte, l proto.ServerLine) error {
	m, err := newMessage(l)
	stamped := l.Kind == proto.PublicMessage && m.Stamp.ID > 0
	if err != nil || !l.IsMessage() || c.block.asked.verb != proto.Inbox && !stamped {
		return broken(line, c.awaited())
	}
	c.block.messages = append(c.block.messages, m)
	c.block.bytes += m.cost()
	if c.block.bytes > c.opts.MaxBytes {
		return broken(line, c.bound(c.block.asked))
	}
	c.endBlockIfFull()
	return nil
}

func (c *Client) endBlockIfFull() {
	if b := c.block; len(b.messages) == b.size {
		b.asked.answer <- answer{messages: b.messages, gap: b.gap}
		c.block = nil
	}
}

// explain turns the end of the stream into an error that says what is missing.
func (c *Client) explain(err error) error {
	switch {
	case errors.Is(err, proto.ErrLineTooLong):
		return &ProtocolError{Awaited: fmt.Sprintf("a line of at most %d bytes", c.opts.MaxLine), Err: err}
	case errors.Is(err, io.EOF) && c.farewell != nil, Unwelcome(c.farewell):
		return c.farewell
	case errors.Is(err, io.EOF) && c.block == nil:
		return fmt.Errorf("the server closed the connection: %w", io.EOF)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("the server's stream broke off: %w", io.ErrUnexpectedEOF)
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = c.sendFailure(err)
	}
	return fmt.Errorf("the connection broke: %w", err)
}

// awaited describes the line that should have come next. The connection must be about
// to end, because awaited may take a request off the queue.
func (c *Client) awaited() string {
	if b := c.block; b != nil {
		return fmt.Sprintf("line %d of %d of %s", len(b.messages)+1, b.size, answerTo(b.asked))
	}
	select {
	case r := <-c.unanswered:
		return answerTo(r)
	default:
		return "a message"
	}
}

func answerTo(r *request) string { return "the answer to " + r.verb.String() }

func (c *Client) bound(r *request) string {
	return fmt.Sprintf("an answer to %s of at most %d bytes", r.verb, c.opts.MaxBytes)
}

// tap counts the server's bytes as they are read, and passes them to Trace.
type tap struct{ c *Client }

func (t tap) Read(p []byte) (int, error) {
	n, err := t.c.conn.Read(p)
	t.c.received.Add(int64(n))
	if trace := t.c.opts.Trace; trace != nil {
		trace(Segment{From: proto.Server, At: time.Now(), Bytes: p[:n], Err: err})
	}
	return n, err
}
