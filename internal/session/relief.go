package session

import (
	"cmp"
	"slices"
	"time"
)

// Relief reports what was lost to get below the limit.
type Relief struct {
	Dropped      int // messages, from inboxes
	Disconnected int // sessions
}

// Holder is a session that holds memory for its peer: a [Life] or a [Session].
type Holder interface {
	// holds returns the bytes of the inbox, and those of all waiting input and output.
	holds() (inbox, waiting int)
	// sending returns the bytes of the present write. Fast peers need them too.
	sending() int
	// trimInbox reduces the inbox to size bytes and returns how many messages it
	// dropped.
	trimInbox(size int) (dropped int)
	disconnect(now time.Time, r Reason)
}

// holding is the memory that one session holds.
type holding struct {
	Holder
	inbox, waiting int
}

// Relieve reduces the memory of sessions to an eighth below the limit, if it is above
// the limit. First the largest inboxes lose their oldest messages. Then the sessions
// with the largest outboxes are disconnected (P-74). Inboxes and outboxes have one half
// each of what writes leave of the limit, so a flood of one kind does not displace the other.
// sessions must hold all sessions.
func (m *Memory) Relieve(now time.Time, sessions []Holder) (r Relief) {
	for held := m.held; held > m.limit; {
		step := m.relieve(now, sessions)
		r.Dropped += step.Dropped
		r.Disconnected += step.Disconnected
		if m.held >= held {
			break // nothing is left to release
		}
		held = m.held
	}
	m.asked = false
	return r
}

func (m *Memory) relieve(now time.Time, sessions []Holder) (r Relief) {
	goal := m.limit - m.limit/8
	holdings := make([]holding, 0, len(sessions))
	var inboxes, outboxes, sending int
	for _, s := range sessions {
		h := holding{Holder: s}
		h.inbox, h.waiting = s.holds()
		inboxes += h.inbox
		outboxes += h.waiting
		sending += s.sending()
		holdings = append(holdings, h)
	}
	half := max(goal-sending, 0) / 2
	if excess := min(m.held-goal, inboxes-half); excess > 0 {
		level := levelWithout(excess, holdings)
		for _, h := range holdings {
			r.Dropped += h.trimInbox(level)
		}
	}
	slices.SortFunc(holdings, func(a, b holding) int { return cmp.Compare(b.waiting, a.waiting) })
	excess := min(m.held-goal, outboxes-half)
	for _, h := range holdings {
		if excess <= 0 {
			break
		}
		excess -= h.waiting
		h.disconnect(now, OverMemory)
		r.Disconnected++
	}
	return r
}

// levelWithout returns the size to which all larger inboxes must be reduced so
// that together they lose excess bytes.
func levelWithout(excess int, holdings []holding) int {
	slices.SortFunc(holdings, func(a, b holding) int { return cmp.Compare(b.inbox, a.inbox) })
	for i, h := range holdings {
		next := 0
		if i+1 < len(holdings) {
			next = holdings[i+1].inbox
		}
		step := (i + 1) * (h.inbox - next) // reduces the i+1 largest, now of equal size, to the next
		if step >= excess {
			return next + (step-excess)/(i+1)
		}
		excess -= step
	}
	return 0
}
