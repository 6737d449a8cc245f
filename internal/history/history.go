// Package history stores public messages and answers questions about them (section X
// of docs/protocol.md).
//
// A [History] has the newest messages in memory, in front of an [Archive] that has all.
// In a cluster, the archive is NATS's stream. A [Log] is the History of a server on its
// own: it also gives messages their IDs, and its archive is a SQLite file.
package history

import (
	"bytes"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"parley/proto"
)

// Message is one public message.
type Message struct {
	Stamp proto.Stamp
	Line  []byte // msg SENDER TEXT, with its LF
}

// Parts returns the sender and the text of a message.
func (m *Message) Parts() (sender, text string) {
	line := bytes.TrimPrefix(bytes.TrimSuffix(m.Line, []byte("\n")), []byte("msg "))
	name, rest, _ := bytes.Cut(line, []byte(" "))
	return string(name), string(rest)
}

// Archive has all messages, also those that a [History] no longer has in memory.
type Archive interface {
	// Before returns the newest n messages with IDs smaller than id, After the oldest n
	// with greater ones. Both return them oldest first, and may return fewer if they exceed
	// size bytes.
	Before(ctx context.Context, id int64, n, size int) ([]Message, error)
	After(ctx context.Context, id int64, n, size int) ([]Message, error)
	// Lost returns the newest ID that the archive may have dropped.
	Lost(ctx context.Context) int64
}

// DefaultMemoryLines and DefaultMemoryBytes limit the messages in memory.
const (
	DefaultMemoryLines = 10_000
	DefaultMemoryBytes = 16 << 20
)

// History has the newest messages in memory. Make it with [New].
type History struct {
	// MaxAge, if not 0, is how long pages show messages from memory. Set it before the first use.
	MaxAge time.Duration

	// Fixed after New.
	archive Archive // nil: memory has all there is
	log     *slog.Logger
	now     func() time.Time
	turns   turns

	complained atomic.Pointer[time.Time] // when the log last said that the archive cannot be read

	mu     sync.Mutex // guards all below
	memory memory
	given  int64 // the newest ID given out
	clock  clock
}

// New returns a History in front of an archive, with at most so many messages and bytes in memory.
// 0 stands for the default.
func New(archive Archive, lines, size int, log *slog.Logger) *History {
	h := newHistory(Options{MemoryLines: lines, MemoryBytes: size, Log: log}.orDefaults())
	h.archive = archive
	return &h
}

func newHistory(o Options) History {
	return History{log: o.Log, now: o.Now, turns: newTurns(), memory: memory{maxLines: o.MemoryLines, maxBytes: o.MemoryBytes}}
}

// Start tells where the archive begins: a client that has seen no ID from first on may
// have missed messages.
func (h *History) Start(first int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.given = max(h.given, first-1)
	h.memory.lost = max(h.memory.lost, first-1)
}

// Reset empties the memory for another archive, which begins with the ID first. Unlike
// [History.Start], it allows IDs that are lower than those so far.
func (h *History) Reset(first int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.given = first - 1
	h.memory = memory{maxLines: h.memory.maxLines, maxBytes: h.memory.maxBytes, lost: h.given}
}

// Skip notes that the messages before the ID next are only in the archive.
func (h *History) Skip(next int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.given = max(h.given, next-1)
}

// Record takes the n lines of wire, which are in the archive. The first has the stamp
// first, the others have the IDs after it. IDs ascend from call to call. wire must not
// change any more.
func (h *History) Record(first proto.Stamp, wire []byte, n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := &batch{first: first.ID, n: n, wire: wire, time: first.Time, place: archived}
	h.given = b.last()
	h.memory.add(b)
}

// expire drops messages from memory that the archive may have dropped. The lock is held.
func (h *History) expire() {
	if h.MaxAge != 0 {
		h.memory.dropBefore(h.now().Add(-h.MaxAge))
	}
}

// Lose notes that there were messages without an ID, which nobody stores.
func (h *History) Lose() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.memory.lost = max(h.memory.lost, h.given+1)
}

// Time returns the stamp of a private message: ID 0 and the time.
func (h *History) Time() proto.Stamp {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, text := h.clock.tell(h.now())
	return proto.Stamp{Time: text}
}

// Newest returns the newest ID given out so far. [History.Page] answers from the
// messages up to it.
func (h *History) Newest() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.given
}

// clock gives times that never fall. It formats each millisecond once.
type clock struct {
	last int64 // ms since 1970
	text string
}

func (c *clock) tell(now time.Time) (ms int64, text string) {
	if ms := max(now.UnixMilli(), c.last); ms != c.last || c.text == "" {
		c.last, c.text = ms, formatTime(ms)
	}
	return c.last, c.text
}

// formatTime replaces a time beyond the first or last possible one by that: a TIME
// always has the same length.
func formatTime(ms int64) string {
	return time.UnixMilli(min(max(ms, 0), maxTime)).UTC().Format(proto.TimeLayout)
}

// maxTime is the last millisecond of the year 9999.
const maxTime = 253_402_300_799_999
