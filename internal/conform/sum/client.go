package sum

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// patience is how long a client may wait between two requests. The assignment says a few
// seconds.
const patience = 15 * time.Second

// late is the delay of an answer. It is longer than the pause between two requests, so it
// exposes clients that only wait for the time to pass. It is no round number, or chance would judge
// a timeout of 5 s that a pause of 2 s follows.
const late = 6500 * time.Millisecond

// ownTimeout is the least time after which a client may give up. The assignment names none.
const ownTimeout = 2500 * time.Millisecond

// sleepy is the extra wait for a program that sleeps a second or two before it reads.
const sleepy = 1500 * time.Millisecond

// request matches a request for a sum. A CR at its end is allowed (P-3).
var request = regexp.MustCompile(`^([0-9]+\+[0-9]+)\r?$`)

// isRequest also applies the limit for lines (S-1). Adding millions of digits would take minutes,
// and nothing could interrupt it.
func isRequest(line string) bool { return len(line) <= proto.MaxLine && request.MatchString(line) }

// withoutSpaces removes the spaces around a request and around its plus.
func withoutSpaces(line string) string {
	return strings.Replace(strings.TrimSpace(line), " + ", "+", 1)
}

// ClientChecks returns the checks of warm-up clients. They act as the server in the
// assignment's scripted test.
func ClientChecks() []*conform.Check {
	all := slices.Concat(scriptChecks, answerChecks)
	for i, c := range all {
		complete := *c
		complete.Target, complete.Step = conform.SumClient, 1
		all[i] = &complete
	}
	return all
}

// The checks that nearly all others need, and those that are needed by checks of the
// screen.
var (
	asks  = []string{"sumclient-asks"}
	shows = []string{"sumclient-asks", "sumclient-shows-sum"}
)

var scriptChecks = []*conform.Check{
	{
		ID: "sumclient-asks", Rule: proto.S1, Points: 3,
		Title: "The client connects and asks for the sum of two numbers, as in 12+34",
		Hint:  "The client does not connect yet, or to another port. Or it does not flush its request, or has spaces in it.",
		TestClient: func(t *conform.ClientT) {
			p := start(t)
			p.Ignore()
			if line, ok := p.Line(t.Timeout()); ok && isRequest(line) {
				return
			} else if ok {
				if isRequest(withoutSpaces(line)) {
					t.Overlook(conform.Habit{Says: "the spaces in requests", Read: withoutSpaces})
				}
				t.Fail(conform.WrongLine, "two numbers with a plus between them", "it sent %s", conform.Quote(line+"\n"))
			}
			if isRequest(p.Pending()) {
				t.Unmet("it asks for a sum, but the line does not end: see sumclient-line-end")
			}
			p.Expect(aRequest()) // fails with the reason
		},
	},
	{
		ID: "sumclient-line-end", Rule: proto.P2, Points: 2,
		Title: "A request ends with one newline", TestClient: clientLineEnd,
		Hint: "The client sends no newline, so a server that reads lines waits forever. Or it sends two, and the second makes an empty request.",
	},
	{
		ID: "sumclient-waits", Rule: proto.S1, Points: 1, Needs: asks,
		Title: "The client waits for a late answer",
		Hint:  "The client sends the next request before it reads the answer, and then assigns answers to the wrong requests. Or its timeout is too short.",
		TestClient: func(t *conform.ClientT) {
			p, sum := asked(t)
			t.Note("The answer comes %v late. Until then, the client must send nothing.", late)
			began := time.Now()
			line, sent := p.LineBy(began.Add(late))
			left := line == "game over" || !sent && p.IsDropped()
			if waited := time.Since(began); left && waited >= ownTimeout {
				t.Remark("it gives up after %v without an answer; a busy server may need longer", waited.Round(time.Second))
				p.Ignore()
				return
			}
			if sent {
				t.FailBecause("it did not wait for the answer", conform.ExtraLine, "nothing before the answer", "it sent %s", conform.Quote(line+"\n"))
			}
			p.Silent(0) // fails if the connection has ended
			p.Send(sum)
			if line, ok := p.Line(patience); !ok || line == "" {
				p.ExpectLine("bla+bla") // fails with the reason
			}
			p.Ignore()
		},
	},
	{
		ID: "sumclient-shows-sum", Rule: proto.S1, Points: 1, Needs: asks,
		Title: "The client shows the sum",
		Hint:  "The client does not read the answer, or does not print it.",
		TestClient: func(t *conform.ClientT) {
			p, sum := asked(t)
			from := beforeAnswer(t)
			p.Send(sum)
			t.Shows(from, sum)
			p.Ignore()
		},
	},
	{
		ID: "sumclient-error", Rule: proto.S2, Points: 2, Needs: shows,
		Title: "The client sends bla+bla and shows the error",
		Hint:  "The client converts the answer to a number, but “error” is not a number.",
		TestClient: func(t *conform.ClientT) {
			p, sum := asked(t)
			p.Send(sum)
			answered := time.Now()
			wrongRequest(t, p)
			if time.Since(answered) < time.Second {
				t.Remark("it does not wait a few seconds before bla+bla")
			}
			from := beforeAnswer(t)
			p.Send("error")
			t.Shows(from, "error")
			if _, ok := p.Line(patience); !ok {
				t.NotCrashed("") // what it showed may be an exception
			}
			p.Ignore()
		},
	},
	{
		ID: "sumclient-closes", Rule: proto.S3, Points: 2, Needs: asks,
		Title:      "The client closes the connection after game over and sends nothing more",
		Hint:       "The client sends something else than “game over”. Or it never closes the connection, so it can still send 2+2, which must fail.",
		TestClient: clientCloses,
	},
}

