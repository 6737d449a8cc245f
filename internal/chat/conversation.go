package chat

import (
	"cmp"
	"slices"
	"time"

	"parley/client"
	"parley/proto"
)

// Limits on the memory that others can fill.
const (
	MaxEntries       = 50_000   // in one conversation
	maxBytes         = 64 << 20 // in all conversations together
	entryBytes       = 128      // of an entry without its text
	maxConversations = 100
)

// Kind says where an entry comes from.
type Kind int

// The kinds.
const (
	Heard   Kind = iota // a new message of somebody else
	Old                 // a message from the server's history
	Own                 // a message of the user
	Note                // information from this program
	Problem             // a note about a failure
)

// Entry is one message or note. Pass its texts through [Clean] before you display them.
type Entry struct {
	Kind    Kind
	At      time.Time
	Sender  string
	Partner string // the other person of a private message
	Text    string
	Pending bool   // Own: the server has not answered yet
	Failure string // Own: why the server has not accepted it
}

// NewEntry returns the entry for a message. Without a stamp, its time is now.
func NewEntry(kind Kind, m client.Message) *Entry {
	e := &Entry{Kind: kind, At: cmp.Or(m.Stamp.Time, time.Now()).Local(), Sender: Clip(m.Sender, proto.MaxName), Text: m.Text}
	if m.Private {
		e.Partner = e.Sender
	}
	return e
}

// String returns the entry as one clean line, without its time.
func (e *Entry) String() string {
	head := e.Sender
	switch {
	case e.Kind == Note:
		return "* " + Clean(e.Text)
	case e.Kind == Problem:
		return "! " + Clean(e.Text)
	case e.Partner != "" && e.Kind == Own:
		head += " (to " + e.Partner + ")"
	case e.Partner != "":
		head += " (private)"
	}
	if e.Failure != "" {
		head = "! " + e.Failure + ": " + head
	}
	return Clean(head) + ": " + Clean(e.Text)
}

// Size returns the bytes of memory that the entry needs.
func (e *Entry) Size() int { return entryBytes + len(e.Text) }

// Scrollback is a list whose items keep their index when it grows or shrinks at its ends.
type Scrollback[T interface{ Size() int }] struct {
	items []T
	first int
	bytes int
}

// Span returns the index of the oldest item, and the index after the newest.
func (s *Scrollback[T]) Span() (first, end int) { return s.first, s.first + len(s.items) }

// At returns the item with an index within the span.
func (s *Scrollback[T]) At(i int) T { return s.items[i-s.first] }

// Size returns the sum of the sizes of all items.
func (s *Scrollback[T]) Size() int { return s.bytes }

// Append adds the newest item.
func (s *Scrollback[T]) Append(item T) {
	s.items = append(s.items, item)
	s.bytes += item.Size()
}

// Shift removes the oldest item.
func (s *Scrollback[T]) Shift() {
	s.bytes -= s.items[0].Size()
	clear(s.items[:1])
	s.items, s.first = s.items[1:], s.first+1
}

func (s *Scrollback[T]) prepend(items []T) {
	s.items, s.first = slices.Concat(items, s.items), s.first-len(items)
	for _, item := range items {
		s.bytes += item.Size()
	}
}

// Partners of the two conversations that are not private. No sender has such a name.
const (
	Everyone = ""
	Results  = "search results"
)

// Conversation is the entries of the public chat, of one private partner, or of a search.
type Conversation struct {
	Scrollback[*Entry]
	Partner string
	Read    int // the index of the first entry that the user has not seen
	Unread  int // the number of new messages from there on

	before int64  // the server may have messages before this ID; 0 if it has none
	origin string // the partner to return to when the user closes it
}

// Title returns the clean name of the conversation. The @ exposes a user called "everyone".
func (c *Conversation) Title() string {
	if c.Partner == Everyone || c.Partner == Results {
		return cmp.Or(c.Partner, "everyone")
	}
	return "@" + Clean(c.Partner)
}

// See marks the entries before the index end as read.
func (c *Conversation) See(end int) {
	for ; c.Read < end; c.Read++ {
		if c.At(c.Read).Kind == Heard {
			c.Unread--
		}
	}
}

// forget removes the oldest entry. Older ones would no longer join the rest.
func (c *Conversation) forget() {
	c.See(c.first + 1)
	c.Shift()
	c.before = 0
}

// find returns the conversation with a partner, or nil.
func (c *Chat) find(partner string) *Conversation {
	for _, conv := range c.Conversations {
		if conv.Partner == partner {
			return conv
		}
	}
	return nil
}

// with returns the conversation with a partner, and begins it if necessary.
func (c *Chat) with(partner string) *Conversation {
	conv := c.find(partner)
	if conv == nil {
		conv = &Conversation{Partner: partner}
		c.Conversations = append(c.Conversations, conv)
	}
	return conv
}

// close forgets a conversation other than the public one.
func (c *Chat) close(conv *Conversation) {
	c.Conversations = slices.DeleteFunc(c.Conversations, func(other *Conversation) bool { return other == conv })
	if c.Current == conv {
		c.Current = c.with(conv.origin)
	}
}

// add prints or stores an entry.
func (c *Chat) add(conv *Conversation, e *Entry) {
	if c.Print != nil {
		c.Print(e)
		return
	}
	conv.Append(e)
	if e.Kind == Heard {
		conv.Unread++
	}
	c.trim(conv)
}

// trim enforces the limits after conv has grown. The largest conversation shrinks first,
// so a flood does not erase the others.
func (c *Chat) trim(conv *Conversation) {
	for len(conv.items) > MaxEntries {
		conv.forget()
	}
	for c.size() > maxBytes {
		slices.MaxFunc(c.Conversations, func(a, b *Conversation) int { return a.bytes - b.bytes }).forget()
	}
}

func (c *Chat) size() (bytes int) {
	for _, conv := range c.Conversations {
		bytes += conv.bytes
	}
	return bytes
}
