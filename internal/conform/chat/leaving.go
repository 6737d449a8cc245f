package chat

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// leaving has the checks of how connections end.
var leaving = []*conform.Check{
	{
		ID: "name-free-after-close", Rule: proto.P11, Phase: conform.Alone, Step: leavesFrom, Points: 2,
		Title:      "After a connection has closed, its name is free",
		Hint:       "Remove the client and its name from the collection when the loop that reads its lines has ended.",
		Needs:      []string{"login"},
		TestServer: func(t *conform.ServerT) { nameFreeAfter(t, (*conform.Peer).Close) },
	},
	{
		ID: "name-free-after-reset", Rule: proto.P11, Phase: conform.Last, Step: leavesFrom, Points: 2,
		Title:      "After a connection has been reset, its name is free",
		Hint:       "A reset causes an error in the middle of a read. Remove the client from the collection in code that always runs: finally, with, defer.",
		Needs:      []string{"login", "name-free-after-close"},
		TestServer: func(t *conform.ServerT) { nameFreeAfter(t, (*conform.Peer).Reset) },
	},
	{
		ID: "name-free-after-half-a-line", Rule: proto.P11, Also: []proto.Rule{proto.P7}, Phase: conform.Last, Step: leavesFrom, Points: 1,
		Title: "After a connection has closed in the middle of a line, its name is free",
		Hint:  "A loop that reads until it finds a newline never ends if EOF comes first. Check what read returns at EOF.",
		Needs: []string{"login", "name-free-after-close"},
		TestServer: func(t *conform.ServerT) {
			nameFreeAfter(t, func(p *conform.Peer) {
				p.SendParts("msg " + t.Text("I only wanted to"))
				p.Close()
			})
		},
	},
	{
		ID: "half-close", Rule: proto.P10, Phase: conform.Last, Step: answersFrom, Points: 1,
		Title:      "After a half-close, a client gets every answer, then EOF",
		Hint:       "Lines before EOF still count: answer them, then close the socket. A read that returns nothing means EOF, not an empty line.",
		Needs:      []string{"msg-reaches-others", "two-in-one-segment"},
		TestServer: halfClose,
	},
	{
		ID: "half-close-leaves-first", Rule: proto.P10, Also: []proto.Rule{proto.P11}, Step: leavesFrom, Points: 1, Strict: true,
		Title:      "When a client sees EOF after a half-close, its name is already free",
		Hint:       "Remove the client from the collection first, then close its socket.",
		Needs:      []string{"login"},
		TestServer: halfCloseLeavesFirst,
	},
	{
		ID: "browser-refused", Rule: proto.P17, Step: answersFrom, Points: 1, Strict: true, Access: conform.WithoutToken,
		Title: "The server refuses requests from web browsers, over HTTP, TLS or TURN, and closes the connection",
		Hint: "Look at a connection's first line. If it ends in HTTP/1.0 or HTTP/1.1, answer with the error and close. " +
			"Do the same if it begins with the bytes 0x16 0x03 or 0x00 0x03. " +
			"Also refuse it if its second byte is a multiple of 4, and 0x00 0x01 follow.",
		Needs:      []string{"unknown-command"},
		TestServer: browserRefused,
	},
	{
		ID: "closes-in-order", Rule: proto.P15, Step: answersFrom, Points: 1, Strict: true, Access: conform.WithoutToken,
		Title: "When the server ends a connection, its last line arrives",
		Hint: "Closing a socket with unread input resets the connection, which destroys data on its way. Half-close, keep reading for a second, then " +
			"close.",
		Needs:      []string{"browser-refused"},
		TestServer: closesInOrder,
	},
}

// nameFreeAfter lets bob leave. Then alice takes his name.
func nameFreeAfter(t *conform.ServerT, leave func(*conform.Peer)) {
	alice, bob := t.Connect("alice"), member(t, "bob")
	alice.PassOver(isMessage)
	leave(bob)
	if t.Course() {
		t.Let(conform.Silence) // or chance decides whether alice meets a refusal first
	}
	inherits(t, alice, bob)
	if !t.Course() {
		t.Note("A server that looks for departed clients only now and then has just done so. So another pair tries the same.")
		alice, bob = t.Connect("alice2"), member(t, "bob2")
		alice.PassOver(isMessage)
		leave(bob)
		t.Let(afterLeaving(t)) // an earlier attempt could itself make the server look
		alice.Send("login " + bob.Name)
		if got := answer(t, alice); got != "loginok" {
			failTaken(t, got, afterLeaving(t))
		}
		listedOnce(t, alice, bob)
	}
	t.Survives()
}

