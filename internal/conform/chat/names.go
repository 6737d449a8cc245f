package chat

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

const (
	badFormat = "loginerr incorrect username format"
	inUse     = "loginerr username already in use"
)

// names has the checks of logins and names.
var names = []*conform.Check{
	{
		ID: "login", Rule: proto.P22, Step: loginFrom, Points: 3, Wave: 2,
		Title:      "`login` with a free name is answered with `loginok`",
		Hint:       "Send only this word in one line, without the name.",
		TestServer: loginAccepted,
	},
	{
		ID: "speaks-without-login", Rule: proto.P20, Also: []proto.Rule{proto.P50}, Step: loginFrom, Points: 1,
		Title:      "A client may publish messages without a login",
		Hint:       "Only private messages need a login.",
		TestServer: speaksWithoutLogin,
	},
	{
		ID: "name-characters", Rule: proto.P21, Also: []proto.Rule{proto.P22}, Step: loginFrom, Points: 1,
		Title: "A name may have capitals, small letters and digits in any order",
		Hint:  "Each character must be a letter or a digit. There is no other condition, not even for the first one.",
		Needs: []string{"login"},
		TestServer: func(t *conform.ServerT) {
			for i, name := range []string{t.Name("Alice"), t.Name("ALICE99"), t.Name("007"), t.Name("x") + "9zZ"} {
				alice := t.Connect(fmt.Sprintf("alice%d", i+1))
				alice.PassOver(isMessage) // notices of new clients, for example
				login(alice, name, "loginok")
			}
		},
	},
	{
		ID: "name-format", Rule: proto.P23, Also: []proto.Rule{proto.P21}, Step: loginFrom, Points: 1, Wave: 3,
		Title:      "A name with any other character is refused with `" + badFormat + "`",
		Hint:       "Check every character of the name before you check whether the name is taken.",
		Needs:      []string{"login"},
		TestServer: nameFormat,
	},
	{
		ID: "name-with-space", Rule: proto.P23, Step: loginFrom, Points: 1,
		Title:      "`login` with two words is refused with `" + badFormat + "`",
		Hint:       "The name is everything after the first space. If you split at every space, you lose the second word.",
		Needs:      []string{"login"},
		TestServer: nameWithSpace,
	},
	{
		ID: "name-length", Rule: proto.P21, Also: []proto.Rule{proto.P23}, Step: loginFrom, Points: 1,
		Title:      "A name has 1 to 32 characters",
		Hint:       "Allow 32, and refuse 33 with `" + badFormat + "`.",
		Needs:      []string{"login"},
		TestServer: nameLength,
	},
	{
		ID: "name-taken", Rule: proto.P24, Step: loginFrom, Points: 4, Wave: 5, // an empty line after each refusal fails a check that costs less
		Title:      "A name that another client has is refused with `" + inUse + "`",
		Hint:       "Before you assign a name, compare it with the names of all clients.",
		Needs:      []string{"login"},
		TestServer: nameTaken,
	},
	{
		ID: "name-own", Rule: proto.P24, Step: loginFrom, Points: 1,
		Title:      "A client's own name is taken too",
		Hint:       "Include the client itself when you compare names.",
		Needs:      []string{"name-taken"},
		TestServer: nameOwn,
	},
	{
		ID: "name-whole", Rule: proto.P24, Also: []proto.Rule{proto.P21}, Step: loginFrom, Points: 1,
		Title:      "A name is free if it only contains another name, or is contained in one",
		Hint:       "Compare names with `==` or `equals`. `contains`, `in` on a text and `startsWith` also match parts.",
		Needs:      []string{"login"},
		TestServer: nameWhole,
	},
	{
		ID: "name-case", Rule: proto.P21, Also: []proto.Rule{proto.P24}, Step: loginFrom, Points: 1,
		Title:      "Names that differ in capitals are different names",
		Hint:       "Store and compare names unchanged, without converting them to lower case.",
		Needs:      []string{"login", "msg-reaches-others", "msg-sender-name"},
		TestServer: nameCase,
	},
	{
		ID: "rename", Rule: proto.P22, Also: []proto.Rule{proto.P50}, Step: loginFrom, Points: 1,
		Title:      "A second login changes the name",
		Hint:       "Set the name whether or not the client had one.",
		Needs:      []string{"login", "msg-sender-name"},
		TestServer: rename,
	},
	{
		ID: "rename-frees", Rule: proto.P22, Step: loginFrom, Points: 1,
		Title:      "After a second login, the old name is free",
		Hint:       "If you store names in a separate set or map, remove the old one.",
		Needs:      []string{"rename"},
		TestServer: renameFrees,
	},
	{
		ID: "failed-login-changes-nothing", Rule: proto.P22, Also: []proto.Rule{proto.P23, proto.P24}, Step: loginFrom, Points: 1,
		Title:      "A refused login changes nothing",
		Hint:       "First check whether the name is available, then change the state.",
		Needs:      []string{"name-taken", "msg-sender-name"},
		TestServer: failedLoginChangesNothing,
	},
	{
		ID: "name-race", Rule: proto.P26, Phase: conform.Alone, Step: loginFrom, Unrewarded: true, // decision 64
		Title:      "If twenty clients request the same name at once, exactly one gets it",
		Hint:       "Checking and taking a name must be one atomic step: do both under the same lock, or use putIfAbsent.",
		Needs:      []string{"name-taken"},
		TestServer: nameRace,
	},
}

