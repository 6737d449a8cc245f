package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"parley/internal/hub"
	"parley/proto"
)

const (
	// claimsAtOnce is how many names a node claims at a time, and how many it releases. If thousands of
	// clients connect and leave at once, the messages of others must not wait behind all their names.
	claimsAtOnce = 32
	// tombstone is how long the log stores that a key was deleted. A link that falls so far behind
	// ends, see [link.noteLease]. A new link has to read all tombstones.
	tombstone = time.Minute
	// numbersEach is how many numbers in given names each node has (P-20). A node that needs
	// more continues with those of another node, and skips names in use.
	numbersEach = 1_000_000
)

// member is one of our own connections. The loop owns it.
type member struct {
	in       *hub.Member // nil: it is joining
	to       hub.Recipient
	leaving  func() bool
	conn     uint64
	name     string
	sequence uint64 // of the entry in the log of names that gives it the name; 0: none
	place    uint64 // the sequence of its first such entry; 0: none so far
	claim    *claim // the name that it has asked for, or nil
	dropped  bool   // it needs no other name
}

// claim is a name that a member has asked for.
type claim struct {
	name   string
	reply  func(error)
	giveUp func() // ends its wait for its turn
}

// Join makes to a member under the next given name (P-12, P-20). If leaving reports that it
// does not need the name any more, the other nodes never see it. Then giveUp ends its wait for its
// turn, so that connections that have ended do not pile up while NATS stands still (P-74).
func (r *Room) Join(to hub.Recipient, leaving func() bool, reply func(m *hub.Member, name string)) (giveUp func()) {
	r.joined++
	c := &member{to: to, leaving: leaving, conn: r.joined}
	r.conns[c.conn] = c
	r.give(c, reply)
	return func() {
		if c.in == nil && c.claim != nil {
			c.claim.giveUp()
		}
	}
}

// nextName returns the next given name that is free as far as this node knows. Asking NATS for each
// would take long if clients have taken many of them.
func (r *Room) nextName() string {
	for l := r.live(); ; {
		r.given++
		name := string(proto.AppendAnonymous(nil, r.given))
		if !r.hub.Has(name) && (l == nil || !l.presence.has(name)) {
			return name
		}
	}
}

// give tries the next given name, until one is free.
func (r *Room) give(c *member, reply func(m *hub.Member, name string)) {
	name := r.nextName()
	r.rename(c, name, func(err error) {
		if err != nil {
			r.give(c, reply)
			return
		}
		reply(c.in, name)
	})
}

// Rename gives m another name, at the same place, if no connection of any node has it
// (P-22, P-26). The errors are [hub.ErrNameTaken] and [hub.ErrNamesUnavailable].
func (r *Room) Rename(m *hub.Member, name string, reply func(error)) {
	r.rename(r.members[m], name, reply)
}

// rename claims a name for c. c gets it when the log of names brings the claim. While the
// node is partitioned, only a new member gets a name: the number in it belongs to the node.
// A new member that is leaving gets it in the same way, until the reply.
func (r *Room) rename(c *member, name string, reply func(error)) {
	l := r.live()
	if c.in == nil && r.early != nil && r.early.ctx.Err() == nil {
		l = r.early
	}
	switch {
	case r.hub.Has(name):
		reply(hub.ErrNameTaken)
	case c.in == nil && (l == nil || c.leaving()):
		r.take(c, name)
		reply(nil)
	case l == nil || c.dropped:
		reply(hub.ErrNamesUnavailable)
	default:
		ctx, giveUp := context.WithCancel(l.ctx)
		wanted, who := &claim{name, reply, giveUp}, holder{r.self, c.conn, c.place}
		c.claim = wanted
		l.running.Go(func() { l.pursue(ctx, c, wanted, who) })
	}
}

// pursue claims a name, and replies if the claim fails.
func (l *link) pursue(ctx context.Context, c *member, wanted *claim, who holder) {
	r := l.room
	defer wanted.giveUp()
	err := l.claim(ctx, wanted.name, who, func() bool { return c.claim == wanted && (c.in != nil || !c.leaving()) })
	r.opts.Do(func() {
		if c.claim != wanted {
			return // c has the name
		}
		c.claim = nil
		if errors.Is(err, hub.ErrNameTaken) {
			wanted.reply(err)
		} else {
			r.rename(c, wanted.name, wanted.reply) // the link has ended, or c is leaving: decide again
		}
	})
}

// take gives c a name that nobody has.
func (r *Room) take(c *member, name string) {
	c.name = name
	if c.in != nil {
		_ = r.hub.Rename(c.in, name)
		return
	}
	c.in = r.hub.Enter(c.to, name)
	r.members[c.in] = c
}

