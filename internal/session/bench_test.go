package session_test

import (
	"fmt"
	"strings"
	"testing"

	"parley/internal/session"
	"parley/proto"
)

// drop makes the far end take all output.
func (p *peer) drop(iov [][]byte) {
	n := 0
	for _, b := range p.Output(iov[:0]) {
		n += len(b)
	}
	p.Wrote(p.r.now, n)
}

func benchRoom() *room {
	r := newRoom(nil)
	r.opts.SpamRate = 0
	return r
}

// BenchmarkCommands measures sixteen lines of one read in a session without other
// members.
func BenchmarkCommands(b *testing.B) {
	for _, command := range []string{"help", "users", "msg hello there", "login bob", "joke"} {
		b.Run(strings.Fields(command)[0], func(b *testing.B) {
			p := benchRoom().join()
			lines, iov := []byte(strings.Repeat(command+"\n", 16)), make([][]byte, 0, 64)
			b.ReportAllocs()
			for b.Loop() {
				p.Receive(p.r.now, lines)
				p.drop(iov)
				p.asked = p.asked[:0]
			}
		})
	}
}

// BenchmarkFanout measures a message to many members without the network: parse, clean,
// encode, queue, take off the queue.
func BenchmarkFanout(b *testing.B) {
	for _, n := range []int{10, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			r := benchRoom()
			talker := r.join()
			members := make([]*peer, n)
			for i := range members {
				members[i] = r.join()
			}
			line, iov := []byte("msg hello there, how are you all today?\n"), make([][]byte, 0, 64)
			b.ReportAllocs()
			for b.Loop() {
				talker.Receive(r.now, line)
				talker.drop(iov)
				for _, m := range members {
					m.drop(iov)
				}
				talker.asked = talker.asked[:0]
			}
		})
	}
}

// BenchmarkInbox measures a message to a member in sync mode whose inbox is full.
func BenchmarkInbox(b *testing.B) {
	r := benchRoom()
	s, talker := r.join(), r.join()
	s.send("sync\n")
	line, iov := []byte("msg hello there, how are you all today?\n"), make([][]byte, 0, 64)
	for range r.opts.InboxLimit {
		talker.Receive(r.now, line)
	}
	b.ReportAllocs()
	for b.Loop() {
		talker.Receive(r.now, line)
		talker.drop(iov)
		talker.asked = talker.asked[:0]
	}
}

// FuzzSession splits a stream anywhere. That changes nothing, every line has one
// answer, and the output consists of whole lines.
//
// Rules: P-2, P-6, P-43
func FuzzSession(f *testing.F) {
	f.Add([]byte("login bob\nmsg hi\nprivmsg bob x\ninbox\nsync\nusers\n\n"), uint16(3))
	f.Add([]byte("stamp\nmsg a\r\nhistory 3\nsearch x\nasync\nhelp \n joke\n"), uint16(1))
	f.Add([]byte("GET / HTTP/1.1\nmsg evil\n"), uint16(7))
	f.Add([]byte(strings.Repeat("x", proto.MaxLine+9)+"\nhelp\n"), uint16(1000))
	f.Fuzz(func(t *testing.T, stream []byte, cut uint16) {
		whole, cuts := newRoom(t).join(), newRoom(t).join()
		whole.Receive(whole.r.now, stream)
		for rest := stream; len(rest) > 0; {
			n := min(len(rest), int(cut%97)+1)
			cuts.Receive(cuts.r.now, rest[:n])
			rest = rest[n:]
		}
		got, want := cuts.heard(), whole.heard()
		if got != want {
			t.Errorf("cut: %q, whole: %q", got, want)
		}
		if want != "" && !strings.HasSuffix(want, "\n") {
			t.Errorf("%q is not whole lines", want)
		}
		if whole.State() != session.Open {
			return
		}
		if answers, lines := answersIn(want), strings.Count(string(stream), "\n"); answers < lines {
			t.Errorf("%d answers to %d lines: %q", answers, lines, want)
		}
	})
}

// answersIn counts the answers in the output, without the messages that a peer sends to
// itself.
func answersIn(got string) (n int) {
	for line := range strings.Lines(got) {
		if !strings.HasPrefix(line, "privmsg ") && !strings.HasPrefix(line, "@") {
			n++
		}
	}
	return n
}

// BenchmarkRound measures a round in which each of 100 members speaks before anything is written.
// Nearly all of its deliveries only lengthen an entry.
func BenchmarkRound(b *testing.B) {
	r := benchRoom()
	members := make([]*peer, 100)
	for i := range members {
		members[i] = r.join()
	}
	line, iov := []byte("msg hello there\n"), make([][]byte, 0, 64)
	b.ReportAllocs()
	for b.Loop() {
		for _, m := range members {
			m.Receive(r.now, line)
		}
		for _, m := range members {
			m.drop(iov)
			m.asked = m.asked[:0]
		}
	}
}
