package chat

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// numbers has the checks of exact numbers in rules. The checks of the assignment are less
// strict. docs/reference/checks.md lists all rules with a number.
var numbers = []*conform.Check{
	{
		ID: "name-free-in-any-state", Rule: proto.P11, Phase: conform.Last, Step: conform.ExtraStep, Strict: true,
		Title:      "A close or a reset frees the name in any state, also in sync mode, during a block and with unread answers",
		Hint:       "Remove the client under its present name as soon as its stream ends. Do not wait for its inbox, its block or its queue.",
		Needs:      []string{"name-free-after-close", "name-free-after-reset", "two-in-one-segment", "rename", "sync-mode", "line-too-long", "spam-eleventh-refused"},
		TestServer: nameFreeInAnyState,
	},
	{
		ID: "given-name-free", Rule: proto.P11, Also: []proto.Rule{proto.P20, proto.P22}, Phase: conform.Last, Step: conform.ExtraStep, Strict: true,
		Title:      "A given name is free after a close, a reset or a login",
		Hint:       "Treat a given name like any other. Remove it when its client leaves or logs in.",
		Needs:      []string{"given-name-skips-taken", "rename-frees", "name-free-after-close", "name-free-after-reset", "users-gone-without-a-line"},
		TestServer: givenNameFree,
	},
	{
		ID: "msg-count-after-close", Rule: proto.P11, Also: []proto.Rule{proto.P50}, Phase: conform.Last, Step: conform.ExtraStep, Strict: true,
		Title:      "One second after a connection has closed or was reset, `msgok N` no longer counts it",
		Hint:       "Use one collection for the list of users and for the recipients. Do not wait for a failed write to remove a client.",
		Needs:      []string{"msg-count-without-sender", "users-gone-after-close", "users-gone-after-reset"},
		TestServer: msgCountAfterClose,
	},
	{
		ID: "member-in-time", Rule: proto.P12, Also: []proto.Rule{proto.P55}, Phase: conform.Alone, Step: answersFrom, Points: 1, Strict: true,
		Title:      "A silent client is a member within 100 ms after connecting",
		Hint:       "Add a client to the collection when you accept it. Do not wait for its first line.",
		Needs:      []string{"msg-reaches-others", "member-before-speaking", "users-anonymous"},
		TestServer: memberInTime,
	},
	{
		ID: "silent-owns-its-name", Rule: proto.P12, Also: []proto.Rule{proto.P24, proto.P52}, Phase: conform.Alone, Step: conform.ExtraStep, Strict: true,
		Title:      "A silent client gets private messages, and nobody can take its name",
		Hint:       "Use one collection for the list of users and for finding a name.",
		Needs:      []string{"member-in-time", "privmsg-to-anonymous", "name-taken"},
		TestServer: silentOwnsItsName,
	},
	{
		ID: "ends-in-order", Rule: proto.P15, Phase: conform.Alone, Step: answersFrom, Points: 1, Strict: true, Access: conform.WithoutToken,
		Title:      "The server half-closes right after the last line, keeps reading for one second, then closes the socket",
		Hint:       "Half-close as soon as the last line is written. Read and ignore everything for one second, then close the socket.",
		Needs:      []string{"closes-in-order"},
		TestServer: endsInOrder,
	},
	{
		ID: "longest-name-kept", Rule: proto.P21, Also: []proto.Rule{proto.P22}, Step: conform.ExtraStep, Strict: true,
		Title:      "All 32 characters of a name count",
		Hint:       "Store the whole name. In C, a name of 32 characters needs an array of 33 bytes.",
		Needs:      []string{"name-length", "rename", "privmsg-delivered", "privmsg-only-recipient"},
		TestServer: longestNameKept,
	},
	{
		ID: "longest-line-anywhere", Rule: proto.P8, Also: []proto.Rule{proto.P53}, Phase: conform.Last, Step: conform.ExtraStep, Strict: true,
		Title:      "A private message may have 16,384 bytes too, and an inbox stores all of them",
		Hint:       "Limit a line in one place, where you split it from the buffer. The sender's name makes the line that you store longer than that.",
		Needs:      []string{"line-too-long", "two-in-one-segment", "inbox-own", "privmsg-to-oneself", "msg-sender-name"},
		TestServer: longestLineAnywhere,
	},
	{
		ID: "inbox-limits", Rule: proto.P54, Phase: conform.Last, Step: conform.ExtraStep, Strict: true,
		Title:      "The inbox stores the newest 1,000 messages, up to 1 MiB",
		Hint:       "Count all messages, public and private, and their bytes, and drop the oldest ones until both counts are within their limits.",
		Needs:      []string{"inbox-many", "inbox-own", "privmsg-delivered", "long-line-4000", "two-in-one-segment", "text-letters", "cut-character"},
		TestServer: inboxLimits,
	},
	{
		ID: "spam-second", Rule: proto.P60, Step: conform.ExtraStep, Strict: true,
		Title:      "Ten messages within one second are allowed, and ten more one second later",
		Hint:       "Store the times of the last ten messages. Refuse the next one only if the first of them is less than a second old.",
		Needs:      []string{"spam-eleventh-refused", "two-in-one-segment"},
		TestServer: spamSecond,
	},
	{
		ID: "spam-second-private", Rule: proto.P60, Step: conform.ExtraStep, Strict: true,
		Title:      "Private messages in sync mode are counted for one second too",
		Hint:       "Use the same filter for all messages of a connection, in both modes.",
		Needs:      []string{"spam-second", "spam-counts-messages", "privmsg-to-oneself", "sync-holds-messages"},
		TestServer: spamSecondPrivate,
	},
	{
		ID: "spam-block-private", Rule: proto.P60, Also: []proto.Rule{proto.P61}, Step: conform.ExtraStep, Strict: true,
		Title:      "A block for private messages in sync mode has the same length",
		Hint:       "Use the same filter for all messages of a connection, in both modes.",
		Needs:      []string{"two-in-one-segment", "privmsg-to-oneself", "sync-holds-messages"},
		TestServer: spamBlockPrivate,
	},
	{
		ID: "outbox-limit", Rule: proto.P71, Phase: conform.Last, Step: conform.ExtraStep, Strict: true,
		Title:      "A client is disconnected when about 1 MiB of messages waits for it, unless the server refuses private ones",
		Hint:       "Count the bytes of the public and private messages in each client's queue, not their number. A timeout alone does not limit them.",
		Needs:      []string{"silent-reader-disconnected", "users-gone-after-close", "privmsg-delivered", "privmsg-only-recipient", "text-letters", "cut-character", "line-too-long"},
		TestServer: outboxLimit,
	},
	{
		ID: "write-timeout", Rule: proto.P71, Step: conform.ExtraStep, Strict: true,
		Title:      "A client that reads none of its answers is disconnected after 10 s, neither earlier nor much later",
		Hint:       "Give each write a deadline, and start it again whenever the client has taken a byte. A limit for the queue is not enough.",
		Needs:      []string{"two-in-one-segment", "users"},
		TestServer: writeTimeout,
	},
}