// claim writes a name to the log of names, and waits until this node has applied that. It
// stops when wanted, which runs in the loop, returns false. The errors are
// [hub.ErrNameTaken] and errPartitioned, which also stands for the end of ctx.
func (l *link) claim(ctx context.Context, name string, who holder, wanted func() bool) error {
	value, _ := json.Marshal(who) // strings and numbers can be encoded
	e := Entry{Key: name, Value: value, Guarded: true}
	for {
		var done bool
		err := queue(ctx, l.claims, func() error {
			if l.room.opts.Do(func() { done = !wanted() }); done {
				return nil
			}
			return l.write(e)
		})
		if !errors.Is(err, ErrConflict) {
			return err
		}
		// Somebody has or had the name. It may be us, if only the answer was lost: then the
		// claim has been applied and is not wanted any more. We read the newest entry before we
		// look who has the name. If somebody takes it after the look, that entry is outdated,
		// and the next attempt fails.
		newest, err := l.newest(Names, name)
		if err != nil {
			return err
		}
		if err := l.settleNames(); err != nil {
			return err
		}
		var has *holding
		l.room.opts.Do(func() {
			has, _ = l.presence.find(name)
			done = !wanted()
		})
		switch {
		case done:
			return nil
		case has != nil:
			return hub.ErrNameTaken
		}
		e.After = newest.Sequence
	}
}

// release deletes a name, unless its key has changed since.
func (l *link) release(name string, sequence uint64) {
	_ = queue(l.ctx, l.releases, func() error {
		return l.write(Entry{Key: name, Deleted: true, TTL: tombstone, Guarded: true, After: sequence})
	})
}

// Skip ends deliveries to m, so that nobody gets an acknowledgement for a private message to it
// (P-11). m still has its name, and may still send.
func (r *Room) Skip(m *hub.Member) { r.hub.Leave(m) }

// Drop is [Room.Skip] for a member whose session has ended. Unlike [Room.Leave], which is still
// necessary, it may be called while m waits for a reply. A block or a claim of m that waits for its
// turn is never sent.
func (r *Room) Drop(m *hub.Member) {
	r.Skip(m)
	if own := r.queued[m]; own != nil {
		own.Block = nil
	}
	if c := r.members[m]; c != nil && c.claim != nil {
		c.dropped = true
		c.claim.giveUp()
	}
}

// Leave ends m's membership: nothing more is delivered to it. It replies when m's name is
// free on all nodes (P-11).
func (r *Room) Leave(m *hub.Member, reply func()) {
	r.hub.Leave(m)
	c := r.members[m]
	delete(r.members, m)
	delete(r.conns, c.conn)
	l := r.live()
	if l == nil || c.sequence == 0 {
		reply()
		return
	}
	l.after(func() { l.release(c.name, c.sequence) }, reply)
}

// apply applies an entry of the log of names to presence and to our own members.
func (l *link) apply(e Entry) (backlog int) {
	had, has := l.presence.apply(e)
	if has != nil && has.identity == l.room.self {
		l.gained(has)
	}
	if had != nil && had.identity == l.room.self {
		l.lost(had)
	}
	switch isOurs := e.Key == l.room.self.lease(); {
	case isOurs && !e.Deleted:
		l.noteLease(e.Time)
	case isOurs && e.Expired: // the clock of NATS may have stepped forward; the next renewal could miss leaseGrace
		l.running.Go(func() { _ = l.lease() }) // fails when the link ends
	}
	if id, ok := leaseOf(e.Key); ok && e.Deleted {
		bury := func() {
			l.presence.bury(id, e.Sequence)
			l.clear()
		}
		if e.Expired {
			l.after(func() { l.pause(leaseGrace) }, bury)
		} else {
			bury()
		}
	}
	l.applied.move(e.Sequence)
	return 0
}

// noteLease ends the link if the node has stood still for so long that it may have missed
// tombstones. No request fails then, and the node's own clock may have stood still too.
func (l *link) noteLease(stored time.Time) {
	if !l.renewed.IsZero() && stored.Sub(l.renewed) > l.room.opts.Lease+tombstone/2 {
		l.fail(errors.New("the node has stood still"))
	}
	if stored.After(l.renewed) { // else the clock has stepped back, and new leases look old
		l.endOldLeases(l.renewed) // not stored: after an outage, the others need a moment to come back
	}
	l.renewed = stored
	l.backdateLeases()
}