// login requests a name for p and expects this answer.
func login(p *conform.Peer, name, answer string) {
	p.Send("login " + name)
	p.ExpectLine(answer)
}

// loginAccepted also finds notices about clients with a login. Other checks would take them for
// answers, so that cannot wait for no-notices.
func loginAccepted(t *conform.ServerT) {
	bob, alice := t.Dial("bob"), t.Connect("alice")
	bob.Ignore()
	isNotice := func(line string) bool {
		return strings.Contains(line, alice.Name) && !otherAnswer.MatchString(line)
	}
	alice.Send("login " + alice.Name)
	alice.Expect(overlookUnended(t, conform.Exactly("loginok").Because(func(got string) string {
		if got == badFormat && acceptsPlainName(t, alice) {
			return fmt.Sprintf("it refuses a name of %d letters and digits, but P-21 allows digits, and up to %d characters", len(alice.Name), proto.MaxName)
		}
		return overlookWords(t, got, "loginok", alice.Name)
	}).IfMissing(func(string) string {
		if alice.CameLate() {
			t.Overlook(conform.Habit{Says: "the late `loginok`", Drop: conform.Exactly("loginok").Is, Unanswered: owed(`^login [A-Za-z0-9]+\s*$`, "loginok")})
		}
		return ""
	})))
	alice.PassOver(isNotice)
	more := trailer(t, alice, "loginok")
	refusals := len(more) > 0 && isError(more[0]) && followsRefusal(t, alice)
	if len(more) == 0 {
		alice.Quiet()
		alice.Silent(conform.Silence) // a late second answer can pass for the fence's, and nobody looks after she has left
	}
	lines := alice.Overheard() // a farewell after her EOF is no notice
	alice.Leave()
	bob.PassOver(isNotice)
	bob.Greeting()
	notices := slices.DeleteFunc(append(lines, bob.Overheard()...), func(line string) bool { return !isNotice(line) })
	var h conform.Habit
	if len(notices) > 0 {
		h = withNotices(conform.Greeting{}, notices)
		h.Says = "the extra lines about clients with a login"
	}
	if len(more) > 0 {
		t.Overlook(withTrailer(withWelcome(h, more), "login", "loginok", more, refusals))
		failTrailer(t, alice, secondLine, "loginok", more[0])
	}
	if len(notices) > 0 {
		t.Overlook(h)
		t.FailBecause("it sends an extra line about a client with a login: clients take it for the answer to their next command", conform.ExtraLine,
			"`loginok` to alice, and no other line to anybody", "the server also sent %s", conform.Quote(notices[0]+"\n"))
	}
}