// leavesAfterRefusal finds a server that notes a name before it checks it, and frees that name at the end.
func leavesAfterRefusal(t *conform.ServerT, alice, bob, carol *conform.Peer) {
	t.Note("Alice asks for bob's name again, and disconnects. Bob still has it.")
	carol.PassOver(isMessage) // a notice that she has left, for example
	alice.Send("login " + bob.Name)
	answer(t, alice) // name-taken and rename cover the words of both refusals
	alice.Leave()
	t.Let(conform.Silence)
	carol.Send("login " + bob.Name)
	if answer(t, carol) == "loginok" {
		t.FailBecause("when a client disconnects after a refused login, it frees the name that this client wanted",
			conform.WrongLine, conform.Quote(inUse+"\n")+" to carol", "carol got %s", conform.Quote("loginok\n"))
	}
}

func nameFreeInAnyState(t *conform.ServerT) {
	alice := t.Connect("alice")
	alice.PassOver(isMessage)
	idler, idleSince := member(t, "bob0"), time.Now()
	idler.Ignore()
	for i, state := range []struct {
		note  string
		enter func(bob *conform.Peer)
	}{
		{"Bob logs in a second time.", func(bob *conform.Peer) {
			bob.Name = "x" + bob.Name
			login(bob, bob.Name, "loginok")
		}},
		{"Bob switches to sync mode.", func(bob *conform.Peer) { mode(bob, "sync") }},
		{"Bob switches to sync mode, and a message waits in his inbox.", func(bob *conform.Peer) {
			mode(bob, "sync")
			publish(t, alice, t.Text("read this later"))
		}},
		{"Bob gets a private message.", func(bob *conform.Peer) {
			carol := member(t, strings.Replace(bob.Who, "bob", "carol", 1)) // her name must not contain his
			inPrivate(t, []*conform.Peer{carol, bob}, "")
		}},
		{"Bob begins a line that is too long.", func(bob *conform.Peer) {
			bob.SendParts("msg " + longText(t, 2*limit))
			bob.Line(conform.Silence) // line-too-long covers the answer
		}},
		{"Bob sends eleven messages, so the server blocks him.", func(bob *conform.Peer) { burst(t, bob) }},
	} {
		for j, leave := range []func(*conform.Peer){(*conform.Peer).Close, (*conform.Peer).Reset} {
			bob := member(t, fmt.Sprint("bob", 2*i+j+1))
			bob.PassOver(isMessage)
			t.Note("%s", state.note)
			state.enter(bob)
			leave(bob)
			inherits(t, alice, bob)
		}
	}
	commands, filling := toFillBuffers(t, alice)
	bob := stalled(t, "bob", alice)
	_ = bob.SendWithin(conform.Silence, commands)   // the server may stop reading (P-71a)
	t.Let(conform.Silence + min(filling, stalling)) // a slow server has no unsent answers before
	bob.Close()                                     // with unread input, that is a reset
	inherits(t, alice, bob)
	t.Note("The first bob has sent nothing since his login.")
	t.Let(max(0, conform.Idle/2-time.Since(idleSince)))
	idler.Close()
	inherits(t, alice, idler)
}

func givenNameFree(t *conform.ServerT) {
	requireGuests(t)
	alice := member(t, "alice")
	guest := func(who string) *conform.Peer {
		p, text := t.Connect(who), t.Text("who is this?")
		publish(t, p, text)
		p.Name = heardPublicly(t, alice, text)
		return p
	}
	for i, leave := range []func(*conform.Peer){(*conform.Peer).Close, (*conform.Peer).Reset} {
		bob := guest(fmt.Sprint("bob", i+1))
		leave(bob)
		inherits(t, alice, bob)
	}
	carol := guest("carol")
	t.Note("Carol logs in, so her given name is free at once.")
	login(carol, t.Name("carol"), "loginok")
	login(alice, carol.Name, "loginok")
	t.Note("The next bob leaves without a line.")
	takes(t, alice, leavesWithoutALine(t, alice, "robert", (*conform.Peer).Close), afterLeaving(t))
}

