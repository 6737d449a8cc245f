package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"parley/proto"
)

// ErrUnreachable is the error of [Archive.Before] and [Archive.After] while only the memory can answer.
var ErrUnreachable = errors.New("older messages cannot be reached at the moment")

// Page answers history from the messages up to newest, which
// [History.Newest] returned at the moment that the answer is for. The block has at most
// size bytes, or one message. The caller has a [History.Turn]. The error is that of the archive, or of
// ctx.
func (h *History) Page(ctx context.Context, size int, p proto.Page, newest int64) ([]byte, error) {
	return h.look(ctx, func(ctx context.Context) ([]byte, error) { return h.page(ctx, size, p, newest) })
}

// Search fails: only a [Log] can search.
func (h *History) Search(_ context.Context, _ []byte, _ int64, _ func()) ([]byte, error) {
	return nil, errors.New("only a history file can be searched")
}

// look bounds a look, and logs that the archive cannot be read. A
// look that its client has canceled, or made too costly, says nothing about the archive.
// The owner of an unreachable archive logs that itself.
func (h *History) look(ctx context.Context, do func(context.Context) ([]byte, error)) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err // it may not even have a turn
	}
	limited, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	defer time.AfterFunc(2*lookTime, func() { // nothing cancels a read in the kernel
		if h.mayComplain() {
			h.log.Error("a read of the history does not end, and a stop would wait for it: check the disk")
		}
	}).Stop()
	block, err := do(limited)
	expected := errors.Is(err, errCostly) || errors.Is(err, ErrUnreachable)
	if err != nil && ctx.Err() == nil && !expected && h.mayComplain() {
		h.log.Error("the history cannot be read", "error", err)
	}
	return block, err
}

// mayComplain is true at most once a minute. A success in between means nothing: it may come from
// memory, or from another part of a damaged file.
func (h *History) mayComplain() bool {
	last, now := h.complained.Load(), time.Now()
	return (last == nil || now.Sub(*last) >= time.Minute) && h.complained.CompareAndSwap(last, &now)
}

func (h *History) page(ctx context.Context, size int, p proto.Page, newest int64) ([]byte, error) {
	after, before, since := int64(0), newest+1, p.Range == proto.Since
	if since {
		after = p.ID
	} else if p.Range == proto.Before {
		before = min(before, p.ID)
	}
	if after > newest {
		return proto.AppendHistory(nil, 0, true), nil // nobody has given this ID
	}
	// Memory comes first: what it has dropped by then is in the archive, or lost.
	h.mu.Lock()
	h.expire()
	recent := h.memory.find(after, before, p.N, !since)
	oldest := h.memory.oldest()
	complete := h.MaxAge != 0 && after > 0 && after == h.memory.dropped // the archive would suspect a gap
	h.mu.Unlock()
	found := between(recent, after, before)
	var older []Message
	var lost int64
	var err error
	switch {
	case h.archive == nil:
	case !since && len(found) < p.N && len(fit(found, p.N, size)) == len(found):
		older, err = h.archive.Before(ctx, min(before, oldest), p.N-len(found), size)
		if errors.Is(err, ErrUnreachable) && (len(found) > 0 || p.Range == proto.Newest) {
			err = nil // only an empty block of older messages claims that the history starts here
		}
	case since && after+1 < oldest && !complete:
		older, err = h.archive.After(ctx, after, p.N, size)
		older = slices.DeleteFunc(older, func(m Message) bool { return m.Stamp.ID >= min(before, oldest) })
		if errors.Is(err, ErrUnreachable) { // Lost would not tell if the archive were back by now
			lost, err = proto.MaxID, nil
		} else {
			lost = h.archive.Lost(ctx) // asked last: what was dropped meanwhile counts
		}
		err = cmp.Or(err, ctx.Err()) // a timeout is no gap
	}
	if err != nil {
		return nil, err
	}
	found = slices.Concat(older, found)
	if since {
		found = fit(found, p.N, size)
	} else {
		slices.Reverse(found) // the newest have priority
		found = fit(found, p.N, size)
		slices.Reverse(found)
	}
	h.mu.Lock()
	gap := since && after < max(lost, h.memory.lost)
	h.mu.Unlock()
	return appendMessages(proto.AppendHistory(nil, len(found), gap), found), nil
}

// fit returns the first n messages, or fewer if they exceed size bytes, but at least one.
func fit(found []Message, n, size int) []Message {
	found = found[:min(len(found), n)]
	for i := range found {
		if size -= found[i].size(); size < 0 && i > 0 {
			return found[:i]
		}
	}
	return found
}

// size is at least what the stamped line takes in a block.
func (m *Message) size() int { return len("@9007199254740991  ") + proto.TimeLen + len(m.Line) }

func appendMessages(dst []byte, found []Message) []byte {
	size := 0
	for i := range found {
		size += found[i].size()
	}
	dst = slices.Grow(dst, size) // at once: an answer waits for its reader with all its capacity
	for i := range found {
		dst = found[i].Append(dst)
	}
	return dst
}

// Append appends the stamped line of a message.
func (m *Message) Append(dst []byte) []byte {
	return append(proto.AppendStamp(dst, m.Stamp), m.Line...)
}
