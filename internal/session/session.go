// Package session is one peer on the server: its commands, mode, outbox, inbox and
// state, and the reason why it ended. A session is a value without goroutine, lock,
// clock or socket. Its input is bytes, messages, replies and times; its output is bytes
// and [Ask]s.
package session

import (
	"bytes"
	"crypto/sha256"
	"time"

	"parley/internal/hub"
	"parley/proto"
)

// Options are the settings of sessions. All sessions share one.
type Options struct {
	Limits

	SpamRate   int           // messages per second; 0 is no limit (P-60)
	SpamBlock  time.Duration // block duration for senders that exceed it (P-60)
	TextRate   int           // bytes of messages per second and address, which the Guard counts; 0 is no limit (P-76)
	InboxLimit int           // messages stored in an inbox (P-54)
	InboxBytes int           // bytes of messages stored in an inbox (P-54)
	CanSearch  bool          // the history can be searched
	Jokes      []string      // at least one; printable ASCII, none empty (P-16)
	Tokens     []string      // if there are any, a peer must present one
	Congestion *Congestion   // P-71d

	hashes map[[sha256.Size]byte]bool // of Tokens; nil before the first guess
}

// Session is one peer. It begins with [Session.Init]. Then its driver calls its
// methods, one at a time.
type Session struct {
	Life

	// Fixed after construction.
	Guard Guard // nil allows everything
	room  Room
	opts  *Options
	stats *Stats

	name       string
	authorized bool
	inSync     bool // messages go to the inbox (P-41)
	stamped    bool // messages are sent with their stamps

	wrongTokens uint8
	lateLogins  uint8 // since sending has failed
	fromOther   int32 // bytes from the latest line that onlyQueries has refused to EOF; 0: none

	behind string // an answer that follows the reply to Publish or Join
	asked  *Ask   // the request that the state Asking waits for, or nil

	place *promise

	// Rarely used parts are made on demand, to keep idle sessions small.
	inbox *inbox      // nil: empty
	spam  *spamWindow // nil before the first message
}

// Init begins the session of a new peer. It asks the room at once to let it join
// (P-12), unless it needs a token first.
func (s *Session) Init(now time.Time, room Room, opts *Options, stats *Stats) {
	s.room, s.opts, s.stats = room, opts, stats
	s.Life.Init(now, &opts.Limits, s)
	if s.locked = len(opts.Tokens) > 0; !s.locked {
		s.ask(now, Ask{Kind: Join})
	}
}

// Name returns the peer's present or last name.
func (s *Session) Name() string { return s.name }

// InSync reports whether messages go to the inbox (P-41).
func (s *Session) InSync() bool { return s.inSync }

// Deliver queues a block, or stores it in the inbox. Blocks arrive in the order of
// P-81.
func (s *Session) Deliver(now time.Time, b *hub.Block) {
	switch {
	case s.state >= Draining || s.broken:
	case s.inSync:
		if s.inbox == nil {
			s.inbox = &inbox{maxLines: s.opts.InboxLimit, maxBytes: s.opts.InboxBytes}
		}
		if dropped := s.inbox.add(b.Lines(), !s.limits.Memory.overrun()); dropped > 0 {
			s.stats.InboxDrops.Add(uint64(dropped))
		}
		s.aside = s.inbox.size()
	default:
		s.queue(now, b)
	}
	s.account()
}

// Busy reports whether the peer is too far behind for a private message (P-71e).
func (s *Session) Busy() bool { return !s.inSync && s.out.isBusy(s.limits) }

func (s *Session) trimInbox(size int) (dropped int) {
	if s.inbox != nil {
		dropped = s.inbox.trim(size)
		s.aside = s.inbox.size()
	}
	s.account()
	return dropped
}

// queue adds a block to the outbox, or ends the session if the peer reads too slowly
// (P-71b).
func (s *Session) queue(now time.Time, b *hub.Block) {
	wire := b.Wire()
	if s.stamped {
		wire = b.Stamped()
	}
	if s.out.places == 0 && s.out.unread()+len(wire) > s.limits.OutboxLimit {
		s.Disconnect(now)
		return
	}
	s.delivered += len(wire)
	own := 0
	if b.Private() {
		own = cap(wire)
	}
	s.out.deliver(wire, own, s.limits.Memory)
	if s.lags() {
		s.opts.Congestion.suspect()
	}
}

// Committed reports whether this session's block with this first ID is on disk.
func (s *Session) Committed(now time.Time, id int64, stored bool) {
	for _, e := range s.out.queue.all() {
		if e.place != nil && e.place.lines > 0 && e.place.first.ID == id {
			s.out.fill(e.place, e.place.appendAnswer(nil, stored))
			break
		}
	}
	s.resume(now)
	s.account()
}

