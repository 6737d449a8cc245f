package chat

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/proto"
)

// spam has the checks of the spam filter, an extra of the assignment. It says: "over 10
// messages a second: blocked for 10 seconds, with an error at least the first time". The
// dialect of the course accepts every reading of that. The two checks that wait for the end of a
// block depend on few others, so that they start early.
var spam = []*conform.Check{
	{
		ID: "spam-eleventh-refused", Rule: proto.P60, Also: []proto.Rule{proto.P61}, Step: conform.ExtraStep,
		Title:      "Of eleven messages at once, ten are accepted and the eleventh is refused",
		Hint:       "Store the times of a connection's last ten messages. Refuse the next one if the oldest of them is less than a second old.",
		Needs:      []string{"msg-answered", "two-in-one-segment"},
		TestServer: spamEleventhRefused,
	},
	{
		ID: "spam-refused-not-delivered", Rule: proto.P61, Step: conform.ExtraStep,
		Title:      "During a block, every message is refused with an answer and reaches nobody",
		Hint:       "Ask the filter before you iterate over the other clients, and answer each message that it refuses.",
		Needs:      []string{"spam-eleventh-refused"},
		TestServer: spamRefusedNotDelivered,
	},
	{
		ID: "spam-block-ends", Rule: proto.P60, Step: conform.ExtraStep,
		Title:      "After the block, messages are accepted again, even ten at once, but not a flood",
		Hint:       "Store the time at which the block ends, and then forget the earlier messages.",
		Needs:      []string{"two-in-one-segment"},
		TestServer: spamBlockEnds,
	},
	{
		ID: "spam-block-not-prolonged", Rule: proto.P61, Also: []proto.Rule{proto.P60}, Step: conform.ExtraStep,
		Title:      "The block has its full length, and refused messages do not extend it",
		Hint:       "Set the end of the block when it begins, not for each refused message.",
		Needs:      []string{"two-in-one-segment"},
		TestServer: spamBlockNotProlonged,
	},
	{
		ID: "spam-steady-talk", Rule: proto.P60, Step: conform.ExtraStep,
		Title:      "One message every 150 ms is never refused, but a burst after that is",
		Hint:       "Count only the messages of the last second. Forget older ones, so that they neither count nor hide a burst.",
		Needs:      []string{"spam-eleventh-refused", "msg-answered", "msg-reaches-others"},
		TestServer: spamSteadyTalk,
	},
	{
		ID: "spam-commands-during-block", Rule: proto.P60, Also: []proto.Rule{proto.P43}, Step: conform.ExtraStep,
		Title:      "During a block, other commands are answered and messages arrive",
		Hint:       "A block only refuses messages. A thread that sleeps for ten seconds instead answers nothing.",
		Needs:      []string{"spam-eleventh-refused", "msg-reaches-others"},
		TestServer: spamCommandsDuringBlock,
	},
	{
		ID: "spam-block-is-for-one", Rule: proto.P60, Step: conform.ExtraStep,
		Title:      "The block of one connection does not affect others",
		Hint:       "Store the times of messages in each client's handler, not in the server.",
		Needs:      []string{"spam-eleventh-refused"},
		TestServer: spamBlockIsForOne,
	},
	{
		ID: "spam-login-lifts-nothing", Rule: proto.P60, Step: conform.ExtraStep,
		Title:      "A login neither ends the block nor resets the count",
		Hint:       "The count and the block belong to the connection, not to its name or its mode.",
		Strict:     true,
		Needs:      []string{"spam-eleventh-refused"},
		TestServer: spamLoginLiftsNothing,
	},
	{
		ID: "spam-counts-messages", Rule: proto.P60, Step: conform.ExtraStep,
		Title: "Public and private messages count, other lines do not",
		Hint: "Count private messages to unknown recipients. Do not count messages without a text, private messages without a login, or other " +
			"commands.",
		Strict:     true,
		Needs:      []string{"spam-refused-not-delivered", "msg-without-text", "privmsg-needs-login", "privmsg-unknown-recipient", "privmsg-delivered"},
		TestServer: spamCountsMessages,
	},
}

// rate is how many messages a connection may send in a second.
const rate = 10

