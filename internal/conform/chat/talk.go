package chat

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"parley/internal/conform"
)

// The assignment's steps from which a server has features that many checks use.
const (
	answersFrom = 16 // every command has an answer
	helpFrom    = 17
	loginFrom   = 18
	listFrom    = 19
	privateFrom = 20
)

const notSupported = "cmderr command not supported"

// msgok is the answer to a public message if other clients may be on the server.
var msgok = conform.Matching(`msgok (0|[1-9]\d*)`, conform.Quote("msgok N\n")+", N being the number of recipients")

func isMessage(line string) bool {
	return strings.HasPrefix(line, "msg ") || strings.HasPrefix(line, "privmsg ")
}

// room connects these clients and returns when the server knows them all.
func room(t *conform.ServerT, who ...string) []*conform.Peer {
	peers := make([]*conform.Peer, len(who))
	for i, name := range who {
		peers[i] = chatter(t, name)
	}
	if t.Step() < answersFrom {
		awaitMembers(t, peers...)
	}
	return peers
}

// chatter connects a client whose login does not matter to the check. It logs in only if the
// server's messages need that.
func chatter(t *conform.ServerT, who string) *conform.Peer { return chatters(t)(who) }

// chatters returns the function that connects such clients.
func chatters(t *conform.ServerT) func(who string) *conform.Peer {
	if needsLogins(t) {
		return t.Login
	}
	return t.Connect
}

// requireGuests skips a check whose clients must chat without a login, if they cannot.
func requireGuests(t *conform.ServerT) {
	if needsLogins(t) {
		t.Skip("it requires messages without a login: see msg-reaches-others")
	}
}

// needsLogins reports whether messages need a login. It is false in a repeat of msg-reaches-others.
func needsLogins(t *conform.ServerT) bool {
	return t.Overlooks("msg-reaches-others") && t.Learned("msg-reaches-others") == onlyLogins
}

// maxAdding limits what a long timeout adds to the pause of [awaitMembers], because a run has many of them.
const maxAdding = 2 * time.Second

// awaitMembers gives the server time to accept and add clients, if no answer can show that. A JVM is slow for
// its first one. A server that pauses between two accepts may need as long to add the last client.
func awaitMembers(t *conform.ServerT, peers ...*conform.Peer) {
	var gap time.Duration
	for _, p := range peers {
		began := t.Clock()
		if !isAccepted(t, p) {
			break // the check fails for what it misses
		}
		gap = t.Clock() - began
	}
	t.Pause(max(4*conform.Silence, min(t.Timeout()/5, maxAdding)) + max(gap, time.Duration(len(peers))*conform.Silence/2))
}

// isAccepted waits until the server has accepted a client, at most for the timeout. The server's kernel
// completes a connection by itself, so only that kernel knows the difference.
func isAccepted(t *conform.ServerT, p *conform.Peer) bool {
	for range t.Attempts("the server to accept "+p.Who, t.Timeout()) {
		if !p.AwaitsAccept() {
			return true
		}
	}
	return false
}

// members connects these clients and logs them in.
func members(t *conform.ServerT, who ...string) []*conform.Peer {
	peers := make([]*conform.Peer, len(who))
	for i, name := range who {
		peers[i] = member(t, name)
	}
	return peers
}

// member connects a client and logs it in. It skips notices of logins and the like: the
// check no-notices covers them.
func member(t *conform.ServerT, who string) *conform.Peer {
	p := t.Login(who)
	token := t.Text("")
	p.PassOver(func(line string) bool { return strings.HasPrefix(line, "msg ") && !strings.HasSuffix(line, token) })
	return p
}

// publish sends a message and returns the answer, whatever it is. From then on the speaker
// skips messages: another check covers whether a server returns them to their sender.
func publish(t *conform.ServerT, speaker *conform.Peer, text string) string {
	speaker.PassOver(isMessage)
	speaker.Send("msg " + text)
	if t.Step() < answersFrom {
		speaker.Ignore()
		return ""
	}
	return answer(t, speaker)
}

// answer takes the answer to a message, whatever it is. If there is none, it skips the
// check: other checks cover that.
func answer(t *conform.ServerT, p *conform.Peer) string {
	line, ok := p.Line(t.Timeout())
	if !ok {
		t.Unmet("it requires an answer to each message, but none came to %s: see every-command-answered", p.Who)
	}
	return line
}

// invalidName returns a name with spaces. A lax server accepts it or its first word, so each check has its own.
func invalidName(t *conform.ServerT) string { return t.Name("not") + " a name" }

// usual takes the answer to a command. If there is none, it skips the check: the check of
// that command covers it.
func usual(t *conform.ServerT, p *conform.Peer, command string) string {
	p.Send(command)
	line, ok := p.Line(t.Timeout())
	if !ok {
		t.Unmet("it requires an answer to %s, which did not come", conform.Quote(command+"\n"))
	}
	return line
}