// acceptsPlainName tells a strict server from one that refuses all names, for example with their LF.
func acceptsPlainName(t *conform.ServerT, p *conform.Peer) bool {
	p.TrySend("login plain\n")
	line, _ := p.Line(t.Timeout())
	return line == "loginok" || line == inUse
}

func speaksWithoutLogin(t *conform.ServerT) {
	alice, bob, text := t.Connect("alice"), chatter(t, "bob"), t.Text("without a name")
	alice.PassOver(isMessage)
	alice.Send("msg " + text)
	alice.Expect(msgok.Because(func(got string) string { return whyRefused(t, alice, got) }))
	bob.Expect(publicMessage(text))
}

// whyRefused explains the error that p, which has not logged in, got for a message.
func whyRefused(t *conform.ServerT, p *conform.Peer, got string) string {
	if t.Step() < loginFrom || !isError(got) {
		return ""
	}
	for _, line := range []string{"login " + p.Name, "msg " + t.Text("with a login")} {
		p.Send(line)
		got, _ = p.Line(t.Timeout())
	}
	if !msgok.Is(got) {
		return ""
	}
	return "it requires a login for public messages"
}

// numberOf returns the number in p's given name.
func numberOf(t *conform.ServerT, p, listener *conform.Peer) int {
	text := t.Text("who is this?")
	publish(t, p, text)
	given := heardPublicly(t, listener, text)
	number, err := strconv.Atoi(strings.TrimPrefix(given, "Anonymous"))
	if err != nil || !strings.HasPrefix(given, "Anonymous") {
		t.Fail(conform.WrongLine, "a given name such as Anonymous1", "the name of %s is %s", p.Who, conform.Quote(given))
	}
	return number
}

func givenNameNew(t *conform.ServerT) {
	alice := chatter(t, "alice")
	last := 0
	for _, who := range []string{"bob", "carol", "dave"} {
		p := t.Connect(who)
		number := numberOf(t, p, alice)
		if number <= last {
			t.Fail(conform.WrongLine, fmt.Sprintf("a number above %d for %s", last, who), "it was %d", number)
		}
		last = number
		p.Leave()
		t.Note("%s disconnects. The number must not be reused.", who)
		t.Pause(conform.Silence)
	}
}