const (
	noFilter      = "this server accepts eleven messages at once, and refuses no twelfth; the assignment does not require a spam filter"
	acceptsEleven = "it accepts more than ten messages within a second"
)

// afterBlock is how long after the first refusal a message must be accepted.
func afterBlock(t *conform.ServerT) time.Duration {
	return t.SpamBlock() + min(500*time.Millisecond, t.SpamBlock()/4)
}

// refusal wants the answer to a refused message. The dialect of the course accepts any
// message error.
func refusal(t *conform.ServerT) conform.Want {
	most := roundedUp(t.SpamBlock())
	want := conform.Want{
		Says: fmt.Sprintf("%s, N being 1 to %d", conform.Quote("msgerr spam, blocked for N s\n"), most),
		Is:   func(line string) bool { return isRefusal(line, 1, most) },
	}
	if t.Course() {
		want.Says += ", or another message error"
		want.Is = isMessageError
	}
	return want
}

func isMessageError(line string) bool { return strings.HasPrefix(line, "msgerr") }

// isRefusal reports whether a line refuses a message for a number of seconds in this
// range.
func isRefusal(line string, least, most int) bool {
	rest, ok := strings.CutPrefix(line, "msgerr spam, blocked for ")
	seconds, s := strings.CutSuffix(rest, " s")
	n, err := strconv.Atoi(seconds)
	return ok && s && err == nil && strconv.Itoa(n) == seconds && least <= n && n <= most
}

// burst publishes eleven messages from p in one segment and returns the answer to the
// last. It makes p skip messages that may be returned to it.
func burst(t *conform.ServerT, p *conform.Peer) string {
	p.PassOver(isMessage)
	sendBurst(t, p)
	for range rate {
		p.Expect(msgok)
	}
	return p.Expect(conform.Want{Says: "an answer to the eleventh message", Is: func(string) bool { return true }})
}

// orTwelfth returns the answer to the eleventh message or a refusal of the next, and that message's number.
// In the course, the eleventh may be accepted and still begin a block.
func orTwelfth(t *conform.ServerT, p *conform.Peer, eleventh string) (answer string, number int) {
	if t.Course() && msgok.Is(eleventh) && p.TrySend("msg "+burstText(t, p, rate+2)+"\n") {
		if twelfth, _ := p.Line(time.Second); isMessageError(twelfth) {
			return twelfth, rate + 2
		}
	}
	return eleventh, rate + 1
}

func burstText(t *conform.ServerT, p *conform.Peer, number int) string {
	return t.Text(fmt.Sprintf("%s %d", p.Who, number))
}

// sendBurst sends eleven messages from p in one segment.
func sendBurst(t *conform.ServerT, p *conform.Peer) {
	var lines []string
	for i := range rate + 1 {
		lines = append(lines, "msg "+burstText(t, p, i+1))
	}
	p.SendTogether(lines...)
}

// block is a connection that is blocked for spam.
type block struct {
	voice
	begun time.Time // at the latest when the block began
	known time.Time // at the earliest when the block began
	first int       // the number of the first refused message
}

// blocked connects a client and causes a block. If that fails, it skips the check:
// another check covers that.
func blocked(t *conform.ServerT, connect func(string) *conform.Peer) block {
	var begun time.Time
	for _, who := range []string{"alice", "alicia"} { // a server that counts by full seconds may begin a new one
		p := connect(who)
		begun = time.Now()
		if got, number := orTwelfth(t, p, burst(t, p)); isMessageError(got) {
			return block{inPublic(p), begun, time.Now(), number}
		}
		p.Leave()
	}
	if t.Course() {
		t.Excuse(noFilter)
	}
	noBlock(t, begun, "spam-eleventh-refused")
	panic("unreachable: noBlock ends the check")
}

// tooSlowForSpam is a reason to skip a check.
const tooSlowForSpam = "this server takes more than a second for eleven messages, so that they are not spam"

// noBlock ends a check whose messages since begun have caused no block. Another check covers that.
func noBlock(t *conform.ServerT, begun time.Time, id string) {
	if time.Since(begun) >= time.Second {
		t.Skip(tooSlowForSpam)
	}
	t.Unmet("it requires a block for spam, which did not begin: see %s", id)
}

