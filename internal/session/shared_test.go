package session_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"parley/internal/session"
	"parley/proto"
)

// Memory that outboxes share counts once, not for each: public messages not at all, a
// long answer once. A private message counts.
//
// Rules: P-74
func TestMemoryCountsWhatIsSharedOnce(t *testing.T) {
	const members = 1000
	r := newRoom(t)
	r.opts.SpamRate = 0
	memory := r.limitMemory(1 << 30)
	var all []*peer
	for range members {
		p := r.join()
		p.send("login " + strings.Repeat("x", 28) + fmt.Sprint(len(all)) + "\n")
		p.heard()
		all = append(all, p)
	}
	before := memory.Held()
	all[0].send("msg " + strings.Repeat("x", 16_000) + "\n")
	if grown := memory.Held() - before; grown > members*1000 {
		t.Errorf("a public message of 16 KB to %d: %d bytes", members, grown)
	}
	before = memory.Held()
	all[0].send("privmsg " + all[1].Name() + " " + strings.Repeat("x", 16_000) + "\n")
	if grown := memory.Held() - before; grown < 16_000 {
		t.Errorf("a private message of 16 KB: %d bytes", grown)
	}
	before = memory.Held()
	for _, p := range all {
		p.send("users\n")
	}
	if grown, list := memory.Held()-before, members*30; grown < list || grown > list+members*1000 {
		t.Errorf("a list of %d bytes for all: %d bytes", list, grown)
	}
	for _, p := range all {
		p.heard()
	}
	if held := memory.Held(); held > members*1000 {
		t.Errorf("everything is taken, and %d bytes are held", held)
	}
	all[0].send("help\nusers\n")
	if got := all[0].heard(); !strings.HasPrefix(got, proto.HelpAnswer+"users ") {
		t.Errorf("the list overtakes the answer before it: %.40q", got)
	}
	r.endAll()
}

// Long answers also count if each peer holds a different one. Here members join while
// everybody asks for users and nobody reads.
//
// Rules: P-74
func TestMemoryLimitOfLists(t *testing.T) {
	const members, greedy = 1000, 200
	r := newRoom(t)
	r.limitMemory(4 << 20)
	for i := range members {
		r.join().expect(fmt.Sprintf("login %032d\n", i), "loginok")
	}
	cut := 0
	for range greedy { // 34 KB for each peer
		r.join().send("users\n")
		cut += r.relieve().Disconnected
	}
	if cut == 0 || cut == greedy {
		t.Errorf("%d were disconnected", cut)
	}
	r.endAll()
}

// Public messages count for an outbox that gets no newer ones, because other outboxes
// drop them earlier.
//
// Rules: P-74
func TestMemoryOfThoseWhoHearNoMore(t *testing.T) {
	for name, end := range map[string]func(p *peer){
		"half-close": func(p *peer) { p.EOF(p.r.now) },
		"idle":       func(p *peer) { p.r.pass(time.Hour); p.Timeout(p.r.now) },
		"sync":       func(p *peer) { p.send("sync\n") },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t)
			memory := r.limitMemory(1 << 30)
			p, talker := r.join(), r.join()
			for range 4 {
				talker.expect("msg "+strings.Repeat("x", 15_000)+"\n", "msgok 1")
			}
			before := memory.Held()
			end(p)
			if grown := memory.Held() - before; grown < 60_000 {
				t.Errorf("60 KB wait: %d bytes", grown)
			}
			p.heard()
			r.endAll()
		})
	}
}

// Public messages behind the places of many members are in memory once. If they counted for each,
// a locked history would disconnect readers long before the limit.
//
// Rules: P-74
func TestMessagesBehindPlacesCountOnce(t *testing.T) {
	const members, size = 50, 300_000
	r := newRoom(t)
	r.opts.SpamRate = 0
	memory := r.limitMemory(1 << 30)
	talker := r.join()
	var waiting []*peer
	for range members {
		p := r.join()
		r.later(session.Page)
		p.send("history\n")
		waiting = append(waiting, p)
	}
	for _, length := range []int{100, 15_000} { // long ones have their own arrays
		for range size / 2 / length {
			talker.send("msg " + strings.Repeat("x", length) + "\n")
			talker.heard()
		}
	}
	if held := memory.Held(); held < size || held > 2*size {
		t.Errorf("%d bytes wait for %d members, and %d are held", size, members, held)
	}
	for i, p := range waiting {
		if i%2 == 0 {
			p.Broken(r.now)
			continue
		}
		p.Replied(r.now, session.Reply{Lines: []byte("history 0\n")})
		p.heard()
	}
	if held := memory.Held(); held > members*1000 {
		t.Errorf("nothing waits, and %d bytes are held", held)
	}
}

// If each member that leaves counted those messages again, a crowd that gives up would pass the
// limit many times over.
//
// Rules: P-74
func TestMessagesBehindPlacesCountOnceAfterTheEnd(t *testing.T) {
	const members, size = 50, 300_000
	r := newRoom(t)
	r.opts.SpamRate = 0
	memory := r.limitMemory(1 << 30)
	talker := r.join()
	var waiting []*peer
	for range members {
		p := r.join()
		r.later(session.Page)
		p.send("history\n")
		waiting = append(waiting, p)
	}
	for range size / 15_000 {
		talker.send("msg " + strings.Repeat("x", 15_000) + "\n")
		talker.heard()
	}
	for _, p := range waiting {
		p.Expel(r.now, session.Kicked, "")
	}
	if held := memory.Held(); held > 2*size {
		t.Errorf("%d bytes wait for %d members who leave, and %d are held", size, members, held)
	}
}
