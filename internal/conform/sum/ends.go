package sum

import (
	"fmt"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

var endChecks = []*conform.Check{
	{
		ID: "sum-game-over", Rule: proto.S3, Points: 2, Phase: conform.Alone,
		Title:      "After game over, the server closes the connection without an answer",
		Hint:       "The server says goodbye before it closes the connection, leaves it open, or ends the whole program.",
		TestServer: gameOver,
	},
	{
		ID: "sum-game-over-in-order", Rule: proto.S3, Also: []proto.Rule{proto.S4, proto.P6}, Points: 1, Phase: conform.Alone,
		Title: "Requests before game over are answered, even in the same segment",
		Hint:  "Check for game over in one line after the other, not in all data at once.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.SendTogether("1+2", "3+4", "game over")
			for _, sum := range []string{"3", "7"} {
				if line, ok := p.Line(t.Timeout()); !ok || line != sum {
					t.Unmet("it requires an answer to each request of a segment: see sum-two-in-one-segment")
				}
			}
			closes(t, p)
		},
	},
	{
		ID: "sum-half-close", Rule: proto.P10, Also: []proto.Rule{proto.S4}, Points: 1, Phase: conform.Alone,
		Title: "After a half-close, a client gets all answers, then EOF",
		Hint:  "The loop does not notice EOF, or closes the socket before it has sent the answers.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.SendParts("1+2\n")
			p.HalfClose()
			p.ExpectLine("3")
			p.Ended()
		},
	},
	{
		ID: "sum-unfinished", Rule: proto.P7, Also: []proto.Rule{proto.S4}, Points: 1, Phase: conform.Alone,
		Title:      "At EOF, a request without a newline is not answered",
		Hint:       "At EOF, many line readers return the rest of the input as if it were a line.",
		TestServer: unfinished,
	},
	{
		ID: "sum-closes-in-order", Rule: proto.P15, Also: []proto.Rule{proto.S3, proto.S4}, Points: 1, Phase: conform.Alone, Strict: true,
		Title: "Data after game over does not destroy the answers before it",
		Hint:  "Closing a socket with unread input resets the connection, and the other side may lose data. Half-close first, and keep reading for a while.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			t.Note("More requests follow game over. The server need not answer them.")
			p.SendParts("1+2\ngame over\n" + strings.Repeat("7+8\n", 5000))
			p.ExpectLine("3")
			p.Ended()
		},
	},
	{
		ID: "sum-ends-in-order", Rule: proto.P15, Also: []proto.Rule{proto.S3, proto.S4}, Points: 1, Phase: conform.Alone, Strict: true,
		Title:      "After game over, the server half-closes at once, keeps reading for one second, then closes the socket",
		Hint:       "Half-close as soon as the last answer is written. Read and ignore everything for one second, then close the socket.",
		Needs:      []string{"sum-game-over"},
		TestServer: endsInOrder,
	},
}

func gameOver(t *conform.ServerT) {
	alice, dave := t.Connect("alice"), t.Dial("dave") // a server without threads takes them in this order
	t.Let(conform.Silence)                            // for dave's thread to start
	alice.Send("game over")
	closes(t, alice)
	stays := answersTwice(t, dave)
	if servesOthers(t); !stays && answersTwice(t, t.Dial("erin")) { // or another check covers it
		t.FailBecause("game over from one client also ends the connections of others: look for a variable that all threads share",
			conform.Closed, "two answers to dave, who was connected all the time", "they did not both come")
	}
}

// answersTwice asks twice, because a thread that waits in a read notices a flag only afterwards. Then p leaves.
func answersTwice(t *conform.ServerT, p *conform.Peer) bool {
	defer p.Leave()
	for range 2 {
		p.TrySend("3+4\n")
		if _, ok := p.Line(t.Timeout()); !ok {
			return false
		}
	}
	return true
}

func endsInOrder(t *conform.ServerT) {
	late := t.InTime(func(attempt int) string {
		if wrong := t.Lingers(func(nth int) (*conform.Peer, time.Time) {
			p := t.Connect(fmt.Sprint([]string{"alice", "alicia", "bob"}[nth], attempt))
			asked := time.Now()
			p.Send("game over")
			return p, asked
		}); wrong != "" {
			return wrong
		}
		p := t.Connect(fmt.Sprintf("carol%d", attempt))
		p.Send("game over")
		return p.DiscardsInput()
	})
	if late != "" {
		t.Fail(conform.Closed, fmt.Sprintf("EOF at once, and then a reader for %v", conform.Lingering), "%s", late)
	}
}

// closes expects the connection to be closed without a line.
func closes(t *conform.ServerT, p *conform.Peer) {
	if line, ok := p.Line(t.Timeout()); ok {
		cause := "it answers game over instead of just closing the connection"
		if line == "error" {
			cause = "it takes game over for an invalid request"
		}
		t.FailBecause(cause, conform.ExtraLine, "EOF without a line before it", "%s got %s", p.Who, conform.Quote(line+"\n"))
	}
	p.Ended()
}

// servesOthers tells the end of one connection from the end of the whole program, which sends EOF too.
func servesOthers(t *conform.ServerT) {
	t.Note("Only this connection may end. The server must serve the next clients.")
	t.Pause(conform.Silence) // a program may close the connection first
	// A loop that waits in accept takes one more client before it ends.
	for _, who := range []string{"bob", "carol"} {
		p := t.Dial(who)
		ask(p, "3+4", "7")
		p.Leave()
	}
}

func unfinished(t *conform.ServerT) {
	p := t.Connect("alice")
	t.Note("EOF comes in the middle of a line.")
	p.SendParts("20+22")
	p.HalfClose()
	if line, ok := p.Line(t.Timeout()); ok {
		if !t.Course() {
			t.FailBecause("it took 20+22 for a request although the line had not ended; the rest may have been lost: 20+221", conform.ExtraLine, "no answer to 20+22, which has no LF", "alice got %s", conform.Quote(line+"\n"))
		}
		t.Remark("it answers 20+22 without a line end; parley does not, because the rest may have been lost: 20+221")
	}
	p.Ended()
	servesOthers(t)
}
