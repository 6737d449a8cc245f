package chat

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// crowd has the checks of many simultaneous connections. Each publishes at most ten
// messages, because more would be spam.
var crowd = []*conform.Check{
	{
		ID: "crowd-whole-lines", Rule: proto.P2, Phase: conform.Alone, Step: answersFrom, Points: 2,
		Title:      "If many clients publish messages at once, every line arrives whole",
		Hint:       "Several threads write to one socket. Each must hold that client's lock while it writes a whole line including the LF.",
		TestServer: crowdWholeLines,
	},
	{
		ID: "crowd-each-once", Rule: proto.P82, Also: []proto.Rule{proto.P50}, Phase: conform.Alone, Step: answersFrom, Points: 2,
		Title:      "If many clients publish messages at once, each client gets each message of the others once",
		Hint:       "All threads share the collection of clients, so every access needs the same lock.",
		Needs:      []string{"msg-answered", "msg-reaches-others", "two-in-one-segment"},
		TestServer: crowdEachOnce,
	},
	{
		ID: "crowd-sender-order", Rule: proto.P80, Phase: conform.Alone, Step: answersFrom, Points: 1,
		Title:      "Messages of one sender arrive in the order in which they were sent",
		Hint:       "Send to all clients from the sender's own thread, one message after the other, or use one queue for each client.",
		Needs:      []string{"msg-reaches-others", "two-in-one-segment"},
		TestServer: crowdSenderOrder,
	},
	{
		ID: "crowd-one-order", Rule: proto.P81, Phase: conform.Alone, Step: answersFrom, Points: 1,
		Title:      "All clients get all messages in the same order",
		Hint:       "Hold one lock while you pass a message to all clients.",
		Strict:     true,
		Needs:      []string{"crowd-each-once", "crowd-sender-order"},
		TestServer: crowdOneOrder,
	},
	{
		ID: "crowd-delivered-with-answer", Rule: proto.P82, Also: []proto.Rule{proto.P84}, Step: answersFrom, Points: 1,
		Title:      "When the sender gets `msgok`, the message is already on its way to all clients",
		Hint:       "First pass the message to the other clients, then answer the sender.",
		Needs:      []string{"msg-answered", "msg-reaches-others"},
		TestServer: crowdDeliveredWithAnswer,
	},
	{
		ID: "crowd-comes-and-goes", Rule: proto.P11, Also: []proto.Rule{proto.P12, proto.P82}, Phase: conform.Last, Step: answersFrom, Points: 1,
		Title: "While a hundred clients connect and disconnect, others can chat",
		Hint: "If the collection changes during a loop over it, the loop skips a client or crashes. Lock the collection, or iterate over a copy. " +
			"Catch errors for each recipient. Do not identify a client by its index, or by the length of the list.",
		Needs:      []string{"crowd-each-once"},
		TestServer: crowdComesAndGoes,
	},
}

// gathering is a group of clients that have all published messages at once.
type gathering struct {
	t        *conform.ServerT
	speakers []*conform.Peer
	sent     map[string]int // the sender's index by text
	each     int            // messages from each sender
	ears     []*ear
}

// ear records what one connection has received.
type ear struct {
	*conform.Peer
	texts   []string // of complete messages in their order, including duplicates and its own
	answers int
	torn    []string // lines that nobody has sent
}

// maxHeard limits the bytes that an ear records. A correct server sends a seventh of that.
const maxHeard = 1 << 20

// gather connects this many speakers and one listener. Each speaker publishes ten
// messages of about this length in one segment, all at the same time.
func gather(t *conform.ServerT, speakers, length int) *gathering {
	t.Note("%d clients publish ten messages each at the same time. These clients and one more receive them.", speakers)
	g := &gathering{t: t, sent: make(map[string]int), each: 10}
	g.ears = append(g.ears, &ear{Peer: chatter(t, "listener")})
	for i := range t.UpTo(speakers, "speakers") {
		p := chatter(t, fmt.Sprintf("speaker%d", i+1))
		g.speakers = append(g.speakers, p)
		g.ears = append(g.ears, &ear{Peer: p})
	}
	token := t.Text("")
	for i, p := range g.speakers {
		var lines []string
		for j := range g.each {
			// The text consists of the token, so that a part of it is still recognisable.
			text := fmt.Sprintf("%d of %s,%s", j+1, p.Who, strings.Repeat(token, max(1, length/len(token))))
			g.sent[text] = i
			lines = append(lines, "msg "+text)
		}
		p.SendTogether(lines...)
	}
	within := t.Timeout()
	for i, e := range g.ears {
		if !g.listen(e, i-1, within) {
			within = conform.Silence // do not wait the full time for each client
		}
		e.Ignore()
	}
	return g
}

