package server

import (
	"net/netip"
	"time"

	"parley/internal/access"
	"parley/internal/session"
	"parley/internal/warmup"
	"parley/proto"
)

// openGate prepares everything that decides who gets in.
func (s *Server) openGate(opts Options) error {
	s.gate, s.maxVisits = newGate(s.maxConns(opts.MaxConns), opts.Admission), visitFiles()
	if opts.Downloads != "" {
		s.maxVisits = max(s.maxVisits/2, 1) // a download has a socket and a file open
	}
	s.proxies, s.headers = opts.Proxies, make(chan struct{}, maxHeaders)
	s.bans.Store(new(access.BanIndex))
	if s.bansFile = opts.Bans; s.bansFile == "" {
		return nil
	}
	bans, err := access.OpenBans(s.bansFile)
	if err != nil {
		return &OptionError{"bans", err.Error()}
	}
	s.bans.Store(new(bans.Index()))
	return nil
}

// refusal is why a connection gets no session.
type refusal struct {
	limit  string // in the log
	reason session.Reason
	line   string // for a client of the chat
}

// refusal returns why p is not taken.
func (p *place) refusal() refusal {
	if p.limit == notAllowed {
		return refusal{p.limit, session.Banned, proto.CmdNotAllowed}
	}
	return refusal{p.limit, session.ServerFull, proto.CmdServerFull}
}

// objection returns why a connection gets no session, if there is a reason. The loop calls it.
// So no ban or reload can come between this check and the session, and a TLS client can read why.
func (s *Server) objection(svc *service, ip netip.Addr, secure bool, at place) (why refusal, objects bool) {
	switch ban := s.bans.Load().Line(s.loop.Now(), "", ip); {
	case ban != "":
		return refusal{"banned", session.Banned, ban}, true
	case !at.taken:
		return at.refusal(), true
	case !s.gate.allows(ip):
		return refusal{notAllowed, session.Banned, proto.CmdNotAllowed}, true
	case len(svc.opts.Tokens) > 0 && !svc.adds() && !secure && !ip.IsLoopback():
		return refusal{"token_needs_tls", session.NoToken, proto.CmdTokenNeedsTLS}, true
	}
	return why, false
}

// welcomes reports whether neither a ban nor the lists of g exclude ip. Any goroutine may call it.
func (s *Server) welcomes(g *gate, ip netip.Addr) bool {
	return g.allows(ip) && s.bans.Load().Line(time.Now(), "", ip) == ""
}

// adds reports whether svc is the warm-up service.
func (svc *service) adds() bool { return svc.name == "sum" }

// phrase puts a refusal into the words of the service (S-4).
func (svc *service) phrase(why refusal) refusal {
	if svc.adds() {
		why.line = warmup.Error
	}
	return why
}

// Affords implements [session.Guard].
func (v *visit) Affords(now time.Time) bool {
	return v.counted(v.svc.server.gate.affords(now, v.remote.Addr()), "--request-rate")
}

// AffordsText implements [session.Guard].
func (v *visit) AffordsText(now time.Time, size int) bool {
	return v.counted(v.svc.server.gate.affordsText(now, v.remote.Addr(), size, v.svc.opts.TextRate), "--text-rate")
}

// counted returns allowed. It counts and logs a refusal because of a flag.
func (v *visit) counted(allowed bool, flag string) bool {
	if allowed {
		return true
	}
	s := v.svc.server
	s.seldom.WarnOfLimit("command refused: its address exceeds a limit", flag, "remote", v.remote, "refused_so_far", s.overBudget.Add(1))
	return false
}

// Banned implements [session.Guard].
func (v *visit) Banned(now time.Time, name string) string {
	return v.svc.server.bans.Load().Line(now, name, v.remote.Addr())
}