// blockedAfterAPause is blocked with a pause before the eleventh message. That shows from which message
// the block counts, which the course leaves open.
func blockedAfterAPause(t *conform.ServerT) block {
	if t.Course() {
		return blocked(t, chatters(t))
	}
	p := t.Login("alice1")
	p.PassOver(isMessage)
	letsAll(t, inPublic(p), rate)
	t.Pause(700 * time.Millisecond)
	begun := time.Now()
	p.Send("msg " + burstText(t, p, rate+1))
	if isMessageError(answer(t, p)) {
		return block{inPublic(p), begun, time.Now(), rate + 1}
	}
	p.Leave() // on a busy machine, the second may be over
	return blocked(t, chatters(t))
}

// isOver reports whether the block may be over.
func (b block) isOver(t *conform.ServerT) bool { return time.Since(b.begun) >= t.SpamBlock() }

func spamEleventhRefused(t *conform.ServerT) {
	t.Note("Alice sends eleven messages in one segment.")
	got, number, slow := "", 0, false
	for i, who := range []string{"alice", "bob", "carol"} {
		began := time.Now()
		p := chatter(t, who)
		got = burst(t, p)
		slow = time.Since(began) >= time.Second
		got, number = orTwelfth(t, p, got)
		if !msgok.Is(got) || !slow && (i > 0 || !t.Course()) {
			break
		}
		t.Note("All were accepted. The server may have counted some of them in the next second, so this is repeated.")
	}
	if msgok.Is(got) && slow {
		t.Skip(tooSlowForSpam)
	}
	if msgok.Is(got) && t.Course() {
		t.Excuse(noFilter)
	}
	if want := refusal(t); !want.Is(got) {
		cause := ""
		if msgok.Is(got) {
			cause = acceptsEleven
		}
		t.FailBecause(cause, conform.WrongLine, "as the answer to the eleventh message: "+want.Says, "it was %s", conform.Quote(got+"\n"))
	}
	if number > rate+1 {
		t.Remark("it refuses the twelfth message; parley already refuses the eleventh")
	}
	if most := roundedUp(t.SpamBlock()); !isRefusal(got, 1, most) {
		t.Remark("it refuses with %s; parley also says for how long: %s", conform.Quote(got+"\n"), conform.Quote(fmt.Sprintf("msgerr spam, blocked for %d s\n", most)))
	}
}

func spamRefusedNotDelivered(t *conform.ServerT) {
	bob := chatter(t, "bob")
	alice := blocked(t, chatters(t))
	answered := stillRefused(t, alice, "once more")
	for _, line := range hears(t, bob) {
		if strings.HasSuffix(line, burstText(t, alice.Peer, alice.first)) || strings.HasSuffix(line, t.Text("once more")) {
			t.FailBecause("it answers with an error but still delivers the message", conform.ExtraLine, "only the messages with `msgok` to bob", "bob got %s", conform.Quote(line+"\n"))
		}
	}
	switch {
	case answered:
	case t.Course():
		t.Remark("later messages during a block get no answer; with parley each gets one (P-43)")
	default:
		t.Fail(conform.MissingLine, refusal(t).Says+", to each message during the block", "nothing came to %s within %v", alice.Who, t.Timeout())
	}
}

// stillRefused publishes a message from p during the block and takes the answer. It
// reports whether there was one: only spam-refused-not-delivered judges that.
func stillRefused(t *conform.ServerT, p block, text string) (answered bool) {
	p.Send("msg " + t.Text(text))
	line, ok := p.Line(t.Timeout())
	if t.Learned("msg-answered") == noAnswer && msgok.Is(line) {
		return false
	}
	switch {
	case !ok || isMessageError(line):
	case p.isOver(t):
		t.Skip("the block of %v was over before it could be checked: the answers took too long", t.SpamBlock())
	default:
		t.Fail(conform.WrongLine, refusal(t).Says, "%s got %s", p.Who, conform.Quote(line+"\n"))
	}
	return ok
}

func spamBlockEnds(t *conform.ServerT) {
	alice := blocked(t, chatters(t))
	t.Note("Alice sends nothing for %v, then ten messages at once.", afterBlock(t))
	t.Pause(afterBlock(t))
	began := time.Now()
	for i := range rate {
		lets(t, alice.voice, fmt.Sprintf("after the block %d", i+1))
	}
	if t.Course() {
		refusesAFlood(t, alice.Peer)
		return
	}
	t.Note("The eleventh begins another block.")
	refusesOneMore(t, alice.Peer, began)
}

