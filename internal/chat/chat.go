// Package chat is the terminal client without its display: conversations, commands and
// unsent messages. The packages screen and plain display it.
//
// One goroutine owns a [Chat]. It passes on the user's lines and the events of an uplink.
package chat

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"parley/client"
	"parley/internal/chat/uplink"
	"parley/proto"
)

// Bell selects the messages that ring the terminal's bell.
type Bell string

// The choices.
const (
	BellOff     Bell = "off"
	BellPrivate Bell = "private"
	BellAll     Bell = "all"
)

const maxSpeakers = 100

// Options of a [Chat].
type Options struct {
	Uplink uplink.Options
	Bell   Bell
	Log    io.Writer // gets a line for each message; may be nil
}

// Chat is the state of the client.
type Chat struct {
	Uplink        *uplink.Uplink
	Status        uplink.Status
	Trouble       string          // why the uplink is reconnecting, or empty
	Conversations []*Conversation // the public one is first
	Current       *Conversation   // typed text goes here
	Commands      []Command       // a display adds its own
	Paste         *Paste          // nil unless one is being sent

	// Print, if not nil, gets the entries instead of the conversations. It gets an own
	// message a second time if it fails.
	Print func(*Entry)

	opts     Options
	waiting  map[*uplink.Request]func(uplink.Answer)
	failed   []*Entry // own messages, oldest first
	unsent   []*Entry // own messages without an answer, and those that have failed since /quit
	speakers []string // the latest first
	fetching bool     // a request for older messages is waiting
	ring     bool
	rang     time.Time
	quits    int
	skipped  int // further lines of a paste that /quit has stopped
}

// New returns a chat whose uplink does not run yet.
func New(opts Options) *Chat {
	c := &Chat{Uplink: uplink.New(opts.Uplink), opts: opts, waiting: make(map[*uplink.Request]func(uplink.Answer))}
	c.Status.Address = opts.Uplink.Address
	c.Current = c.with(Everyone)
	c.Commands = slices.Concat(c.serverCommands(), c.localCommands())
	return c
}

// Handle applies an event of the uplink.
func (c *Chat) Handle(event uplink.Event) {
	switch e := event.(type) {
	case client.Message:
		c.hear(e)
	case uplink.Status:
		c.change(e)
	case uplink.Answer:
		then := c.waiting[e.Request]
		delete(c.waiting, e.Request)
		then(e)
	case uplink.Postponed:
		c.tell("The server says: %s. Your messages wait for %.0f s.", reason(e.Err), e.Wait.Seconds())
	case uplink.Gap:
		c.note(c.with(Everyone), Note, "Messages may be missing here.")
	case uplink.Backlog:
		public := c.with(Everyone)
		public.before = oldest(e)
		c.quote(public, e)
		if _, end := public.Span(); public.Unread == 0 {
			public.See(end)
		}
	}
}

// Busy reports whether a request has no answer yet.
func (c *Chat) Busy() bool { return len(c.waiting) > 0 }

// Done reports whether the program should end. The first /quit lets a last message leave.
func (c *Chat) Done() bool { return c.quits > 1 || c.quits == 1 && (!c.Busy() || !c.online()) }

// Ring reports whether to ring the bell now, which it does at most once a second.
func (c *Chat) Ring() bool {
	ring := c.ring && time.Since(c.rang) >= time.Second
	if c.ring = false; ring {
		c.rang = time.Now()
	}
	return ring
}

func (c *Chat) online() bool { return c.Status.State == uplink.Online }

func (c *Chat) note(conv *Conversation, kind Kind, format string, args ...any) {
	c.add(conv, &Entry{Kind: kind, At: time.Now(), Text: fmt.Sprintf(format, args...)})
}

func (c *Chat) tell(format string, args ...any) { c.note(c.Current, Note, format, args...) }

func (c *Chat) warn(format string, args ...any) { c.note(c.Current, Problem, format, args...) }

