package conform

// How a check types into the menu of a client program.

import (
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"parley/internal/conform/record"
	"parley/internal/conform/rig"
)

// Offers reports whether the program's menu has an action.
func (t *ClientT) Offers(action string, args ...string) bool {
	_, ok := t.rig.Keys(action, args...)
	return ok
}

// Key returns the first line that the menu requires for an action.
func (t *ClientT) Key(action string, args ...string) string {
	keys, _ := t.rig.Keys(action, args...)
	key, _, _ := strings.Cut(keys, "\n")
	return strings.TrimSuffix(key, rig.NoEnter)
}

// Typed returns the last keys. The screen may have an echo of them.
func (t *ClientT) Typed() string { return t.typed }

// Choose types what the menu requires for an action, line by line. If the menu does not
// have the action, it skips the check.
func (t *ClientT) Choose(action string, args ...string) { t.ChooseWhile(func() {}, action, args...) }

// ChooseWhile is [ClientT.Choose], and calls meanwhile before it types the last line.
func (t *ClientT) ChooseWhile(meanwhile func(), action string, args ...string) {
	keys, ok := t.rig.Keys(action, args...)
	if !ok {
		t.Skip("the program's menu has no %q", action)
	}
	if t.ByHand() {
		meanwhile()
		t.enter(keys) // one request to a person, without a line end
		return
	}
	t.awaitMenu()
	t.serve() // or a check would take a waiting query for the result of this choice
	if t.rig.Last == "" {
		t.firstMenu = t.Screen()
	}
	lines := slices.Collect(strings.Lines(keys))
	for i, line := range lines[:len(lines)-1] {
		t.enter(line)
		if slices.Contains(args, strings.TrimSuffix(lines[i+1], "\n")) {
			t.awaitField(field{action, i})
		} else {
			t.awaitQuestion()
		}
	}
	meanwhile()
	t.enter(lines[len(lines)-1])
}

const (
	// reaction is how long to wait for the program to show something before the next line
	// is typed.
	reaction = 500 * time.Millisecond
	// pause is how long the program must then show nothing: it waits for input.
	pause = 25 * time.Millisecond
	// hesitation is how long to wait for a prompt. The program may sleep before it, or may not
	// show it again.
	hesitation = 1500 * time.Millisecond
)

// BeforeGrant announces an answer that changes what the menu allows, such as `loginok`. The menu may
// return before another thread handles that answer, so the next choice waits for later output.
func (t *ClientT) BeforeGrant() {
	if !t.ByHand() {
		t.Let(pause)
		t.grantedAt = len(t.Screen())
	}
}

// awaitMenu waits until the program can take the first line of an action. If its prompt is an
// unfinished line, a finished one means that it is busy. It may pause, or wait for the answer to a
// query. Node's readline drops what is typed meanwhile.
func (t *ClientT) awaitMenu() {
	t.awaitStart()
	t.Await(reaction, func() bool { return t.hasReacted() && len(t.Screen()) > t.grantedAt })
	if t.grantedAt > 0 {
		defer t.awaitFollowUp()
	}
	t.grantedAt = 0
	t.awaitRead()
	if t.rig.Last == "" && !t.run.promptless.Load() { // a welcome may come long before the first menu
		asks := func() bool { return isUnfinished(t.Screen()[t.typedAt:]) }
		if t.awaitPrompt(pause, asks); !asks() {
			t.run.promptless.Store(true)
		}
	}
	prompt := t.prompt()
	prompts := func() bool { // a thread that reads may print after the prompt
		fresh := t.Screen()[t.typedAt:]
		shown := strings.Contains("\n"+fresh, "\n"+prompt) || t.prefixed && strings.Contains(fresh, prompt) ||
			t.changed && strings.Contains(fresh, prompt[max(0, len(prompt)-2):])
		silent := t.hasQuestions() && fresh == "" // that is the old prompt, and a question may still come
		return shown || t.promptless || isUnfinished(t.Screen()) && !silent
	}
	t.awaitPrompt(pause, prompts)
	t.prefixed = t.prefixed || !prompts()
	t.changed = t.changed || !prompts()
	t.promptless = t.promptless || !prompts()
}

// awaitFollowUp answers the queries that a program sends because of a grant, and waits for the rest of its work.
func (t *ClientT) awaitFollowUp() {
	const queries = 3 // inbox, users and help
	for n := 0; n < queries && t.owesAnswer(); n++ {
		t.serve()
		t.awaitQuiet(pause)
	}
}

// prompt returns the unfinished line at the end of the first menu, or "". For a program with questions,
// a whole line counts too: a choice that is typed too early would become a reply.
func (t *ClientT) prompt() string {
	menu := t.firstMenu
	if t.hasQuestions() {
		menu = strings.TrimRight(menu, "\n")
	}
	return menu[strings.LastIndexByte(menu, '\n')+1:]
}

// awaitStart waits until the program shows something or connects by itself. In the second case, its
// menu may come only after our first answer.
func (t *ClientT) awaitStart() {
	for waited := time.Duration(0); waited < t.startTime(); waited += reaction {
		if t.Await(reaction, func() bool { return t.Screen() != "" }) || t.HasConnected() {
			return
		}
		t.failIfEnded("to show its menu", 0)
	}
	if t.noteBlocked(); !t.blocked {
		t.Fail(Timeout, "to show its menu", "%s", LateStart)
	}
}

