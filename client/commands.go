package client

import (
	"context"
	"strings"

	"parley/proto"
)

// Login takes a name, or changes it (P-22). If the server refuses with [ErrBadName] or
// [ErrNameTaken], the old name stays.
func (c *Client) Login(ctx context.Context, name string) error {
	_, err := c.do(ctx, proto.Command{Verb: proto.Login, Name: []byte(name)})
	return err
}

// Say sends a public message and returns the number of its recipients (P-50). The
// server may refuse it with [ErrSpam].
func (c *Client) Say(ctx context.Context, text string) (recipients int, err error) {
	a, err := c.do(ctx, proto.Command{Verb: proto.Msg, Text: []byte(text)})
	return a.count, err
}

// Whisper sends a private message (P-51). The server may refuse it with
// [ErrUnauthorized] before a login, [ErrNoRecipient], [ErrBusy] or [ErrSpam].
func (c *Client) Whisper(ctx context.Context, name, text string) error {
	_, err := c.do(ctx, proto.Command{Verb: proto.Privmsg, Name: []byte(name), Text: []byte(text)})
	return err
}

// Users returns the names of all who are connected, including this client, in order of
// connecting (P-55).
func (c *Client) Users(ctx context.Context) ([]string, error) {
	a, err := c.ask(ctx, proto.Users)
	return strings.Fields(a.text), err
}

// Help returns the commands that the server knows (P-56).
func (c *Client) Help(ctx context.Context) ([]string, error) {
	a, err := c.ask(ctx, proto.Help)
	return strings.Fields(a.text), err
}

// Joke returns a joke of one line (P-57).
func (c *Client) Joke(ctx context.Context) (string, error) {
	a, err := c.ask(ctx, proto.Joke)
	return a.text, err
}

// Inbox empties the server's inbox for this connection and returns its messages, oldest
// first (P-53). These arrived in synchronous mode; read all others with
// [Client.Messages].
func (c *Client) Inbox(ctx context.Context) ([]Message, error) {
	a, err := c.ask(ctx, proto.Inbox)
	return a.messages, err
}

// Sync switches to synchronous mode: messages of others go to the server's inbox
// (P-41). Messages sent before the switch can be read with [Client.Messages] or
// [Client.Take] when Sync returns (P-44).
//
// A server may send a message in synchronous mode by mistake. The client accepts it,
// because the line cannot be anything else.
func (c *Client) Sync(ctx context.Context) error {
	_, err := c.ask(ctx, proto.Sync)
	return err
}

// Async switches back to asynchronous mode: messages of others arrive at once (P-41).
// Those in the inbox stay there until [Client.Inbox].
func (c *Client) Async(ctx context.Context) error {
	_, err := c.ask(ctx, proto.Async)
	return err
}

// ask sends a command without arguments.
func (c *Client) ask(ctx context.Context, verb proto.Verb) (answer, error) {
	return c.do(ctx, proto.Command{Verb: verb})
}
