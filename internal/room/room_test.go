package room_test

import (
	"testing"
	"time"

	"parley/internal/room"
	"parley/internal/session"
)

// urged counts the calls of Urge.
type urged struct {
	conn

	calls int
}

func (u *urged) Urge() { u.calls++ }

// Only a private message is written ahead of a fan-out. If public ones were, one round would write
// to everybody.
//
// Rules: P-71
func TestOnlyPrivateMessagesUrge(t *testing.T) {
	now := time.Unix(0, 0)
	r := room.NewAlone(room.Outside{Now: func() time.Time { return now }}, new(past))
	opts := &session.Options{MaxLine: 100, OutboxLimit: 1000}
	var sender, recipient room.Member
	var to urged
	sender.Join(r, conn{}, opts, new(session.Stats))
	recipient.Join(r, &to, opts, new(session.Stats))
	for want, line := range []string{"msg a\n", "login amy\nprivmsg Anonymous2 b\n"} {
		if sender.Receive(now, []byte(line)); to.calls != want {
			t.Errorf("%q: %d calls of Urge", line, to.calls)
		}
	}
}
