package loop

import (
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// Messages from elsewhere wait only for those that fill the same outboxes. The test plays the rounds.
func TestEachRecipientHasItsTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, err := New(time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		defer l.end()
		var got []string
		for _, to := range []string{"amy", "amy", "bob"} {
			go l.DoInTurn(to, func() int { got = append(got, to); return sweepSize })
			synctest.Wait()
		}
		for _, want := range [][]string{{"amy", "bob"}, {"amy", "bob", "amy"}} {
			if l.takeMail(); !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			synctest.Wait()
			l.write(sweepStep)
		}
	})
}

// speaker is a peer with one short message for everybody.
type speaker struct {
	Peer
	line    []byte
	publish func()
}

func (*speaker) Reads() bool       { return true }
func (*speaker) Queued() int       { return 0 }
func (*speaker) Spoken() int       { return 0 }
func (s *speaker) Waiting() []byte { return s.line }

func (s *speaker) TakeTurn(time.Time, int) {
	s.line = nil
	s.publish()
}

// Few bytes can cause millions of deliveries, and each step of a stop waits for the end of a round.
//
// Rules: P-73
func TestDeliveriesEndARound(t *testing.T) {
	var l Loop
	var got, want []int
	members := make([]Conn, 1000)
	for i := range members {
		members[i] = Conn{loop: &l, peer: &speaker{line: []byte("msg x\n"), publish: func() {
			got = append(got, i)
			for to := range members {
				members[to].Touch()
			}
		}}}
		members[i].Hear()
		want = append(want, i)
	}
	for range members {
		before := len(got)
		l.readAll()
		if n := (len(got) - before) * len(members); n > 300_000 {
			t.Fatalf("%d deliveries in one round", n)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("they spoke in the order %v", got)
	}
}

// idler is a peer without lines.
type idler struct {
	speaker
	ended bool
}

func (p *idler) EOF(time.Time) { p.ended = true }

// Only the end of a guest that has brought nothing else takes no turn.
//
// Rules: P-11
func TestEndOfAGuest(t *testing.T) {
	for _, brought := range []string{"", "msg x\n"} {
		p := new(idler)
		c := Conn{loop: new(Loop), peer: p, link: &guest{brought: []byte(brought), rerr: io.EOF}, finished: true}
		c.ready(true, false, false)
		if c.loop.readEnds(true); p.ended != (brought == "") {
			t.Errorf("after %q, ended is %v", brought, p.ended)
		}
	}
}

// reader is a peer that takes its output.
type reader struct {
	speaker
	queued int
}

func (*reader) Dropped() bool        { return false }
func (*reader) Wrote(time.Time, int) {}
func (p *reader) Queued() int        { return p.queued }

// A sweep of thousands takes long. With one write in each, a long answer would need seconds.
//
// Rules: P-74
func TestLongOutputOfAGuestPassesTheSweep(t *testing.T) {
	for queued, want := range map[int]int{100: 0, 1 << 20: 1} {
		g := &guest{loop: new(Loop)}
		g.conn = Conn{loop: g.loop, peer: &reader{queued: queued}, link: g}
		if g.wrote(nil, nil); len(g.loop.spoke) != want {
			t.Errorf("with %d bytes left, %d connections pass", queued, len(g.loop.spoke))
		}
	}
}

// A closed connection does not wait for its turn to be read, and no listener waits for that turn.
//
// Rules: P-74
func TestClosedConnectionsLoseTheirRead(t *testing.T) {
	var l Loop
	conns := make([]Conn, maxClosed+1)
	for i := range conns {
		conns[i] = Conn{loop: &l, peer: &speaker{line: []byte("msg x\n"), publish: func() {}}}
		conns[i].Hear()
		conns[i].closed = i > 0
	}
	l.closes = maxClosed
	if l.forgetClosed(); len(l.ready) != 1 {
		t.Errorf("%d connections wait, but only one is open", len(l.ready))
	}
	if l.readAll(); l.turns != len(conns) {
		t.Errorf("%d of %d turns have passed", l.turns, len(conns))
	}
}

// The array of the queue does not keep those who have had their turn.
//
// Rules: P-74
func TestQueueForgetsPastTurns(t *testing.T) {
	var l Loop
	for range 2 {
		(&Conn{loop: &l, peer: &speaker{line: []byte("msg x\n"), publish: func() { l.visits += roundVisits }}}).Hear()
	}
	array := l.ready
	if l.readAll(); len(l.ready) != 1 || array[0] != nil {
		t.Errorf("%d connections wait, and the array begins with %p", len(l.ready), array[0])
	}
}
