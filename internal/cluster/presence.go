package cluster

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"parley/proto"
)

// leaseGrace is how long a node may be without a lease before its names are free. While NATS
// elects a leader, nobody can renew a lease, so all leases may expire together.
const leaseGrace = 2 * time.Second

// presence is the state that the log of names leads to: who is present, on which node, in
// which order. The loop owns it.
type presence struct {
	self   identity
	leases map[identity]renewal               // of living nodes
	conns  map[identity]map[uint64][]*holding // the names of each connection; the last one counts
	names  map[string]*holding
	order  []*holding // the name that counts for each connection, sorted by byPlace
	users  []byte     // the answer to users; nil when out of date
}

// renewal is the newest entry about a lease.
type renewal struct {
	sequence uint64
	stored   time.Time // by the clock of NATS
}

// holding is a name and the connection that has it.
type holding struct {
	holder
	name     string
	sequence uint64 // of the entry that gives it
}

func newPresence(self identity) *presence {
	return &presence{
		self:   self,
		leases: map[identity]renewal{self: {}}, // we are alive whatever happens to our lease
		conns:  make(map[identity]map[uint64][]*holding),
		names:  make(map[string]*holding),
	}
}

func (p *presence) alive(id identity) bool {
	_, alive := p.leases[id]
	return alive
}

// apply applies an entry of the log. If the entry concerns a name, apply returns who had the
// name and who has it now.
func (p *presence) apply(e Entry) (had, has *holding) {
	id, isLease := leaseOf(e.Key)
	switch {
	case isLease && (p.alive(id) || !e.Deleted):
		p.leases[id], p.users = renewal{e.Sequence, e.Time}, nil
	case proto.ValidName([]byte(e.Key)):
		return p.name(e)
	}
	return nil, nil
}

// bury frees the names of a node, unless there is a newer entry about its lease.
func (p *presence) bury(id identity, lease uint64) {
	if p.leases[id].sequence == lease && id != p.self {
		delete(p.leases, id)
		p.users = nil
	}
}

// forget frees a name, unless there is a newer entry about it.
func (p *presence) forget(h *holding) {
	if p.names[h.name] == h {
		p.name(Entry{Key: h.name, Deleted: true})
	}
}

func (p *presence) name(e Entry) (had, has *holding) {
	p.users = nil
	if had = p.names[e.Key]; had != nil {
		delete(p.names, e.Key)
		conns := p.conns[had.identity]
		before := last(conns[had.Conn])
		conns[had.Conn] = slices.DeleteFunc(conns[had.Conn], func(h *holding) bool { return h == had })
		p.reorder(before, last(conns[had.Conn]))
		if len(conns[had.Conn]) == 0 {
			delete(conns, had.Conn)
		}
		if len(conns) == 0 {
			delete(p.conns, had.identity)
		}
	}
	var h holder
	if e.Deleted || json.Unmarshal(e.Value, &h) != nil || h.Node == "" || h.Start == "" {
		return had, nil
	}
	h.Place = cmp.Or(h.Place, e.Sequence)
	has = &holding{h, e.Key, e.Sequence}
	p.names[e.Key] = has
	if p.conns[h.identity] == nil {
		p.conns[h.identity] = make(map[uint64][]*holding)
	}
	conns := p.conns[h.identity]
	p.reorder(last(conns[h.Conn]), has)
	conns[h.Conn] = append(conns[h.Conn], has)
	return had, has
}

// last returns the name of a connection that counts, or nil.
func last(names []*holding) *holding {
	if len(names) == 0 {
		return nil
	}
	return names[len(names)-1]
}

// reorder replaces the name that counts for a connection. Either may be nil. Sorting 10,000 names
// for each answer would stop the loop for 10 ms.
func (p *presence) reorder(before, now *holding) {
	if before != nil {
		i, _ := slices.BinarySearchFunc(p.order, before, byPlace)
		if now != nil && now.Place == before.Place {
			p.order[i] = now
			return
		}
		p.order = slices.Delete(p.order, i, i+1)
	}
	if now != nil {
		i, _ := slices.BinarySearchFunc(p.order, now, byPlace)
		p.order = slices.Insert(p.order, i, now)
	}
}

// find returns the living holder of a name. known is false if the holder has a newer name.
func (p *presence) find(name string) (h *holding, known bool) {
	h = p.names[name]
	if h == nil || !p.alive(h.identity) {
		return nil, false
	}
	return h, last(p.conns[h.identity][h.Conn]) == h
}

// has reports whether a name has a living holder.
func (p *presence) has(name string) bool {
	h, _ := p.find(name)
	return h != nil
}

// elsewhere returns how many connections other nodes have.
func (p *presence) elsewhere() (conns int) {
	for id := range p.leases {
		if id != p.self {
			conns += len(p.conns[id])
		}
	}
	return conns
}

// answer returns the answer to users, a whole line with its LF (P-55). Callers must not
// change it.
func (p *presence) answer() []byte {
	if p.users != nil {
		return p.users
	}
	p.users = append(p.users, "users"...)
	for _, h := range p.order {
		if p.alive(h.identity) {
			p.users = append(append(p.users, ' '), h.name...)
		}
	}
	p.users = append(p.users, '\n')
	return p.users
}

// byPlace orders connections. Two may have the same place if NATS has lost its files: members
// retain their places, and new members get the same ones again.
func byPlace(a, b *holding) int {
	if a.Place != b.Place {
		return cmp.Compare(a.Place, b.Place)
	}
	return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Start, b.Start), cmp.Compare(a.Conn, b.Conn))
}

// orphans returns the names of dead nodes if it is this node's task to delete them. The first
// living node has that task.
func (p *presence) orphans() (orphans []*holding) {
	for id := range p.leases {
		if cmp.Or(cmp.Compare(id.Node, p.self.Node), cmp.Compare(id.Start, p.self.Start)) < 0 {
			return nil
		}
	}
	for _, h := range p.names {
		if !p.alive(h.identity) {
			orphans = append(orphans, h)
		}
	}
	slices.SortFunc(orphans, byPlace)
	return orphans
}
