package warmup

import (
	"time"

	"parley/internal/session"
)

// Session is one client of the service, as a value: see [session.Life].
type Session struct{ session.Life }

// NewSession returns the session of a client that has just connected.
func NewSession(now time.Time, limits *session.Limits) *Session {
	s := new(Session)
	s.Init(now, limits, s)
	return s
}

// Handle answers a line, or an error that occurred instead of one (S-1 to S-3).
func (s *Session) Handle(now time.Time, line []byte, err error) bool {
	switch {
	case err != nil:
		s.Reply(Error)
	case string(line) == GameOver:
		s.Drain(now, session.GameOver)
	default:
		answers := s.Answers()
		*answers = AppendAnswer(*answers, line)
	}
	return true
}

// Broken ends the session, because a request has no effect except its answer.
func (s *Session) Broken(now time.Time) { s.Lost(now) }

// Pause does nothing, because no answer waits for other sessions.
func (*Session) Pause(time.Time) {}

// Depart does nothing, because clients do not know of each other.
func (*Session) Depart() bool { return true }
