package cluster

import (
	"bytes"
	"context"
	"errors"
	"math"

	"parley/internal/history"
	"parley/proto"
)

// archive reads messages that are older than the node's memory from the log of messages. While
// the node is partitioned, the archive is unreachable and reports a gap.
type archive struct{ room *Room }

// errLagging makes a request be repeated, or messages would be missing without a gap.
var errLagging = errors.New("a replica that is behind has answered")

// firstRead is how many blocks a search reads at most while it does not know their size.
const firstRead = 128

// open begins to read. While the node is partitioned, the error is [history.ErrUnreachable].
func (a archive) open(ctx context.Context) (*past, context.CancelFunc, error) {
	ctx, cancel := context.WithCancel(ctx)
	var l *link
	a.room.opts.Do(func() { l = a.room.live() })
	if l == nil {
		return nil, cancel, history.ErrUnreachable
	}
	stop := context.AfterFunc(l.ctx, cancel)
	delivered := a.room.delivered.now()
	has, err := ask(ctx, l, func(ctx context.Context) (Extent, error) {
		has, err := l.nats.Extent(ctx)
		if err == nil && has.Last < delivered {
			err = errLagging
		}
		return has, err
	})
	a.room.opts.Do(func() {
		if r := a.room; err == nil && has.FirstID == r.base {
			r.first = max(r.first, idOf(r.base, has.First))
		}
	})
	return &past{ctx: ctx, link: l, has: has, fit: firstRead}, func() { stop(); cancel() }, err
}

// past is one search in the log of messages.
type past struct {
	ctx  context.Context //nolint:containedctx // it is the life of the search
	link *link
	has  Extent

	found []history.Message
	size  int    // bytes in found
	fit   uint64 // how many blocks of the last read's size fit into one read
}

// read adds messages from the blocks between two sequences if their IDs are between after and
// before. It returns the sequence of the next block to read.
func (p *past) read(from, to uint64, after, before int64) (next uint64, err error) {
	entries, err := ask(p.ctx, p.link, func(ctx context.Context) ([]Entry, error) {
		entries, err := p.link.nats.Read(ctx, from, int(to-from+1))
		if err != nil || len(entries) > 0 {
			return entries, err
		}
		newest, err := p.link.nats.Newest(ctx, Messages, "") // only the leader answers this
		if newest.Sequence >= from {
			err = errLagging
		}
		return nil, err
	})
	if err != nil && errors.Is(p.ctx.Err(), context.DeadlineExceeded) {
		err = errors.New("NATS has not sent the old messages in time")
	}
	if err != nil || len(entries) == 0 {
		return to + 1, err
	}
	p.fit = fitting(entries)
	for _, e := range entries {
		at := proto.Stamp{ID: idOf(p.has.FirstID, e.Sequence), Time: e.Time.UTC().Format(proto.TimeLayout)}
		if e.Sequence > to {
			return e.Sequence, nil
		}
		if countLines(e.Value) == 0 {
			continue
		}
		for line := range bytes.Lines(e.Value) {
			if at.ID > after && at.ID < before {
				p.found = append(p.found, history.Message{Stamp: at, Line: line})
				p.size += len(line)
			}
			at.ID++
		}
	}
	return entries[len(entries)-1].Sequence + 1, nil
}

// fitting returns how many entries like these fit into one read, with some room for longer ones.
func fitting(entries []Entry) uint64 {
	size := 0
	for _, e := range entries {
		size += headers + len(e.Value)
	}
	return uint64(max(1, readBytes*7/8*len(entries)/size))
}

// Before returns the newest n messages with IDs smaller than id. They may take n+1 blocks, because
// the block of id may have none of them.
func (a archive) Before(ctx context.Context, id int64, n, maxBytes int) ([]history.Message, error) {
	var first int64
	if a.room.opts.Do(func() { first = a.room.first }); id <= first {
		return nil, nil // the log begins there
	}
	p, cancel, err := a.open(ctx)
	defer cancel()
	if err != nil {
		return nil, err
	}
	var newer []history.Message
	var floor uint64 // no read begins below it before the blocks above it are read
	for to := min(sequenceOf(p.has.FirstID, id), p.has.Last); to >= p.has.First && to > 0 && len(newer) < n && p.size < maxBytes; {
		from, size := max(p.has.First, to-min(to, uint64(n+1), p.fit)+1), p.size
		if to >= floor {
			from = max(from, floor)
		}
		next, err := p.read(from, to, 0, id)
		if err != nil {
			return nil, err
		}
		if next <= to { // the blocks are long, and the newest are missing: try half of the rest
			floor, p.found, p.size = next+(to-next)/2, nil, size
			continue
		}
		newer, p.found = append(p.found, newer...), nil
		to = from - 1
	}
	return newer[max(0, len(newer)-n):], nil
}

// After returns the oldest n messages with IDs greater than id.
func (a archive) After(ctx context.Context, id int64, n, maxBytes int) ([]history.Message, error) {
	p, cancel, err := a.open(ctx)
	defer cancel()
	if err != nil {
		return nil, err
	}
	for from := max(1, p.has.First, sequenceOf(p.has.FirstID, id)); from <= p.has.Last && len(p.found) < n && p.size < maxBytes; {
		if from, err = p.read(from, min(from+uint64(n), p.has.Last), id, math.MaxInt64); err != nil {
			return nil, err
		}
	}
	return p.found[:min(n, len(p.found))], nil
}

// Lost returns the newest ID that the log may have dropped. The length of the last dropped
// block is not known. So a client that has seen part of it learns of a gap, even if it has
// seen all.
func (a archive) Lost(ctx context.Context) int64 {
	p, cancel, err := a.open(ctx)
	defer cancel()
	if err != nil {
		return math.MaxInt64
	}
	return idOf(p.has.FirstID, max(p.has.First, 1)) - 1
}