func (c *Chat) hear(m client.Message) {
	if c.confirm(m) {
		return
	}
	e := NewEntry(Heard, m)
	c.ring = c.ring || c.opts.Bell == BellAll || c.opts.Bell == BellPrivate && m.Private
	others := slices.DeleteFunc(c.speakers, func(name string) bool { return name == e.Sender })
	c.speakers = slices.Insert(others[:min(len(others), maxSpeakers)], 0, e.Sender)
	partner := e.Partner
	if len(c.Conversations) >= maxConversations && c.find(partner) == nil {
		partner = Everyone
	}
	c.add(c.with(partner), e)
	c.log(e)
}

func (c *Chat) quote(conv *Conversation, messages []client.Message) {
	for _, m := range messages {
		c.add(conv, NewEntry(Old, m))
	}
}

func (c *Chat) log(e *Entry) {
	if c.opts.Log == nil {
		return
	}
	if _, err := fmt.Fprintln(c.opts.Log, e.At.Format(time.RFC3339), e); err != nil {
		c.opts.Log = nil
		c.warn("The log has stopped: %v.", err)
	}
}

// change notes the news of a status. Attempts that fail in the same way get one note.
func (c *Chat) change(now uplink.Status) {
	was, public := c.Status, c.with(Everyone)
	c.Status = now
	switch {
	case now.State == uplink.Online && was.State != uplink.Online:
		c.Trouble = ""
		c.welcome(public)
	case now.State == uplink.Online && now.Name != was.Name:
		c.tell("You are now %s.", now.Name)
	case now.State == uplink.Online && now.Reclaiming != was.Reclaiming:
		c.welcome(public)
	case now.State == uplink.Waiting && now.Err.Error() != c.Trouble:
		c.Trouble = now.Err.Error()
		c.note(public, Problem, "No connection to %s: %v. Trying again.", now.Address, now.Err)
	case now.State == uplink.Offline && now.Err != nil:
		c.warn("Disconnected: %v. /connect tries again.", now.Err)
	case now.State == uplink.Offline:
		c.tell("Disconnected. /connect connects again.")
	}
}

func (c *Chat) welcome(public *Conversation) {
	switch s := c.Status; {
	case s.Reclaiming:
		c.tell("Connected to %s. No message leaves while you wait to get your name back.", s.Address)
	case s.Err != nil:
		c.warn("Connected to %s without a name: %s. Choose one with /login NAME.", s.Address, reason(s.Err))
	case s.Name == "":
		c.note(public, Note, "Connected to %s. Choose a name with /login NAME.", s.Address)
	default:
		c.note(public, Note, "Connected to %s as %s.", s.Address, s.Name)
	}
}

// reason says in a few words why a request has failed.
func reason(err error) string {
	if errors.Is(err, client.ErrUnauthorized) {
		return "unauthorized, /login first"
	}
	if refused, ok := errors.AsType[*client.Refused](err); ok {
		return Clip(refused.Reason, 200)
	}
	if unsent, ok := errors.AsType[*client.InputError](err); ok {
		return unsent.Reason
	}
	return err.Error()
}

// Complete returns the words that can replace the last word of line, and the index of that
// word. They are commands, or names with the latest speaker first.
func (c *Chat) Complete(line string) (start int, words []string) {
	start = strings.LastIndexAny(line, " @") + 1
	all := slices.DeleteFunc(slices.Concat(c.speakers, c.Status.Users), func(name string) bool {
		return name == c.Status.Name || !proto.ValidName(name)
	})
	if start == 0 && strings.HasPrefix(line, "/") {
		all = nil
		for _, cmd := range c.Possible() {
			all = append(all, "/"+cmd.Name)
		}
	}
	prefix, seen := strings.ToLower(line[start:]), make(map[string]bool)
	for _, word := range all {
		if !seen[word] && strings.HasPrefix(strings.ToLower(word), prefix) {
			words, seen[word] = append(words, word), true
		}
	}
	return start, words
}