// joining is how long a silent connection may take to become a member (P-12).
const joining = 100 * time.Millisecond

func memberInTime(t *conform.ServerT) {
	const inARow = 3    // one alone may connect just before the server looks for new clients
	const together = 20 // a pause in the loop that accepts shows only among several
	peers := room(t, "alice", "carol")
	t.Note("Bob connects and sends nothing. After %v, alice publishes a message: he must get it, be counted, and be in the list.", joining)
	late := t.InTime(func(attempt int) (late string) {
		for i := 1; i <= inARow; i++ {
			if late = joinsLate(t, peers[0], peers[1], t.Dial(fmt.Sprintf("bob%d%d", attempt, i))); late != "" {
				return late
			}
		}
		t.Note("Now %d others connect just before him.", together)
		var others []*conform.Peer
		for i := range together {
			p := t.Dial(fmt.Sprintf("other%d%02d", attempt, i+1))
			p.Ignore()
			p.Hide()
			others = append(others, p)
			t.Pause(2 * time.Millisecond) // with a short backlog, each lost SYN would cost a second
		}
		late = joinsLate(t, peers[0], peers[1], t.Dial(fmt.Sprintf("bob%d%d", attempt, inARow+1)))
		for _, p := range others {
			p.Leave()
		}
		return late
	})
	if late != "" {
		t.Fail(conform.MissingLine, fmt.Sprintf("bob to be a member %v after connecting", joining), "%s", late)
	}
}

