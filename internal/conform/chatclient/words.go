package chatclient

import (
	"cmp"
	"index/suffixarray"
	"regexp"
	"strings"

	"parley/internal/conform"
)

// Programs use any words and any language. So the checks compare what a program shows after
// different answers.

// reaction is what a program shows for one command, until it waits for input again.
type reaction struct {
	all   string // from its first prompt
	after string // from our answer
}

// react makes the program send a command, answers it, and returns the reaction.
func react(t *conform.ClientT, p *conform.Peer, ask func(), answer string) reaction {
	from := len(t.Screen())
	ask()
	answered := len(t.Screen())
	p.LetRead() // the rest of an earlier answer; otherwise chance decides whether this one joins it
	reply(t, p, answer)
	t.Settled(answered)
	return reaction{t.Screen()[from:], t.Screen()[answered:]}
}

// showsReasons makes the program run into refusals, and then into none. The program must
// show each reason. It may use its own words, if they say more than that it was refused.
// start starts a copy of the program, and request makes that send the command.
func showsReasons(t *conform.ClientT, start func() *conform.Peer, request func(*conform.Peer), accepted string, refusals ...string) {
	p := start()
	ask := func() { request(p) }
	whenSettled(t)
	menu := t.Screen()
	var shown []reaction
	inOwnWords := make(map[int]bool)
	for i, refusal := range refusals {
		from := len(t.Screen())
		ask()
		answered := len(t.Screen())
		p.Send(refusal)
		text, found := t.Finds(from, reasonOf(refusal))
		shown = append(shown, reaction{text, text[min(len(text), answered-from):]})
		inOwnWords[i] = !found
	}
	// A program that pauses shows its menu only just before its question.
	late := strings.TrimSuffix(shown[0].all, shown[0].after)
	menu += "\n" + late[:strings.LastIndexByte(late, '\n')+1]
	t.Note("The next attempt succeeds.")
	if t.ByHand() {
		ask()
		reply(t, p, accepted)
		return
	}
	right := react(t, p, ask, accepted)
	noteFalseAlarm(t, right.after, accepted, shown[0].after)
	again := shown[0]
	if inOwnWords[0] {
		// Not before the success: a program may count refusals, or keep the last one on its screen.
		// It may log in only once. Then its menu gets the name as a choice, and may not survive that.
		t.Manages(func() { again = react(t, p, ask, refusals[0]) })
	}
	stays := false
	if last := len(refusals) - 1; inOwnWords[last] {
		right, stays = withoutOldRefusals(t, menu, shown[last], right, func() reaction {
			p = start()
			whenSettled(t)
			return react(t, p, ask, accepted)
		})
	}
	for i, refusal := range refusals {
		if inOwnWords[i] && own(shown[i].all, right.all) == "" {
			t.Fail(conform.NotShown, "to show "+conform.Quote(reasonOf(refusal)), "it showed the same after “%s” and “%s”", refusal, accepted)
		}
		if success := own(right.after, menu+"\n"+t.Typed()); i == 0 && success != "" && strings.Contains(shown[i].after, success) {
			t.Remark("after “%s” it shows %s, as after “%s”", refusal, conform.Quote(success), accepted)
		}
	}
	if inOwnWords[0] {
		judgeWords(t, menu, shown, right, again, stays)
	}
}

// staying follows the learned words of a program that shows old refusals again.
const staying = "\nstays"

// withoutOldRefusals returns the reaction to a success. If that repeats the refusal before it, the
// program may draw a log again. A new copy then shows the success alone.
func withoutOldRefusals(t *conform.ClientT, menu string, refused, right reaction, afresh func() reaction) (success reaction, stays bool) {
	if own(refused.after, menu) == "" || own(refused.after, menu+right.all) != "" {
		return right, false
	}
	t.Note("The program may show old refusals again, so a new copy of it gets only the success.")
	if !t.Manages(func() { success = afresh() }) || own(success.after, menu+right.all) != "" {
		return right, false // after a refusal, it has not shown the success
	}
	return success, own(refused.after, menu+success.all) != ""
}

var alarm = regexp.MustCompile(`(?i)(^| )(error|failed|not|no|refused|unexpected)[ :]`)

// noteFalseAlarm remarks if a program introduces a good answer with the same complaint as a refusal.
// That costs no points, because only English words show that it is a complaint.
func noteFalseAlarm(t *conform.ClientT, shown, accepted, afterRefusal string) {
	inRefusal := partOf(afterRefusal)
	for line := range strings.Lines(shown) {
		if before, _, ok := strings.Cut(line, accepted); ok && alarm.MatchString(before) && inRefusal(before) {
			t.Warn("it seems to take “%s” for a refusal: it shows %s; compare without the line feed, and in Java with equals()",
				accepted, conform.Quote(strings.TrimSpace(line)))
			return
		}
	}
}

