package sum

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

var crowdChecks = []*conform.Check{
	{
		ID: "sum-several-clients", Rule: proto.S4, Points: 3, Phase: conform.Alone,
		Title: "A silent client does not delay others",
		Hint:  "The server accepts clients and talks to them in the same loop. Give each client its own thread.",
		TestServer: func(t *conform.ServerT) {
			silent, alice := t.Dial("silent"), t.Dial("alice")
			alice.Send("1+2")
			alice.Expect(conform.Exactly("3").IfMissing(func(string) string {
				t.Note("Nothing comes. The silent client disconnects.")
				silent.Close()
				if line, ok := alice.Line(t.Timeout()); !ok || line != "3" {
					return ""
				}
				return "it serves one client at a time: others wait until that client disconnects"
			}))
			ask(silent, "3+4", "7")
		},
	},
	{
		ID: "sum-many-clients", Rule: proto.S4, Points: 1, Phase: conform.Alone,
		Title:      "Thirty simultaneous clients each get their own sums",
		Hint:       "All threads share one buffer or one result.",
		TestServer: manyClients,
	},
	{
		ID: "sum-silence-allowed", Rule: proto.P70, Also: []proto.Rule{proto.S4}, Points: 1, Phase: conform.Alone,
		Title:      "A client that sends nothing for six seconds is still served",
		Hint:       "Clients pause between their requests. Give a client's socket no timeout, or one of an hour.",
		TestServer: func(t *conform.ServerT) { t.Connect("alice").OutlastsSilence("1+2") },
	},
	{
		ID: "sum-reset", Rule: proto.S4, Points: 1, Phase: conform.Last,
		Title: "A connection that stalls and is reset in the middle of a request does not affect others",
		Hint:  "An exception in one client's thread ends the whole program. Or the only thread waits for the rest of a line.",
		TestServer: func(t *conform.ServerT) {
			p, other := t.Connect("alice"), t.Connect("bob")
			p.SendParts("12+")
			p.LetRead() // Node takes a reset that comes with data for an ordinary end
			ask(other, "5+6", "11")
			p.Reset()
			ask(other, "3+4", "7")
			servesOthers(t)
		},
	},
	{
		ID: "sum-write-timeout", Rule: proto.P71, Also: []proto.Rule{proto.S4}, Phase: conform.Last, Strict: true,
		Title:      "A client that reads none of its answers is disconnected after 10 s, neither earlier nor much later",
		Hint:       "Give each write a deadline, and start it again whenever the client has taken a byte.",
		Needs:      []string{"sum-two-in-one-segment", "sum-large-numbers", "sum-longest-line"},
		TestServer: writeTimeout,
	},
}

// writeTimeout must not read, and the server has no list of clients. So the check sends until a
// write fails: a closed socket answers data with a reset.
func writeTimeout(t *conform.ServerT) {
	const (
		stalling = 10 * time.Second // P-71(c)
		patience = 2 * stalling     // the server must first fill the buffers, and may linger at the end (P-15)
		flood    = 8 << 20          // more bytes than the buffers on the way hold
	)
	request := randomNumber(t, 1000) + "+1\n" // its answer is about as long
	data := strings.Repeat(request, flood/len(request))
	p := t.DialUnread("stalled", nil)
	t.Note("The client stalled sends %d MiB of requests, and reads no answer.", flood>>20)
	expected := fmt.Sprintf("the connection to stay open for %v, and to be closed after %v", stalling, patience)
	began, end := time.Now(), t.Clock()+patience
	for range t.Attempts("the stalled client to be disconnected", patience) {
		err := p.SendWithin(end-t.Clock(), data)
		if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			data = request
			continue
		}
		if took := time.Since(began); took < stalling*19/20 { // a busy machine only makes it longer
			t.Fail(conform.Closed, expected, "it was closed after %v", took.Round(100*time.Millisecond))
		}
		return
	}
	t.Fail(conform.Timeout, expected, "it is still open")
}

// manyClients sends all requests before it reads an answer.
func manyClients(t *conform.ServerT) {
	const clients, rounds = 30, 3
	peers := make([]*conform.Peer, clients)
	for i := range peers {
		peers[i] = t.Dial(fmt.Sprintf("client%d", i+1))
	}
	for round := range rounds {
		request := func(i int) string { return fmt.Sprintf("%d+%d", 1000*(i+1), round+1) }
		for i, p := range peers {
			p.Send(request(i))
		}
		for i, p := range peers {
			p.Expect(conform.Exactly(mustSum(request(i))).Because(func(got string) string {
				for other := range peers {
					if other != i && got == mustSum(request(other)) {
						return fmt.Sprintf("answered %s, which is the sum of another client", got)
					}
				}
				return ""
			}))
		}
	}
}
