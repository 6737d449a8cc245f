package chat

import (
	"fmt"
	"iter"
	"net"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// lifetime has the checks of what a server must survive: clients that do not read,
// floods, and random bytes.
var lifetime = []*conform.Check{
	{
		ID: "silent-reader-stalls-nobody", Rule: proto.P71, Also: []proto.Rule{proto.P82}, Phase: conform.Last, Step: conform.ExtraStep, Points: 2,
		Title: "A client that never reads does not delay others",
		Hint: "A write to a client blocks if the client does not read. Give each client a queue and a thread that writes from it. Add messages to " +
			"the queue without waiting.",
		Needs:      []string{"long-line-4000", "crowd-sender-order", "crowd-comes-and-goes"},
		TestServer: func(t *conform.ServerT) { talkPastSilent(t, chatter(t, "alice")) },
	},
	{
		ID: "silent-reader-disconnected", Rule: proto.P71, Phase: conform.Last, Step: conform.ExtraStep, Points: 1,
		Title:      "A client that never reads is disconnected when too much data waits for it",
		Hint:       "Limit each client's queue, and close the connection when it is full. Otherwise one client can use up all memory.",
		Strict:     true,
		Needs:      []string{"silent-reader-stalls-nobody", "users"},
		TestServer: silentReaderDisconnected,
	},
	{
		ID: "late-reader-loses-nothing", Rule: proto.P71, Also: []proto.Rule{proto.P82}, Phase: conform.Last, Step: conform.ExtraStep, Points: 1,
		Title:      "A client that reads late gets every line, and does not delay others meanwhile",
		Hint:       "Store a few hundred KiB for each client that does not read. Neither drop the data nor wait for the client.",
		Needs:      []string{"long-line-4000", "crowd-sender-order", "crowd-comes-and-goes"},
		TestServer: lateReaderLosesNothing,
	},
	{
		ID: "silence-allowed", Rule: proto.P70, Step: leavesFrom, Points: 1,
		Title:      "A client that sends nothing for six seconds is still served",
		Hint:       "People read more than they write. Give a client's socket no timeout, or one of an hour.",
		TestServer: func(t *conform.ServerT) { t.Connect("alice").OutlastsSilence(t.Fence().Command) },
	},
	{
		ID: "silence-anywhere", Rule: proto.P70, Also: []proto.Rule{proto.P6}, Step: conform.ExtraStep, Strict: true,
		Title:      "A client may be silent before its first line, and in the middle of a line",
		Hint:       "If a read has a timeout, keep the connection and the bytes that have come so far.",
		Needs:      []string{"cut-help"},
		TestServer: silenceAnywhere,
	},
	{
		ID: "effects-before-answers", Rule: proto.P84, Step: conform.ExtraStep, Points: 1,
		Title:      "After the answer to a command, everybody sees its effect",
		Hint:       "Complete the command first, then answer.",
		Strict:     true,
		Needs:      []string{"users", "name-taken"},
		TestServer: effectsBeforeAnswers,
	},
	{
		ID: "burst-answered", Rule: proto.P43, Also: []proto.Rule{proto.P60}, Phase: conform.Last, Step: answersFrom, Points: 2,
		Title: "Eleven messages at once are all answered, and others are still served",
		Hint: "A spam filter is optional, but every message needs an answer: `msgok`, or an error if the filter refuses it. Do not return without an " +
			"answer, sleep, or wait for a lock that the same thread holds.",
		Needs:      []string{"msg-answered", "two-in-one-segment"},
		TestServer: burstAnswered,
	},
	{
		ID: "many-connections", Rule: proto.P1, Phase: conform.Last, Step: answersFrom, Points: 1,
		Title: "Two hundred simultaneous connections are all served",
		Hint: "Only accept connections in the accept loop, and give each client its own thread. With a small thread pool, further clients have to " +
			"wait.",
		TestServer: manyConnections,
	},
	{
		ID: "connect-and-reset", Rule: proto.P11, Phase: conform.Last, Step: answersFrom, Points: 1,
		Title:      "The server survives two hundred connections that are reset at once",
		Hint:       "An error on one connection, even while you accept it, must end only that connection.",
		Needs:      []string{"msg-answered", "crowd-comes-and-goes"},
		TestServer: connectAndReset,
	},
	{
		ID: "garbage", Rule: proto.P30, Also: []proto.Rule{proto.P9}, Phase: conform.Last, Step: answersFrom, Points: 1,
		Title:      "The server survives random bytes",
		Hint:       "Invalid text must not cause an uncaught error. Choose a replacement for invalid bytes when you decode them.",
		Needs:      []string{"msg-answered", "msg-reaches-others"},
		TestServer: garbage,
	},
	{
		ID: "endless-line", Rule: proto.P8, Phase: conform.Last, Step: answersFrom, Points: 1,
		Title:      "The server survives a line of 1 MiB without an end",
		Hint:       "Limit the buffer. A full buffer must not end the server or other connections.",
		Needs:      []string{"msg-answered", "msg-reaches-others"},
		TestServer: endlessLine,
	},
}

// The flood of messages past a silent reader: 8 MiB, more than any system buffers, in
// lines well within P-8.
const (
	floodLine     = 8000
	floodSpeakers = 105
)

// longLines is the length of the lines of a flood: floodLine, or half of it.
type longLines int

// speakers returns how many speakers publish as many bytes as n do with lines of floodLine.
func (l longLines) speakers(n int) int { return n * floodLine / int(l) }

// message returns a message of this length with its number.
func (l longLines) message(t *conform.ServerT, number int) string {
	token := t.Text("")
	return fmt.Sprintf("line %d,%s", number, strings.Repeat(token, (int(l)-20)/len(token)))
}

// ten returns the texts of one speaker in a flood.
func (l longLines) ten(t *conform.ServerT, speaker int) (texts []string) {
	for i := range 10 {
		texts = append(texts, l.message(t, speaker*10+i+1))
	}
	return texts
}

// talk connects speakers one after the other. Each publishes its texts, which
// must reach the listener, although another client does not read. late describes a line
// that came later than P-71 allows.
func talk(t *conform.ServerT, speakers iter.Seq[int], texts func(*conform.ServerT, int) []string, listener, unread *conform.Peer) (sent []string, late string) {
	expect := func(p *conform.Peer, want conform.Want, since time.Duration) {
		want.WhyNone = func(string) string {
			t.Note("Nothing comes. The client that does not read disconnects.")
			unread.Reset()
			return ifServed(t, p, "the server waits for a client that does not read, and all others wait with it")
		}
		if lateBeside(t, p, want, since) {
			late = fmt.Sprintf("a line to %s took more than %v", p.Who, seeing)
		}
	}
	for i := range speakers {
		speaker := t.Dial(fmt.Sprintf("speaker%d", i+1))
		speaker.PassOver(isMessage)
		var lines []string
		for _, text := range texts(t, i) {
			sent = append(sent, text)
			lines = append(lines, "msg "+text)
		}
		speaker.SendTogether(lines...)
		asked := t.Clock()
		var answered []time.Duration
		for range lines {
			expect(speaker, msgok, asked)
			answered = append(answered, t.Clock())
		}
		for j, text := range sent[len(sent)-len(lines):] {
			expect(listener, publicMessage(text), answered[j])
		}
		speaker.Leave()
	}
	return sent, late
}

// seeing is how long a line may take to clients that read, if others do not (P-71).
const seeing = time.Second

// lateBeside expects a line while another client does not read, and reports whether it
// was late. The assignment has no limit for that. The time counts from since, a value of the
// check's clock, so that the delays of several lines add up.
func lateBeside(t *conform.ServerT, p *conform.Peer, want conform.Want, since time.Duration) bool {
	if t.Course() {
		p.Expect(want)
		return false
	}
	return p.ExpectWithin(max(since+seeing-t.Clock(), conform.Gap), want)
}

// failIfLate fails the check if lines were late.
func failIfLate(t *conform.ServerT, late string) {
	if late != "" {
		t.Fail(conform.Timeout, fmt.Sprintf("every line within %v to clients that read, even if others do not", seeing), "%s", late)
	}
}

// needsLongLines returns the length for a flood, and skips the check if such a line does not arrive.
func needsLongLines(t *conform.ServerT) longLines {
	peers := room(t, "caller", "hearer")
	peers[0].PassOver(isMessage)
	long := longLines(floodLine)
	peers[0].Send("msg " + long.message(t, 0))
	first, ok := peers[0].Line(t.Timeout())
	if isError(first) { // P-8 lets a server have a lower limit
		long /= 2
		peers[0].Send("msg " + long.message(t, 0))
		first, ok = peers[0].Line(t.Timeout())
	}
	got, heard := peers[1].Line(t.Timeout())
	if !ok || !msgok.Is(first) || !heard || !publicMessage(long.message(t, 0)).Is(got) {
		t.Unmet("it requires lines of %d bytes, but one of them did not arrive", long)
	}
	peers[0].Leave()
	peers[1].Leave()
	return long
}

// readsLittle minimises the system's buffer for a connection that does not read.
func readsLittle(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetReadBuffer(4096) // with a larger buffer, the check only needs more data
	}
}