// refusesOneMore fails the check if an eleventh message from p begins no block, or one of another
// length. began is a time before the first of the ten. Other checks judge the words of the refusal.
func refusesOneMore(t *conform.ServerT, p *conform.Peer, began time.Time) {
	p.Send("msg " + t.Text("one too many"))
	got := p.Expect(conform.Want{Says: "an answer to the eleventh message", Is: func(string) bool { return true }})
	seconds := roundedUp(t.SpamBlock())
	otherLength := isRefusal(got, 0, seconds-2) || isRefusal(got, seconds+1, math.MaxInt) // another check judges the rounding
	if !isMessageError(got) && time.Since(began) < time.Second || otherLength {
		t.Fail(conform.WrongLine, "as the answer to the eleventh message: "+refusal(t).Says, "it was %s", conform.Quote(got+"\n"))
	}
	if isMessageError(got) {
		stillRefused(t, block{voice: inPublic(p), begun: began}, "in the new block")
	}
}

func spamBlockNotProlonged(t *conform.ServerT) {
	alice := blockedAfterAPause(t)
	late := t.SpamBlock() * 7 / 10
	t.Note("After %v, within the block of %v, alice sends another message.", late, t.SpamBlock())
	t.Pause(late)
	stillRefused(t, alice, "too early")
	if !t.Course() {
		alice.Send(privmsg(t.Name("nobody"), t.Text("in private")))
		answer(t, alice.Peer) // spam-counts-messages judges it
		between(t, alice.Peer, "help")
		refusedToTheEnd(t, alice)
		keepsTrying(t, alice)
	}
	isLifted(t, alice)
}

// isLifted waits for the end of a block. Then the server must accept a message.
func isLifted(t *conform.ServerT, p block) {
	t.Note("%v after the first refusal, the block must be over.", afterBlock(t))
	t.Pause(afterBlock(t) - time.Since(p.known))
	lets(t, p.voice, "after the block")
}

// refusedToTheEnd sends messages from p until shortly before the block ends, and
// checks the remaining seconds. It ignores an answer that may have come after the block,
// because the machine may be busy.
func refusedToTheEnd(t *conform.ServerT, p block) {
	for _, percent := range []time.Duration{77, 80, 90, 95} {
		t.Pause(t.SpamBlock()*percent/100 - time.Since(p.known))
		sent := time.Now()
		p.say(t, fmt.Sprintf("after %d %% of the block", percent))
		line := answer(t, p.Peer)
		if p.isOver(t) {
			return
		}
		// The remaining time of the block when the server handled the message, at least
		// and at most.
		least, most := t.SpamBlock()-time.Since(p.begun), t.SpamBlock()-sent.Sub(p.known)
		if !isRefusal(line, roundedUp(least-conform.Gap), roundedUp(most+conform.Gap)) {
			t.Fail(conform.WrongLine, fmt.Sprintf("%s, N being the remaining seconds, rounded up", conform.Quote("msgerr spam, blocked for N s\n")),
				"%s got %s when %.2f s were left", p.Who, conform.Quote(line+"\n"), most.Seconds())
		}
	}
}

// keepsTrying publishes ten messages from p in the last moments of the block. They must not count after it.
func keepsTrying(t *conform.ServerT, p block) {
	// After the block, the last message may have counted. Without msgok, nothing shows which of ten do.
	if p.isOver(t) || t.Learned("msg-answered") == noAnswer {
		return
	}
	t.Pause(afterBlock(t) - 800*time.Millisecond - time.Since(p.known))
	t.Note("Alice sends ten more messages. If the server refuses them, they do not count.")
	p.SendTogether(slices.Repeat([]string{"msg " + t.Text("now?")}, rate)...)
	accepted := false
	for range rate {
		accepted = !isMessageError(answer(t, p.Peer)) || accepted
	}
	if accepted {
		t.Pause(time.Second + conform.Gap)
	}
}

// roundedUp returns a time in whole seconds, at least one.
func roundedUp(d time.Duration) int { return max(1, int(math.Ceil(d.Seconds()))) }

