package chatclient

import (
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

func whispering() []*conform.Check {
	return []*conform.Check{
		{
			ID: "client-private", Rule: proto.P51, Step: stepPrivate, Points: 3, Needs: needLogin, TestClient: private,
			Title: "A private message is sent as “privmsg NAME TEXT”, with the text unchanged",
			Hint:  "The client swaps recipient and text, or reads only the first word of the text.",
		},
		{
			ID: "client-private-refused", Rule: proto.P52, Step: stepPrivate, Points: 2, Needs: needLogin, TestClient: privateRefused,
			Title: "The client shows why a private message was refused",
			Hint:  "The client does not read the answer to a message, or drops it. “msgerr” gives the reason.",
		},
	}
}

func private(t *conform.ClientT) {
	p := authorized(t)
	to, text := t.Name("deWitt"), t.Text("this is for YOU alone") // any change of case shows
	listsToo(t, p, to)
	for range 2 {
		t.Choose("private", to, text)
		p.Expect(sends("privmsg " + to + " " + text).Because(func(got string) string {
			if sends("privmsg " + text + " " + to).Is(got) {
				return "it puts the text before the recipient"
			}
			return whyOther(got, "privmsg "+to+" ", text)
		}))
		p.Send("msgok 1")
	}
}

func privateRefused(t *conform.ClientT) {
	to, text := t.Name("nobody"), t.Text("are you there")
	start := func() *conform.Peer {
		p := authorized(t)
		listsToo(t, p, to) // the recipient may leave before the message comes
		return p
	}
	showsReasons(t, start, func(p *conform.Peer) {
		t.Choose("private", to, text)
		p.Expect(aMessage) // client-private covers the line
	}, "msgok 1", "msgerr "+nobody)
}

// listsToo adds a name to the list of users, because a program may look up the recipient there.
func listsToo(t *conform.ClientT, p *conform.Peer, name string) {
	p.Answer(func(line string) (string, bool) {
		command := strings.TrimSpace(line)
		if command == "users" {
			return listOf(p, name), true
		}
		return unexpected(t, p, command)
	})
}
