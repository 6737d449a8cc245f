package access

import (
	"iter"
	"net/netip"
	"slices"
)

// lengths has the different prefix lengths of a list. A search needs one step for each of them,
// however long the list is. That matters because the whole chat waits for it.
type lengths []int

func (l *lengths) add(p netip.Prefix) {
	if !slices.Contains(*l, p.Bits()) {
		*l = append(*l, p.Bits())
	}
}

// around yields the networks of these lengths that contain ip.
func (l lengths) around(ip netip.Addr) iter.Seq[netip.Prefix] {
	return func(yield func(netip.Prefix) bool) {
		for _, bits := range l {
			if p, _ := plain(ip).Prefix(bits); p.IsValid() && !yield(p) {
				return
			}
		}
	}
}

// Index finds an address in a long list of networks. The zero value contains no address.
type Index struct {
	has     map[netip.Prefix]bool
	lengths lengths
}

// Index returns an index of the networks.
func (n Networks) Index() Index {
	x := Index{has: make(map[netip.Prefix]bool, len(n))}
	for _, p := range n {
		x.has[p.Masked()] = true
		x.lengths.add(p)
	}
	return x
}

// Empty reports whether the list has no network.
func (x Index) Empty() bool { return len(x.has) == 0 }

// Contains reports whether ip is in one of the networks.
func (x Index) Contains(ip netip.Addr) bool {
	for p := range x.lengths.around(ip) {
		if x.has[p] {
			return true
		}
	}
	return false
}
