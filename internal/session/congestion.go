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

// Congested reports whether more than an eighth of the members in async mode have a quarter of their
// outbox limit unread. sessions must yield all sessions of the chat.
func Congested(now time.Time, sessions iter.Seq[*Session]) bool {
	readers, slow := 0, 0
	for s := range sessions {
		if s.locked || s.inSync || s.leaving || s.broken || !s.wrote.IsZero() && now.Sub(s.wrote) >= stalled {
			continue
		}
		if readers++; s.out.unread() > s.limits.OutboxLimit/4 {
			slow++
		}
	}
	return slow > fewSlow && slow > readers/slowPart
}

// sentSize returns an upper bound for the size of a text on its way to others (P-9).
func sentSize(text []byte) int {
	if utf8.Valid(text) {
		return len(text)
	}
	return len(text) * utf8.RuneLen(utf8.RuneError)
}
