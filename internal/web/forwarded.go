package web

import (
	"errors"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// Hop is the beginning of one connection on the way of a request.
type Hop struct {
	Addr   netip.Addr
	Secure bool // the connection uses TLS
}

var (
	errNoClient   = errors.New("the proxy names no IP address of the client in X-Forwarded-For or Forwarded")
	errTwoClients = errors.New("X-Forwarded-For and Forwarded name different clients: the proxy must remove the header that it does not set")
)

// IsForwarded reports whether a request claims to come through a proxy.
func IsForwarded(h http.Header) bool { return h["X-Forwarded-For"] != nil || h["Forwarded"] != nil }

// ClientOf returns the client of a request that a trusted proxy has forwarded. That is the
// last hop which is not trusted, because a client can invent all hops before its own.
//
// Most proxies append to one of the two headers, and pass the other on as the client wrote it. So
// it is an error if they disagree. A client without an IP address is an error too.
func ClientOf(h http.Header, trusted func(netip.Addr) bool) (Hop, error) {
	client, standard := lastUntrusted(xForwarded(h), trusted), lastUntrusted(forwarded(h), trusted)
	switch {
	case h["X-Forwarded-For"] == nil:
		client = standard
	case h["Forwarded"] != nil && standard.Addr != client.Addr:
		return Hop{}, errTwoClients
	}
	if !client.Addr.IsValid() {
		return Hop{}, errNoClient
	}
	return client, nil
}

// usesTLS reports whether a request has come over TLS, or a proxy says so. That may be a lie, so it must
// never permit anything. Anybody can send these headers, so it does not parse all their hops.
func usesTLS(r *http.Request) bool {
	_, standard, _ := strings.Cut(strings.ToLower(r.Header.Get("Forwarded")), "proto=")
	first := func(list string) string { return list[:strings.IndexAny(list+",", ",;")] }
	return r.TLS != nil || isSecure(first(r.Header.Get("X-Forwarded-Proto"))) || isSecure(first(standard))
}

// lastUntrusted returns the first hop if all are trusted.
func lastUntrusted(hops []Hop, trusted func(netip.Addr) bool) (hop Hop) {
	for _, hop = range slices.Backward(hops) {
		if !trusted(hop.Addr) {
			break
		}
	}
	return hop
}

// xForwarded parses X-Forwarded-For. X-Forwarded-Proto has no entry for each hop, so its
// last one counts for all.
func xForwarded(h http.Header) (hops []Hop) {
	schemes := strings.Join(h["X-Forwarded-Proto"], ",")
	secure := isSecure(schemes[strings.LastIndex(schemes, ",")+1:])
	for node := range strings.SplitSeq(strings.Join(h["X-Forwarded-For"], ","), ",") {
		hops = append(hops, Hop{addrOf(node), secure})
	}
	return hops
}

// Commas separate the elements of Forwarded, and semicolons their pairs, except in quotes.
var (
	elements = regexp.MustCompile(`(?:"[^"]*"|[^",])+`)
	pairs    = regexp.MustCompile(`(?:"[^"]*"|[^";])+`)
)

// forwarded parses Forwarded (RFC 7239).
func forwarded(h http.Header) (hops []Hop) {
	list := strings.Join(h["Forwarded"], ",")
	if strings.Count(list, `"`)%2 != 0 || strings.Contains(list, `\`) {
		return nil // a client's open quote would hide the element of the proxy
	}
	for _, element := range elements.FindAllString(list, -1) {
		var hop Hop
		for _, pair := range pairs.FindAllString(element, -1) {
			switch name, value, _ := strings.Cut(bare(pair), "="); name {
			case "for":
				hop.Addr = addrOf(value)
			case "proto":
				hop.Secure = isSecure(value)
			}
		}
		hops = append(hops, hop)
	}
	return hops
}

// addrOf returns the address in IP or IP:PORT, or the zero value.
func addrOf(node string) netip.Addr {
	host, _ := splitHost(bare(node))
	addr, _ := netip.ParseAddr(host)
	return addr.Unmap().WithZone("")
}

func isSecure(scheme string) bool { return bare(scheme) == "https" || bare(scheme) == "wss" }

// bare returns text in lower case, without spaces and quotes around it.
func bare(text string) string { return strings.ToLower(strings.Trim(text, " \t\"")) }