// inherits lets alice take the name of bob, who has just left.
func inherits(t *conform.ServerT, alice, bob *conform.Peer) {
	within := afterLeaving(t)
	t.Note("Bob has disconnected. Alice tries to take his name, for %v.", within)
	takes(t, alice, bob.Name, within)
	listedOnce(t, alice, bob)
}

// listedOnce waits until only alice has bob's name. A server that allows a name twice has let her in early.
func listedOnce(t *conform.ServerT, alice, bob *conform.Peer) {
	var list string
	for range t.Attempts("bob to leave the list", afterLeaving(t)) {
		alice.Send("users")
		list = answer(t, alice)
		if _, rest, _ := strings.Cut(list+" ", " "+bob.Name+" "); !slices.Contains(strings.Fields(rest), bob.Name) { // the checks of P-55 cover whether it is there at all
			return
		}
	}
	t.FailBecause("the name is free, but the departed client is still in the list", conform.WrongLine, "the name of bob once in the answer to `users`", "alice got %s", conform.Quote(list+"\n"))
}

// takes logs p in with a name that should soon be free.
func takes(t *conform.ServerT, p *conform.Peer, name string, within time.Duration) {
	either := conform.Matching("loginok|loginerr .*", conform.Quote("loginok\n")+", after some attempts")
	got := ""
	for range t.Attempts("the name to be free", within) {
		p.Send("login " + name)
		if got = p.Expect(either); got == "loginok" {
			return
		}
	}
	failTaken(t, got, within)
}

func failTaken(t *conform.ServerT, got string, within time.Duration) {
	cause := ""
	if got == inUse {
		cause = "the name of a departed client stays taken"
	}
	t.FailBecause(cause, conform.WrongLine, conform.Quote("loginok\n"), "%v after bob had disconnected, alice's login with his name was answered with %s",
		within, conform.Quote(got+"\n"))
}

// mayTake is [takes] where other checks cover a name that stays taken.
func mayTake(t *conform.ServerT, p *conform.Peer, name string) bool {
	p.PassOver(isMessage)
	return t.Manages(func() { takes(t, p, name, afterLeaving(t)) })
}

// freesItsName checks the name of a client that the server has disconnected (P-11).
func freesItsName(t *conform.ServerT, gone *conform.Peer) {
	heir := t.Connect(gone.Who + "heir")
	if gone.Close(); !mayTake(t, heir, gone.Name) {
		t.Note("For comparison, a client leaves by itself.")
		other := t.Login(gone.Who + "other")
		if other.Close(); mayTake(t, heir, other.Name) && !mayTake(t, heir, gone.Name) { // it may free names only now and then
			t.FailBecause("a client that the server disconnects keeps its name", conform.WrongLine, conform.Quote("loginok\n"), "the name of %s stayed taken", gone.Who)
		}
	}
	heir.Leave()
}

func halfClose(t *conform.ServerT) {
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	alice.PassOver(isMessage)
	sent := t.Text("last words")
	asked := t.Fence().Command
	alice.SendTogether(asked, "msg "+sent, asked)
	alice.HalfClose()
	fence := conform.Want{Says: "the answer to " + conform.Quote(asked+"\n"), Is: t.Fence().Is}
	alice.Expect(fence)
	alice.Expect(conform.Matching(".*", "the answer to her message"))
	alice.Expect(fence)
	if line, ok := alice.Line(conform.Silence); ok {
		t.FailBecause(whyMore(alice, line), conform.ExtraLine, "EOF to alice, who has half-closed", "alice got %s", conform.Quote(line+"\n"))
	}
	alice.Ended()
	bob.Expect(publicMessage(sent))
}

// whyMore explains lines that come after a half-close.
func whyMore(p *conform.Peer, first string) string {
	for range 100 {
		if line, ok := p.Line(conform.Silence); !ok || line != first {
			return ""
		}
	}
	return "after EOF it answers without end, as if empty lines were arriving"
}