func spamSteadyTalk(t *conform.ServerT) {
	alice := chatter(t, "alice")
	alice.PassOver(isMessage)
	for i := range rate + 2 {
		if i > 0 {
			t.Pause(150 * time.Millisecond)
		}
		lets(t, inPublic(alice), fmt.Sprintf("steady %d", i+1))
	}
	refusesAFlood(t, alice)
}

// refusesAFlood is refusesOneMore for every reading of the assignment.
func refusesAFlood(t *conform.ServerT, alice *conform.Peer) {
	t.Note("Now alice sends as fast as she can. However the server counts its seconds, it must refuse one of %d.", 2*rate+1)
	began := time.Now()
	for i := range 2*rate + 1 {
		alice.Send("msg " + t.Text(fmt.Sprintf("fast %d", i+1)))
		if line, _ := alice.Line(t.Timeout()); !msgok.Is(line) || time.Since(began) >= time.Second {
			return // only the first refusal needs an answer
		}
	}
	t.FailBecause(acceptsEleven, conform.WrongLine, refusal(t).Says, "it accepted all %d", 2*rate+1)
}

func spamCommandsDuringBlock(t *conform.ServerT) {
	bob := member(t, "bob")
	alice := blocked(t, func(who string) *conform.Peer { return member(t, who) })
	alice.PassOver(nil)
	t.Note("Alice is blocked. That applies to her messages, not to her other commands.")
	commands := []string{"help", "users"}
	if !t.Course() { // there they are optional
		commands = append(commands, "inbox", "joke")
	}
	for _, command := range commands {
		alice.Send(command)
		line := alice.Expect(conform.Want{Says: "an answer to " + conform.Quote(command+"\n"), Is: func(string) bool { return true }})
		switch {
		case !isMessageError(line):
		case t.Course():
			t.Remark("during a block, it answers %s with %s; parley blocks only messages", conform.Quote(command+"\n"), conform.Quote(line+"\n"))
		default:
			t.Fail(conform.WrongLine, "the usual answer to "+conform.Quote(command+"\n"), "alice got %s", conform.Quote(line+"\n"))
		}
	}
	bob.Ignore() // he got alice's messages from before her block
	bob.PassOver(isMessage)
	text := t.Text("can you hear me?")
	bob.Send("msg " + text)
	alice.Expect(conform.Exactly("msg " + bob.Name + " " + text))
	answer(t, bob)
}

func spamBlockIsForOne(t *conform.ServerT) {
	blocked(t, chatters(t))
	bob := chatter(t, "bob")
	bob.PassOver(isMessage)
	lets(t, inPublic(bob), "it was not me")
}

func spamLoginLiftsNothing(t *conform.ServerT) {
	requireGuests(t)
	alice := blocked(t, t.Connect)
	outwaitBurst(t)
	alice.Send("login " + alice.Name)
	alice.ExpectLine("loginok")
	stillRefused(t, alice, "under another name")
	t.Note("No other command ends the block either.")
	for _, command := range []string{"login " + alice.Name, "login x" + alice.Name, "help", "users", "inbox", "sync", "async"} {
		between(t, alice.Peer, command)
		stillRefused(t, alice, "still blocked")
	}
	t.Note("Bob sends half of his messages in sync mode. He logs in and changes his mode between the tenth and the eleventh.")
	bob := t.Connect("bob")
	bob.PassOver(isMessage)
	began := time.Now()
	for i := range rate {
		if i == rate/2 {
			usual(t, bob, "sync")
		}
		lets(t, inPublic(bob), fmt.Sprintf("before the login %d", i+1))
	}
	bob.Send("login " + bob.Name)
	bob.ExpectLine("loginok")
	usual(t, bob, "async")
	refusesOneMore(t, bob, began)
	t.Note("Alice leaves. A new client with her name is not blocked.")
	alice.Close()
	if heir := t.Connect("heir"); mayTake(t, heir, "x"+alice.Name) {
		// Nobody gets it: other checks cover a write to a client that has left.
		if got := usual(t, heir, privmsg(t.Name("nobody"), t.Text("it was not me"))); refusal(t).Is(got) {
			t.Fail(conform.WrongLine, "no block for a new connection", "heir got %s", conform.Quote(got+"\n"))
		}
	}
}
