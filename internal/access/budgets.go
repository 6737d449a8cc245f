package access

import (
	"net/netip"
	"time"
)

const (
	// burst is the time for which an address can save up its rate (P-76).
	burst = 10 * time.Second
	// maxSources limits each generation. With more addresses, some get a new budget early.
	maxSources = 1 << 14
)

// Budgets limits how often each address does something (P-76). The zero value is ready.
type Budgets struct {
	// Both have the time at which an address has its whole budget again. That is at most one
	// burst ahead, so the generation before them can be dropped without a search.
	young, old map[netip.Prefix]time.Time
	born       time.Time // of young
}

// Take reports whether ip may spend n more of rate units a second, and counts them if so. More than
// the whole budget costs just that. Rate 0 is no limit.
func (b *Budgets) Take(now time.Time, ip netip.Addr, n, rate int) bool {
	if rate == 0 {
		return true
	}
	if now.Sub(b.born) >= burst || len(b.young) == maxSources {
		b.young, b.old, b.born = make(map[netip.Prefix]time.Time), b.young, now
	}
	source := Source(ip)
	whole, ok := b.young[source]
	if !ok {
		whole = b.old[source]
	}
	debt := max(whole.Sub(now), 0) + min(time.Duration(n)*time.Second/time.Duration(rate), burst)
	if debt > burst {
		return false
	}
	b.young[source] = now.Add(debt)
	return true
}
