package server

// An operator's commands about bans. They copy and index the list outside the loop, because the
// whole chat would wait for a long one. That is safe because calls of Operate do not overlap.

import (
	"context"
	"fmt"
	"time"

	"parley/internal/access"
	"parley/internal/blocking"
	"parley/internal/control"
	"parley/internal/session"
)

// currentBans returns the bans that have not expired, and the loop's time.
func (s *Server) currentBans() (_ access.Bans, now time.Time) {
	s.loop.Do(func() { now = s.loop.Now() })
	return s.bans.Load().At(now), now
}

func (s *Server) ban(ctx context.Context, r control.Request) (reply control.Reply) {
	if r.Target == (access.Target{}) || r.For < 0 {
		return failure("a ban needs a target, and a duration that is not negative")
	}
	bans, now := s.currentBans()
	ban := access.Ban{Target: r.Target, Reason: r.Reason}
	if r.For > 0 {
		ban.Until = now.Add(r.For).Truncate(time.Second).UTC()
	}
	bans = append(bans.Without(r.Target), ban)
	index := bans.Index()
	s.loop.Do(func() {
		if reply = s.expel(r, session.Banned, ban.Line()); reply.Error == "" {
			s.bans.Store(&index)
			s.hurry(ban)
		}
	})
	if reply.Error != "" {
		return reply
	}
	reply.Bans, reply.Warning = access.Bans{ban}, s.saveBans(ctx, bans)
	if s.bansFile == "" {
		reply.Warning = "this ban ends with a restart; to store bans, start the server with --bans FILE"
	}
	return reply
}

// hurry bounds the sessions of a banned address that were ending already. A slow reader could drag
// that out for an hour (P-75).
func (s *Server) hurry(ban access.Ban) {
	for p := range s.peers {
		if p.State() == session.Draining && ban.Target.Matches("", p.about().remote.Addr()) {
			p.Expel(session.Banned, "")
		}
	}
}

func (s *Server) unban(ctx context.Context, t access.Target) control.Reply {
	bans, _ := s.currentBans()
	rest := bans.Without(t)
	if len(rest) == len(bans) {
		return failure("there is no ban of %s; see parley admin bans", t)
	}
	s.bans.Store(new(rest.Index()))
	return control.Reply{Bans: rest, Warning: s.saveBans(ctx, rest)}
}

// saveBans stores the bans if they have a file, and returns a warning if that fails. It waits for
// the disk until ctx ends. A write that was abandoned may still finish, so the next one waits for it.
func (s *Server) saveBans(ctx context.Context, bans access.Bans) (warning string) {
	if s.bansFile == "" {
		return ""
	}
	earlier, done := s.bansSaved, make(chan struct{})
	s.bansSaved = done
	err := blocking.Call(ctx, func() error {
		defer close(done)
		if earlier != nil {
			<-earlier
		}
		return bans.Save(s.bansFile)
	})
	if err == nil {
		return ""
	}
	if ctx.Err() != nil {
		err = fmt.Errorf("the disk of %s does not answer", s.bansFile)
	}
	return fmt.Sprintf("this change ends with a restart, because the server cannot store it: %v", err)
}
