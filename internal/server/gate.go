package server

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"parley/internal/access"
)

// maxClosing is the maximum number of connections of a gate that are closing in order
// without a place.
const maxClosing = 32

// Admission says which addresses may connect, and how much each may do. The zero value has no
// limits. An IPv6 /64 counts as one address.
type Admission struct {
	Allow access.Networks // if there are any, no others may connect (P-75)
	Deny  access.Networks // may not connect, even if Allow has them (P-75)

	MaxConnsPerIP int             // connections from one address (P-72)
	ConnectRate   int             // new connections per second and address (P-76)
	RequestRate   int             // costly commands per second and address (P-76)
	Exempt        access.Networks // the limits for an address do not apply to them
}

// rules is an [Admission] with indexes of its lists.
type rules struct {
	Admission
	allow, deny, exempt access.Index
}

// indexed takes milliseconds for long lists, so the loop does not call it.
func (a Admission) indexed() rules {
	return rules{a, a.Allow.Index(), a.Deny.Index(), a.Exempt.Index()}
}

func (r *rules) allows(ip netip.Addr) bool {
	return !r.deny.Contains(ip) && (r.allow.Empty() || r.allow.Contains(ip))
}

// forPage returns the admission of HTTP connections, of which a browser opens several. Proxies
// have no limits here: the lists apply to the client of each request.
func (a Admission) forPage(proxies access.Networks) Admission {
	a.Exempt = slices.Concat(a.Exempt, proxies)
	if len(a.Allow) > 0 {
		a.Allow = slices.Concat(a.Allow, proxies)
	}
	if a.MaxConnsPerIP > 0 {
		a.MaxConnsPerIP = max(a.MaxConnsPerIP, connsOfBrowser)
	}
	a.ConnectRate *= connsOfBrowser
	return a
}

// Some of the limits that a connection can meet.
const (
	notAllowed = "not_allowed" // the lists exclude its address
	perAddress = "per_address"
	total      = "total"
	ofHTTP     = "http" // the places of an HTTP server, which no flag sets
)

// gate counts connections and limits them (P-72, P-75, P-76).
type gate struct {
	// How many connections the memory allows, in all and of those that the loop does not poll. 0 is no limit.
	maxOpen, maxGuests int
	// share is how many one address may have, whatever the rules allow. 0 is no limit.
	share int

	mu      sync.Mutex // guards the fields below, and the places
	max     int        // in all; 0 is no limit
	rules   rules
	open    int
	guests  int // how many of them the loop does not poll
	closing int
	byIP    map[netip.Prefix]int // sources with at least one connection

	connects, requests, texts access.Budgets
}

func newGate(limit int, a Admission) *gate {
	return &gate{max: limit, rules: a.indexed(), byIP: make(map[netip.Prefix]int)}
}

// set changes the limits. Places that are taken stay taken.
func (g *gate) set(limit int, r rules) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.max, g.rules = limit, r
}

// allows reports whether the lists let ip connect.
func (g *gate) allows(ip netip.Addr) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.rules.allows(ip)
}

// affords counts a costly command from ip, and reports whether it may run.
func (g *gate) affords(now time.Time, ip netip.Addr) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.rules.exempt.Contains(ip) || g.requests.Take(now, ip, 1, g.rules.RequestRate)
}

// affordsText counts a message of size bytes from ip, and reports whether it may be sent.
func (g *gate) affordsText(now time.Time, ip netip.Addr, size, rate int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.rules.exempt.Contains(ip) || g.texts.Take(now, ip, size, rate)
}

// place is what one connection occupies at a gate.
type place struct {
	gate    *gate
	ip      netip.Addr
	guest   bool // the loop does not poll it
	taken   bool
	exempt  bool   // it does not count for its address, which others in the same /64 share
	limit   string // if it is not taken: which limit was reached
	closing bool   // it closes without a place
}

// enter takes a place for a connection from ip, if one is free.
func (g *gate) enter(ip netip.Addr, guest bool) place {
	g.mu.Lock()
	defer g.mu.Unlock()
	p := place{gate: g, ip: ip, guest: guest}
	source, limited := access.Source(ip), !g.rules.exempt.Contains(ip)
	switch {
	case !g.rules.allows(ip):
		p.limit = notAllowed
	case limited && g.rules.MaxConnsPerIP > 0 && g.byIP[source] >= g.rules.MaxConnsPerIP:
		p.limit = perAddress
	case limited && g.share > 0 && g.byIP[source] >= g.share:
		p.limit = ofHTTP
	case g.max > 0 && g.open >= g.max:
		p.limit = total
	case g.maxOpen > 0 && g.open >= g.maxOpen, guest && g.maxGuests > 0 && g.guests >= g.maxGuests:
		p.limit = "memory"
	case limited && !g.connects.Take(time.Now(), ip, 1, g.rules.ConnectRate):
		p.limit = "connect_rate"
	default:
		p.take()
	}
	return p
}

// overstay counts a closed connection that still uses the kernel's memory. That may last long, so
// half of maxClosing is reserved for others. Beyond that it takes a place, even if the server is full.
// It returns nil if ip has twice its limit already, or more than its share. Each connection may count
// twice while it closes.
func (g *gate) overstay(ip netip.Addr) *place {
	p := &place{gate: g, ip: ip}
	if p.partBelow(maxClosing / 2) {
		return p
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	has, most := g.byIP[access.Source(ip)], g.rules.MaxConnsPerIP
	if (most > 0 && has >= 2*most || g.share > 0 && has > g.share) && !g.rules.exempt.Contains(ip) {
		return nil
	}
	p.take()
	return p
}

// take takes the place. The caller holds the lock.
func (p *place) take() {
	p.taken = true
	p.gate.open++
	if p.guest {
		p.gate.guests++
	}
	if p.exempt = p.gate.rules.exempt.Contains(p.ip); !p.exempt {
		p.gate.byIP[access.Source(p.ip)]++
	}
}

// part returns the place before the peer can see EOF, because the peer may connect
// again at once. If too many connections are closing without a place, part reports
// false and the connection keeps its place.
func (p *place) part() bool { return p.partBelow(maxClosing) }

func (p *place) partBelow(limit int) bool {
	p.gate.mu.Lock()
	defer p.gate.mu.Unlock()
	if !p.closing && p.gate.closing < limit {
		p.closing = true
		p.gate.closing++
		p.giveBack()
	}
	return p.closing
}

// leave returns the place when the connection is closed. Further calls do nothing.
func (p *place) leave() {
	p.gate.mu.Lock()
	defer p.gate.mu.Unlock()
	p.giveBack()
	if p.closing {
		p.closing = false
		p.gate.closing--
	}
}

// giveBack returns the place. The caller holds the lock.
func (p *place) giveBack() {
	if !p.taken {
		return
	}
	p.taken = false
	p.gate.open--
	if p.guest {
		p.gate.guests--
	}
	if p.exempt {
		return
	}
	source := access.Source(p.ip)
	if p.gate.byIP[source]--; p.gate.byIP[source] == 0 {
		delete(p.gate.byIP, source)
	}
}