// EOF is [Life.EOF].
func (s *Session) EOF(now time.Time) {
	s.Life.EOF(now)
	s.leaveEarly()
}

// leaveEarly ends the membership as soon as the peer's last line has taken effect, even
// if answers are still to come (P-10). Only the list of users needs the membership (P-55).
func (s *Session) leaveEarly() {
	if !s.eof || s.leaving || s.state != Asking || s.asked.Kind == Users {
		return
	}
	if (s.asked.idle() || s.asked.Kind == Join) && s.onlyQueries() {
		s.leave()
		s.account()
	}
}

// onlyQueries reports whether all complete lines are queries of the history, which need no membership.
// It is called after EOF, for each request, and reads each line once.
func (s *Session) onlyQueries() bool {
	lines := s.lines.Rest()
	if s.fromOther > 0 && len(lines) >= int(s.fromOther) {
		return false // that line still waits
	}
	for {
		line, rest, complete := bytes.Cut(lines, []byte("\n"))
		if !complete {
			return true
		}
		if verb := proto.ParseCommand(line).Verb; verb != proto.History && verb != proto.Search {
			s.fromOther = int32(len(lines))
			return false
		}
		lines = rest
	}
}

// Release frees the input and the inbox of a session that has ended. A room may still hold it until
// the cluster answers, but its memory counts nowhere then (P-74).
func (s *Session) Release() {
	s.lines.Drop()
	s.inbox, s.aside = nil, 0
	s.account()
}

// Depart ends the membership.
func (s *Session) Depart() bool {
	if s.state >= Draining && s.asked != nil {
		s.asked.Block, s.asked.Words = nil, nil // they no longer count (P-74), and the reply may take long
	}
	_, ok := s.room.Ask(Ask{Kind: Leave})
	return ok
}

// Receive is [Life.Receive], but first looks at the first bytes of the stream. A web page
// can plant commands in a browser's binary requests, so nothing in them may run (P-17).
// They need not end in a newline, so Receive does not wait for one.
func (s *Session) Receive(now time.Time, b []byte) {
	if !s.feed(now, b) {
		return
	}
	if s.handled <= 1 { // the first byte of a length can be a newline, which may have its answer already
		if reason, ok := refusedOpenings[proto.OpeningOf(s.lines.Head())]; ok {
			if s.handled == 0 {
				s.stats.Lines[proto.Unsupported].Add(1)
				s.Reply(proto.CmdUnsupported)
			}
			s.Drain(now, reason)
			return
		}
	}
	s.Proceed(now)
}

var refusedOpenings = map[proto.Opening]Reason{proto.TLSHello: TLSHello, proto.TURNRequest: TURNRequest}

// Handle handles the next line, or the error that stands for it.
func (s *Session) Handle(now time.Time, line []byte, err error) bool {
	if err != nil || s.handled < 3 || s.locked {
		if handled, ok := s.first(now, line, err); ok {
			return handled
		}
	}
	return s.run(now, proto.ParseCommand(line))
}

// first handles lines that are too long, first lines that come from a browser
// (P-17), and lines before the token. ok is false for a command of a member.
func (s *Session) first(now time.Time, line []byte, err error) (handled, ok bool) {
	switch {
	case s.isLongRequest():
		s.Drain(now, HTTP)
	case err != nil:
		if !s.publish(now) {
			return false, true
		}
		s.stats.TooLong.Add(1)
		s.Reply(proto.CmdLineTooLong)
	case s.handled == 0 && proto.EndsAsHTTP(proto.Trim(line)), s.handled == 2 && proto.EndsPreface(s.Head(), line):
		if !s.publish(now) { // else the next session would publish the second line
			return false, true
		}
		s.stats.Lines[proto.Unsupported].Add(1)
		s.Reply(proto.CmdUnsupported)
		s.Drain(now, HTTP)
	case s.locked:
		s.unlock(now, proto.ParseCommand(line))
	default:
		return false, false
	}
	return true, true
}

// isLongRequest reports whether the first line was too long, but has ended like a browser's. A long
// path must not circumvent P-17.
func (s *Session) isLongRequest() bool { return s.handled == 1 && proto.EndsAsHTTP(s.lines.Refused()) }

// Pause publishes the messages gathered from lines that arrived together.
func (s *Session) Pause(now time.Time) {
	if s.isLongRequest() { // no second line has come
		s.Drain(now, HTTP)
		return
	}
	s.publish(now)
}