// unread connects a client that reads nothing, and waits until the witness gets its
// message. Then the server knows the client.
func unread(t *conform.ServerT, who string, prepare func(net.Conn), witness *conform.Peer) *conform.Peer {
	requireGuests(t)
	p := t.DialUnread(who, prepare)
	text := t.Text(who + " says line 1 of 1")
	p.Send("msg " + text)
	heardPublicly(t, witness, text)
	return p
}

// talkPastSilent floods the chat while one connection does not read. A listener must
// still get every line.
func talkPastSilent(t *conform.ServerT, listener *conform.Peer) *conform.Peer {
	long := needsLongLines(t)
	listener.PassOver(func(line string) bool {
		return isMessage(line) && (!strings.Contains(line, " line ") || strings.Contains(line, " line 0,"))
	})
	t.Note("The client silent never reads. Meanwhile %d clients, one after the other, publish ten messages of %d bytes each: %d MiB in all.",
		long.speakers(floodSpeakers), long, floodSpeakers*10*floodLine>>20)
	var silent *conform.Peer
	failIfLate(t, t.InTime(func(attempt int) string {
		silent = unread(t, fmt.Sprintf("silent%d", attempt), readsLittle, listener)
		silent.Send("login " + silent.Name)
		_, late := talk(t, t.AllOf(long.speakers(floodSpeakers), "speakers"), long.ten, listener, silent)
		return late
	}))
	settled(listener)
	return silent
}

