package chatclient

import (
	"parley/internal/conform"
	"parley/proto"
)

// asynchronous returns the checks of clients that stay in asynchronous mode. The assignment
// does not require this mode, so they give no points.
func asynchronous() []*conform.Check {
	return []*conform.Check{
		{
			ID: "client-async-typing", Rule: proto.P40, Step: stepExtra, Unrewarded: true, Needs: needLogin, TestClient: asyncTyping,
			Title: "An asynchronous client shows messages while its user types",
			Hint:  "The thread that reads from the server waits for the menu, or shares a lock with it.",
		},
		{
			ID: "client-async-answer", Rule: proto.P43, Also: []proto.Rule{proto.P40}, Step: stepExtra, Unrewarded: true, Needs: needRefused, TestClient: asyncAnswer,
			Title: "An asynchronous client does not take a message for the answer to a command",
			Hint:  "The client takes the next line for the answer. Lines that begin with “msg” or “privmsg” are messages.",
		},
		{
			ID: "client-async-waiting", Rule: proto.P82, Also: []proto.Rule{proto.P40}, Step: stepExtra, Unrewarded: true, Needs: needRefused, TestClient: asyncWaiting,
			Title: "An asynchronous client shows messages while it waits for an answer",
			Hint:  "While the client waits for an answer, it drops all other lines.",
		},
		{
			ID: "client-async-reconnect", Rule: proto.P40, Also: []proto.Rule{proto.P11}, Step: stepExtra, Unrewarded: true, Needs: and(needRefused, reconnectID), TestClient: asyncReconnect,
			Title: "An asynchronous client works as before after it has connected again",
			Hint:  "Each connection needs a new thread, a new reader and writer, and an empty queue of answers.",
		},
	}
}

// connectedAsync is connected for asynchronous clients. For others, it ends the check.
func connectedAsync(t *conform.ClientT) *conform.Peer {
	if !isAsync(t) {
		t.Excuse("the program uses sync mode; the assignment does not require an asynchronous client")
	}
	return connected(t)
}

func asyncTyping(t *conform.ClientT) {
	p := connectedAsync(t)
	logIn(t, p, "loginok")
	text, news := t.Text("this takes me a while"), t.Text("good morning")
	t.ChooseWhile(func() {
		t.Note("The user is typing a message when another one arrives.")
		from := len(t.Screen())
		p.Send("msg " + t.Name("bob") + " " + news)
		t.ShowsMeanwhile(from, t.Name("bob"), news)
	}, "public", text)
	p.Expect(sends("msg " + text))
}

func asyncAnswer(t *conform.ClientT) {
	p := connectedAsync(t)
	news := t.Text("good morning")
	from := len(t.Screen())
	asksToLogIn(t, p)
	t.Note("A message and the answer arrive in one segment.")
	p.SendTogether("msg "+t.Name("bob")+" "+news, "loginerr "+taken)
	t.Shows(from, refusal(t))
	inStep(t, p)
}

func asyncWaiting(t *conform.ClientT) {
	p := connectedAsync(t)
	first, second := t.Text("good morning"), t.Text("anybody here")
	from := len(t.Screen())
	asksToLogIn(t, p)
	t.Note("Two messages arrive before the answer.")
	p.Send("msg "+t.Name("bob")+" "+first, "privmsg "+t.Name("carol")+" "+second)
	t.ShowsMeanwhile(from, first, second)
	p.Send("loginerr " + taken)
}

// asyncReconnect is [syncsAgain] for a program that sends nothing when it connects.
func asyncReconnect(t *conform.ClientT) {
	p := connectedAsync(t)
	if !showsAtOnce(t, p, len(t.Screen()), t.Text("good morning")) {
		t.Excuse("the program shows no message right after connecting")
	}
	p = connectsAnew(t, p)
	switchMode(t, p)
	from, news := len(t.Screen()), t.Text("welcome back")
	p.Send("msg " + t.Name("bob") + " " + news)
	t.ShowsMeanwhile(from, news)
	inStep(t, p)
}