// isAgain reports whether got answers the same command as the earlier answer. Only errors must have
// the same words: the names in a list may change, and so may their order.
func isAgain(got, earlier string) bool {
	word, _, _ := strings.Cut(earlier, " ")
	return got == earlier || !isError(earlier) && strings.HasPrefix(got, word+" ")
}

// lineWith returns the first line to p that contains text, or "". No other line to p matters any more.
func lineWith(t *conform.ServerT, p *conform.Peer, text string) string {
	p.Ignore()
	for line := range p.Lines(t.Timeout()) {
		if strings.Contains(line, text) {
			return line
		}
	}
	return ""
}

// hears returns the messages that have come to p. It sends a command and reads up to the
// answer.
func hears(t *conform.ServerT, p *conform.Peer) (messages []string) {
	within := t.Timeout()
	if t.Step() < answersFrom {
		within = conform.Silence
	} else {
		p.Send(t.Fence().Command)
	}
	for line := range p.Lines(within) {
		if !isMessage(line) {
			break
		}
		messages = append(messages, line)
	}
	return messages
}

// hearsNothing fails the check, with this cause, if a message has come to p.
func hearsNothing(t *conform.ServerT, p *conform.Peer, cause string) {
	if got := hears(t, p); len(got) > 0 {
		t.FailBecause(cause, conform.ExtraLine, "no message to "+p.Who, "%s got %s", p.Who, conform.Quote(got[0]+"\n"))
	}
}

// settled proves for each peer, by a command and its answer, that nothing more has come.
// This saves the silence at the end of a check, which costs time if checks run one at a
// time.
func settled(peers ...*conform.Peer) {
	for _, p := range peers {
		p.Quiet()
		p.Ignore()
	}
}

// heardPublicly takes the public message with this text from p and returns its sender's
// name. If it does not come, the check is skipped.
func heardPublicly(t *conform.ServerT, p *conform.Peer, text string) (sender string) {
	line, ok := p.Line(t.Timeout())
	if !ok {
		t.Unmet("it requires that public messages reach %s, which this one did not: see msg-reaches-others", p.Who)
	}
	sender, rest, _ := strings.Cut(strings.TrimPrefix(line, "msg "), " ")
	if !strings.HasPrefix(line, "msg ") || rest != text {
		t.Unmet("it requires public messages, but this came instead: %s; see msg-reaches-others", conform.Quote(line+"\n"))
	}
	return sender
}

// publicMessage wants a public message with this text from any sender.
func publicMessage(text string) conform.Want {
	return conform.Want{
		Says: conform.Quote("msg SENDER "+text+"\n") + ", SENDER being the sender's name",
		Is: func(line string) bool {
			rest, isPublic := strings.CutPrefix(line, "msg ")
			sender, sent, _ := strings.Cut(rest, " ")
			return isPublic && sender != "" && sent == text
		},
	}
}

// refuses sends a line that is not a command and takes the answer (P-30). The assignment
// names this answer but not every case, so its dialect accepts other errors.
func refuses(t *conform.ServerT, p *conform.Peer, sent string) {
	t.Note("The server does not support the command %s.", conform.Quote(sent+"\n"))
	p.Send(sent)
	want := conform.Exactly(notSupported)
	if t.Course() {
		want.Is = isError
	}
	if line := p.Expect(want); line != notSupported {
		t.Remark("it answers %s with %s; parley answers %s", conform.Quote(sent+"\n"), conform.Quote(line+"\n"), conform.Quote(notSupported+"\n"))
	}
}

func isError(line string) bool {
	word, _, _ := strings.Cut(line, " ")
	return word == "cmderr" || word == "msgerr" || word == "loginerr"
}

// refusesArgument is refuses for a command without arguments (P-58). In the dialect of
// the course, the server may ignore the argument.
func refusesArgument(t *conform.ServerT, p *conform.Peer, command, usually string) {
	sent := command + " " + t.Text("please")
	other := t.Connect("other")
	usual(t, other, command)
	other.Ignore() // a joke may have several lines
	p.Send(sent)
	want := conform.Exactly(notSupported)
	if t.Course() {
		want.Says += " or the usual answer to " + conform.Quote(command+"\n")
		want.Is = func(line string) bool {
			word, _, _ := strings.Cut(line, " ")
			return isError(line) || word == usually
		}
	}
	if line := p.Expect(want); line != notSupported {
		t.Remark("it answers %s with %s; parley accepts no argument there and answers %s",
			conform.Quote(sent+"\n"), conform.Quote(line+"\n"), conform.Quote(notSupported+"\n"))
	}
}

