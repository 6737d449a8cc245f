package loop_test

import (
	"strings"
	"testing"

	"parley/internal/session"
)

// Long answers keep their order, and the loop does its other work between them.
func TestLongAnswersTakeTurns(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		c, long := h.dial(t), strings.Repeat("x", 100_000)
		h.loop.Do(func() {
			m := h.last
			say := func(line string) {
				m.Reply(line + "\n")
				m.Proceed(h.loop.Now())
			}
			m.conn.InTurn(func() { say("1" + long) })
			m.conn.InTurn(func() { say("2" + long) })
			m.conn.InTurn(func() { say("3" + long) })
			h.loop.Post(func() { say("between") })
		})
		c.expect("", "1"+long, "between", "2"+long, "3"+long)
	})
}

// Closed connections count nowhere, so they must not pile up in the queue of turns (P-74).
func TestClosedConnectionsLeaveTheQueue(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		others := make([]*member, 200)
		for i := range others {
			h.dial(t)
			h.loop.Do(func() { others[i] = h.last })
		}
		c, long, held := h.dial(t), strings.Repeat("x", 100_000), 0
		h.loop.Do(func() {
			m := h.last
			say := func() { // ends the turns of its round
				m.Reply(long + "\n")
				m.Proceed(h.loop.Now())
			}
			m.conn.InTurn(say)
			for _, other := range others {
				other.conn.InTurn(func() { held++ })
				other.Kill(session.Lost)
				other.conn.Urge() // closes it in this round
			}
			m.conn.InTurn(say)
		})
		c.expect("", long, long)
		if h.loop.Do(func() {}); held > 0 {
			t.Errorf("the queue has held %d closed connections", held)
		}
	})
}
