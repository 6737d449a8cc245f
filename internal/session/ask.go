package session

import (
	"time"

	"parley/internal/hub"
	"parley/proto"
)

// Kind is the kind of an [Ask].
type Kind uint8

// The kinds. A single server replies at once, except to Page and Search, to the Settle
// before them, and with long answers.
const (
	Nothing Kind = iota
	Join         // become a member under a given name (P-12, P-20)
	Leave        // end the membership (P-10)
	Rename       // take another name (P-22)
	Publish      // send a block to all others (P-50)
	Whisper      // send a block to the member called Name (P-51)
	Users        // get the line that lists all members (P-55)
	Settle       // wait for everything that was answered to anybody before (P-84)
	Switch       // wait in the same way, before the mode changes (P-42)
	Page         // get a page of the history
	Search       // search the history
)

// Ask is a request of a session to its room. The session handles its next line after
// the reply.
type Ask struct {
	Kind    Kind
	Verb    proto.Verb // Settle and Switch: the command that needs it
	Name    string
	Block   *hub.Block
	Stamped bool // Publish: the sender learns whether the block is stored
	Page    proto.Page
	Words   []byte
	Newest  int64 // Page and Search: the newest ID that the answer may contain
	Budget  int   // Page: the bytes that its messages may have
}

// idle reports whether an Ask has no effect except its reply. Only the peer sees its mode.
func (a *Ask) idle() bool {
	return a.Kind == Settle || a.Kind == Switch || a.Kind == Page || a.Kind == Search || a.Kind == Users
}

// size returns the bytes of text in an Ask.
func (a *Ask) size() int {
	if a.Block != nil {
		return len(a.Block.Wire())
	}
	return len(a.Words)
}

// Reply answers an Ask.
type Reply struct {
	Err    error
	Name   string // Join
	N      int    // Publish: the number of recipients
	Stored bool   // Publish: the block is stored
	Wait   bool   // Publish: [Session.Committed] reports later whether it is stored
	Lines  []byte // Users, Page and Search: whole lines that must not change
	Newest int64  // Settle: the newest ID at this moment
}

// Room replies to a session's requests: at once, with ok, or later through
// [Session.Replied]. The later reply to Leave is [Session.Departed].
type Room interface {
	Ask(a Ask) (r Reply, ok bool)
}

// ask sends a request to the room. It reports whether the reply came at once and has
// been handled.
func (s *Session) ask(now time.Time, a Ask) (replied bool) {
	r, ok := s.room.Ask(a)
	if !ok {
		pending := a // a copy, so that an immediate reply allocates nothing
		s.asked = &pending
		s.asking(&pending)
		s.leaveEarly()
		return false
	}
	return s.take(now, a, r)
}

// Replied handles the reply that the session waits for. The lines behind the request
// are [Life.Waiting] from here on.
func (s *Session) Replied(now time.Time, r Reply) {
	if s.state != Asking {
		return // the session has ended meanwhile
	}
	a := *s.asked
	s.asked = nil
	s.state = Open
	if !s.take(now, a, r) {
		s.account()
		return
	}
	s.listen(now)
	if len(s.Waiting()) == 0 {
		s.Proceed(now)
		return
	}
	s.flush() // the answer counts from now on (P-74)
	s.account()
}

// Pending returns the kind of request that the session waits for.
func (s *Session) Pending() Kind {
	if s.asked == nil {
		return Nothing
	}
	return s.asked.Kind
}
