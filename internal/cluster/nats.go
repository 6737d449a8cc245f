package cluster

import (
	"context"
	"errors"
	"time"
)

// Log is one of the two logs that all nodes apply.
type Log int

// The logs.
const (
	Names    Log = iota // who is present; it stores the newest entry of each key
	Messages            // public messages, one block in each entry
)

// Entry is one entry of a log.
type Entry struct {
	Key     string // in Names
	ID      string // in Messages; the log accepts each ID once
	Value   []byte
	Deleted bool          // the key is deleted
	TTL     time.Duration // the entry is deleted after that; 0: never

	// If Held is set, Follow on the same connection holds the entry back until Append returns. A replica
	// may have it before the leader, which answers Newest. The entry needs an ID.
	Held bool
	// If Guarded is set, the log accepts the entry only if After is the sequence of the newest
	// entry with this key. 0 stands for no entry.
	Guarded bool
	After   uint64

	// The log sets these.
	Sequence uint64
	Time     time.Time
	Expired  bool   // deleted because its TTL has passed
	Pending  uint64 // number of later entries when NATS sent this one
}

// Extent describes the log of messages.
type Extent struct {
	FirstID     int64 // the ID of its very first line
	First, Last uint64
}

// NATS is a connection to NATS and to the cluster's logs there. A call that fails may still
// have had its effect. The real one is made by dial; simulations bring their own.
type NATS interface {
	// Append adds an entry to a log and returns its sequence. The error is
	// [ErrConflict] if the entry is guarded and the key has changed. Unless it is a deletion,
	// the key may also just be changing. The error is [ErrLost] if the log turns out to
	// lack what Follow has sent.
	Append(ctx context.Context, to Log, e Entry) (sequence uint64, err error)
	// Newest returns the newest entry with a key, or none. It may be out of date.
	Newest(ctx context.Context, in Log, key string) (Entry, error)
	// Follow sends the entries of a log from a sequence on, each once and in order. It
	// closes the channel when ctx ends or the connection breaks. For sequence 0 it
	// begins with the newest entry of each key. The error is [ErrLost] if the log ends
	// before the sequence, or has been replaced.
	Follow(ctx context.Context, from Log, sequence uint64) (<-chan Entry, error)
	// Known returns the newest sequence in the log of messages that Follow has learned of, or 0. It
	// does not wait. [Entry.Pending] is older, because entries wait for the loop.
	Known() uint64
	// Read returns up to n entries of the log of messages from a sequence on; fewer if they are long.
	Read(ctx context.Context, from uint64, n int) ([]Entry, error)
	// Extent describes the log of messages.
	Extent(ctx context.Context) (Extent, error)

	// Request asks the node at an address. The error is [ErrNobody] if there is none.
	Request(ctx context.Context, address, question string) (answer string, err error)
	// Serve answers requests to an address until the connection is closed. An empty answer is
	// not sent. Several calls of answer may run at once.
	Serve(address string, answer func(question string) string) error

	// Connected reports whether a NATS server can be reached at present, and passes requests on to Serve.
	Connected() bool
	Server() string // the address of that server, or of the last one
	Close()
}

// Errors that a repeated call would return again. All others may pass.
var (
	ErrConflict = errors.New("the key has changed")
	ErrNobody   = errors.New("nobody is there")
	ErrLost     = errors.New("NATS has lost what it had acknowledged")
)