// overlookWords makes other checks accept got instead of the right answer, if it differs
// only in capitals, spaces, or words after the first one. name may be part of it.
// overlookWords returns the cause, or "" if the answer differs more.
func overlookWords(t *conform.ServerT, got, right, name string) (why string) {
	word, _, _ := strings.Cut(right, " ")
	if !strings.HasPrefix(strings.ReplaceAll(strings.ToLower(got), " ", ""), word) {
		return ""
	}
	return overlookLine(t, got, right, name)
}

const oneUnended = "it sends this answer without a newline, but others with one"

// overlookUnended returns a want that also explains its answer without an LF, and makes the other checks
// overlook that. A message from another check may follow such an answer in the same line.
func overlookUnended(t *conform.ServerT, want conform.Want) conform.Want {
	before := func(why func(string) string) func(string) string {
		return func(got string) string {
			if answer, _, _ := strings.Cut(got, "msg "); want.Is(answer) {
				t.OverlookUnended(answer)
				return oneUnended
			}
			if why == nil {
				return ""
			}
			return why(got)
		}
	}
	return want.Because(before(want.Why)).IfMissing(before(want.WhyNone))
}

// otherAnswer matches lines that answer a known command.
var otherAnswer = regexp.MustCompile(`(?i)^(msg|login|mode)(ok|err)\b|^(msg|privmsg|supported|users|inbox|joke)\b`)

// overlookError is overlookWords for a server that has invented an error. It answers two
// unknown commands with the line got, but not a message. p has got that line.
func overlookError(t *conform.ServerT, p *conform.Peer, got string) (why string) {
	if otherAnswer.MatchString(got) {
		return ""
	}
	for _, sent := range []string{"sing", "msg " + t.Text("is this an error?")} {
		p.Send(sent)
		line, ok := filled(p, t.Timeout())
		if isError := ok && line == got; isError != (sent == "sing") {
			return ""
		}
	}
	return overlookLine(t, got, notSupported, "")
}

// overlookRefusal is overlookWords for a refusal, unless the server answers another mistake
// with the same words. p sends that mistake.
func overlookRefusal(t *conform.ServerT, p *conform.Peer, got, right, name, mistake string) (why string) {
	p.Send(mistake)
	if line, ok := p.Line(t.Timeout()); !ok || line == got {
		return ""
	}
	return overlookWords(t, got, right, name)
}

// owed returns a [conform.Habit.Unanswered] for the lines that match a pattern.
func owed(pattern, answer string) func(sent string) string {
	form := regexp.MustCompile(pattern)
	return func(sent string) string {
		if form.MatchString(sent) && len(sent) <= limit {
			return answer
		}
		return ""
	}
}

var owedMsgok = map[string]func(string) string{
	"msg":     owed(`^(msg|privmsg \S+) .*\S`, "msgok 1"),
	"privmsg": owed(`^privmsg \S+ .*\S`, "msgok 1"),
}

// overlookSilence makes other checks overlook that messages get no `msgok`, if p still gets
// other answers. The command msg stands for privmsg too. overlookSilence returns the cause.
func overlookSilence(t *conform.ServerT, p *conform.Peer, command string) (why string) {
	if p.CameLate() && command != "msg" || !p.TrySend(t.Fence().Command+"\n") {
		return ""
	}
	if line, ok := p.Line(t.Timeout()); !ok || !t.Fence().Is(line) {
		return ""
	}
	habit := conform.Habit{Says: "the missing `msgok` after each `" + command + "`", Unanswered: owedMsgok[command]}
	if p.CameLate() {
		habit.Drop = msgok.Is // or each message would have two answers
	} else {
		why = "it sends no `msgok` after `" + command + "`: a client that waits for it hangs"
	}
	t.Overlook(habit)
	return why
}

// overlookLine makes other checks accept the line got instead of the right answer. name may be
// part of it. overlookLine returns the cause.
func overlookLine(t *conform.ServerT, got, right, name string) (why string) {
	if len(got) > conform.MaxOverlooked {
		return ""
	}
	form, says := regexp.QuoteMeta(string([]rune(got))), got // a regexp must be UTF-8, an answer need not be
	if name != "" {
		form, says = strings.ReplaceAll(form, name, "[A-Za-z0-9]+"), strings.ReplaceAll(got, name, "…")
	}
	same := regexp.MustCompile("^" + form + "$")
	t.Overlook(conform.Habit{
		Says: fmt.Sprintf("%s instead of %s", conform.Quote(says+"\n"), conform.Quote(right+"\n")),
		Read: func(line string) string {
			if same.MatchString(line) {
				return right
			}
			return line
		},
	})
	return "the answer has the right meaning but other words: clients compare it with the exact line in the protocol"
}
