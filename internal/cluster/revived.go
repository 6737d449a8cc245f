package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	"parley/proto"
)

// NATS does not store that an entry has replaced another. So after a crash, it can revive the
// older one if the tombstone has expired. A revived lease may never expire.

// endOldLeases ends the leases that should have expired long ago. now is by the clock of NATS.
func (l *link) endOldLeases(now time.Time) {
	for id, lease := range l.presence.leases {
		if id != l.room.self && now.Sub(lease.stored) > l.room.opts.Lease+tombstone/2 {
			l.presence.bury(id, lease.sequence) // perhaps only one NATS server has it, and the release fails
			l.running.Go(func() { l.release(id.lease(), lease.sequence) })
			l.clear()
		}
	}
}

// backdateLeases makes no lease newer than our own, which NATS has just stored. If its clock has
// stepped back, the lease of a dead node would otherwise last for the whole step.
func (l *link) backdateLeases() {
	for id, lease := range l.presence.leases {
		if lease.stored.After(l.renewed) {
			l.presence.leases[id] = renewal{lease.sequence, l.renewed}
		}
	}
}

// auditNames deletes the names that NATS has, although this node has seen their end. Otherwise
// the next node that joins would believe them. If NATS has lost a name instead, it ends the link: entries
// of other nodes may have hidden that loss from [NATS.Follow]. The loop does not call it.
func (l *link) auditNames() {
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	var applied uint64
	var known map[string]*holding
	l.room.opts.Do(func() { applied, known = l.applied.now(), maps.Clone(l.presence.names) })
	entries, err := ask(ctx, l, func(context.Context) (<-chan Entry, error) { return l.nats.Follow(ctx, Names, 0) })
	if err != nil {
		return
	}
	var revived []Entry
	confirmed, whole := make(map[*holding]bool), false
	for e := range entries {
		if e.Sequence >= applied {
			whole = true
			cancel()
		}
		if h := known[e.Key]; h != nil {
			confirmed[h] = h.sequence == e.Sequence && !e.Deleted
		}
		if e.Sequence <= applied && !e.Deleted && proto.ValidName(e.Key) {
			l.room.opts.Do(func() {
				if l.presence.names[e.Key] == nil {
					revived = append(revived, e)
				}
			})
		}
	}
	isLost := func(h *holding) bool { return !confirmed[h] && l.ctx.Err() == nil && l.isLost(h) }
	// A broken connection leads to another scan. Lookups of all that this one has missed would pile up.
	if whole && slices.ContainsFunc(slices.Collect(maps.Values(known)), isLost) {
		l.fail(ErrLost)
		return
	}
	for _, e := range revived {
		l.release(e.Key, e.Sequence) // fails if it was only deleted a moment ago
	}
}

// isLost reports whether NATS lacks the entry that gives a name, although none has replaced it.
func (l *link) isLost(h *holding) (lost bool) {
	newest, err := l.newest(Names, h.name)
	if err == nil && newest.Sequence != h.sequence && l.settleNames() == nil {
		l.room.opts.Do(func() { lost = l.presence.names[h.name] == h })
	}
	return lost
}

// forgetStray forgets the names that this node has learned from a replica, although the leader of
// NATS has no entry about them. The loop does not call it.
//
// It only reads. In NATS 2.11, that replica alone would refuse a deletion that expects no entry,
// and then number all entries differently.
func (l *link) forgetStray() {
	var known []*holding
	l.room.opts.Do(func() { known = slices.Collect(maps.Values(l.presence.names)) })
	slices.SortFunc(known, byPlace) // revived names are old

	if l.settleNames() != nil { // a replica may have a new name before the leader
		return
	}
	for _, h := range known {
		newest, err := l.newest(Names, h.name)
		if err != nil {
			return
		}
		if newest.Sequence == 0 {
			l.room.opts.Do(func() { l.presence.forget(h) })
		}
	}
}
