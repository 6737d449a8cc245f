package session

import "iter"

// One slow reader is disconnected (P-71b). If most readers are slow, the cause is the server's own
// network, and one sender could have all of them disconnected. So that sender is blocked instead
// (P-71d, decision 56).
const (
	// share is how many bytes of public texts a connection may send in a second of congestion.
	share = 1 << 10
	// fewSlow readers are no congestion, even in a small chat.
	fewSlow = 3
)

// Congested reports whether most members that get messages at once have a quarter of their outbox
// limit unread. sessions must yield all sessions of the chat.
func Congested(sessions iter.Seq[*Session]) bool {
	readers, slow := 0, 0
	for s := range sessions {
		if s.locked || s.inSync || s.leaving || s.broken {
			continue
		}
		if readers++; s.out.unread() > s.limits.OutboxLimit/4 {
			slow++
		}
	}
	return slow > fewSlow && slow > readers/2
}
