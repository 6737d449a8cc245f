package loop_test

import (
	"io"
	"runtime"
	"testing"

	"parley/internal/session"
)

// A client that leaves waits for the earlier lines of others, but only for one round of them.
//
// Rules: P-11
func TestEndPassesALongQueue(t *testing.T) {
	const others = 50
	for name, c := range map[string]struct {
		linger     int
		lastWords  string
		deliveries int // that each line causes
		before     int // the lines of others that come before the end
	}{
		"a short queue": {-1, "", 0, others},
		"a close":       {-1, "", 1 << 18, 1},
		"a reset":       {0, "", 1 << 18, 1},
		"a last line":   {-1, "help\n", 1 << 18, 1},
	} {
		t.Run(name, func(t *testing.T) {
			h := open(t, "polled")
			crowd, leaver, before := make([]*client, others), h.dial(t), 0
			var gone *member
			h.loop.Do(func() { gone = h.last })
			for i := range crowd {
				crowd[i] = h.dial(t)
			}
			h.loop.Do(func() { // the next poll finds all of this
				h.asked = func() {
					if gone.Reads() {
						before++
						for range c.deliveries {
							h.last.conn.Touch()
						}
					}
				}
				_, _ = io.WriteString(leaver, c.lastWords)
				for _, other := range crowd {
					_, _ = io.WriteString(other, "users\n")
				}
				_ = leaver.SetLinger(c.linger)
				leaver.Close()
			})
			for _, other := range crowd {
				if _, err := other.lines.ReadString('\n'); err != nil {
					t.Fatal(err)
				}
			}
			if h.loop.Do(func() {}); before != c.before {
				t.Errorf("its end came after %d lines of others, want %d", before, c.before)
			}
		})
	}
}

// A client that closes without reading its answers sends a reset. The loop finds that while it reads
// ahead, when earlier lines still wait.
//
// Rules: P-10, P-90
func TestResetDiscardsNoWaitingLines(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		other, leaver := h.dial(t), h.dial(t)
		h.loop.Do(func() { h.mute = true })
		leaver.expect("msg first\nhistory\nmsg last\nmsg unfinished", "msgok 1")
		_ = leaver.SetLinger(0)
		leaver.Close()
		for reads := true; reads; runtime.Gosched() {
			h.loop.Do(func() { reads = h.last.Reads() })
		}
		h.loop.Do(func() {
			h.last.Replied(h.loop.Now(), session.Reply{})
			h.last.conn.Hear()
		})
		<-h.ended
		other.expect("users\n", "msg Anonymous2 first", "msg Anonymous2 last", "users Anonymous1")
	})
}
