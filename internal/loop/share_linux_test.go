package loop_test

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"parley/internal/session"
	"parley/proto"
)

// Many clients have saved up lines behind a request. These get no larger share than lines from the
// network, and all take effect before the end.
//
// Rules: P-10, P-71
func TestSavedLinesTakeTurns(t *testing.T) {
	const crowd, each = 200, 2000
	input := "history\n" + strings.Repeat("sync\n", each) + strings.Repeat("x", 10_000) // an unfinished line earns no more turns
	h := open(t, "polled")
	h.loop.Do(func() { h.mute = true })
	c := h.dial(t)
	var all []*member
	var read inflow
	for range crowd {
		p := h.dial(t)
		h.loop.Do(func() { all, h.last.conn.Observer = append(all, h.last), &read })
		p.send(input)
	}
	for waits := true; waits; runtime.Gosched() {
		h.loop.Do(func() { waits = read.bytes < crowd*len(input) })
	}
	h.loop.Do(func() {
		h.asked = func() {
			if before := h.stats.Lines[proto.Sync].Load(); before > crowd*each/5 {
				t.Errorf("%d lines of others came first", before)
			}
		}
		for _, m := range all {
			m.EOF(h.loop.Now())
			m.Replied(h.loop.Now(), session.Reply{Lines: []byte("history 0\n")})
			m.conn.Hear()
		}
		c.send("users\n")
		arrived(t, c)
	})
	for range crowd {
		<-h.ended
	}
	if _, err := c.lines.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	if got := h.stats.Lines[proto.Sync].Load(); got != crowd*each {
		t.Errorf("%d of %d lines took effect", got, crowd*each)
	}
}

// inflow counts the bytes that the loop has read.
type inflow struct {
	counter
	bytes int
}

func (f *inflow) Received(_ time.Time, b []byte) { f.bytes += len(b) }

// In a cluster, each block costs a round trip. So a short turn must not split one.
func TestTurnEndsBehindABlock(t *testing.T) {
	h := open(t, "polled")
	h.dial(t)
	h.loop.Do(func() {
		m, now := h.last, h.loop.Now()
		h.mute = true
		m.Receive(now, []byte("history\nmsg a\nmsg b\nmsg c\nsync\nhelp\n"))
		m.Replied(now, session.Reply{Lines: []byte("history 0\n")})
		if m.TakeTurn(now, 1); string(m.Waiting()) != "help\n" {
			t.Errorf("after the turn, %q waits", m.Waiting())
		}
		m.conn.Hear()
	})
}