func givenNameSkipsTaken(t *conform.ServerT) {
	if t.Learned("msg-reaches-others") != "" {
		t.Skip("it requires given names that a login could take: see msg-reaches-others")
	}
	peers := room(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	const ahead = 3
	taken := numberOf(t, bob, alice) + ahead
	t.Note("Bob takes a name that the server would soon assign.")
	login(bob, fmt.Sprintf("Anonymous%d", taken), "loginok")
	for i := range 2 * ahead {
		p := t.Connect(fmt.Sprintf("guest%d", i+1))
		if numberOf(t, p, alice) == taken {
			t.Fail(conform.WrongLine, "another name for "+p.Who+" than the name that bob has", "both are Anonymous%d", taken)
		}
	}
}

func nameFormat(t *conform.ServerT) {
	alice := t.Connect("alice")
	refuses := func(name, what string) {
		alice.Send("login " + name)
		alice.Expect(conform.Exactly(badFormat).Because(func(got string) string {
			if got == "loginok" {
				return "it allows " + what
			}
			return ""
		}))
	}
	for i, bad := range []string{"_", "-", ".", "!", "@", ":", "'", ",", "|"} {
		if refuses(t.Name("al"+bad+"ice"), conform.Quote(bad)+" in a name"); i == 0 {
			onlyRefusal(t, alice, badFormat, trailer(t, alice, badFormat))
		}
	}
	refuses("!"+alice.Name, `"!" as the first character of a name`)
	refuses(alice.Name+"!", `"!" as the last character of a name`)
	for _, bad := range []string{"æ", "é", "名", "٣"} {
		name := t.Name("al" + bad + "ice")
		alice.Send("login " + name)
		want := conform.Exactly(badFormat)
		if t.Course() {
			want.Is = func(line string) bool { return line == badFormat || line == "loginok" }
		}
		if alice.Expect(want) == "loginok" {
			t.Remark("it accepts %s as a letter or digit in a name; parley accepts only A–Z, a–z and 0–9", conform.Quote(bad))
		}
	}
}

func nameWithSpace(t *conform.ServerT) {
	alice := t.Connect("alice")
	names := []string{alice.Name + " again"}
	if !t.Course() {
		names = append(names, " "+alice.Name, t.Name("two")+"  "+t.Name("spaces"), t.Name("a")+"\tb")
	}
	for _, name := range names {
		alice.Send("login " + name)
		alice.Expect(conform.Exactly(badFormat).Because(func(got string) string {
			if got == "loginok" {
				return "it accepts " + conform.Quote(name) + " as a name, or takes a part of it for the name"
			}
			return ""
		}))
	}
}

func nameLength(t *conform.ServerT) {
	alice := t.Connect("alice")
	name := t.Name("")
	longest := name + strings.Repeat("x", 32-len(name))
	if !t.Course() {
		alice.PassOver(isMessage) // notices of new clients, for example
		login(t.Connect("bob"), longest, "loginok")
		alice.Send("login " + longest + "y")
		alice.Expect(conform.Exactly(badFormat).Because(func(got string) string {
			if got == "loginok" {
				return "it accepts a name of 33 characters"
			}
			return ""
		}))
		alice.Send("login Q") // no name of this length is unique to the check
		alice.Expect(conform.Matching("loginok|"+inUse, conform.Quote("loginok\n")+", unless the name is taken"))
		return
	}
	either := conform.Matching("loginok|loginerr .*", conform.Quote("loginok\n")+" or a line that begins with "+conform.Quote("loginerr"))
	alice.Send("login " + longest)
	if line := alice.Expect(either); line != "loginok" {
		t.Remark("it refuses a name of 32 characters with %s; parley accepts it", conform.Quote(line+"\n"))
	}
	alice.Send("login " + longest + "y")
	if line := alice.Expect(either); line != badFormat {
		t.Remark("it answers a name of 33 characters with %s; parley refuses it, as names have at most 32", conform.Quote(line+"\n"))
	}
}

func nameTaken(t *conform.ServerT) {
	alice, bob := t.Login("alice"), t.Connect("bob")
	bob.Send("login " + alice.Name)
	bob.Expect(conform.Exactly(inUse).Because(func(got string) string {
		if got == "loginok" {
			return "it accepts a name that another client has"
		}
		return overlookRefusal(t, bob, got, inUse, alice.Name, "login "+invalidName(t))
	}))
	onlyRefusal(t, bob, inUse, trailer(t, bob, inUse))
}

func nameOwn(t *conform.ServerT) {
	alice := t.Login("alice")
	alice.Send("login " + alice.Name)
	want := conform.Exactly(inUse)
	if t.Course() {
		want.Is = func(line string) bool { return line == inUse || line == "loginok" }
	}
	if alice.Expect(want) == "loginok" {
		t.Remark("it accepts a second login with the client's own name; parley treats that name as taken")
	}
}

func nameWhole(t *conform.ServerT) {
	bob := t.Login("bob")
	little := "lil" + bob.Name // it begins with letters of the command
	for i, name := range []string{bob.Name + "by", "big" + bob.Name, bob.Name[1:], bob.Name[:len(bob.Name)-1], little} {
		alice := t.Connect(fmt.Sprintf("alice%d", i+1))
		alice.Send("login " + name)
		alice.Expect(conform.Exactly("loginok").Because(func(got string) string {
			if got == inUse && name == little {
				return "it seems to remove the first letters of a name if they are letters of `login`, as lstrip does"
			}
			if got == inUse {
				return fmt.Sprintf("it takes %s for %s, but one only contains the other", conform.Quote(name), conform.Quote(bob.Name))
			}
			return ""
		}))
	}
}

func nameCase(t *conform.ServerT) {
	bob, alice := t.Login("bob"), t.Connect("alice")
	alice.Send("login " + strings.ToUpper(bob.Name))
	alice.Expect(conform.Exactly("loginok").Because(func(got string) string {
		if got == inUse {
			return "it ignores the difference between capitals and small letters"
		}
		return ""
	}))
	text := t.Text("in capitals")
	publish(t, alice, text)
	if speaker := heardPublicly(t, bob, text); speaker == strings.ToLower(bob.Name) {
		t.FailBecause("it converts names to lower case", conform.WrongLine, conform.Quote(strings.ToUpper(bob.Name))+" as alice's name", "it is %s", conform.Quote(speaker))
	}
}

func rename(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	newName, text := t.Name("alicia"), t.Text("it is still me")
	login(alice, newName, "loginok")
	publish(t, alice, text)
	bob.Expect(conform.Exactly("msg " + newName + " " + text).Because(func(got string) string {
		if strings.HasPrefix(got, "msg "+alice.Name+" ") {
			return "it answers a second login with `loginok` but does not change the name"
		}
		return ""
	}))
}

func renameFrees(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	login(alice, t.Name("alicia"), "loginok")
	login(bob, alice.Name, "loginok")
	login(alice, bob.Name, "loginok")
}

func failedLoginChangesNothing(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	alice, bob, carol := peers[0], peers[1], chatter(t, "carol")
	bob.Ignore()
	for _, bad := range []string{bob.Name, invalidName(t)} {
		alice.Send("login " + bad)
		if got := answer(t, alice); got == "loginok" && bad != bob.Name {
			return // name-with-space covers that
		} else if !strings.HasPrefix(got, "loginerr") {
			t.Unmet("it requires a refused login, but this one was answered with %s", conform.Quote(got+"\n"))
		}
		text := t.Text("who is this now?")
		publish(t, alice, text)
		carol.Expect(conform.Exactly("msg " + alice.Name + " " + text).Because(func(got string) string {
			if strings.HasSuffix(got, " "+text) {
				return "a refused login has changed the name"
			}
			return ""
		}))
		if lineWith(t, bob, text) == "" {
			t.FailBecause("a refused login removes the owner of the name", conform.Timeout, "alice's message to bob", "it did not come")
		}
	}
	t.Note("Alice still has her name, and carol can try again.")
	login(carol, alice.Name, inUse)
	carol.Send("login " + invalidName(t))
	if strings.HasPrefix(answer(t, carol), "loginerr") {
		login(carol, t.Name("dave"), "loginok")
	}
	if t.Step() >= leavesFrom {
		leavesAfterRefusal(t, alice, bob, carol)
	}
}

// raceRounds is how often to repeat a race, because the time between checking and taking
// a name may be short.
const raceRounds = 10

func nameRace(t *conform.ServerT) {
	var racers []*conform.Peer
	for i := range 20 {
		racers = append(racers, t.Connect(fmt.Sprintf("racer%d", i+1)))
	}
	t.Note("%d connections request the same name at once. The winner leaves, and the others request another name, %d times.", len(racers), raceRounds)
	for round := range raceRounds {
		winner := race(t, racers, t.Name(fmt.Sprintf("prize%d", round+1)))
		racers = slices.Delete(racers, winner, winner+1)
	}
	for _, p := range racers[1:] {
		p.Hide()
	}
}

// race lets all racers request a name, which exactly one must get. It returns the index
// of the winner.
func race(t *conform.ServerT, racers []*conform.Peer, name string) (winner int) {
	for _, p := range racers {
		p.Send("login " + name)
	}
	outcome := conform.Matching("loginok|"+inUse, conform.Quote("loginok\n")+" to one, "+conform.Quote(inUse+"\n")+" to the others")
	var winners []int
	for i, p := range racers {
		if p.Expect(outcome) == "loginok" {
			winners = append(winners, i)
		}
	}
	if len(winners) == 1 {
		return winners[0]
	}
	for i, p := range racers {
		if !slices.Contains(winners[:min(len(winners), 2)], i) {
			p.Hide()
		}
	}
	cause := ""
	if len(winners) > 1 {
		cause = "it checks whether a name is free and takes it in two steps; in between, another thread also finds it free"
	}
	t.FailBecause(cause, conform.WrongLine, "exactly one "+conform.Quote("loginok\n"), "%d of %d clients that requested %s at once got it",
		len(winners), len(racers), conform.Quote(name))
	return 0
}
