package chat

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
)

// The limits of a client that does not read (P-71).
const (
	outboxBytes = 1 << 20
	busyBytes   = 256 << 10
	stalling    = 10 * time.Second

	// A measurement may be this far from outboxBytes. The upper margin covers the buffers of
	// both kernels, and one speaker's messages.
	outboxLeast = outboxBytes * 3 / 4
	outboxMost  = outboxBytes * 3 / 2

	// kernelMost is the largest send buffer of Linux by default. A reset discards its content.
	kernelMost = 4 << 20
)

// outboxLimit measures in two ways. With small buffers on the way, the limit is about what others
// have published until the end. With large ones, it is the part of that which never arrives.
func outboxLimit(t *conform.ServerT) {
	if t.Learned("msg-answered") == noAnswer { // a probe for the missing answer would reset the reader's connection
		t.Skip("it requires `msgok`, which never comes: see msg-answered")
	}
	alice := member(t, "alice")
	limitsOutbox(t, alice, "public", func(round int, reader *conform.Peer) int {
		talk(t, slices.Values([]int{round}), wide(5), alice, reader) // other checks judge delays
		return 0
	})
	limitsOutbox(t, alice, "private", func(round int, reader *conform.Peer) int {
		return whisperAll(t, fmt.Sprintf("%sfriend%d", reader.Who, round+1), reader, wide(10)(t, round))
	})
}

// wide is like [longLines.ten], with the same bytes in n texts. So a limit of messages fits only one n. A limit
// of characters fits none, because most of them have three bytes.
func wide(n int) func(*conform.ServerT, int) []string {
	return func(t *conform.ServerT, speaker int) (texts []string) {
		text := t.Text(strings.Repeat("€", (10*floodLine/n-40)/len("€")))
		for i := range n {
			texts = append(texts, fmt.Sprintf("line %d,%s", speaker*n+i+1, text))
		}
		return texts
	}
}

// speak lets one speaker send ten times floodLine bytes to reader. It returns how many messages the
// server has refused for the reader's sake (P-71e).
type speak func(round int, reader *conform.Peer) (refused int)

// limitsOutbox checks the limit with one kind of messages.
func limitsOutbox(t *conform.ServerT, alice *conform.Peer, kind string, send speak) {
	wrong := t.InTime(func(attempt int) string {
		published, stored, stalled, end := overflow(t, alice, kind, attempt, send)
		switch {
		case end == wasBusy && published < busyBytes:
			return fmt.Sprintf("it was busy after %d KiB", published>>10)
		case end == wasBusy: // no message is lost, so nothing shows how much the server has stored
		case outboxBytes <= published && published <= outboxMost, outboxLeast <= stored && stored <= outboxMost:
		case stalled >= stalling && stored < outboxLeast:
			t.Note("That took so long that the server may have disconnected it for its silence.")
		case end == wasReset && outboxMost < stored && stored <= outboxMost+kernelMost:
			t.Remark("it reset the connection, and %d KiB never arrived; nothing shows how much of that its kernel had stored", stored>>10)
		case stored > outboxMost:
			return fmt.Sprintf("the server stored about %d KiB for it, or more", stored>>10)
		default:
			return fmt.Sprintf("it was gone after %d KiB, and the server had stored only about %d KiB of them", published>>10, stored>>10)
		}
		return ""
	})
	if wrong != "" {
		t.Fail(conform.WrongLine, "a client to be disconnected if 1 MiB of "+kind+" messages waits for it, and not to be busy below 256 KiB", "%s", wrong)
	}
}

// outcome is what has become of a client that does not read.
type outcome int

const (
	stayed outcome = iota
	wasBusy
	wasClosed
	wasReset
)

// overflow publishes until a client that does not read is gone or busy, or until the flood ends. It
// returns the bytes published, and those that the server has stored. For at most stalled, the
// buffers on the way were full.
func overflow(t *conform.ServerT, alice *conform.Peer, kind string, attempt int, send speak) (published, stored int, stalled time.Duration, end outcome) {
	const round = 10 * floodLine // the bytes of one speaker
	var began []time.Time        // of each round
	reader := unread(t, fmt.Sprint(kind, attempt), nil, alice)
	reader.Send("login "+reader.Name, "msg "+t.Text("with a name"))
	heardPublicly(t, alice, t.Text("with a name"))
	t.Note("The client %s reads nothing. Others send long %s messages until it is not in the list.", reader.Who, kind)
	for range t.AllOf(floodSpeakers, "speakers") {
		began = append(began, time.Now())
		refused := send(published/round, reader)
		if published += round; refused > 0 {
			end = wasBusy
			catchesUp(t, alice, reader, published/floodLine-refused, began[0])
			break
		}
		var patience time.Duration
		if attempt > 1 && published <= outboxMost && published+round > outboxMost {
			patience = afterLeaving(t) // the list may be late (P-11)
		}
		for range t.Attempts("the silent client to be disconnected", patience) {
			if !slices.Contains(namesAsked(alice), reader.Name) {
				gone := time.Now()
				arrived, how := readsToTheEnd(t, reader)
				freesItsName(t, reader)
				return published, published - arrived, gone.Sub(began[min(arrived/round, len(began)-1)]), how
			}
		}
	}
	reader.Reset()
	return published, published, 0, end
}

