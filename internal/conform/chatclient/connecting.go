package chatclient

import (
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

func connecting() []*conform.Check {
	return []*conform.Check{
		{
			ID: connectID, Rule: proto.P1, Step: stepConnect, Points: 3, TestClient: connect,
			Title: "The client connects when the user chooses “connect”",
			Hint:  "The host or the port is wrong, or the menu waits for other input: see what it shows.",
		},
		{
			ID: "client-nobody-listens", Rule: proto.P1, Step: stepConnect, Points: 2, Needs: needConnect, TestClient: nobodyListens,
			Title: "Without a server, the client reports an error, returns to the menu, and can connect later",
			Hint:  "Nothing catches the exception of a failed connection, or the state becomes “connected” too early.",
		},
		{
			ID: "client-disconnect", Rule: proto.P11, Step: stepDisconnect, Points: 2, Needs: needConnect, TestClient: disconnect,
			Title: "Disconnecting closes the connection without sending anything",
			Hint:  "Only the state changes and the socket stays open, or the client sends “quit”, which is not a command. In Python, also close what makefile() has returned.",
		},
		{
			ID: reconnectID, Rule: proto.P11, Step: stepDisconnect, Points: 1, Needs: needConnect, TestClient: reconnect, Survey: surveyDisconnected,
			Title: "After disconnecting, the user can connect again",
			Hint:  "A closed socket cannot be reused. Create a new one with a new reader and writer for each connection.",
		},
		{
			ID: "client-quit", Rule: proto.P11, Step: stepDisconnect, Points: 1, Needs: needConnect, TestClient: quit,
			Title: "Quitting closes the connection and ends the program",
			Hint:  "The menu's loop does not end, or a thread that still reads keeps the program running. Or it waits for a last key.",
		},
		{
			ID: "client-server-closes", Rule: proto.P15, Also: []proto.Rule{proto.P73}, Step: stepDisconnect, Points: 2, Needs: and(needConnect, reconnectID), TestClient: serverCloses,
			Title: "If the server closes the connection, the client keeps running and can connect again",
			Hint:  "The client does not check for EOF (null, an empty string, 0 bytes), or an exception ends it.",
		},
	}
}

// The check client-connect may learn one of these about a program.
const (
	twice   = "twice"   // it connects at its start, and again for its user
	probing = "probing" // for its user, it first tests with an empty connection whether the server is up
)

func connect(t *conform.ClientT) {
	t.StartProgram()
	var early bool
	t.ChooseWhile(func() { early = !t.ByHand() && t.HasConnected() }, "connect")
	p := arrival(t, us)
	t.Manages(func() {
		switch {
		case early && replaces(t, p):
			t.Learn(twice)
		case !early && t.IsProbe(p):
			t.Learn(probing)
		}
	})
}

// replaces reports whether the program connects again for its user, and uses that connection. A
// much later one has another reason, such as a timeout.
func replaces(t *conform.ClientT, first *conform.Peer) bool {
	for began := t.Clock(); !t.HasConnected(); {
		if t.Clock()-began > t.ConnectTime() {
			return false
		}
		agrees(t, first)
	}
	second := arrival(t, us+" again")
	agrees(t, first)     // first, because its EOF may not have been read yet
	if first.IsEnded() { // then it may have been a probe
		second = pastProbes(t, second, us+" at last")
	}
	agrees(t, second)
	if second.IsEnded() || first.IsEnded() || !t.Offers("disconnect") {
		return !second.IsEnded()
	}
	t.Choose("disconnect")
	agrees(t, first)
	return second.IsEnded() || !first.IsEnded()
}

// agrees answers what comes in a moment.
func agrees(t *conform.ClientT, p *conform.Peer) {
	if readSync(t, p, conform.Silence) {
		p.TrySend("modeok\n")
	}
	t.Let(conform.Silence)
}

// nobodyListens compares the screen after a failed connection with that after a
// successful one. The program may use any words, but must report the error.
func nobodyListens(t *conform.ClientT) {
	t.StartProgramFixed()
	t.StopListening()
	from := whenSettled(t)
	menu, prompt := t.Screen(), promptOf(t.Screen())
	t.Note("The server is not running now.")
	t.Choose("connect")
	if t.ByHand() {
		t.Sees("Does it show an error about the connection?", "to show an error about the connection")
	}
	t.Returns(from, prompt)
	whenSettled(t) // the error may come after the menu
	failed := t.Screen()[from:]
	t.ListenAgain()
	t.Note("Now the server is running.")
	if t.ByHand() {
		switchMode(t, accept(t, us))
		return
	}
	connects := func() reaction {
		from := len(t.Screen())
		switchMode(t, accept(t, us))
		t.Settled(from)
		return reaction{t.Screen()[from:], t.Screen()[from:]}
	}
	right := connects()
	if own(failed, right.all) == "" {
		right, _ = withoutOldRefusals(t, menu, reaction{failed, failed}, right, func() reaction {
			t.StartProgram()
			whenSettled(t)
			return connects()
		})
	}
	if own(failed, right.all) == "" {
		t.Fail(conform.NotShown, "to show an error about the connection", "it showed the same without a server as with one")
	}
	// No failure: a program that connects by itself may have the error on its first screen too.
	if own(failed, t.FirstMenu()+right.all) == "" {
		t.Remark("without a server, it showed only what it had shown at its start; make sure that the user sees an error")
	}
}

// promptOf returns the last word of a screen and the space after it. There a program asks
// for input. The line may begin with earlier prompts, because typed text is not on the screen.
func promptOf(screen string) string {
	const space = " \t\n"
	return screen[strings.LastIndexAny(strings.TrimRight(screen, space), space)+1:]
}

// disconnect accepts a reset: the system sends one if the program has not read every answer.
func disconnect(t *conform.ClientT) {
	p := connected(t)
	t.Choose("disconnect")
	if said := lastWords(t, p); said != "" {
		t.Fail(conform.ExtraLine, "EOF to "+us, "%s got %s", us, conform.Quote(said))
	}
	p.Gone(t.Timeout())
}

// reconnect wants the second connection to work as well as the first. Other checks judge that one.
func reconnect(t *conform.ClientT) {
	p := begin(t)
	synced := switchMode(t, p)
	t.NotCrashed("it crashes right after connecting, before the user can disconnect")
	worked := synced && !p.IsEnded() && !p.PeerHasUnread()
	if p = connectsAnew(t, p); worked && !t.ByHand() {
		syncsAgain(t, p)
	} else {
		switchMode(t, p)
	}
}

// humanPause is the least time that a person needs between two choices.
const humanPause = 500 * time.Millisecond

// connectsAnew makes the program replace a working connection. It pauses as a person would, because
// an old thread may still close whichever socket is the current one.
func connectsAnew(t *conform.ClientT, p *conform.Peer) *conform.Peer {
	t.Choose("disconnect")
	lastWords(t, p)
	t.Let(humanPause)
	return accept(t, us+" again")
}

// syncsAgain proves that the program writes to a new connection, and reads from it.
func syncsAgain(t *conform.ClientT, p *conform.Peer) {
	t.Note("The program must begin this connection like the first one.")
	if !readSync(t, p, t.Timeout()) {
		p.Expect(sends("sync")) // fails with the reason
	}
	p.TrySend("modeok\n")
	t.NotCrashed("")
	const expected = "to read “modeok” and stay connected"
	if !t.Await(t.Timeout(), func() bool { return !p.PeerHasUnread() }) && p.PeerHasUnread() {
		t.Fail(conform.Timeout, expected, "it does not read from its new connection")
	}
	if p.IsEnded() {
		t.Fail(conform.Closed, expected, "it closed its new connection")
	}
}

// surveyDisconnected looks whether the menu works after disconnecting. Then the other checks
// need not connect again.
func surveyDisconnected(t *conform.ClientT) {
	p := connected(t)
	reactsToDisconnect(t)
	lastWords(t, p)
	reactsToDisconnect(t)
	t.Overlook(conform.Habit{Says: "that it cannot connect again"})
}

func reactsToDisconnect(t *conform.ClientT) {
	from := whenSettled(t)
	t.Choose("disconnect")
	t.Returns(from, "")
}

func quit(t *conform.ClientT) {
	p := connected(t)
	t.Choose("quit")
	if said := lastWords(t, p); said != "" {
		t.Remark("it sends %s before it leaves, which is not a command", conform.Quote(said))
	}
	p.Gone(t.Timeout())
	t.Ends()
}

// maxLast limits how many commands a program may send before it leaves.
const maxLast = 10

// lastWords waits until the program has closed the connection, or sends nothing more.
// client-disconnect judges both. Here the commands get answers, for which it may wait.
func lastWords(t *conform.ClientT, p *conform.Peer) (said string) {
	t.Confirm()
	for range maxLast {
		line, ok := afterQueries(t, p, t.Timeout(), "")
		if !ok {
			break
		}
		answer(t, p, line)
		said += line + "\n"
	}
	p.FollowEOF()
	return said
}

func serverCloses(t *conform.ClientT) {
	p := connected(t)
	whenSettled(t)
	t.Note("The server closes the connection.")
	p.Close()
	connectsAgain(t)
}