func halfCloseLeavesFirst(t *conform.ServerT) {
	alice, bob := t.Connect("alice"), member(t, "bob")
	alice.PassOver(isMessage) // notices of his departure, for example
	bob.HalfClose()
	bob.Ended()
	t.Note("Bob has seen EOF, so his name must be free now.")
	alice.Send("login " + bob.Name)
	alice.ExpectLine("loginok")
}

func browserRefused(t *conform.ServerT) {
	bob := t.Connect("bob")
	for i, version := range []string{"1.0", "1.1"} {
		browser := t.Dial([]string{"firefox", "chrome"}[i])
		t.Note("The body of a web page's request may contain commands.")
		browser.SendTogether("POST / HTTP/"+version+"\r", "Host: localhost\r", "\r", "msg "+t.Text("forged"))
		browser.ExpectLine(notSupported)
		browser.Ended()
		browser.TrySend("msg " + t.Text("forged later") + "\n") // the body may have its own segment
	}
	t.Note("The request line may arrive in two segments.")
	split := t.Dial("brave")
	split.SendParts("POST / HT", "TP/1.1\r\n")
	split.ExpectLine(notSupported)
	split.Ended()
	t.Note("The first message of TLS may contain commands too. Its third byte depends on the version.")
	for i, opening := range []string{"\x16\x03\x01\x02\x00\x01", "\x16\x03\x03\x02\x00\x01"} {
		secure := t.Dial(fmt.Sprint("edge", i+1))
		secure.SendTogether(opening, "msg "+t.Text("forged"))
		secure.ExpectLine(notSupported)
		secure.Ended()
	}
	secure := t.Dial("safari")
	t.Note("It may also contain no LF at all. Its first two bytes are enough, even in two segments.")
	secure.SendParts("\x16", "\x03")
	secure.ExpectLine(notSupported)
	secure.Ended()
	secure.TrySend("\nmsg " + t.Text("forged later") + "\n")
	t.Note("A request to a relay or a peer of WebRTC may contain commands as well.")
	for i, opening := range []string{"\x00\x03\x00\x20", "\x01\x64\x00\x01"} {
		caller := t.Dial(fmt.Sprint("opera", i+1))
		caller.SendTogether(opening, "msg "+t.Text("forged"))
		caller.ExpectLine(notSupported)
		caller.Ended()
	}
	hearsNothing(t, bob, "it runs commands that a web page sends through a visitor's browser")
	onlyBrowsersRefused(t, bob)
}

// onlyBrowsersRefused sends lines that resemble a browser's request. bob has sent a line before.
func onlyBrowsersRefused(t *conform.ServerT, bob *conform.Peer) {
	t.Note("Only the first line of a connection can be a browser's request.")
	for _, line := range []string{"GET / HTTP/1.1", "\x16\x03dance"} {
		bob.Send(line)
		bob.ExpectLine(notSupported)
	}
	t.Note("A first line that only resembles such a request ends nothing.")
	for i, line := range []string{"dance HTTP/2", "dance HTTP/1.1 now", "\x16\x04dance"} {
		person := t.Dial(fmt.Sprint("person", i+1))
		for _, line := range []string{line, "dance"} {
			person.Send(line)
			person.ExpectLine(notSupported)
		}
	}
	bob.Quiet()
}

func browserWithALongPath(t *conform.ServerT) {
	bob := t.Connect("bob")
	t.Note("A web page chooses the length of the path.")
	late := t.InTime(func(attempt int) string {
		browser, asked := t.Dial(fmt.Sprint("firefox", attempt)), time.Now()
		browser.SendTogether("POST /"+strings.Repeat("a", limit)+" HTTP/1.1\r", "msg "+t.Text("forged"))
		browser.ExpectLine("cmderr line too long")
		return browser.EndsInOrder(asked)
	})
	if late != "" {
		t.Fail(conform.Closed, orderlyEnd, "%s", late)
	}
	bob.Quiet()
}

func closesInOrder(t *conform.ServerT) {
	t.Note("Alice sends a line that makes the server end the connection, and keeps sending.")
	alice := t.Dial("alice")
	alice.SendTogether("GET / HTTP/1.1\r", "Cookie: "+strings.Repeat("x", 4000)+"\r")
	for range 4 {
		t.Pause(conform.Gap)
		alice.TrySend("Cookie: " + strings.Repeat("y", 4000) + "\r\n")
	}
	alice.ExpectLine(notSupported)
	alice.Ended()
}