// joinsLate says how bob, who has just connected, is not a member in time, or returns "".
func joinsLate(t *conform.ServerT, alice, carol, bob *conform.Peer) string {
	bob.Ignore() // he gets the messages to those after him too
	t.Let(joining)
	text := t.Text("who is there?")
	whileSilent := count(publish(t, alice, text))
	var list []string
	if t.Step() >= listFrom {
		list = namesAsked(alice)
	}
	heard := hears(t, bob)
	own := t.Text("here")
	afterwards := count(publish(t, bob, own)) // counts alice instead of bob
	heardPublicly(t, carol, text)
	given := heardPublicly(t, carol, own)
	switch {
	case len(heard) == 0:
		return "alice's message did not reach bob"
	case list != nil && !slices.Contains(list, given):
		return "bob was not in the list"
	case whileSilent < afterwards:
		return fmt.Sprintf("alice's `msgok %d` did not count bob; his own message got `msgok %d`", whileSilent, afterwards)
	}
	return ""
}

func silentOwnsItsName(t *conform.ServerT) {
	alice := member(t, "alice")
	late := t.InTime(func(attempt int) string {
		before := namesAsked(alice)
		t.Dial(fmt.Sprint("bob", attempt)).Ignore()
		t.Let(joining)
		given := newNames(namesAsked(alice), before)
		if len(given) != 1 {
			t.Remark("`users` did not show which name the silent client has")
			return ""
		}
		alice.Send(privmsg(given[0], t.Text("hi")))
		if got := answer(t, alice); !msgok.Is(got) {
			return "a private message to him got " + conform.Quote(got+"\n")
		}
		alice.Send("login " + given[0])
		if got := answer(t, alice); got == "loginok" {
			return "alice could take his name"
		}
		return ""
	})
	if late != "" {
		t.Fail(conform.WrongLine, fmt.Sprintf("the silent bob to own his name %v after connecting", joining), "%s", late)
	}
}

// orderlyEnd is what P-15 asks for.
var orderlyEnd = fmt.Sprintf("the last line, EOF immediately after it, and then a reader for %v", conform.Lingering)

func endsInOrder(t *conform.ServerT) {
	const request = "GET / HTTP/1.1\r"
	refused := func(who string, attempt int, line string) *conform.Peer {
		browser := t.Dial(fmt.Sprint(who, attempt))
		browser.Send(line)
		browser.ExpectLine(notSupported)
		return browser
	}
	keepsSending := func(who, line string) func(attempt int) string {
		return func(attempt int) string {
			asked := time.Now()
			return refused(who, attempt, line).EndsInOrder(asked)
		}
	}
	for _, try := range []func(attempt int) string{
		func(attempt int) string {
			return t.Lingers(func(nth int) (*conform.Peer, time.Time) {
				asked := time.Now()
				return refused([]string{"browser", "secure", "silent"}[nth], attempt, []string{request, "\x16\x03\x01", request}[nth]), asked
			})
		},
		keepsSending("relayed", "\x00\x03\x00\x20"),
		keepsSending("caller", "\x01\x64\x00\x01"),
		func(attempt int) string { return refused("quiet", attempt, request).DiscardsInput() },
	} {
		if late := t.InTime(try); late != "" {
			t.Fail(conform.Closed, orderlyEnd, "%s", late)
		}
	}
}

func longestNameKept(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	t.Note("Their new names differ only in the last character.")
	for _, p := range peers {
		p.Name = (t.Name("") + strings.Repeat("y", 31))[:31] + p.Who[:1]
		login(p, p.Name, "loginok")
	}
	alice, bob, text := peers[0], peers[1], t.Text("hi")
	alice.Send(privmsg(bob.Name, text))
	alice.Expect(msgok)
	bob.Expect(conform.Exactly(privmsg(alice.Name, text)))
}

func longestLineAnywhere(t *conform.ServerT) {
	alice := toItself(t, "alice")
	line := alice.start + t.Text(longText(t, limit-len(alice.start+t.Text(""))))
	t.Note("The next command arrives together with the end of this line, and does not count for its length.")
	alice.SendTogether(line, "sync")
	alice.Expect(msgok)
	alice.ExpectLine("modeok")
	bob, text := member(t, "bob"), t.Text(longText(t, limit-len("msg "+t.Text(""))))
	publish(t, bob, text)
	if got := read(t, alice.Peer); !slices.Equal(got, []string{line, "msg " + bob.Name + " " + text}) {
		t.Fail(conform.WrongLine, fmt.Sprintf("both messages of %d bytes in alice's inbox", limit), "one was missing or changed")
	}
}

// The limits of an inbox (P-54).
const (
	inboxMessages = 1000
	inboxBytes    = 1 << 20
)

