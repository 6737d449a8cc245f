package server

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"parley/internal/access"
	"parley/internal/control"
	"parley/internal/session"
	"parley/proto"
)

const (
	// few is how many connections a kick or a ban may end without a confirmation. A whole class
	// may share one address.
	few = 5
	// maxEnded is the number of ended sessions that the server remembers, at least.
	maxEnded = 1000
)

// Operate runs who, why, kick, ban, unban or bans of parley admin. Calls must not overlap. If ctx
// ends before the disk has taken a change, the reply has a warning.
func (s *Server) Operate(ctx context.Context, r control.Request) (reply control.Reply) {
	switch r.Command {
	case "who":
		s.loop.Do(func() { reply.Sessions = describeAll(s.present()) })
	case "why":
		s.loop.Do(func() { reply = s.why(r.Target) })
	case "kick":
		s.loop.Do(func() { reply = s.kick(r) })
	case "ban":
		reply = s.ban(ctx, r)
	case "unban":
		reply = s.unban(ctx, r.Target)
	case "bans":
		reply.Bans, _ = s.currentBans()
	default:
		reply = failure("the server does not know the command %q; restart it with this version of parley", r.Command)
	}
	return reply
}

func failure(format string, args ...any) control.Reply {
	return control.Reply{Error: fmt.Sprintf(format, args...)}
}

// present returns the sessions that have not begun to end, in order of connecting.
func (s *Server) present() []peer {
	all := slices.SortedFunc(maps.Keys(s.peers), func(a, b peer) int { return cmp.Compare(a.about().id, b.about().id) })
	return slices.DeleteFunc(all, func(p peer) bool { return p.State() >= session.Draining })
}

func describe(p peer) control.Session {
	v := p.about()
	return control.Session{ID: v.id, Name: p.Name(), Address: v.remote.Addr(), Service: v.svc.name, Lines: p.Lines(), Began: v.began}
}

func describeAll(peers []peer) []control.Session {
	all := make([]control.Session, len(peers))
	for i, p := range peers {
		all[i] = describe(p)
	}
	return all
}

// remember notes the end of a session, before its client can see it.
func (s *Server) remember(p peer) {
	if len(s.ended) == 2*maxEnded {
		s.ended = slices.Delete(s.ended, 0, maxEnded)
	}
	past := describe(p)
	past.Ended, past.Reason = s.loop.Now(), p.Reason().String()
	s.ended = append(s.ended, past)
}

func (s *Server) why(t access.Target) control.Reply {
	for _, past := range slices.Backward(s.ended) {
		if t.Matches(past.Name, past.Address) {
			return control.Reply{Sessions: []control.Session{past}}
		}
	}
	return failure("%s is not among the last %d connections that have ended; the log has older ones", t, maxEnded)
}

// expel ends the sessions of a request's target with a last line (P-75).
func (s *Server) expel(r control.Request, reason session.Reason, line string) control.Reply {
	hit := slices.DeleteFunc(s.present(), func(p peer) bool { return !r.Target.Matches(p.Name(), p.about().remote.Addr()) })
	if len(hit) > few && !r.Yes {
		return failure("%s has %d connections, which may be different people; add --yes to end them all", r.Target, len(hit))
	}
	for _, p := range hit {
		p.Expel(reason, line)
	}
	return control.Reply{Sessions: describeAll(hit)}
}

func (s *Server) kick(r control.Request) control.Reply {
	reply := s.expel(r, session.Kicked, proto.WithDetails(proto.CmdKicked, "", string(r.Reason)))
	if reply.Error == "" && len(reply.Sessions) == 0 {
		return failure("%s is not connected to this server; see parley admin who", r.Target)
	}
	return reply
}
