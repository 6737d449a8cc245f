package loop_test

import (
	"strings"
	"testing"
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
