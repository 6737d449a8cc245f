package cluster

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"parley/internal/history"
	"parley/internal/hub"
	"parley/proto"
)

// pendingBlock is one of our own blocks on its way through the log of messages.
type pendingBlock struct {
	*hub.Block // nil if its sender was dropped while it waited for its turn
	from       *hub.Member
	since      time.Time
	reply      func(n int)

	stored atomic.Bool // NATS has acknowledged it, or the log has brought it back
}

// Publish delivers b to all members of all nodes except from, and replies with their number
// (P-50). It replies when the log has brought the block back, so the answer comes after the
// effect (P-84). While the node is partitioned, only our own members get the block.
//
// If too much is on its way, the block waits for its turn. Then [Room.Drop] can still free it (P-74).
func (r *Room) Publish(from *hub.Member, b *hub.Block, reply func(n int)) {
	own := &pendingBlock{Block: b, from: from, since: time.Now(), reply: reply}
	switch l := r.live(); {
	case l == nil:
		r.publishLocally(own)
	case len(r.queue) > 0 || r.publishing >= r.opts.sending(1):
		b.Detach()
		r.queue, r.queued[from] = append(r.queue, own), own
	default:
		l.publish(own)
	}
}

// publish sends a block to the log of messages.
func (l *link) publish(own *pendingBlock) {
	r, wire := l.room, own.Wire()
	r.count++
	id := r.ownPrefix() + strconv.FormatUint(r.count, 36)
	r.pending[id] = own
	r.publishing += len(wire)
	l.running.Go(func() {
		attempts := 0
		_, err := ask(l.ctx, l, func(ctx context.Context) (uint64, error) {
			if own.stored.Load() { // on a slow link, needless repeats would make all acknowledgements late
				return 0, nil
			}
			attempts++ // only the first is held, because all members wait meanwhile
			return l.nats.Append(ctx, Messages, Entry{ID: id, Value: wire, Held: attempts == 1})
		})
		if own.stored.Store(err == nil); err != nil { // the link has ended: see publishPending
			r.refused.Store(true)
		}
	})
}

// rehearse writes an empty block if the log has not taken a block of ours. After a full disk, NATS
// may take names but no messages, and each message would wait for another partition.
func (l *link) rehearse() (err error) {
	if l.room.refused.Load() {
		_, err = l.append(Messages, Entry{})
		l.room.refused.Store(err != nil)
	}
	return err
}

// publishQueued sends the blocks whose turn has come.
func (r *Room) publishQueued() {
	for l := r.live(); l != nil && len(r.queue) > 0 && r.publishing < r.opts.sending(1); {
		own := r.queue[0]
		r.queue[0], r.queue = nil, r.queue[1:]
		if delete(r.queued, own.from); own.Block == nil {
			own.reply(0)
		} else {
			l.publish(own)
		}
	}
}

// arrived returns the block of ours with this ID, if there is one. It is no longer pending.
func (r *Room) arrived(id string) *pendingBlock {
	own := r.pending[id]
	if own != nil {
		delete(r.pending, id)
		r.publishing -= len(own.Wire())
		r.publishQueued()
	}
	return own
}

// checkMessages waits until this node has read the log of messages. If a block of ours was stored
// before and has not come back, the log has dropped it. Our own members then get it without an ID.
func (l *link) checkMessages() error {
	r := l.room
	var stored []string
	r.opts.Do(func() {
		for id, own := range r.pending {
			if own.stored.Load() {
				stored = append(stored, id)
			}
		}
	})
	if err := l.settleMessages(); err != nil {
		return err
	}
	slices.Sort(stored)
	r.opts.Do(func() {
		for _, id := range stored {
			if own := r.arrived(id); own != nil {
				r.publishLocally(own)
			}
		}
	})
	return nil
}

func (r *Room) ownPrefix() string { return r.self.Node + "." + r.self.Start + "." }

// publishLocally delivers a block to our own members, without an ID.
func (r *Room) publishLocally(b *pendingBlock) {
	r.Stats.Local.Add(1)
	r.history.Lose()
	b.Place(r.history.Time())
	b.MoveTo(&r.spool)
	b.reply(r.hub.Publish(b.from, b.Block))
}