// awaitPrompt waits until the program has shown nothing for a while, and prompts reports true or
// stays false for long.
func (t *ClientT) awaitPrompt(quiet time.Duration, prompts func() bool) {
	ready := func() bool {
		shown := prompts()
		_, asked := t.question() // it may have come just now
		return shown && !asked
	}
	t.awaitQuiet(quiet)
	// It looks again after each pause, because half of any line looks like a prompt.
	for end := t.Clock() + hesitation; !ready() && t.Clock() < end && !t.rig.HasEnded(); {
		t.Await(end-t.Clock(), prompts)
		t.awaitQuiet(quiet)
	}
}

func isUnfinished(text string) bool { return text != "" && !strings.HasSuffix(text, "\n") }

// awaitQuestion waits until the program has reacted to a line and seems to wait for the next one.
// A program that reopens its input for each question would lose anything typed earlier. It answers
// no query, because that may be the command which the check wants to judge.
func (t *ClientT) awaitQuestion() {
	t.await(reaction, t.hasReacted)
	t.awaitRead()
	t.awaitQuiet(pause)
}

// field is the question for an argument, after a line of an action's keys.
type field struct {
	action string
	line   int
}

// awaitField is awaitQuestion before an argument. The command cannot come yet, so queries get their
// answers. If the menu's prompt is an unfinished line, a finished one may be a heading before a pause.
func (t *ClientT) awaitField(f field) {
	t.Await(reaction, t.hasReacted)
	t.awaitRead()
	_, promptless := t.run.promptlessFields.Load(f)
	asks := func() bool { return promptless || !isUnfinished(t.firstMenu) || isUnfinished(t.Screen()[t.typedAt:]) }
	t.awaitPrompt(pause, asks)
	if !asks() && !t.rig.HasEnded() && !t.owesAnswer() { // some checks answer no query, so the question cannot come
		t.run.promptlessFields.Store(f, true)
	}
}

// hasReacted does not count an echo of the last keys. .NET shows them itself, before the program gets them.
func (t *ClientT) hasReacted() bool {
	return t.rig.Reacted() && !strings.HasPrefix(t.typed, t.Screen()[t.typedAt:])
}

// awaitRead waits until a program that pauses has read the last line. A new Scanner in Java would
// take the next line too, and drop it. A query that comes before the line is read is not its result,
// and the program may wait for the answer. A program that hangs gets this time only once.
func (t *ClientT) awaitRead() {
	for end := t.Clock() + t.Timeout(); !t.deaf && t.hasUnread(); t.deaf = t.Clock() > end {
		if t.serve(); t.await(pause, t.rig.HasEnded) {
			return
		}
	}
	t.deaf = t.deaf && t.hasUnread()
}

func (t *ClientT) hasQuestions() bool {
	asker, ok := t.rig.Program.(rig.Asker)
	return ok && asker.Asks()
}

// Confirm replies if the last choice has led to a question. No question gets its reply while a check
// waits for a [Peer].
func (t *ClientT) Confirm() {
	if t.hasQuestions() {
		t.awaitQuestion()
	}
}

// question returns the keys for a question that the menu's prompt has not followed. Its own prompt
// may have, or lines of a thread that reads. A question that has just been answered counts only in the
// last line, because line editors draw it once more.
func (t *ClientT) question() (keys string, asked bool) {
	asker, ok := t.rig.Program.(rig.Asker)
	if !ok || !asker.Asks() {
		return "", false
	}
	const most = 1000 // bytes; this runs after each output, which may be one endless line
	screen := t.Screen()
	lines := strings.Split(strings.TrimSpace(screen[max(t.typedAt, len(screen)-most):]), "\n")
	for i, line := range slices.Backward(lines) {
		if keys, asked = asker.Reply(line); asked {
			return keys, i == len(lines)-1 || keys != t.replied
		}
		if strings.Contains(line, strings.TrimSpace(t.prompt())) {
			break
		}
	}
	return "", false
}

// reply answers a question that the program asks only sometimes.
func (t *ClientT) reply() {
	keys, asked := t.question()
	if !asked {
		return
	}
	t.Let(4 * pause) // getch() drops what was typed before it, and comes after the question
	if _, asked = t.question(); !asked && keys == t.replied {
		return
	}
	early := t.rig.Last == ""
	if t.enter(keys); early {
		t.rig.Last = "" // the first menu is still to come
	}
	t.replied = keys
}

func (t *ClientT) enter(keys string) {
	keys = strings.TrimSuffix(keys, rig.NoEnter+"\n")
	t.acted(Quote(keys) + " was typed")
	t.typed, t.typedAt, t.replied = keys, len(t.Screen()), ""
	t.log.Add("program", record.Typed, keys)
	err := t.rig.Type(keys)
	t.stopIfInterrupted()
	switch {
	case err != nil && t.ByHand():
		t.abandon("nobody did it: " + err.Error())
	case errors.Is(err, os.ErrDeadlineExceeded):
		t.Fail(Timeout, "to read what is typed", "it does not read its input")
	case err != nil:
		t.failIfEnded("to accept typed input", grace)
		t.Fail(BrokeOff, "to accept typed input", "%v", err)
	}
}

// SinceTyped returns what the program has shown since the last key.
func (t *ClientT) SinceTyped() string { return t.Screen()[t.typedAt:] }
