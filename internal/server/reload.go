package server

import (
	"cmp"
	"context"

	"parley/internal/blocking"
	"parley/internal/session"
	"parley/proto"
)

// Reloadable has the names of the options that [Server.Reload] applies.
var Reloadable = []string{
	"jokes", "spam-rate", "spam-block", "idle-timeout", "inbox-limit", "inbox-bytes", "access-token",
	"max-conns", "max-conns-per-ip", "connect-rate", "request-rate", "text-rate", "exempt", "allow", "deny",
}

// Reload applies the [Reloadable] options, and reads the certificate's files again. It disconnects
// clients whose address is no longer allowed, and reports whether the certificate is new. After an
// error, nothing has changed. It is an [*OptionError], or the cause of ctx if files take too long.
func (s *Server) Reload(ctx context.Context, opts Options) (renewed bool, _ error) {
	before := s.Certificate()
	if err := blocking.Call(ctx, func() error { return s.readFiles(opts) }); err != nil {
		return false, err
	}
	chat, page, downloads := opts.indexed(), opts.forPage(s.proxies.HTTP).indexed(), opts.forPage(nil).indexed()
	s.loop.Do(func() {
		s.gate.set(s.maxConns(opts.MaxConns), chat)
		for _, svc := range s.services {
			svc.reload(opts, page, downloads)
		}
		for p := range s.peers {
			if !s.gate.allows(p.about().remote.Addr()) {
				p.Expel(session.Banned, proto.CmdNotAllowed)
			}
			p.Touch() // its deadline may be earlier now
		}
	})
	return !before.Equal(s.Certificate()), nil
}

// readFiles is the part of Reload that may wait for a disk.
func (s *Server) readFiles(opts Options) error {
	if err := cmp.Or(opts.Validate(), tokensFit(opts.Tokens, s.sessions.MaxLine)); err != nil {
		return err
	}
	if c := s.certificate; c != nil && c.certFile != "" {
		if err := c.load(); err != nil {
			return &OptionError{"tls-cert", err.Error()}
		}
	}
	return nil
}

// reload changes the options that the sessions of a service share. The loop calls it.
func (svc *service) reload(opts Options, page, downloads rules) {
	if svc.private {
		return
	}
	o := &svc.opts
	o.Jokes = opts.Jokes
	o.SetTokens(opts.Tokens)
	o.SpamRate, o.SpamBlock, o.TextRate = opts.SpamRate, opts.SpamBlock, opts.TextRate
	o.InboxLimit, o.InboxBytes = opts.InboxLimit, opts.InboxBytes
	if svc.http == nil {
		o.IdleTimeout = opts.IdleTimeout
	} else {
		svc.idle.Store(int64(opts.IdleTimeout))
		svc.visits.set(svc.server.maxVisits, page)
		svc.downloads.set(0, downloads)
	}
}
