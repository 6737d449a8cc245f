package chatclient

import (
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

func talking() []*conform.Check {
	return []*conform.Check{
		{
			ID: "client-public", Rule: proto.P50, Step: stepPublic, Points: 3, Needs: needLogin, TestClient: public,
			Title: "A public message is sent as “msg TEXT”, with the text unchanged",
			Hint:  "The client reads only the first word (Scanner.next(), cin >>), or splits the text at its spaces.",
		},
		{
			ID: "client-public-utf8", Rule: proto.P9, Step: stepPublic, Points: 2, Needs: needLogin, TestClient: publicUTF8,
			Title: "The client sends æøå as UTF-8",
			Hint:  "The client encodes the text with the system's encoding or as ASCII. Name UTF-8 wherever text becomes bytes.",
		},
		{
			ID: "client-public-refused", Rule: proto.P61, Also: []proto.Rule{proto.P43}, Step: stepPublic, Points: 1, Needs: needLogin, TestClient: publicRefused,
			Title: "The client shows why a public message was refused",
			Hint:  "The client does not read the answer to a message, or drops it. “msgerr” gives the reason.",
		},
	}
}

func public(t *conform.ClientT) {
	p := loggedIn(t)
	text := t.Text("Hello  to 100% of you, how is it going") // printf must not take it for a format
	for range 2 {
		t.Choose("public", text)
		p.Expect(sends("msg " + text).Because(func(got string) string { return whyOther(got, "msg ", text) }))
		p.Send("msgok 3")
	}
}

// whyOther explains how a text was changed on its way.
func whyOther(got, before, text string) string {
	sent, ok := strings.CutPrefix(strings.TrimSpace(got), before)
	switch {
	case strings.EqualFold(strings.TrimSpace(got), before+text):
		return "it changes capitals or small letters"
	case !ok:
		return ""
	case strings.Join(strings.Fields(text), " ") == sent:
		return "it replaces several spaces with one"
	case sent == "":
		return "it sends no text"
	case strings.HasPrefix(text, sent+" "):
		return "it truncates the text at a space"
	}
	return ""
}

func publicUTF8(t *conform.ClientT) {
	p := loggedIn(t)
	text := t.Text("blåbærgrøt på lørdag")
	t.Choose("public", text)
	p.Expect(conform.Want{
		Says: conform.Quote("msg " + text + "\n"),
		Is:   func(got string) bool { return strings.Contains(got, "blåbærgrøt") }, // client-public covers the rest
	}.Because(func(got string) string {
		switch {
		case strings.Contains(got, "bl\xe5b\xe6rgr\xf8t"):
			return "it sends Latin-1 instead of UTF-8"
		case strings.Contains(got, "bl?b?rgr?t"), strings.Contains(got, "bl??b??rgr??t"):
			return "it sends ASCII, with ? for all other characters"
		}
		return ""
	}))
}

func publicRefused(t *conform.ClientT) {
	text := t.Text("too much")
	var block time.Duration
	start := func() *conform.Peer {
		block = 0
		return loggedIn(t)
	}
	showsReasons(t, start, func(p *conform.Peer) {
		t.Pause(block) // a program may hold messages back until the block has ended
		block = late
		t.Choose("public", text)
		p.Expect(aMessage) // client-public covers the line
	}, "msgok 3", "msgerr "+blocked)
}