var answerChecks = []*conform.Check{
	{
		ID: "sumclient-pieces", Rule: proto.P6, Points: 2, Needs: shows,
		Title: "An answer that arrives in parts is one answer",
		Hint:  "The client takes the result of one recv() or read() for one answer. Read until there is a newline.",
		TestClient: func(t *conform.ClientT) {
			p, sum := asked(t)
			from := beforeAnswer(t)
			p.SendParts(sum[:1])
			if p.LetRead(); p.PeerHasUnread() {
				t.Pause(sleepy)
			}
			p.Send(sum[1:])
			t.ShowsOr(whyPart(sum[:1]), from, sum)
			needsWrongRequest(t, p)
			from = beforeAnswer(t)
			p.SendParts("er", "ror\n")
			t.ShowsOr(whyPart("er"), from, "error")
			p.Ignore()
		},
	},
	{
		ID: "sumclient-cut", Rule: proto.P7, Points: 1, Needs: asks,
		Title: "The client ends if the server closes the connection in the middle of an answer",
		Hint:  "The loop reads until there is a newline and does not check for EOF.",
		TestClient: func(t *conform.ClientT) {
			p, sum := asked(t)
			p.SendParts(sum[:1])
			p.HalfClose()
			t.Note("The server has closed the connection. The rest of the answer will never come.")
			p.Gone(patience)
		},
	},
}

// start starts the program and waits for it to connect.
func start(t *conform.ClientT) *conform.Peer {
	t.StartProgram()
	p := t.Accept("client")
	if t.IsProbe(p) {
		p.Ignore()
		return t.Accept("client again")
	}
	return p
}

func aRequest() conform.Want {
	return conform.Want{Says: `two numbers with a plus between them, as in "12+34\n"`, Is: isRequest}
}

// asked starts the program, takes its request and returns the right answer.
func asked(t *conform.ClientT) (p *conform.Peer, sum string) {
	p = start(t)
	p.PassOver(func(line string) bool { return line == "" }) // sumclient-line-end covers them
	return p, mustSum(request.FindStringSubmatch(p.Expect(aRequest()))[1])
}

// beforeAnswer returns the length of the screen. The text so far is no answer, but may look
// like one: the expected sum, or a part of an address.
func beforeAnswer(t *conform.ClientT) int {
	t.Let(conform.Gap) // a program often prints a request after it has sent it
	return len(t.Screen())
}

