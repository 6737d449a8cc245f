package chat

import (
	"strings"
	"testing"

	"parley/client"
	"parley/internal/chat/uplink"
)

// typed returns the chat of ann, who has entered these lines.
func typed(t *testing.T, lines ...string) *Chat {
	t.Helper()
	c := New(Options{})
	c.Handle(uplink.Status{State: uplink.Online, Name: "ann", Commands: []string{"search"}})
	for _, line := range lines {
		if err := c.Enter(line); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func (c *Chat) answerAll(err error) {
	for r := range c.waiting {
		c.Handle(uplink.Answer{Request: r, Err: err})
	}
}

// Rules: P-4
func TestControlBytesAloneAreNoMessage(t *testing.T) {
	if c := typed(t, "\x1a", " \x00"); len(c.waiting) > 0 {
		t.Errorf("%d messages wait", len(c.waiting))
	}
	if c := typed(t, "/msg bob \a"); len(c.waiting) > 0 || c.Current.Partner != "bob" {
		t.Errorf("%d messages wait, and text goes to %s", len(c.waiting), c.Current.Title())
	}
}

func TestSearchReturnsToItsConversation(t *testing.T) {
	c := typed(t, "/msg bob", "/search one", "/search two")
	c.answerAll(nil)
	if c.Enter("/close"); c.Current.Partner != "bob" {
		t.Errorf("text goes to %s", c.Current.Title())
	}
}

func TestLateResultsDoNotTakeTheInput(t *testing.T) {
	c := typed(t, "/search one", "/msg bob")
	if c.answerAll(nil); c.Current.Partner != "bob" || c.find(Results).Size() == 0 {
		t.Errorf("text goes to %s, or the results are missing", c.Current.Title())
	}
}

func TestCatchUpConfirmsAnUnansweredMessage(t *testing.T) {
	c := typed(t, "hi")
	c.answerAll(uplink.ErrUnanswered)
	own := c.Failed()
	c.Handle(client.Message{Sender: "bob", Text: "hi"})
	c.Handle(client.Message{Sender: "ann", Text: "hi", Private: true})
	if c.Failed() != own {
		t.Error("another message has confirmed it")
	}
	c.Handle(client.Message{Sender: "ann", Text: "hi"})
	if c.Failed() != nil || own.Failure != "" || c.Current.Unread != 1 {
		t.Errorf("it is %q, and %d messages are unread", own, c.Current.Unread)
	}
}

func TestCatchUpConfirmsAnIndentedMessage(t *testing.T) {
	c := typed(t, "  hi ")
	c.answerAll(uplink.ErrUnanswered)
	if c.Handle(client.Message{Sender: "ann", Text: "  hi"}); c.Failed() != nil {
		t.Errorf("it is %q", c.Failed())
	}
}

func TestFailureElsewhereIsTold(t *testing.T) {
	c := typed(t, "/msg bob urgent", "/close")
	c.answerAll(&client.Refused{Reason: "recipient busy"})
	if _, end := c.Current.Span(); c.Current.At(end-1).Text != "Your message to @bob was not sent: recipient busy." {
		t.Errorf("the last entry is %q", c.Current.At(end-1))
	}
}

func TestWaitForTheNameIsTold(t *testing.T) {
	c := New(Options{})
	for i, want := range []string{"your name back", "without a name"} {
		c.Handle(uplink.Status{State: uplink.Online, Err: client.ErrNameTaken, Reclaiming: i == 0})
		if _, end := c.Current.Span(); !strings.Contains(c.Current.At(end-1).Text, want) {
			t.Errorf("got %q, want %q", c.Current.At(end-1), want)
		}
	}
}