func inboxLimits(t *conform.ServerT) {
	alice, bob, carol := chatter(t, "alice"), member(t, "bob"), chatter(t, "carol")
	for _, p := range []*conform.Peer{alice, bob, carol} {
		mode(p, "sync")
	}
	// A server may limit an inbox for only one kind of messages. So each kind is the last for somebody.
	overfill := func(who string, speakers int, text func(number int) string) map[*conform.Peer][]string {
		public := fill(t, who, speakers, text)
		t.Note("Bob also gets ten private messages.")
		var private []string
		for i := range 10 {
			private = append(private, text(len(public)+i+1))
		}
		whisperAll(t, who, bob, private)
		return map[*conform.Peer][]string{alice: public, bob: slices.Concat(public, private)}
	}
	t.Note("More than %d messages arrive for alice and bob.", inboxMessages)
	sent := overfill("speaker", inboxMessages/10+2, func(number int) string { return t.Text(fmt.Sprintf("number %d", number)) })
	for _, p := range []*conform.Peer{alice, bob} {
		if got := newest(t, p, sent[p]); len(got) != inboxMessages {
			t.Fail(conform.WrongLine, fmt.Sprintf("%d messages in %s's inbox", inboxMessages, p.Who), "there were %d", len(got))
		}
	}
	t.Note("More than 1 MiB arrives for them.")
	const long = 4000
	short := sent[alice]
	sent = overfill("orator", inboxBytes/long/10+4, func(number int) string {
		word := t.Text("ø") // two bytes, but one character
		return fmt.Sprintf("long %d,%s", number, strings.Repeat(word, long/len(word)))
	})
	holdsInboxBytes(t, alice, sent[alice])
	holdsInboxBytes(t, bob, sent[bob])
	t.Note("Carol's inbox was still full of the short messages. So a long one must displace several.")
	holdsInboxBytes(t, carol, slices.Concat(short, sent[alice]))
	settled(alice, bob, carol)
}

// holdsInboxBytes reads p's inbox, which must contain as many of these texts as fit.
func holdsInboxBytes(t *conform.ServerT, p *conform.Peer, want []string) {
	got := newest(t, p, want)
	size, longest := 0, 0
	for _, line := range got {
		size += len(line) // the rule does not say whether line ends count; this allows for both
		longest = max(longest, len(line)+1)
	}
	if size > inboxBytes || size+len(got)+longest <= inboxBytes {
		t.Fail(conform.WrongLine, "as many messages in "+p.Who+"'s inbox as fit into 1 MiB", "there were %d of %d, in %d bytes", len(got), len(want), size)
	}
}

// whisperAll connects a speaker that sends these texts to one recipient. It takes any answers,
// because the server may disconnect the recipient meanwhile. It returns how often that was busy.
func whisperAll(t *conform.ServerT, who string, to *conform.Peer, texts []string) (busy int) {
	speaker := t.Login(who)
	speaker.PassOver(isMessage)
	for _, text := range texts {
		speaker.Send(privmsg(to.Name, text))
	}
	for range texts {
		if answer(t, speaker) == "msgerr recipient busy" {
			busy++
		}
	}
	speaker.Leave()
	return busy
}

// fill connects this many speakers one after the other. Each publishes ten messages. fill
// returns the texts.
func fill(t *conform.ServerT, who string, speakers int, text func(number int) string) (sent []string) {
	for i := range t.AllOf(speakers, "speakers") {
		speaker := chatter(t, fmt.Sprintf("%s%d", who, i+1))
		speaker.PassOver(isMessage)
		var lines []string
		for range 10 {
			sent = append(sent, text(len(sent)+1))
			lines = append(lines, "msg "+sent[len(sent)-1])
		}
		speaker.SendTogether(lines...)
		for range lines {
			speaker.Expect(msgok)
		}
		speaker.Hide()
		speaker.Leave()
	}
	return sent
}

// newest reads p's inbox, which must contain the newest of these texts. Messages from
// other clients may be in it too.
func newest(t *conform.ServerT, p *conform.Peer, want []string) (all []string) {
	p.Send("inbox")
	all = p.Block("inbox")
	got := own(t, all)
	if len(got) > len(want) {
		t.Fail(conform.ExtraLine, fmt.Sprintf("at most %d messages of this check", len(want)), "there were %d", len(got))
	}
	for i, text := range want[len(want)-len(got):] {
		if _, sent := senderAndText(got[i]); sent != text {
			t.Fail(conform.WrongLine, fmt.Sprintf("the newest messages in %s's inbox, in their order: as number %d, %s", p.Who, i+1, conform.Quote(text)),
				"it was %s", conform.Quote(got[i]+"\n"))
		}
	}
	return all
}
