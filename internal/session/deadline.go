package session

import (
	"time"

	"parley/proto"
)

// Deadline returns the time for the next call of [Life.Timeout]; zero is never.
func (l *Life) Deadline() time.Time {
	at, _ := l.due()
	return at
}

// due returns when the session ends if nothing else happens, and the reason.
func (l *Life) due() (at time.Time, r Reason) {
	switch {
	case l.state == Lingering:
		return l.since.Add(linger), Left
	case l.state == Gone:
		return at, r
	case l.broken:
		return l.since.Add(l.grace()), Lost
	case l.locked && !l.expelled:
		at, r = l.since.Add(tokenTime), NoToken
	case l.state == Open && l.limits.IdleTimeout > 0:
		at, r = l.since.Add(l.limits.IdleTimeout), Idle
	}
	if !l.wrote.IsZero() && l.limits.WriteTimeout > 0 && (l.expelled || !l.limits.Patient) {
		if w := l.wrote.Add(l.limits.WriteTimeout); at.IsZero() || w.Before(at) {
			at, r = w, SlowReader
		}
	}
	return at, r
}

// grace returns how long a session lives on after sending has failed.
func (l *Life) grace() time.Duration {
	endInReach := l.eof || l.ends && l.Reads() // else the peer may still be sending
	if endInReach && !l.leaving && !l.hurried {
		return lastLines
	}
	return lastWords
}

// Timeout ends the session if a timeout has passed.
func (l *Life) Timeout(now time.Time) {
	switch at, r := l.due(); {
	case at.IsZero() || now.Before(at):
	case r == SlowReader:
		l.Disconnect(now)
	case r == NoToken:
		l.Expel(now, r, proto.CmdTokenRequired)
	case r == Idle:
		l.Drain(now, Idle)
	default:
		l.Kill(r)
	}
}
