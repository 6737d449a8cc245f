package server

import (
	"crypto/tls"
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"parley/internal/loop"
	"parley/proto"
)

// Rules: P-72, P-75
func TestAdmission(t *testing.T) {
	rules := Admission{MaxConnsPerIP: 1}
	rules.Allow.Set("192.0.2.0/24, 2001:db8::/32")
	rules.Deny.Set("192.0.2.66")
	rules.Exempt.Set("192.0.2.64/26, 2001:db8::9")
	g := newGate(0, rules)
	var places []place
	for _, tt := range [][2]string{
		{"198.51.100.1", notAllowed},
		{"::ffff:192.0.2.66", notAllowed},
		{"192.0.2.1", ""},
		{"::ffff:192.0.2.1", "per_address"},
		{"192.0.2.65", ""},
		{"192.0.2.65", ""},
		{"2001:db8::9", ""},
		{"2001:db8::1", ""},
		{"2001:db8::2", "per_address"},
		{"2001:db8:0:1::1", ""},
	} {
		p := g.enter(netip.MustParseAddr(tt[0]), false)
		if places = append(places, p); p.limit != tt[1] {
			t.Errorf("%s meets the limit %q, want %q", tt[0], p.limit, tt[1])
		}
	}
	for _, p := range places {
		p.leave()
	}
	if len(g.byIP) > 0 {
		t.Errorf("left over: %v", g.byIP)
	}
}

// Rules: P-74
func TestMemoryLimitsConnections(t *testing.T) {
	for guest, want := range map[bool]int{false: 2048, true: 256} {
		s := &Server{gate: newGate(10_000, Admission{})}
		s.shareMemory(32<<20, 0)
		at := s.gate.enter(netip.Addr{}, guest)
		for at.taken {
			at = s.gate.enter(netip.Addr{}, guest)
		}
		if s.gate.open != want || at.limit != "memory" {
			t.Errorf("guest %v: %d connections meet the limit %q, want %d", guest, s.gate.open, at.limit, want)
		}
	}
}

// Rules: X-13
func TestTokenNeedsTLS(t *testing.T) {
	s := &Server{loop: new(loop.Loop)}
	if err := s.openGate(Options{}); err != nil {
		t.Fatal(err)
	}
	s.sessions.Tokens = []string{"open-sesame-0123"}
	plain, secure := s.chat("chat", "", ""), s.chat("tls", "", "")
	secure.secure = new(tls.Config)
	far := netip.MustParseAddr("192.0.2.1")
	for svc, want := range map[*service]string{plain: proto.CmdTokenNeedsTLS, secure: "", s.sum(""): ""} {
		if why, _ := s.objection(svc, far, svc.secure != nil, s.gate.enter(far, false)); why.line != want {
			t.Errorf("%s: got %q, want %q", svc.name, why.line, want)
		}
	}
}

// Unread output stays for long. Other connections still end in order meanwhile.
//
// Rules: P-15, P-72
func TestTailsLeaveRoomForClosing(t *testing.T) {
	g := newGate(1, Admission{})
	for range maxClosing {
		g.overstay(netip.Addr{})
	}
	if next := g.enter(netip.Addr{}, false); !next.part() {
		t.Error("the next connection cannot close in order")
	}
}

// A connection that has returned its place cannot take another one far beyond the limit of its address.
//
// Rules: P-72
func TestTailsKeepTheLimitOfAnAddress(t *testing.T) {
	g, ip := newGate(10, Admission{MaxConnsPerIP: 5}), netip.MustParseAddr("192.0.2.1")
	for range 2 * maxClosing {
		g.overstay(ip)
	}
	if g.open != 10 {
		t.Errorf("the address has %d places", g.open)
	}
}

// The same holds for its share of the page. A refused WebSocket returns its place, and may leave a tail.
//
// Rules: P-72
func TestTailsKeepTheShareOfAnAddress(t *testing.T) {
	g, ip := newGate(10, Admission{}), netip.MustParseAddr("192.0.2.1")
	g.share = 7
	for range 2 * maxClosing {
		g.overstay(ip)
	}
	if !g.enter(netip.MustParseAddr("192.0.2.2"), true).taken {
		t.Errorf("one address has %d places", g.open)
	}
}

// An operator who asks for more connections than the memory allows learns both bounds.
//
// Rules: P-74
func TestMemoryLimitWarnsOfFewerConnections(t *testing.T) {
	for maxConns, want := range map[int]bool{2048: false, 2049: true} {
		var log strings.Builder
		s := &Server{gate: newGate(maxConns, Admission{}), log: slog.New(slog.NewTextHandler(&log, nil))}
		s.shareMemory(32<<20, maxConns)
		if strings.Contains(log.String(), "allowed=2048 over_tls_or_websocket=256") != want {
			t.Errorf("%d connections: %q", maxConns, log.String())
		}
	}
}