// await expects a line of the script. The client may wait before it.
func await(t *conform.ClientT, p *conform.Peer, want string) {
	line, ok := p.Line(patience)
	switch {
	case ok && strings.TrimSuffix(line, "\r") == want:
	case ok:
		t.Fail(conform.WrongLine, conform.Quote(want+"\n"), "it sent %s", conform.Quote(line+"\n"))
	case p.IsEnded():
		p.ExpectLine(want) // fails with the reason
	default:
		t.Fail(conform.Timeout, conform.Quote(want+"\n"), "it sent nothing for %v", patience)
	}
}

func wrongRequest(t *conform.ClientT, p *conform.Peer) { await(t, p, "bla+bla") }

// needsWrongRequest is wrongRequest if another check covers it.
func needsWrongRequest(t *conform.ClientT, p *conform.Peer) {
	if line, ok := p.Line(patience); !ok || strings.TrimSuffix(line, "\r") != "bla+bla" {
		t.Unmet("it requires bla+bla, which did not come: see sumclient-error")
	}
}

func clientLineEnd(t *conform.ClientT) {
	p := start(t)
	line, ok := p.Line(t.Timeout())
	const expected = "a request that ends with one LF"
	switch {
	case !ok && p.Pending() == "":
		t.Unmet("it sends no request: see sumclient-asks")
	case !ok:
		t.FailBecause("it sends its request without a newline; a server that reads lines waits forever", conform.Timeout, expected, "it sent %s without an LF", conform.Quote(p.Pending()))
	case strings.HasSuffix(line, "\r"):
		t.Remark("its lines end with CR LF; the protocol requires only LF, and servers remove the CR")
	}
	if line, ok := p.Line(conform.Silence); ok && strings.TrimSpace(line) == "" {
		t.FailBecause("it sends two newlines; the second makes an empty request, and every later answer belongs to another request", conform.ExtraLine, expected, "after it, it sent %s", conform.Quote(line+"\n"))
	}
	p.Ignore()
}

func clientCloses(t *conform.ClientT) {
	p, sum := asked(t)
	// After a quick answer, our kernel delays its ACKs, and the client's holds game over back for them. If the
	// client has not read an answer, its close then discards that line.
	answer := func(line string) {
		t.Pause(conform.Poll)
		p.TrySend(line + "\n")
	}
	answer(sum) // sumclient-waits covers whether it waits for the answers
	if line, ok := p.Line(patience); ok && strings.TrimSuffix(line, "\r") != "game over" {
		answer("error")
		await(t, p, "game over")
	} else if !ok {
		p.ExpectLine("bla+bla") // fails with the reason
	}
	t.Note("The server closes the connection without an answer. The client must do the same.")
	p.HalfClose()
	if line, ok := p.Line(patience); ok {
		cause := ""
		if strings.TrimSpace(line) == "2+2" {
			cause = "it sends 2+2 on a connection that it should have closed: sending must fail there"
		}
		t.FailBecause(cause, conform.ExtraLine, "EOF", "it sent %s after game over", conform.Quote(line+"\n"))
	}
	p.Gone(t.Timeout())
	if part := p.Pending(); strings.TrimSpace(part) != "" {
		t.Fail(conform.ExtraLine, "EOF", "it sent %s after game over", conform.Quote(part))
	}
	if !t.Manages(func() { t.NotCrashed("") }) { // no proof: 2+2 has to fail
		t.Warn("it ends with an error after game over; look whether that comes from closing the connection, or only from 2+2")
	}
	if t.HasConnected() {
		t.Warn("it opens another connection; 2+2 has to fail, because the first one is closed")
	}
}

// whyPart explains what a program shows after an answer that was split, if it shows only
// the part before the split.
func whyPart(part string) func(shown string) string {
	return func(shown string) string {
		for line := range strings.Lines(shown) {
			if words := strings.Fields(line); len(words) > 1 && words[len(words)-1] == part {
				return fmt.Sprintf("it took the part before the split, %s, for the answer", conform.Quote(part))
			}
		}
		return ""
	}
}
