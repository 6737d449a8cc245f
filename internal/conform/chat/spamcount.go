package chat

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
)

func spamCountsMessages(t *conform.ServerT) {
	requireGuests(t)
	if t.Learned("msg-answered") == noAnswer {
		t.Skip("it requires `msgok`, which never comes: see msg-answered")
	}
	alice := t.Connect("alice")
	alice.PassOver(isMessage)
	t.Note("None of these lines counts as a message.")
	nobody := t.Name("nobody")
	for _, line := range []string{"help", "inbox", "joke", "dance", "msg", "privmsg", privmsg(nobody, t.Text("hi"))} {
		for range 3 {
			alice.Send(line)
			answer(t, alice)
		}
	}
	alice.Send("login " + alice.Name)
	alice.ExpectLine("loginok")
	textless := []string{"msg", "privmsg " + nobody}
	if !strings.HasPrefix(usual(t, alice, textless[1]), "cmderr") {
		t.Note("The server may take that for a message, which privmsg-incomplete covers. After a second it no longer counts.")
		textless = textless[:1]
		t.Pause(time.Second + conform.Gap)
	}
	t.Note("Five private messages to unknown recipients and five public ones count. The next message is the eleventh.")
	lines := slices.Repeat([]string{privmsg(nobody, t.Text("hi")), "msg " + t.Text("hi")}, rate/2+1)
	began := time.Now()
	for i := range sendAll(t, alice, lines) {
		want := refusal(t)
		if i < rate {
			want = []conform.Want{conform.Exactly(incorrectRecipient), msgok}[i%2]
		} else if t.Learned("privmsg-delivered") == noAnswer && time.Since(began) >= time.Second*9/10 {
			t.Skip("without `msgok`, eleven messages take about a second, so that they may not be spam")
		}
		alice.Expect(want)
	}
	spamBlocksBothKinds(t, textless)
	spamCountsDelivered(t)
}

// spamBlocksBothKinds causes a block with each kind of messages, and sends the other kind. The block
// must not apply to textless lines.
func spamBlocksBothKinds(t *conform.ServerT, textless []string) {
	t.Note("Public messages block private ones too, and private messages block public ones.")
	nobody := privmsg(t.Name("nobody"), "")
	for i, kinds := range [][2]string{{"msg ", nobody}, {nobody, "msg "}} {
		p, began := t.Login(fmt.Sprint("dave", i+1)), time.Now()
		p.PassOver(isMessage)
		got := ""
		for range sendAll(t, p, slices.Repeat([]string{kinds[0] + t.Text("hi")}, rate+1)) {
			got = answer(t, p)
		}
		if !refusal(t).Is(got) { // the machine is slow, or other parts have failed
			continue
		}
		outwaitBurst(t)
		p.Send(kinds[1] + t.Text("and this?"))
		if got = answer(t, p); !refusal(t).Is(got) && time.Since(began) < t.SpamBlock() {
			t.Fail(conform.WrongLine, refusal(t).Says, "%s got %s", p.Who, conform.Quote(got+"\n"))
		}
		for _, line := range textless {
			if got = usual(t, p, line); refusal(t).Is(got) {
				t.Fail(conform.WrongLine, "no refusal for spam, because a line without a text is no message", "%s got %s", p.Who, conform.Quote(got+"\n"))
			}
		}
	}
}

// sendAll sends lines, and yields the index of each when its answer is due. If the server answers only
// some private messages, it sends one at a time, or the answers could not be assigned.
func sendAll(t *conform.ServerT, p *conform.Peer, lines []string) iter.Seq[int] {
	return func(yield func(int) bool) {
		singly := t.Learned("privmsg-delivered") == noAnswer
		if !singly {
			p.SendTogether(lines...)
		}
		for i, line := range lines {
			if singly {
				p.Send(line)
			}
			if !yield(i) {
				return
			}
		}
	}
}

func spamCountsDelivered(t *conform.ServerT) {
	t.Note("Private messages that have a recipient count too, and a refused one does not reach it. A command between them changes nothing.")
	bob, carol := t.Login("bob"), t.Login("carol")
	bob.PassOver(isMessage)
	refused, began := t.Text("one too many"), time.Now()
	lines := append(slices.Repeat([]string{privmsg(carol.Name, t.Text("hi"))}, rate), "help", privmsg(carol.Name, refused))
	for i := range sendAll(t, bob, lines) {
		switch {
		case i < rate:
			bob.Expect(msgok)
		case i == rate:
			answer(t, bob)
		}
	}
	got := answer(t, bob)
	if msgok.Is(got) && time.Since(began) >= time.Second {
		t.Remark("this server takes more than a second for eleven private messages, so that they are not spam")
		carol.Ignore()
		return
	}
	if want := refusal(t); !want.Is(got) {
		t.Fail(conform.WrongLine, "as the answer to the eleventh message: "+want.Says, "it was %s", conform.Quote(got+"\n"))
	}
	if isRefusal(got, 0, roundedUp(t.SpamBlock())-2) { // another check judges the rounding
		t.Fail(conform.WrongLine, "a block of "+t.SpamBlock().String(), "bob got %s", conform.Quote(got+"\n"))
	}
	t.Note("The block holds for private messages too, also after another command.")
	bob.Send("help")
	answer(t, bob)
	bob.Send(privmsg(carol.Name, refused))
	if got = answer(t, bob); time.Since(began) >= t.SpamBlock() {
		carol.Ignore()
		return
	}
	if want := refusal(t); !want.Is(got) {
		t.Fail(conform.WrongLine, want.Says, "bob got %s", conform.Quote(got+"\n"))
	}
	for _, line := range hears(t, carol) {
		if strings.HasSuffix(line, refused) {
			t.Fail(conform.ExtraLine, "only the ten messages with `msgok` to carol", "carol got %s", conform.Quote(line+"\n"))
		}
	}
}