// judgeWords judges a program that shows refusals in its own words. again is its reaction to
// the first refusal when that comes again. A program that reads only a part of an answer shows
// another part then. stays tells whether it shows old refusals again.
func judgeWords(t *conform.ClientT, menu string, refused []reaction, right, again reaction, stays bool) {
	first, last := refused[0], refused[len(refused)-1]
	usual := menu + right.all // the menu may show the state, which only a success changes
	bare := without(user(t), t.FirstMenu(), menu)
	words := cmp.Or(own(bare(first.after), usual), own(bare(first.all), usual))
	if words == "" || own(first.after, menu) == "" { // its question and its menu may share a line
		t.Fail(conform.NotShown, "to show the reason", "it showed only its menu")
	}
	isLogin := len(refused) > 1 // no other command has two reasons
	repeats := strings.Contains(again.all, words)
	if !repeats && isLogin && own(bare(again.after), usual) != "" { // the words may depend on the state
		shown := logins(t, takenAnswer, takenAnswer, "loginok", "loginok")
		repeats = strings.Contains(shown[1], words) && own(bare(again.after), usual+shown[3]) != ""
	} else if !repeats && !isLogin { // they may announce the end of a block
		t.Pause(late)
		repeats = strings.Contains(t.SinceTyped(), words)
	}
	if !repeats {
		t.Fail(conform.NotShown, "to show the whole reason each time", "it showed %s, but not when the same answer came again", conform.Quote(words))
	}
	// Without an echo, the words share a line with the question. A second attempt may have another one.
	asked := strings.TrimSuffix(first.all, first.after)
	question := strings.TrimSpace(asked[strings.LastIndexByte(asked, '\n')+1:])
	words = cmp.Or(strings.TrimSpace(strings.TrimPrefix(words, question)), words)
	if t.Learn(words); stays {
		t.Learn(words + staying)
	}
	if isLogin && own(first.all, last.all) == "" && !addsReason(t, last.after, usual+first.all) {
		t.Overlook(conform.Habit{Says: "the missing reasons of refusals"})
		t.Fail(conform.NotShown, "to show the reason", "it showed %s, whatever the reason was", conform.Quote(words))
	}
	t.Remark("it shows reasons in its own words, such as %s", conform.Quote(words))
}

// addsReason reports whether the reaction to the second reason has more than the known text. It must
// not come from the number of attempts.
func addsReason(t *conform.ClientT, shown, known string) bool {
	return own(shown, known) != "" && own(shown, known+logins(t, takenAnswer, takenAnswer)[1]) != ""
}

const takenAnswer = "loginerr " + taken

// logins returns what a new copy of the program shows for each of these answers, as far as it gets.
func logins(t *conform.ClientT, answers ...string) []string {
	t.Note("For comparison, a new copy of the program gets the answers in another order.")
	shown := make([]string, len(answers))
	t.Manages(func() {
		p := connected(t)
		for i, answer := range answers {
			shown[i] = react(t, p, func() { asksToLogIn(t, p) }, answer).all
		}
	})
	return shown
}

// without returns a function that removes from a refusal what other checks may not see with it. They
// have other names, and a thread that reads may print into any line of the menu.
func without(name string, menus ...string) func(shown string) string {
	const most = 50 // lines of a menu
	pairs := []string{name, "\n"}
	for _, menu := range menus {
		lines := strings.Split(menu, "\n")
		for _, line := range lines[max(0, len(lines)-most):] {
			if line = strings.TrimSpace(line); line != "" && len(line) <= conform.MaxOverlooked {
				pairs = append(pairs, line, "\n")
			}
		}
	}
	anyCase, remove := regexp.MustCompile("(?i)"+regexp.QuoteMeta(name)), strings.NewReplacer(pairs...)
	return func(shown string) string { return remove.Replace(anyCase.ReplaceAllLiteralString(shown, name)) }
}

func reasonOf(refusal string) string {
	_, reason, _ := strings.Cut(refusal, " ")
	return reason
}

var digits = regexp.MustCompile(`[0-9]+`)

// fold removes what differs each time from a screen: times and ports.
func fold(shown string) string { return digits.ReplaceAllString(strings.TrimSpace(shown), "0") }

var colours = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// nameColours replaces the digits of colours with letters, so that fold leaves them.
func nameColours(shown string) string {
	return colours.ReplaceAllStringFunc(shown, func(colour string) string {
		return strings.Map(func(r rune) rune {
			if r >= '0' && r <= '9' {
				return r - '0' + 'A'
			}
			return r
		}, colour)
	})
}

// own returns the longest text without digits that only one of two screens shows, or "".
// Times and ports differ each time.
func own(screen, other string) (longest string) {
	inOther := partOf(other)
	for part := range strings.FieldsFuncSeq(screen, func(r rune) bool { return r == '\n' || '0' <= r && r <= '9' }) {
		if part = strings.TrimSpace(part); len(part) > len(longest) && !inOther(part) {
			longest = part
		}
	}
	return longest
}

// partOf returns a function that reports whether a screen contains a text, which must not be empty. A
// scan for each text would take minutes on large screens.
func partOf(screen string) func(text string) bool {
	index := suffixarray.New([]byte(screen))
	return func(text string) bool { return len(index.Lookup([]byte(text), 1)) > 0 }
}