// gained gives one of our connections the name that the log has brought for it.
func (l *link) gained(has *holding) {
	r := l.room
	c := r.conns[has.Conn]
	switch {
	case c != nil && c.claim != nil && c.claim.name == has.name && !r.hub.Has(has.name):
		old, reply := *c, c.claim.reply
		c.claim = nil
		r.take(c, has.name)
		c.sequence, c.place = has.sequence, has.Place
		if old.sequence == 0 {
			reply(nil)
			return
		}
		// The old name is free before the answer (P-22).
		l.after(func() { l.release(old.name, old.sequence) }, func() { reply(nil) })
	case c != nil && c.in != nil && c.name == has.name:
		c.sequence, c.place = has.sequence, has.Place // it had the name before this link
	default:
		l.running.Go(func() { l.release(has.name, has.sequence) }) // the claim arrived too late
	}
}

// lost claims a name again that the log has taken from one of our members. That happens
// when this node stands still for longer than its lease: the others take it for dead.
func (l *link) lost(had *holding) {
	if c := l.room.conns[had.Conn]; c != nil && c.name == had.name && c.sequence == had.sequence {
		c.sequence = 0
		again := l.claimAgain(c)
		l.regaining.Add(1)
		l.running.Go(func() {
			defer l.regaining.Add(-1)
			_ = again() // fails when the link ends
		})
	}
}

// settleUsers is [link.settleNames] for the list of users, which must have our own members (P-55).
// So it goes on while they claim lost names again.
func (l *link) settleUsers() error {
	for {
		if err := l.settleNames(); err != nil || l.regaining.Load() == 0 {
			return err
		}
	}
}

// claimAgain returns a function that claims the name that a member of ours has. If somebody
// else has taken the name, the member loses it. The loop does not call that function.
func (l *link) claimAgain(c *member) func() error {
	r, name, who := l.room, c.name, holder{l.room.self, c.conn, c.place}
	lacks := func() bool { return r.conns[c.conn] == c && c.name == name && c.sequence == 0 }
	return func() error {
		err := l.claim(l.ctx, name, who, lacks)
		if !errors.Is(err, hub.ErrNameTaken) {
			return err
		}
		r.opts.Do(func() {
			if lacks() {
				delete(r.conns, c.conn) // to the cluster it is not a connection any more
				c.to.NameLost()
			}
		})
		return nil
	}
}

// enter claims the names of all our members, then ends the partition. New members claim theirs
// meanwhile as usual. Otherwise a stream of them would always leave a name to claim.
func (l *link) enter() error {
	r := l.room
	r.opts.Do(func() { r.early = l })
	defer r.opts.Do(func() { r.early = nil })
	for {
		missing := l.missing()
		if missing == nil {
			return nil
		}
		var claims errgroup.Group
		claims.SetLimit(claimsAtOnce)
		for _, claim := range missing {
			claims.Go(claim)
		}
		if err := claims.Wait(); err != nil {
			return err
		}
	}
}

// missing returns the claims that are left. If there are none, the partition has ended.
func (l *link) missing() (claims []func() error) {
	r := l.room
	r.opts.Do(func() {
		for _, conn := range slices.Sorted(maps.Keys(r.conns)) {
			if c := r.conns[conn]; c.in != nil && c.sequence == 0 {
				claims = append(claims, l.claimAgain(c))
			}
		}
		if claims == nil {
			r.link = l
			for _, has := range l.presence.names {
				if has.identity == r.self {
					l.gained(has) // its connection may have left while we joined
				}
			}
			l.after(func() { l.pause(2 * leaseGrace) }, l.clear) // nodes without a lease may be coming back
		}
	})
	return claims
}

// number counts the nodes, and returns the number before the first one that this node may
// use in given names (P-20).
func (l *link) number() (int, error) {
	for {
		newest, err := l.newest(Names, numbersKey)
		if err != nil {
			return 0, err
		}
		nodes, _ := strconv.Atoi(string(newest.Value)) // empty: this is the first
		_, err = l.append(Names, Entry{
			Key: numbersKey, Value: []byte(strconv.Itoa(nodes + 1)), Guarded: true, After: newest.Sequence,
		})
		if !errors.Is(err, ErrConflict) {
			return nodes * numbersEach, err
		}
	}
}

// clear deletes the names of dead nodes, so that the log does not grow. A node that is still
// joining does not know yet who is dead.
func (l *link) clear() {
	orphans := l.presence.orphans()
	if len(orphans) == 0 || l.room.live() != l {
		return
	}
	l.running.Go(func() {
		for _, h := range orphans {
			if l.ctx.Err() != nil {
				return // the next link waits for this
			}
			var back bool
			if l.room.opts.Do(func() { back = l.presence.alive(h.identity) }); !back {
				l.release(h.name, h.sequence)
			}
		}
	})
}
