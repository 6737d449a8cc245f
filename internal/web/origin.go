package web

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Origin is a host under whose name we are known, and whose pages may connect.
type Origin struct {
	scheme string // http or https; empty: both
	host   string // in lower case, an IPv6 address without its brackets
	port   string // empty: the usual one of the scheme
}

// ParseOrigin parses HOST or HOST:PORT, with or without http:// or https:// before
// it. It rejects values that no browser ever sends (P-91).
func ParseOrigin(text string) (Origin, error) {
	o := Origin{}
	rest := text
	if scheme, after, ok := strings.Cut(text, "://"); ok {
		if o.scheme, rest = strings.ToLower(scheme), after; o.scheme != "http" && o.scheme != "https" {
			return o, noOrigin(text, "browsers reach a chat by http or https only")
		}
	}
	if ip, err := netip.ParseAddr(rest); err == nil && ip.Zone() == "" {
		o.host = ip.String()
		return o, nil
	}
	o.host, o.port = splitHost(rest)
	ip, err := netip.ParseAddr(o.host)
	switch n, portErr := strconv.Atoi(o.port); {
	case rest == "null":
		return o, noOrigin(text, "a page whose origin is null is of no host")
	case rest == "":
		return o, noOrigin(text, "there is no host in it")
	case strings.ContainsAny(rest, "/?#@"):
		return o, noOrigin(text, "a host has no path: leave out what comes after it")
	case strings.Contains(rest, "*"):
		return o, noOrigin(text, "there are no patterns: give the flag once for each host")
	case o.port != "" && (portErr != nil || n < 1 || n > 65535 || o.port != strconv.Itoa(n)), strings.HasSuffix(rest, ":"):
		return o, noOrigin(text, "the port is a number from 1 to 65535")
	case err == nil && ip.Zone() == "": // a zone is any text, and the log would advise it as part of a command
		o.host = ip.String()
	case endsInNumber.MatchString(o.host):
		return o, noOrigin(text, "browsers write an address as four numbers from 0 to 255")
	case !isName(o.host):
		return o, noOrigin(text, "a host is a name of letters, digits, dots and hyphens (others as xn--...), or an address")
	}
	return o, nil
}

// endsInNumber matches the hosts that a browser takes for IPv4 addresses, such as 127.1.
var endsInNumber = regexp.MustCompile(`(^|\.)(\d+|0x[0-9a-f]*)$`)

func noOrigin(text, why string) error {
	return fmt.Errorf("%q can match nothing: %s; write HOST, HOST:PORT or https://HOST", text, why)
}

// isName reports whether host, in lower case, can be a host name.
func isName(host string) bool {
	return len(host) <= 253 && !strings.Contains("."+host+".", "..") &&
		strings.Trim(host, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == ""
}

// splitHost splits a host, in lower case, from its port. Both may be missing.
func splitHost(text string) (host, port string) {
	text = strings.ToLower(text)
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = text, ""
		if n := len(text); n > 2 && text[0] == '[' && text[n-1] == ']' {
			host = text[1 : n-1]
		}
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.String(), port // browsers write ::ffff:1.2.3.4 as ::ffff:102:304
	}
	return strings.TrimSuffix(host, "."), port
}

// is reports whether a page at u belongs to o.
func (o Origin) is(u *url.URL) bool {
	host, port := splitHost(u.Host)
	usual := map[string]string{"http": "80", "https": "443"}[u.Scheme]
	return o.host == host && (o.scheme == "" || o.scheme == u.Scheme) &&
		(o.port == port || o.port == usual && port == "" || o.port == "" && port == usual)
}

// secures reports whether o has HTTPS for the host of u, at its port if u names one. A proxy may remove
// the port from Host, so a page without one could otherwise match a request to any port.
func (o Origin) secures(u *url.URL) bool {
	return o.is(&url.URL{Scheme: "https", Host: u.Host}) || o.scheme == "https" && u.Port() == "" && o.HasName(u.Host)
}

