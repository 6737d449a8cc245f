package session_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/session"
)

// congestible returns a room with readers that take nothing unless the test says so. Its sender has
// just put a little more than a quarter of the limit into their outboxes.
func congestible(t *testing.T, readers int) (r *room, sender *peer, all []*peer) {
	r = newRoom(t)
	r.opts.OutboxLimit = 40_000
	r.countCongestion(func() {})
	for range readers {
		all = append(all, r.join())
	}
	sender = r.join()
	sender.send("sync\n")
	sender.take(100)
	if got := sender.answerTo(10_000); !strings.HasPrefix(got, "msgok") {
		t.Fatalf("got %q", got)
	}
	r.pass(time.Second)
	return r, sender, all
}

// countCongestion turns P-71d on, and calls counting whenever the readers are counted.
func (r *room) countCongestion(counting func()) {
	r.opts.Congestion = &session.Congestion{Blocks: func() {}, Sessions: func(yield func(*session.Session) bool) {
		counting()
		slices.Values(r.sessions)(yield)
	}}
}

// answerTo sends a public text of this size.
func (p *peer) answerTo(size int) string {
	p.got = ""
	p.send("msg " + strings.Repeat("x", size) + "\n")
	p.take(100)
	return p.got
}

const blocked = "msgerr spam, blocked for 10 s\n"

// Rules: P-71
func TestWhatIsCongestion(t *testing.T) {
	for name, c := range map[string]struct {
		slow, others int
		each         func(other *peer)
		congested    bool
	}{
		"three are slow":       {3, 0, nil, false},
		"four are slow":        {4, 0, nil, true},
		"an eighth is slow":    {5, 35, func(p *peer) { p.take(100) }, false},
		"more are slow":        {5, 34, func(p *peer) { p.take(100) }, true},
		"the others use sync":  {4, 40, func(p *peer) { p.take(100); p.send("sync\n") }, true},
		"the others have left": {4, 40, func(p *peer) { p.take(100); p.EOF(p.r.now) }, true},
		"most slow ones left":  {1, 9, func(p *peer) { p.EOF(p.r.now) }, false},
	} {
		_, sender, all := congestible(t, c.slow+c.others)
		for _, p := range all[c.slow:] {
			c.each(p)
		}
		if got := sender.answerTo(1024); (got == blocked) != c.congested {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

// In a congestion, people can still talk: each may send up to 1 KiB in a second.
//
// Rules: P-71
func TestShareInCongestion(t *testing.T) {
	r, sender, _ := congestible(t, 4)
	for range 2 {
		r.pass(time.Second)
		for _, size := range []int{1000, 23} {
			if got := sender.answerTo(size); got != "msgok 4\n" {
				t.Fatalf("%d bytes: got %q", size, got)
			}
		}
	}
	if got := sender.answerTo(1); got != blocked {
		t.Errorf("the 1,024th byte: got %q", got)
	}
	r.pass(10 * time.Second)
	if got := sender.answerTo(1023); got != "msgok 4\n" {
		t.Errorf("after the block: got %q", got)
	}
}

// The texts of a steady sender's last second need never pass a multiple of 1 KiB.
//
// Rules: P-71
func TestSteadySenderInCongestion(t *testing.T) {
	r, sender, _ := congestible(t, 4)
	congested := r.opts.Congestion
	r.opts.Congestion = nil
	for range 10 {
		sender.answerTo(921)
		r.pass(105 * time.Millisecond)
	}
	r.opts.Congestion = congested
	sender.answerTo(921)
	r.pass(105 * time.Millisecond)
	if got := sender.answerTo(921); !strings.HasPrefix(got, "msgerr spam") {
		t.Errorf("got %q", got)
	}
}

// The network carries three bytes for an invalid one.
//
// Rules: P-71
func TestInvalidTextInCongestion(t *testing.T) {
	_, sender, _ := congestible(t, 4)
	sender.got = ""
	sender.send("msg " + strings.Repeat("\xff", 400) + "\n")
	if sender.take(100); sender.got != blocked {
		t.Errorf("got %q", sender.got)
	}
}

// Unfinished programs of students often read nothing. Others must not be blocked for that.
//
// Rules: P-71
func TestStalledReadersAreNoCongestion(t *testing.T) {
	for silence, congested := range map[time.Duration]bool{2 * time.Second: true, 3 * time.Second: false} {
		r, sender, readers := congestible(t, 4)
		for _, p := range readers {
			p.take(1)
		}
		r.pass(silence)
		if got := sender.answerTo(1024); (got == blocked) != congested {
			t.Errorf("after %v: got %q", silence, got)
		}
	}
}

func TestReadersThatKeepUpAreNotCounted(t *testing.T) {
	r, sender, readers := congestible(t, 1)
	counts := 0
	r.countCongestion(func() { counts++ })
	for range 5 {
		sender.answerTo(1024) // the reader lags only at the first one
		readers[0].take(1 << 20)
	}
	if counts != 1 {
		t.Errorf("counted %d times; once shows that the reader has caught up", counts)
	}
}

// Rules: P-71
func TestCongestionWithoutADelivery(t *testing.T) {
	_, sender, readers := congestible(t, 4)
	for _, mode := range []string{"sync", "async"} {
		for _, p := range readers {
			p.send(mode + "\n")
		}
		if got := sender.answerTo(1024); (got == blocked) != (mode == "async") {
			t.Errorf("after %s: got %q", mode, got)
		}
	}
}
