package client

import (
	"context"
	"fmt"
	"time"

	"parley/proto"
)

// Stamp is the ID of a public message on its server, and its time. A private
// message has ID 0. The server sends stamps only after [Client.Stamp]; until then they
// are zero.
type Stamp struct {
	ID   int64 // increases with each message, also across restarts
	Time time.Time
}

func newStamp(s proto.Stamp) (Stamp, error) {
	if s.Time == "" {
		return Stamp{}, nil
	}
	at, err := time.Parse(proto.TimeLayout, s.Time)
	return Stamp{ID: s.ID, Time: at}, err
}

// Receipt is the answer to a public message.
type Receipt struct {
	Recipients int
	// Stamp is zero before [Client.Stamp]. A server with a history file answers when
	// the message is on disk, or after 8 s. With ID 0 and a time, the message was
	// delivered but is not on disk. It may still get there.
	Stamp Stamp
}

// Page is a part of the public history, oldest message first.
type Page struct {
	Messages []Message
	// Gap reports that messages between the requested ID and the first of these are no
	// longer stored.
	Gap bool
}

// Stamp asks the server for stamps. From then on each [Message] and each [Receipt] has
// an ID and a time; this cannot be undone.
//
// A server without extensions refuses it with [ErrUnsupported], and also
// [Client.History] and [Client.Search].
func (c *Client) Stamp(ctx context.Context) error {
	_, err := c.ask(ctx, proto.StampLines)
	return err
}

// SayStamped is [Client.Say] with the whole answer.
func (c *Client) SayStamped(ctx context.Context, text string) (Receipt, error) {
	a, err := c.do(ctx, proto.Command{Verb: proto.Msg, Text: []byte(text)})
	return Receipt{a.count, a.stamp}, err
}

// History returns a part of the public history, always with stamps. Without a
// size, the server chooses the size of the page. A page may be shorter although more
// messages exist; only an empty one means that there are none.
func (c *Client) History(ctx context.Context, page proto.Page) (Page, error) {
	a, err := c.do(ctx, proto.Command{Verb: proto.History, Page: page})
	return Page{a.messages, a.gap}, err
}

// Search returns the public messages that contain all words, best match first.
// Only a server with a history file supports it.
func (c *Client) Search(ctx context.Context, words string) ([]Message, error) {
	a, err := c.do(ctx, proto.Command{Verb: proto.Search, Text: []byte(words)})
	return a.messages, err
}

// CatchUp continues after an earlier connection. It passes each public message after
// the one with ID last to missed, oldest first. [Client.Messages] continues after
// these, so no message is missing or repeated. CatchUp turns stamps on. Do not
// read messages while it runs.
//
// gap reports that the server no longer has all messages. If the server does not know
// last, missed gets the newest messages.
func (c *Client) CatchUp(ctx context.Context, last int64, missed func(Message)) (gap bool, err error) {
	if err := c.Stamp(ctx); err != nil {
		return false, err
	}
	ask := proto.Page{Range: proto.Since, ID: last}
	for {
		page, err := c.History(ctx, ask)
		if err != nil {
			return gap, err
		}
		unknown := page.Gap && len(page.Messages) == 0 && !gap
		gap = gap || page.Gap
		for _, m := range page.Messages {
			if m.Stamp.ID <= ask.ID { // or it would go on for ever
				err := &ProtocolError{Awaited: fmt.Sprintf("one after %d", ask.ID), Err: fmt.Errorf("message %d came", m.Stamp.ID)}
				c.end(err)
				return gap, err
			}
			missed(m)
			ask = proto.Page{Range: proto.Since, ID: m.Stamp.ID}
		}
		if unknown {
			if unknown, err = c.wentBack(ctx, ask.ID); err != nil {
				return gap, err
			}
		}
		switch {
		case unknown:
			ask = proto.Page{}
		case len(page.Messages) == 0 || c.messages.continues(ask.ID):
			c.messages.forget(ask.ID)
			return gap, nil
		}
	}
}

// wentBack tells the two meanings of an empty block with a gap apart. Either the server's IDs
// have begun again below last, so that its messages are new. Or it has lost the messages behind its
// newest one, and the others are old.
func (c *Client) wentBack(ctx context.Context, last int64) (bool, error) {
	newest, err := c.History(ctx, proto.Page{N: 1})
	if err != nil || len(newest.Messages) == 0 {
		return true, err
	}
	id := newest.Messages[0].Stamp.ID
	if id >= last {
		return false, nil
	}
	behind, err := c.History(ctx, proto.Page{Range: proto.Since, ID: id, N: 1})
	return !behind.Gap, err
}