// listen reads from e, the speaker with this index, until everything that must come has
// come. It reports whether it has.
func (g *gathering) listen(e *ear, speaker int, within time.Duration) bool {
	left := make(map[string]bool)
	for text, who := range g.sent {
		if who != speaker {
			left[text] = true
		}
	}
	answers := g.each
	if speaker < 0 {
		answers = 0
	}
	fence, fenced, heard := g.t.Fence(), false, 0
	for line := range e.Lines(within) {
		if fenced && fence.Is(line) {
			return true
		}
		if text, known := g.take(e, line); known {
			delete(left, text)
		}
		if heard += len(line) + 1; heard > maxHeard {
			break
		}
		if !fenced && len(left) == 0 && e.answers >= answers {
			e.Send(fence.Command) // anything before its answer is too much
			fenced = true
		}
	}
	return false
}

// take records a line that has come to e. It returns the text if it is a message.
func (g *gathering) take(e *ear, line string) (text string, known bool) {
	if msgok.Is(line) || isError(line) {
		e.answers++
		return "", false
	}
	if rest, ok := strings.CutPrefix(line, "msg "); ok {
		_, text, _ = strings.Cut(rest, " ")
		_, known = g.sent[text]
	}
	if known {
		e.texts = append(e.texts, text)
	} else {
		e.torn = append(e.torn, line)
	}
	return text, known
}

// whole skips the check if lines were broken: another check covers that.
func (g *gathering) whole() {
	for _, e := range g.ears {
		if len(e.torn) > 0 {
			g.t.Unmet("it requires whole lines, but %s got %s: see crowd-whole-lines and the checks of P-6 and P-8", e.Who, conform.Quote(e.torn[0]+"\n"))
		}
	}
}

// crowdWholeLines needs no other checks: if lines get mixed, any check may fail.
func crowdWholeLines(t *conform.ServerT) {
	g := gather(t, 24, 600)
	for _, cause := range []string{"parts of several lines mix: threads write to one socket at the same time", ""} {
		for _, e := range g.ears {
			for _, line := range e.torn {
				if g.isMixed(line) || cause == "" && !g.isOneAlone(line) {
					t.FailBecause(cause, conform.WrongLine, "only whole messages and `msgok N` to "+e.Who, "%s got %s", e.Who, conform.Quote(line+"\n"))
				}
			}
		}
	}
	g.whole()
}

// isMixed reports whether a line has parts of messages from two speakers.
func (g *gathering) isMixed(line string) bool {
	speakers := make(map[string]bool)
	for _, part := range strings.Split(line, " of speaker")[1:] {
		speaker, _, _ := strings.Cut(part, ",")
		speakers[speaker] = true
	}
	return len(speakers) > 1
}

// isOneAlone reports whether a line is a truncated or extended message of one speaker.
// The cause is then in reading, not in simultaneous writes.
func (g *gathering) isOneAlone(line string) bool {
	_, text, _ := strings.Cut(strings.TrimPrefix(line, "msg "), " ")
	for sent := range g.sent {
		if strings.HasPrefix(sent, text) || strings.HasPrefix(text, sent) {
			return true
		}
	}
	return false
}

func crowdEachOnce(t *conform.ServerT) {
	g := gather(t, 40, 40)
	g.whole()
	for i, e := range g.ears {
		got := make(map[string]int)
		for _, text := range e.texts {
			got[text]++
		}
		for text, who := range g.sent {
			n, own := got[text], who == i-1
			switch {
			case own: // msg-not-to-sender covers that
			case n == 0 && e.IsDropped():
				t.Fail(conform.Closed, fmt.Sprintf("all %d messages of the others to reach %s", len(g.sent), e.Who),
					"the server disconnected %s; if a client's queue has a limit, allow 1,000 lines", e.Who)
			case n == 0:
				t.Fail(conform.MissingLine, fmt.Sprintf("all %d messages of the others to reach %s", len(g.sent), e.Who), "%s never got %s", e.Who, conform.Quote(text))
			case n > 1:
				t.Fail(conform.ExtraLine, fmt.Sprintf("each message of the others to reach %s once", e.Who), "%s got %s %d times", e.Who, conform.Quote(text), n)
			}
		}
		if i > 0 && e.answers != g.each {
			t.Fail(conform.MissingLine, fmt.Sprintf("%d answers to %s", g.each, e.Who), "%s got %d", e.Who, e.answers)
		}
	}
}

func crowdSenderOrder(t *conform.ServerT) {
	g := gather(t, 20, 40)
	g.whole()
	for _, e := range g.ears {
		last := make(map[string]int)
		for _, text := range e.texts {
			var number int
			var speaker string
			if _, err := fmt.Sscanf(text, "%d of %s", &number, &speaker); err != nil {
				continue // cannot happen: the texts of g.sent match
			}
			if number < last[speaker] {
				t.Fail(conform.WrongLine, "each speaker's messages in the order in which they were sent", "%s got number %d after number %d: %s",
					e.Who, number, last[speaker], conform.Quote(text))
			}
			last[speaker] = number
		}
	}
}