// noticing is how long a server may take to disconnect a silent reader (P-71).
const noticing = 15 * time.Second

func silentReaderDisconnected(t *conform.ServerT) {
	alice := member(t, "alice")
	silent := talkPastSilent(t, alice)
	alice.PassOver(isMessage)
	for range t.Attempts("the silent client to be disconnected", noticing) {
		if !slices.Contains(namesAsked(alice), silent.Name) {
			return
		}
	}
	t.Fail(conform.WrongLine, fmt.Sprintf("%s not to be in `users` %v after the last of %d MiB, of which it has read nothing",
		silent.Name, noticing, floodSpeakers*10*floodLine>>20), "it is still there")
}

func lateReaderLosesNothing(t *conform.ServerT) {
	long := needsLongLines(t)
	alice := chatter(t, "alice")
	speakers := long.speakers(12) // beyond 1 MiB, the server may disconnect it (P-71)
	t.Note("The client late reads nothing while %d others publish ten messages of %d bytes each, %d KiB in all. Alice gets them at once.",
		speakers, long, speakers*10*int(long)>>10)
	var sent []string
	var reader *conform.Peer
	failIfLate(t, t.InTime(func(attempt int) (late string) {
		reader = unread(t, fmt.Sprintf("late%d", attempt), nil, alice)
		sent, late = talk(t, t.UpTo(speakers, "speakers"), long.ten, alice, reader)
		if late != "" {
			reader.Close()
		}
		return late
	}))
	t.Note("Now the client late begins to read. It must get all messages.")
	reader.PassOver(func(line string) bool { // the answer to its message, and that message and earlier ones, if they come
		return msgok.Is(line) || strings.Contains(line, reader.Who+" says ") || strings.Contains(line, " line 0,")
	})
	reader.Read()
	for i, text := range sent {
		reader.Expect(publicMessage(text).Because(func(got string) string {
			if slices.ContainsFunc(sent[i:], func(later string) bool { return publicMessage(later).Is(got) }) {
				return "it drops data that a client does not read at once"
			}
			return ""
		}))
	}
	settled(alice, reader)
}

func effectsBeforeAnswers(t *conform.ServerT) {
	alice, bob := member(t, "alice"), member(t, "bob")
	alice.PassOver(isMessage)
	bob.PassOver(isMessage)
	for i := range 20 {
		name := t.Name(fmt.Sprintf("bob%d", i))
		bob.Send("login " + name)
		if got := answer(t, bob); got != "loginok" {
			t.Unmet("it requires a second login, which was answered with %s: see the checks of P-22", conform.Quote(got+"\n"))
		}
		if i%2 == 0 {
			listed(t, namesAsked(alice), name)
			continue
		}
		alice.Send("login " + name)
		alice.ExpectLine("loginerr username already in use")
	}
}

// stillServes fails the check unless two earlier clients can still chat and a new client
// is served.
func stillServes(t *conform.ServerT, alice, bob *conform.Peer) {
	t.Note("Alice and bob, who were connected before, go on chatting. A new client connects.")
	text := t.Text("all is well")
	alice.PassOver(isMessage)
	bob.PassOver(func(line string) bool { return isMessage(line) && !strings.HasSuffix(line, text) })
	alice.Send("msg " + text)
	bob.Expect(publicMessage(text))
	alice.Expect(msgok)
	newcomer := t.Dial("newcomer")
	newcomer.PassOver(isMessage)
	settled(alice, bob, newcomer)
}

