package chat

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/client"
	"parley/internal/chat/uplink"
	"parley/proto"
)

// perhaps begins the failure of a message that has left without an answer.
const perhaps = "perhaps "

// Paste is lines that leave one after the other, each as a message.
type Paste struct {
	Lines []string
	Sent  int

	to      string
	request *uplink.Request // of the line after the sent ones
}

func (c *Chat) request(r *uplink.Request, then func(uplink.Answer)) {
	c.waiting[r] = then
	c.Uplink.Send(r)
}

// withdraw fails a request unless it has left.
func (c *Chat) withdraw(r *uplink.Request, why string) {
	if c.Uplink.Withdraw(r) {
		c.Handle(uplink.Answer{Request: r, Err: errors.New(why)})
	}
}

// write adds an own message to its conversation.
func (c *Chat) write(to, text string) *Entry {
	e := &Entry{Kind: Own, At: time.Now(), Partner: to, Text: text}
	c.add(c.with(to), e)
	return e
}

// send sends an own message, and marks it with the answer.
func (c *Chat) send(e *Entry, patient bool) *uplink.Request {
	r := &uplink.Request{Command: uplink.Message(e.Partner, e.Text), Patient: patient}
	e.Sender, e.Pending, e.Failure = cmp.Or(c.Status.Name, "(you)"), true, ""
	c.unsent = append(c.unsent, e)
	c.request(r, func(a uplink.Answer) {
		if a.Err == nil || c.quits == 0 {
			c.unsent = slices.DeleteFunc(c.unsent, func(other *Entry) bool { return other == e })
		}
		e.Sender, e.Pending = cmp.Or(c.Status.Name, e.Sender), false
		if a.Err != nil {
			c.fail(e, a.Err)
		}
		c.log(e)
		if c.Paste != nil && c.Paste.request == r {
			c.Paste.Sent++
			c.continuePaste(a.Err)
		}
	})
	return r
}

// ErrLeft means that the user has quit before the server had accepted all messages.
var ErrLeft = errors.New("perhaps not sent")

// Unsent returns an [ErrLeft] for the messages whose failure the user could not see, or nil.
func (c *Chat) Unsent() error {
	if len(c.unsent) == 0 {
		return nil
	}
	return fmt.Errorf("%s %w, the first: %s", Count(len(c.unsent)+c.skipped, "message"), ErrLeft, Clip(c.unsent[0].Text, 200))
}

func (c *Chat) fail(e *Entry, err error) {
	e.Failure = "not sent: " + reason(err)
	if errors.Is(err, uplink.ErrUnanswered) {
		e.Failure = perhaps + e.Failure
	}
	c.failed = append(c.failed, e)
	if c.Print != nil {
		c.Print(e)
	} else if e.Partner != c.Current.Partner {
		c.warn("Your message to %s was %s.", (&Conversation{Partner: e.Partner}).Title(), e.Failure)
	}
}

// confirm reports whether m is an own message whose answer was lost, and then removes its
// failure. Otherwise the user would see it twice after a catch-up, and could send it again.
func (c *Chat) confirm(m client.Message) bool {
	i := slices.IndexFunc(c.failed, func(e *Entry) bool {
		return e.Sender == m.Sender && e.Partner == Everyone && strings.HasPrefix(e.Failure, perhaps) &&
			strings.TrimSpace(string(proto.AppendText(nil, []byte(e.Text)))) == strings.TrimSpace(m.Text) // P-4, P-9
	})
	if i < 0 || m.Private {
		return false
	}
	e := c.failed[i]
	e.Failure, c.failed = "", slices.Delete(c.failed, i, i+1)
	c.log(e)
	if c.Print != nil {
		c.tell("Your message has arrived: %s", e.Text)
	}
	return true
}

// say sends typed text. Plain mode cannot tell it from a paste, so there it is patient.
func (c *Chat) say(to, text string) { c.send(c.write(to, text), c.Print != nil) }

// Failed returns the message that /resend would send, or nil. It is the latest failed one
// in the user's view.
func (c *Chat) Failed() *Entry {
	for _, e := range slices.Backward(c.failed) {
		if c.Print != nil || e.Partner == c.Current.Partner {
			return e
		}
	}
	return nil
}

func (c *Chat) resend(string) {
	e := c.Failed()
	c.failed = slices.DeleteFunc(c.failed, func(other *Entry) bool { return other == e })
	c.send(e, true)
}

// SendPaste sends lines to the current conversation. None of them is a command. An earlier
// paste must have ended.
func (c *Chat) SendPaste(lines []string) {
	c.Paste = &Paste{Lines: lines, to: c.Current.Partner}
	c.continuePaste(nil)
}

// continuePaste sends the next line, unless the server has refused the previous one.
func (c *Chat) continuePaste(previous error) {
	switch p := c.Paste; {
	case p.Sent == len(p.Lines):
		c.Paste = nil
	case previous != nil && !errors.Is(previous, uplink.ErrUnanswered):
		c.Paste = nil
		c.warn("The paste has stopped at line %d of %d.", p.Sent, len(p.Lines))
	default:
		p.request = c.send(c.write(p.to, p.Lines[p.Sent]), true)
	}
}

// StopPaste sends no further line of the paste, if there is one.
func (c *Chat) StopPaste() {
	if p := c.Paste; p != nil {
		c.Paste = nil
		c.withdraw(p.request, "stopped")
		if c.quits > 0 {
			c.skipped = len(p.Lines) - p.Sent - 1
		}
		c.tell("You stopped the paste at line %d of %d.", p.Sent+1, len(p.Lines))
	}
}