// publishPending delivers to our own members what was on its way when a link ended. Other
// nodes may get it or not. If the log brings it later, our members are skipped.
//
// It delivers them in turns, because all blocks at once would make slow readers of fast ones (P-71).
// That can take longer than a lease lasts, so it does not wait. The loop must not call it.
func (r *Room) publishPending() {
	var left []*pendingBlock
	r.opts.Do(func() {
		for _, id := range slices.Sorted(maps.Keys(r.pending)) {
			left = append(left, r.arrived(id))
		}
		left, r.queue = append(left, r.queue...), nil
	})
	done := make(chan struct{})
	r.leftovers = done
	r.running.Go(func() {
		defer close(done)
		for _, own := range left {
			r.opts.DoInTurn("", func() (size int) {
				if delete(r.queued, own.from); own.Block == nil {
					own.reply(0)
					return 0
				}
				r.publishLocally(own)
				return len(own.Wire())
			})
		}
	})
}

// deliver delivers an entry of the log of messages to our own members. It returns how many
// bytes of backlog they got.
func (l *link) deliver(e Entry) (backlog int) {
	r := l.room
	r.lag = max(l.nats.Known(), e.Sequence) - e.Sequence
	r.Stats.Heard.Add(1)
	at := proto.Stamp{ID: idOf(r.base, e.Sequence), Time: r.timeOf(e)}
	if e.Sequence > r.delivered.now()+1 { // the log has dropped what our members have missed
		r.history.Start(at.ID)
	}
	b, from, n := hub.NewBlock(e.Value, countLines(e.Value)), (*hub.Member)(nil), 0
	own := r.arrived(e.ID)
	if own != nil {
		b, from = own.Block, own.from
		own.stored.Store(true)
	}
	switch {
	case len(e.Value) == 0: // see fill
	case b.Len() == 0:
		r.Stats.Invalid.Add(1)
		r.opts.Log.Warn("the stream has an entry that no node has written", "sequence", e.Sequence)
	default:
		r.history.Record(at, e.Value, b.Len())
		b.Place(at)
		if own != nil || !strings.HasPrefix(e.ID, r.ownPrefix()) { // else our members have it already
			b.MoveTo(&r.spool)
			n = r.hub.Publish(from, b)
		}
	}
	r.delivered.move(e.Sequence)
	if own != nil {
		if r.Stats.Said != nil {
			r.Stats.Said(time.Since(own.since))
		}
		own.reply(n + l.presence.elsewhere())
	}
	if n == 0 || time.Since(e.Time) < backlogAge {
		return 0
	}
	return len(e.Value)
}

// timeOf returns the time of the next entry. NATS has several clocks, but times fall only if one
// of them was wrong.
func (r *Room) timeOf(e Entry) string {
	if r.latest.Sub(e.Time) > history.MaxAhead {
		r.opts.Log.Warn("the stream is from the future: a clock of NATS was or is wrong; later messages get their own time",
			"sequence", e.Sequence, "newest", r.latest)
		r.latest = e.Time
	} else if e.Time.After(r.latest) {
		r.latest = e.Time
	}
	return r.latest.UTC().Format(proto.TimeLayout)
}

// measure reads the extent of the log of messages, and decides where our members continue.
func (l *link) measure() error {
	r := l.room
	has, err := ask(l.ctx, l, l.nats.Extent)
	if err != nil {
		return err
	}
	r.opts.Do(func() {
		at := r.delivered.now()
		switch {
		case r.base == 0: // the node starts; it remembers the newest
			at = max(has.First, 1) - 1
			if most := uint64(r.opts.Remember); has.Last > most {
				at = max(at, has.Last-most)
			}
			r.history.Skip(idOf(has.FirstID, at+1)) // the blocks after that may all be empty
		case r.base != has.FirstID:
			r.opts.Log.Warn("the stream has been replaced")
			at = r.changeStream(has)
		}
		if at+1 < has.First { // the log has dropped what our members have missed
			at = has.First - 1
			r.history.Start(idOf(has.FirstID, has.First))
		}
		if r.base != has.FirstID {
			r.history.Start(has.FirstID)
		}
		r.base = has.FirstID
		r.first = idOf(r.base, max(has.First, 1))
		r.delivered.move(at)
	})
	if err := l.fill(has.Last); err != nil {
		return err
	}
	return l.passDeleted(has.Last)
}