// untilStill reads from p until nothing comes for a while, so that the server has time to
// read everything.
func untilStill(t *conform.ServerT, p *conform.Peer) {
	for began := time.Now(); time.Since(began) < t.Timeout(); {
		if _, ok := p.Line(conform.Silence); !ok {
			return
		}
	}
}

func burstAnswered(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	t.Note("Alice sends eleven messages in one segment. The server may refuse the last one as spam.")
	alice.PassOver(isMessage)
	sendBurst(t, alice)
	for i := range rate + 1 {
		alice.Expect(conform.Want{Says: fmt.Sprintf("an answer to message %d", i+1), Is: func(string) bool { return true }})
	}
	bob.PassOver(isMessage)
	settled(bob)
}

func manyConnections(t *conform.ServerT) {
	const many = 200
	t.Note("%d clients connect, each after the one before has been served, and all stay connected. Then all send a command at once.", many)
	fence := t.Fence()
	var peers []*conform.Peer
	served := func(i int, p *conform.Peer) {
		p.Expect(conform.Want{
			Says: fmt.Sprintf("the answer to %s, for each of %d", conform.Quote(fence.Command+"\n"), many), Is: fence.Is,
			WhyNone: func(string) string {
				if _, late := p.Line(conform.Silence); late || len(peers) == 1 { // then other clients are not the reason
					return ""
				}
				t.Note("Nothing comes. All other clients disconnect.")
				for _, other := range peers {
					if other != p {
						other.Close()
					}
				}
				return ifServed(t, p, fmt.Sprintf("it serves only %d connections at a time", i))
			},
		})
	}
	for i := range t.UpTo(many, "clients") {
		peers = append(peers, t.Dial(fmt.Sprintf("client%d", i+1))) // one after the other, because the system's queue may be short
		peers[i].Ignore()
		peers[i].Send(fence.Command)
		served(i, peers[i])
	}
	for _, p := range peers {
		p.Send(fence.Command)
	}
	for i, p := range peers {
		served(i, p)
	}
}

func connectAndReset(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	t.Note("Two hundred clients connect and reset their connections at once, some after a part of a line. If connecting takes long, there are fewer.")
	began := time.Now()
	for i := 0; i < 200 && time.Since(began) < 5*time.Second; i++ {
		p := t.Dial(fmt.Sprintf("broken%d", i+1))
		if i%2 == 1 {
			p.TrySend("msg " + t.Text("I never sa"))
		}
		p.Reset()
		if i%20 == 19 { // or one timeout would have to suffice for accepting all of them
			next := t.Dial(fmt.Sprintf("after%d", i+1))
			next.PassOver(isMessage)
			settled(next)
			next.Reset()
		}
	}
	stillServes(t, peers[0], peers[1])
}

func garbage(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	t.Note("64 KiB of random bytes.")
	rubbish := make([]byte, 64<<10)
	for i := range rubbish {
		rubbish[i] = byte(t.Rand.Uint32())
	}
	g := t.Dial("garbage")
	g.Ignore()
	g.TrySend(string(rubbish) + "\n")
	untilStill(t, g)
	stillServes(t, peers[0], peers[1])
}

func endlessLine(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	t.Note("1 MiB without an LF.")
	e := t.Dial("endless")
	e.Ignore() // it gets alice's messages, as every client does
	sent := e.TrySend("msg " + t.Text(strings.Repeat("x", 1<<20)))
	if t.Course() {
		untilStill(t, e)
	} else {
		if !sent {
			t.Fail(conform.Closed, "the server to read the whole line and keep the connection open", "the server did not read it all")
		}
		e.ExpectLine("cmderr line too long")
		t.Note("One answer is enough. After the LF, the connection works again.")
		e.TrySend("\n")
		e.Quiet()
	}
	stillServes(t, peers[0], peers[1])
}

func silenceAnywhere(t *conform.ServerT) {
	requireGuests(t)
	alice, bob := t.Connect("alice"), t.Dial("bob")
	list := usual(t, alice, "help")
	t.Note("Alice sends half a command, and bob nothing. Both go on after %v.", conform.Idle)
	alice.SendParts("he")
	t.Pause(conform.Idle)
	alice.TrySend("lp\n")
	bob.TrySend("help\n")
	isList := func(line string) bool { return startOf(line) == startOf(list) }
	for _, p := range []*conform.Peer{alice, bob} {
		p.PassOver(isMessage)
		p.Expect(conform.Want{Says: "the answer to " + conform.Quote("help\n"), Is: isList})
	}
}
