package session

import (
	"sync/atomic"

	"parley/proto"
)

// Stats counts what the sessions of a server do. Their owner adds to it, and any
// goroutine may read it. A block counts once, whatever the number of its recipients.
type Stats struct {
	Lines   [proto.NumVerbs]atomic.Uint64 // commands read, by verb
	TooLong atomic.Uint64                 // lines beyond the limit (P-8)

	Public    atomic.Uint64 // public messages
	Delivered atomic.Uint64 // deliveries of public messages to outboxes and inboxes
	Private   atomic.Uint64 // private messages

	Refused    atomic.Uint64             // messages refused as spam (P-61)
	Blocks     atomic.Uint64             // blocks of connections (P-60)
	Busy       atomic.Uint64             // private messages refused because their recipient is busy (P-71e)
	Unanswered atomic.Uint64             // queries of the history that were refused
	Shortened  atomic.Uint64             // queries with less than a full block, because memory was short (P-74)
	InboxDrops atomic.Uint64             // messages dropped from full inboxes (P-54)
	Logins     [numLogins]atomic.Uint64  // by result
	Ended      [numReasons]atomic.Uint64 // sessions ended, by reason

	// Fanout, if not nil, receives the number of recipients of each block. It is set
	// before the first session begins.
	Fanout func(recipients int)
}

// LoginResult is the result of a login (P-22 to P-27).
type LoginResult int

// The results.
const (
	LoginOK LoginResult = iota
	LoginBadName
	LoginTaken
	LoginUnavailable
	numLogins
)

var loginNames = [numLogins]string{
	LoginOK: "ok", LoginBadName: "bad_name", LoginTaken: "taken", LoginUnavailable: "unavailable",
}

// String returns the result in snake_case.
func (r LoginResult) String() string { return loginNames[r] }

// LoginResults returns all results of a login.
func LoginResults() []LoginResult {
	return []LoginResult{LoginOK, LoginBadName, LoginTaken, LoginUnavailable}
}

// countPublic counts a block of messages with this number of recipients.
func (st *Stats) countPublic(messages, recipients int) {
	st.Public.Add(uint64(messages))
	st.Delivered.Add(uint64(messages * recipients))
	if st.Fanout != nil {
		st.Fanout(recipients)
	}
}