func crowdOneOrder(t *conform.ServerT) {
	g := gather(t, 30, 40)
	g.whole()
	place := make(map[string]int) // in the listener's messages
	for i, text := range g.ears[0].texts {
		place[text] = i
	}
	for _, e := range g.ears[1:] {
		others := slices.DeleteFunc(slices.Clone(e.texts), func(text string) bool { _, ok := place[text]; return !ok })
		for i := 1; i < len(others); i++ {
			if place[others[i]] < place[others[i-1]] {
				t.Fail(conform.WrongLine, "the messages in the order in which the listener got them", "%s got %s before %s; the listener got them in the "+
					"opposite order",
					e.Who, conform.Quote(others[i-1]), conform.Quote(others[i]))
			}
		}
	}
}

func crowdDeliveredWithAnswer(t *conform.ServerT) {
	alice, bob := chatter(t, "alice"), chatter(t, "bob")
	alice.PassOver(isMessage)
	t.Note("Each time alice gets `msgok`, bob sends a command. Her message must reach him before the answer.")
	for i := range 10 {
		text := t.Text(fmt.Sprintf("number %d", i+1))
		alice.Send("msg " + text)
		answer(t, alice)
		bob.Send(t.Fence().Command)
		first := answer(t, bob)
		if isMessage(first) {
			answer(t, bob)
			continue
		}
		heardPublicly(t, bob, text)
		if !t.Course() {
			t.Fail(conform.WrongLine, "message "+conform.Quote(text)+" first, because alice already has `msgok`", "bob got %s first", conform.Quote(first+"\n"))
		}
		t.Remark("the answer `msgok` comes before the message is on its way to all clients; with parley, a sender can rely on `msgok`")
		return
	}
}

// reachesASuccessor finds a server that knows a client by its index, or by a number that it gives twice.
func reachesASuccessor(t *conform.ServerT) {
	alice, bob := chatter(t, "alice"), chatter(t, "bob")
	alice.Leave()
	carol, text := chatter(t, "carol"), t.Text("welcome")
	carol.PassOver(func(line string) bool { return isMessage(line) && !strings.HasSuffix(line, text) })
	t.Note("Alice has left, so bob has moved up in the server's list. Carol has his place, but she is not the sender.")
	bob.Ignore()
	bob.Send("msg " + text)
	carol.Expect(publicMessage(text))
	bob.Leave()
	carol.Leave()
}

func crowdComesAndGoes(t *conform.ServerT) {
	const rounds, visits, listening = 10, 10, 16
	t.Note("While messages are on their way, some clients disconnect, and others connect. Each message must reach %d listeners.", listening)
	reachesASuccessor(t)
	guests := visitors(t, 1, visits)
	for round := range t.UpTo(rounds, "rounds") {
		// They come after the guests: a list that loses a member during a loop skips a later one.
		listeners := make([]*conform.Peer, listening)
		own := t.Text("speaks")
		for i := range listeners {
			listeners[i] = chatter(t, fmt.Sprintf("listener%d", round*listening+i+1))
			listeners[i].PassOver(func(line string) bool { return isMessage(line) && !strings.HasSuffix(line, own) })
		}
		speaker := chatter(t, fmt.Sprintf("speaker%d", round+1))
		speaker.PassOver(isMessage)
		texts := make([]string, visits)
		for i := range texts {
			texts[i] = fmt.Sprintf("%d %s", round*visits+i+1, own)
		}
		speaker.SendTogether("msg " + strings.Join(texts, "\nmsg "))
		for i, guest := range guests {
			leaves(t, guest, i)
		}
		guests = visitors(t, (round+1)*visits+1, visits)
		for _, text := range texts {
			for _, p := range listeners {
				p.Expect(publicMessage(text))
			}
			speaker.Expect(msgok)
		}
		settled(listeners...)
		for _, p := range append(listeners, speaker) {
			p.Quit()
		}
	}
}

// visitors connects n clients, which send nothing. The first has this number.
func visitors(t *conform.ServerT, first, n int) []*conform.Peer {
	guests := make([]*conform.Peer, n)
	for i := range guests {
		guests[i] = t.Dial(fmt.Sprintf("guest%d", first+i))
		guests[i].Ignore()
	}
	return guests
}

// leaves ends a guest's connection in one of four ways.
func leaves(t *conform.ServerT, guest *conform.Peer, way int) {
	switch way % 4 {
	case 0:
		guest.Quit()
	case 1:
		guest.Reset()
	case 2:
		guest.TrySend("msg " + t.Text("bye") + "\n")
		guest.Quit()
	case 3:
		guest.TrySend("msg " + t.Text("I never sa"))
		guest.Reset()
	}
}
