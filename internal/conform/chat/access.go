package chat

import (
	"parley/internal/conform"
	"parley/proto"
)

const tokenRequired = "cmderr token required"

// access has the checks of servers that require a token.
var access = []*conform.Check{
	{
		ID: "token-required", Rule: proto.X12, Step: conform.ExtraStep, Strict: true, Access: conform.WithToken,
		Title:      "With `--token-file`: a connection without the token can neither send nor get messages",
		Hint:       "Add a client to the collection when its token is right, not when you accept it.",
		TestServer: strangerStaysOutside,
	},
	{
		ID: "token-three-tries", Rule: proto.X13, Step: conform.ExtraStep, Strict: true, Access: conform.WithToken,
		Title:      "With `--token-file`: the third wrong token ends the connection",
		Hint:       "Count the wrong tokens of each connection.",
		Needs:      []string{"token-required"},
		TestServer: threeTries,
	},
}

func strangerStaysOutside(t *conform.ServerT) {
	alice, eve := t.Connect("alice"), t.DialStranger("eve")
	for _, line := range []string{"help", "login " + eve.Name, "msg " + t.Text("intrusion")} {
		eve.Send(line)
		eve.ExpectLine(tokenRequired)
	}
	hearsNothing(t, alice, "The server refuses the command, but still runs it.")
	publish(t, alice, t.Text("secret"))
	eve.Send("inbox")
	eve.ExpectLine(tokenRequired)
}

func threeTries(t *conform.ServerT) {
	eve := t.DialStranger("eve")
	for range 3 {
		eve.Send("token this-is-only-a-guess")
		eve.ExpectLine("cmderr wrong token")
	}
	eve.Ended()
}
