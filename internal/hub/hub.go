// Package hub tracks who is present: members, their names and their order. It delivers
// messages to all of them in one order. A hub is a value that one goroutine owns, so it
// has no lock, no I/O and no clock.
package hub

import (
	"errors"
	"slices"

	"parley/proto"
)

// Errors of the hub. After one of them nothing has changed.
var (
	ErrNameTaken   = errors.New("name is in use")       // P-24
	ErrNoRecipient = errors.New("nobody has that name") // P-52
	ErrBusy        = errors.New("recipient is busy")    // P-71e

	// ErrNamesUnavailable is returned only where several servers share the names
	// (P-27).
	ErrNamesUnavailable = errors.New("names are unavailable")
)

// Recipient receives messages. Deliver queues a block and returns, whatever the state
// of the peer (P-71); it may make the member leave.
// Busy reports whether private messages are refused (P-71e).
// NameLost ends a peer whose name now belongs to somebody else, which happens only where
// several servers share the names.
type Recipient interface {
	Deliver(b *Block)
	Busy() bool
	NameLost()
}

// Member is one connection's place in a hub (P-12).
type Member struct {
	place int // in the order of connecting; also how members are found
	to    Recipient
	name  string
	gone  bool // has left
	deaf  bool // see [Member.Deafen]
}

// Deafen makes private messages to m fail, because nothing can be sent to it any more (P-11).
func (m *Member) Deafen() { m.deaf = true }

// Hub is one public room. The zero value is not ready: use [New].
type Hub struct {
	members []*Member          // in the order of connecting (P-55)
	names   map[string]*Member // every member, by its name
	given   int                // the number in the name given last (P-20)
	joined  int                // the number of members that have ever joined
	users   []byte             // the answer to users; nil when out of date
	stamped Spool              // public messages with their stamps

	publishing bool // members must not move
	left       bool // a member has left meanwhile
}

// New returns an empty hub.
func New() *Hub { return &Hub{names: make(map[string]*Member)} }

// Join adds to under the next free given name (P-12, P-20).
func (h *Hub) Join(to Recipient) (m *Member, name string) {
	m = h.Enter(to, h.nextName())
	return m, m.name
}

// Enter adds to under name, which no member may have.
func (h *Hub) Enter(to Recipient, name string) *Member {
	h.joined++
	m := &Member{place: h.joined, to: to, name: name}
	h.members = append(h.members, m)
	h.names[name] = m
	h.users = nil
	return m
}

// nextName returns the next given name that no member has taken by logging in (P-20).
func (h *Hub) nextName() string {
	for {
		h.given++
		name := string(proto.AppendAnonymous(nil, h.given))
		if h.names[name] == nil {
			return name
		}
	}
}

// Leave ends m's membership: its name is free and nothing more is delivered to it
// (P-11). Calling it again does nothing.
func (h *Hub) Leave(m *Member) {
	if m.gone {
		return
	}
	m.gone = true
	delete(h.names, m.name)
	h.users = nil
	if h.publishing {
		h.left = true
		return
	}
	i, found := slices.BinarySearchFunc(h.members, m.place, func(m *Member, place int) int {
		return m.place - place
	})
	if found {
		h.members = slices.Delete(h.members, i, i+1)
	}
}

// Rename gives m another name and leaves it at the same position (P-22, P-55). If
// several members request one name, exactly one gets it (P-26) and the others get
// [ErrNameTaken]. If m has left, Rename does nothing.
func (h *Hub) Rename(m *Member, name string) error {
	if m.gone {
		return nil
	}
	if h.names[name] != nil {
		return ErrNameTaken
	}
	delete(h.names, m.name)
	m.name = name
	h.names[name] = m
	h.users = nil
	return nil
}

// Publish delivers b to every member except from and returns their number. The block's
// position must be set. A nil from is a member of another server. All members get all
// blocks in one order (P-81).
func (h *Hub) Publish(from *Member, b *Block) (n int) {
	h.publishing, b.spool = true, &h.stamped
	for _, m := range h.members {
		if m != from && !m.gone {
			m.to.Deliver(b)
			n++
		}
	}
	h.publishing = false
	if h.left {
		h.left = false
		h.members = slices.DeleteFunc(h.members, func(m *Member) bool { return m.gone })
	}
	return n
}

// Whisper delivers b to the member called name, who may be the sender (P-52). The
// block's time must be set. The error is [ErrNoRecipient] or [ErrBusy].
func (h *Hub) Whisper(name string, b *Block) error {
	m := h.names[name]
	switch {
	case m == nil || m.deaf:
		return ErrNoRecipient
	case m.to.Busy():
		return ErrBusy
	}
	b.alone = true
	m.to.Deliver(b)
	return nil
}

// Has reports whether a member has that name.
func (h *Hub) Has(name string) bool { return h.names[name] != nil }

// Len returns the number of members.
func (h *Hub) Len() int { return len(h.names) }

// Users returns the answer to users, a whole line with its LF (P-55). The caller must
// not change it.
func (h *Hub) Users() []byte {
	if h.users == nil {
		h.users = h.appendUsers(nil)
	}
	return h.users
}

func (h *Hub) appendUsers(dst []byte) []byte {
	size := len("users\n")
	for _, m := range h.members {
		size += 1 + len(m.name)
	}
	dst = append(slices.Grow(dst, size), "users"...)
	for _, m := range h.members {
		dst = append(append(dst, ' '), m.name...)
	}
	return append(dst, '\n')
}
