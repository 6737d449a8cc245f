package session

import (
	"iter"
	"time"
	"unicode/utf8"
)

// One slow reader is disconnected (P-71b). If many readers are slow, the likely cause is the server's
// own network, and one sender could have all of them disconnected. So that sender is blocked instead
// (P-71d, decision 56).
const (
	// share is how many bytes of public texts a connection may send in a second of congestion.
	share = 1 << 10
	// fewSlow readers are no congestion, even in a small chat.
	fewSlow = 3
	// slowPart of the readers may be slow. TCP shares a link unevenly: when half are behind, the
	// slowest are already disconnected.
	slowPart = 8
	// A reader that has taken nothing for stalled does not read at all, and says nothing about the network.
	stalled = 3 * time.Second
)

// Congestion finds out whether a chat is congested. All its sessions share one, and nil never finds any.
type Congestion struct {
	Sessions iter.Seq[*Session] // all sessions of the chat
	Blocks   func()             // is called before a sender is blocked

	// suspected is false only if no session lags. Counting them anyway took 6% of a fan-out to 5,000.
	suspected bool
}

// lags reports whether a quarter of the outbox limit is unread.
func (s *Session) lags() bool { return s.out.unread() > s.limits.OutboxLimit/4 }

// suspect follows each delivery after which a session lags.
func (c *Congestion) suspect() {
	if c != nil {
		c.suspected = true
	}
}

// blocks reports whether more than an eighth of the members in async mode lag.
func (c *Congestion) blocks(now time.Time) bool {
	if c == nil || !c.suspected {
		return false
	}
	readers, slow := c.count(now)
	if slow <= fewSlow || slow <= readers/slowPart {
		return false
	}
	c.Blocks()
	return true
}

func (c *Congestion) count(now time.Time) (readers, slow int) {
	c.suspected = false
	for s := range c.Sessions {
		c.suspected = c.suspected || s.lags() // it can become a reader again without a delivery
		if s.locked || s.inSync || s.leaving || s.broken || !s.wrote.IsZero() && now.Sub(s.wrote) >= stalled {
			continue
		}
		if readers++; s.lags() {
			slow++
		}
	}
	return readers, slow
}

// sentSize returns an upper bound for the size of a text on its way to others (P-9).
func sentSize(text []byte) int {
	if utf8.Valid(text) {
		return len(text)
	}
	return len(text) * utf8.RuneLen(utf8.RuneError)
}
