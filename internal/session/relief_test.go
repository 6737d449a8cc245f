package session_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"parley/internal/session"
	"parley/proto"
)

// The whole chat waits for a relief. So the next one comes only when messages have filled the eighth
// that it has freed.
//
// Rules: P-74
func TestReliefLasts(t *testing.T) {
	const members, messages = 50, 2000
	r := newRoom(t)
	r.opts.SpamRate = 0
	r.limitMemory(1 << 20)
	talker := r.join()
	for range members {
		r.join().expect("sync\n", "modeok")
	}
	reliefs := 0
	for range messages {
		talker.expect("msg hi\n", fmt.Sprint("msgok ", members))
		if r.full {
			reliefs++
		}
		r.relieve()
	}
	if reliefs == 0 || reliefs > members*messages*80/(1<<20/8) {
		t.Errorf("%d reliefs", reliefs)
	}
	r.endAll()
}

// withInboxes returns a room with a limit on memory, a talker, and members in sync mode.
func withInboxes(t *testing.T, limit, members int) (r *room, talker *peer) {
	t.Helper()
	r = newRoom(t)
	r.opts.SpamRate, r.opts.InboxLimit = 0, 1000
	r.limitMemory(limit)
	talker = r.join()
	talker.expect("login a\n", "loginok")
	for range members {
		r.join().expect("sync\n", "modeok")
	}
	return r, talker
}

// Unused capacity, which a relief frees, must not come back at once.
//
// Rules: P-74
func TestReliefLastsWithAnyNumberOfInboxes(t *testing.T) {
	for members := 46; members <= 60; members += 2 {
		r, talker := withInboxes(t, 4<<20, members)
		reliefs := 0
		for range 2000 {
			if talker.expect("msg h\n", fmt.Sprint("msgok ", members)); r.full {
				reliefs++
			}
			r.relieve()
		}
		if reliefs > 8 {
			t.Errorf("%d members: %d reliefs", members, reliefs)
		}
		r.endAll()
	}
}

// Rules: P-74
func TestNewInboxLosesNothingBelowTheLimit(t *testing.T) {
	const members, messages = 100, 40
	r, talker := withInboxes(t, 4<<20, members)
	for range 1000 {
		talker.expect("msg hello\n", fmt.Sprint("msgok ", members))
		r.relieve()
	}
	bob := r.join()
	bob.expect("login bob\nsync\n", "loginok", "modeok")
	for range messages {
		talker.expect("privmsg bob "+strings.Repeat("x", 2000)+"\n", "msgok 1")
		r.relieve()
	}
	bob.send("inbox\n")
	if got, _, _ := strings.Cut(bob.heard(), "\n"); got != fmt.Sprint("inbox ", messages) {
		t.Errorf("got %q", got)
	}
	r.endAll()
}

// Rules: P-74
func TestLongMessageDisplacesOnlyItsSize(t *testing.T) {
	const members = 100
	r, talker := withInboxes(t, 4<<20, members-1)
	last := r.join()
	last.expect("sync\n", "modeok")
	for _, text := range append(slices.Repeat([]string{"h"}, 1000), strings.Repeat("x", 12_000)) {
		talker.expect("msg "+text+"\n", fmt.Sprint("msgok ", members))
		r.relieve()
	}
	last.send("inbox\n")
	if got := strings.Count(last.heard(), "\n"); got < 200 {
		t.Errorf("%d lines", got)
	}
	r.endAll()
}

// A write over TLS or WebSocket ends after the round, so a relief may come before it. The answer
// must not count with a buffer that another peer has made large.
//
// Rules: P-74
func TestShortAnswerDisplacesNoLongLine(t *testing.T) {
	const limit, line = 1 << 20, 12_000
	r := newRoom(t)
	m := r.limitMemory(limit)
	fast, busy := r.join(), r.join()
	busy.send(strings.Repeat("help\n", 15_000/len(proto.HelpAnswer)))
	busy.heard()
	fast.send("sync\n")
	for m.Held() <= limit {
		r.join().send(strings.Repeat("x", line))
	}
	if r.relieve(); fast.heard() != "modeok\n" {
		t.Errorf("it ended for %v", fast.Reason())
	}
}

// askForPages lets a crowd ask for pages, which it does not read yet. Each is as long as it may be.
func (r *room) askForPages(readers int) {
	r.later(session.Page)
	for range readers {
		p := r.join()
		p.expect("sync\n", "modeok")
		p.deaf = true
		p.send("history\n")
		p.Replied(r.now, session.Reply{Lines: make([]byte, p.asked[len(p.asked)-1].Budget)})
	}
}

// Answers stay within the half that a relief leaves to outboxes, also while writes take a part of the limit.
//
// Rules: P-74
func TestGrowingInboxesDisconnectNoReader(t *testing.T) {
	for _, browsers := range []int{0, 60} {
		r, talker := withInboxes(t, 8<<20, 20)
		r.askForPages(20)
		r.opts.Transport = 64 << 10
		var listeners []*peer
		for range browsers {
			listeners = append(listeners, r.join())
		}
		var relief session.Relief
		for relief == (session.Relief{}) {
			talker.expect("msg "+strings.Repeat("x", 16_000)+"\n", fmt.Sprint("msgok ", 40+browsers))
			for _, p := range listeners {
				p.take(1)
			}
			relief = r.relieve()
			for _, p := range listeners {
				p.heard()
			}
		}
		if relief.Disconnected > 0 {
			t.Errorf("with %d browsers: %+v", browsers, relief)
		}
	}
}

// Rules: P-74
func TestReadersLeaveInboxesTheirRoom(t *testing.T) {
	const limit = 8 << 20
	r, talker := withInboxes(t, limit, 20)
	for r.opts.Memory.Held() < limit*2/3 {
		talker.expect("msg "+strings.Repeat("x", 1000)+"\n", "msgok 20")
	}
	if r.askForPages(20); r.full {
		t.Errorf("%d of %d bytes are held", r.opts.Memory.Held(), limit)
	}
}

// Inboxes share their public lines, and so do the answers that are made of them.
//
// Rules: P-74
func TestReadersOfInboxesShareTheirLines(t *testing.T) {
	const limit, members = 8 << 20, 20
	r, talker := withInboxes(t, limit, 0)
	var readers []*peer
	for range members {
		p := r.join()
		p.expect("sync\n", "modeok")
		readers = append(readers, p)
	}
	for r.opts.Memory.Held() < limit*9/10 {
		talker.expect("msg "+strings.Repeat("x", 1000)+"\n", fmt.Sprint("msgok ", members))
	}
	for _, p := range readers {
		p.deaf = true
		p.send("inbox\n")
	}
	if held := r.opts.Memory.Held(); held > limit/4 || held < limit*9/10/members {
		t.Errorf("%d of %d bytes are held", held, limit)
	}
	r.endAll()
}