// HasName reports whether o is the host of a request with this Host, on any port.
func (o Origin) HasName(requested string) bool {
	host, _ := splitHost(requested)
	return o.host == host
}

// ownHost rejects requests whose Host is not one of ours. Otherwise any site could
// point its own name at this machine (DNS rebinding). Its page could then use a chat
// that only the visitor's browser can reach.
func (h *handler) ownHost(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !h.isOwn(r) {
			allow := r.Host
			if usesTLS(r) {
				allow = "https://" + allow
			}
			h.refuse(w, "Host", r.Host, allow)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (h *handler) isOwn(r *http.Request) bool {
	if r.Host == "" && !r.ProtoAtLeast(1, 1) { // a health check of HAProxy; no browser, and no WebSocket
		return true
	}
	host, _ := splitHost(r.Host)
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	if slices.ContainsFunc(h.Origins, func(o Origin) bool { return o.HasName(r.Host) }) {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && (ip.IsLoopback() || h.isOurs(ip, r))
}

// isOurs reports whether ip is an address of this machine.
func (h *handler) isOurs(ip netip.Addr, r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if tcp, ok := local.(*net.TCPAddr); ok && tcp.AddrPort().Addr().Unmap() == ip {
		return true
	}
	return h.machine.has(ip)
}

// addresses are those of this machine. With many interfaces, listing them takes milliseconds.
type addresses struct {
	mu   sync.Mutex // guards all below
	all  []netip.Addr
	read time.Time
}

func (a *addresses) has(ip netip.Addr) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.read) > time.Second {
		addrs, _ := net.InterfaceAddrs() // without them there is only that of the connection
		a.all, a.read = nil, time.Now()
		for _, addr := range addrs {
			if ours, err := netip.ParsePrefix(addr.String()); err == nil {
				a.all = append(a.all, ours.Addr().Unmap())
			}
		}
	}
	return slices.Contains(a.all, ip)
}

// ownOrigin reports whether the page that sends a request may connect (P-91). Its
// origin must be the Host of the request or a configured one; other clients send none.
// ownOrigin answers a request that it rejects.
func (h *handler) ownOrigin(w http.ResponseWriter, r *http.Request) bool {
	given := strings.Join(r.Header.Values("Origin"), ", ") // of several none is ours
	if given == "" {
		return true
	}
	// A browser sends a scheme and a host, and nothing else that a URL may have.
	if u, err := url.Parse(given); err == nil && u.Host != "" && given == u.Scheme+"://"+u.Host {
		// Anybody on the way can forge the page at http:// of a secure host.
		secure := usesTLS(r) || slices.ContainsFunc(h.Origins, func(o Origin) bool { return o.secures(u) })
		if h.isConfigured(u) || strings.EqualFold(u.Host, r.Host) && (u.Scheme == "https" || !secure) {
			return true
		}
	}
	h.refuse(w, "Origin", given, strings.TrimPrefix(given, "http://"))
	return false
}

func (h *handler) isConfigured(u *url.URL) bool {
	return slices.ContainsFunc(h.Origins, func(o Origin) bool { return o.is(u) })
}

// refuse answers a request whose Host or Origin is not ours, and advises allow for --web-origin
// if that is valid.
func (h *handler) refuse(w http.ResponseWriter, header, value, allow string) {
	text := "This server refuses the " + header + " of this request: no setting can allow it.\n"
	if _, err := ParseOrigin(allow); err != nil {
		allow = ""
	} else {
		text = fmt.Sprintf("This server does not know %s as its own, so it refuses pages from there.\n"+
			"If it is yours, start the server with\n\n    parley serve --web-origin %s\n", allow, allow)
	}
	if h.Refused != nil {
		h.Refused(header, value, allow)
	}
	http.Error(w, text, http.StatusForbidden)
}
