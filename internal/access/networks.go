// Package access has the values that decide who may use a server: lists of networks, budgets of
// addresses, bans and tokens. None of them has a lock or reads a clock.
package access

import (
	"net/netip"
	"slices"
	"strings"
)

// Networks is a list of IP networks. It is also the value of a flag.
type Networks []netip.Prefix

// Contains reports whether ip is in one of the networks.
func (n Networks) Contains(ip netip.Addr) bool {
	ip = plain(ip)
	return slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(ip) })
}

// Set adds networks in CIDR notation or single addresses, separated by commas.
func (n *Networks) Set(text string) error {
	for field := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		p, err := parseNetwork(field)
		if err != nil {
			return err
		}
		*n = append(*n, p)
	}
	return nil
}

func (n Networks) String() string {
	texts := make([]string, len(n))
	for i, p := range n {
		texts[i] = p.String()
	}
	return strings.Join(texts, ",")
}

// Type names the value in the help of a flag.
func (Networks) Type() string { return "networks" }

func parseNetwork(text string) (netip.Prefix, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return plain(ip).Prefix(plain(ip).BitLen())
	}
	p, err := netip.ParsePrefix(text)
	if p = p.Masked(); p.Addr().Is4In6() {
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p, err
}

// plain returns the form of an address that a prefix can contain.
func plain(ip netip.Addr) netip.Addr { return ip.Unmap().WithZone("") }

// Source returns what limits count as one address: an IPv4 address, or the /64 of an IPv6
// address. A machine can use any address of its /64.
func Source(ip netip.Addr) netip.Prefix {
	ip = plain(ip)
	return netip.PrefixFrom(ip, min(ip.BitLen(), 64)).Masked()
}