// changeStream returns the sequence after which our members continue in a stream that has replaced
// ours. It need not be a new one: NATS may have run with another folder for a while.
func (r *Room) changeStream(has Extent) uint64 {
	r.former[r.base] = r.delivered.now()
	at, isKnown := r.former[has.FirstID]
	if !isKnown && has.FirstID < r.base { // its messages are older than this node
		at = has.Last
	}
	hasFallen := has.FirstID <= r.history.Newest()
	if hasFallen {
		r.opts.Log.Error("the stream's IDs have fallen: NATS has older data again, or the clock of a node is or was wrong", "first_id", has.FirstID)
	}
	if hasFallen || isKnown {
		r.history.Reset(has.FirstID)
		r.history.Skip(idOf(has.FirstID, at+1))
	}
	return at
}

// passDeleted writes an empty block if an operator has deleted the last one before we got it. Private
// messages from nodes that have it would wait for it in vain (P-80).
func (l *link) passDeleted(last uint64) error {
	if last <= l.room.delivered.now() {
		return nil
	}
	newest, err := l.newest(Messages, "")
	if err == nil && newest.Sequence < last {
		_, err = l.append(Messages, Entry{})
	}
	return err
}

// fill uses up the sequences of entries that NATS has lost: our members have seen the IDs of
// other messages there. It goes by the acknowledgements, because each needless entry would
// displace a message. last may come from a replica that is still empty, and other nodes fill too.
func (l *link) fill(last uint64) error {
	delivered := l.room.delivered.now()
	if last >= delivered {
		return nil
	}
	last, err := l.append(Messages, Entry{})
	if err != nil || last > delivered {
		return err
	}
	l.room.opts.Log.Error("NATS has lost messages that it had acknowledged", "last", last-1, "delivered", delivered)
	var full atomic.Bool
	var filling errgroup.Group
	filling.SetLimit(claimsAtOnce)
	for ; last < delivered && !full.Load(); last++ {
		filling.Go(func() error {
			sequence, err := l.append(Messages, Entry{})
			if sequence >= delivered {
				full.Store(true)
			}
			return err
		})
	}
	return filling.Wait()
}

// catchUp waits until our members have the backlog.
func (l *link) catchUp() error {
	for {
		newest, err := l.newest(Messages, "")
		before := l.room.delivered.now()
		if err != nil || before >= newest.Sequence {
			return err
		}
		if !l.reached(&l.room.delivered, newest.Sequence, joinTime) && l.room.delivered.now() == before {
			l.fail(errors.New("NATS does not deliver the backlog"))
			return errPartitioned
		}
	}
}

// countLines returns how many lines a block has, or 0 if it is not a block.
func countLines(wire []byte) (n int) {
	for line := range bytes.Lines(wire) {
		if !isMessage(line, proto.PublicMessage) {
			return 0
		}
		n++
	}
	if n > hub.MaxLines {
		return 0
	}
	return n
}

// isMessage reports whether a line is a whole message as nodes write it. Anybody who can
// write to NATS could have put anything there.
func isMessage(line []byte, kind proto.Kind) bool {
	text, whole := bytes.CutSuffix(line, []byte("\n"))
	said, err := proto.ParseServerLine(text)
	return whole && err == nil && said.Kind == kind && said.Stamp.Time == "" &&
		proto.ValidName(said.Sender) && proto.IsText(said.Text)
}

// idOf returns the ID of a block's first line; the other lines have the next IDs. base
// is the time in µs at which the log was created, so a new log has greater IDs.
func idOf(base int64, sequence uint64) int64 { return base + (int64(sequence)-1)*hub.MaxLines }

// sequenceOf returns the sequence of the block that an ID is in.
func sequenceOf(base, id int64) uint64 {
	if id < base {
		return 0
	}
	return uint64((id-base)/hub.MaxLines) + 1
}