// readsToTheEnd lets a disconnected client read, and returns how many bytes arrive. Its connection must end.
func readsToTheEnd(t *conform.ServerT, reader *conform.Peer) (arrived int, end outcome) {
	t.Note("The client %s is not in the list any more, so the server must have closed its connection.", reader.Who)
	reader.Read()
	for line := range reader.Lines(t.Timeout()) {
		arrived += len(line) + 1
	}
	reader.TrySend("\n") // provokes another reset if a full buffer has dropped the first
	if reader.Gone(t.Timeout()) {
		return arrived, wasClosed
	}
	return arrived, wasReset
}

// catchesUp lets a busy reader read. It must get only the accepted messages, and then be busy no more.
// On a slow machine, the server may have disconnected it, because it has read nothing since silent.
func catchesUp(t *conform.ServerT, witness, reader *conform.Peer, accepted int, silent time.Time) {
	other := t.Login(reader.Who + "other")
	other.Ignore()
	if whisperAll(t, reader.Who+"first", other, []string{t.Text("hi")}) > 0 {
		t.Fail(conform.WrongLine, "`msgok 1` for another recipient, for whom nothing waits", "that was busy too")
	}
	other.Leave()
	t.Note("The client %s reads now.", reader.Who)
	reader.Read()
	mayBeGone := time.Since(silent) >= stalling/2
	isGone := func() bool {
		return mayBeGone && (reader.IsEnded() || !slices.Contains(namesAsked(witness), reader.Name))
	}
	for got := 0; got < accepted; {
		line, ok := reader.Line(t.Timeout())
		switch {
		case !ok && isGone():
			return
		case !ok:
			line = reader.Expect(conform.Want{Says: "each private message with `msgok`", Is: func(string) bool { return true }})
		}
		if strings.HasPrefix(line, "privmsg ") {
			got++
		}
	}
	if isGone() {
		return
	}
	if slices.ContainsFunc(hears(t, reader), func(line string) bool { return strings.HasPrefix(line, "privmsg ") }) {
		t.Fail(conform.ExtraLine, "no private message that was refused", "%s got more than %d", reader.Who, accepted)
	}
	if whisperAll(t, reader.Who+"later", reader, []string{t.Text("hi")}) > 0 {
		t.Fail(conform.WrongLine, "`msgok 1` when nothing waits for the recipient", "it was still busy")
	}
}

// writeTimeout fills the buffers with a client's own answers, which P-71(b) does not count. So the
// check sends nothing to others, and can wait at the same time as those of the spam filter.
func writeTimeout(t *conform.ServerT) {
	alice := member(t, "alice")
	commands, filling := toFillBuffers(t, alice)
	patience := noticing + min(filling, stalling)
	reader := stalled(t, "stalled", alice)
	expected := fmt.Sprintf("%s to stay in `users` for %v, and to be gone after %v", reader.Name, stalling, noticing)
	began, counted := time.Now(), t.Clock()
	reader.TrySend(commands) // the server stops reading, as P-71(a) says
	for range t.Attempts("the stalled client to be disconnected", patience-(t.Clock()-counted)) {
		if slices.Contains(namesAsked(alice), reader.Name) {
			continue
		}
		if took := time.Since(began); took < stalling*19/20 { // a busy machine only makes it longer
			t.Fail(conform.Closed, expected, "it was gone after %v", took.Round(100*time.Millisecond))
		}
		readsToTheEnd(t, reader)
		freesItsName(t, reader)
		return
	}
	t.Fail(conform.WrongLine, expected, "it is still there")
}

// stalled connects a client that reads nothing, and waits until the witness sees its name.
func stalled(t *conform.ServerT, who string, witness *conform.Peer) *conform.Peer {
	p := t.DialUnread(who, nil)
	p.Send("sync", "login "+p.Name) // the messages of other checks go to its inbox
	for range t.Attempts("the login of the stalled client", t.Timeout()) {
		if slices.Contains(namesAsked(witness), p.Name) {
			return p
		}
	}
	t.Unmet("it requires a login in sync mode, which failed: see the checks of P-22 and P-40")
	panic("unreachable: Unmet ends the check")
}

// toFillBuffers returns commands with more answers than any system buffers, and about how long the
// server needs for them.
func toFillBuffers(t *conform.ServerT, p *conform.Peer) (commands string, takes time.Duration) {
	fence := t.Fence().Command
	n := floodSpeakers * 10 * floodLine / len(usual(t, p, fence)+"\n")
	takes = timeToAnswer(t, p, n)
	t.Note("The next client sends %s %d times, and reads no answer.", conform.Quote(fence+"\n"), n)
	return strings.Repeat(fence+"\n", n), takes
}

// timeToAnswer estimates from a sample how long the server needs for n fence commands.
func timeToAnswer(t *conform.ServerT, p *conform.Peer, n int) time.Duration {
	sample := 500
	took := timeBurst(t, p, sample)
	if took > 10*time.Millisecond && took < 250*time.Millisecond { // most of it may be one wait for a delayed ACK
		sample *= 10
		took = timeBurst(t, p, sample)
	}
	return took * time.Duration(n) / time.Duration(sample)
}

// timeBurst measures how long the server needs for n fence commands that come together.
func timeBurst(t *conform.ServerT, p *conform.Peer, n int) time.Duration {
	began, answers := time.Now(), 0
	p.SendTogether(slices.Repeat([]string{t.Fence().Command}, n)...)
	for range p.Lines(t.Timeout()) {
		if answers++; answers == n {
			return time.Since(began)
		}
	}
	t.Unmet("it requires answers to %d commands that come together, but only %d came", n, answers)
	return 0
}
