package conform

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"parley/internal/conform/record"
	"parley/internal/conform/rig"
)

// ClientT is one run of a check of a client program. The check starts the program, types
// into it, and acts as its server.
type ClientT struct {
	*T
	run *run
	rig *rig.Rig // nil until the program is started

	connected bool   // the program has connected since its last start
	firstMenu string // its screen before the first key
	typed     string // the last keys
	typedAt   int    // the length of its screen at the last key
	grantedAt int    // the same at an answer whose effect the next choice needs, or 0
	replied   string // the last keys, if they were the reply to a question
	// deaf says that it has left a line unread for the whole timeout.
	deaf bool
	// promptless says that its prompt has failed to come. To wait before each choice would take minutes.
	promptless bool
	// prefixed says that its prompt has failed to begin a line. It may have grown, as from "> " to "chat> ".
	prefixed bool
	// changed says that its prompt has not come whole, as from "offline> " to "online> ". Only its end counts.
	changed bool
}

// StartTime is how long a program may take until it shows something or connects.
// Interpreters and build tools are slow.
const StartTime = 20 * time.Second

// LateStart is the message for a program that has missed [StartTime].
var LateStart = "it showed nothing within " + StartTime.String() + " after its start"

// startTime returns how long a program with an empty screen may take to show something.
func (t *ClientT) startTime() time.Duration {
	if t.run.blocks.Load() && !t.HasLeft() {
		return t.opts.Timeout
	}
	return max(t.opts.Timeout, StartTime)
}

// noteBlocked follows a wait for the program's start. If its screen is still empty although it holds a
// connection, it is not slow, but probably waits for a line. To wait in each check would take minutes.
func (t *ClientT) noteBlocked() {
	if t.Screen() == "" && !t.HasLeft() && !t.rig.HasEnded() {
		t.blocked = true
		t.run.blocks.Store(true)
	}
}

// StartProgram starts the program with an empty screen. If the program is already
// running, it is stopped first.
func (t *ClientT) StartProgram() { t.start(t.opts.Programs.Listen) }

// StartProgramFixed is StartProgram for checks that call [ClientT.StopListening].
func (t *ClientT) StartProgramFixed() {
	t.start(func(ctx context.Context) (net.Listener, error) {
		listener, err := t.opts.Programs.Listen(ctx)
		if err != nil || !t.opts.Programs.Together() {
			return listener, err
		}
		defer func() { _ = listener.Close() }()
		return rig.ListenFixed(ctx, listener.Addr())
	})
}

func (t *ClientT) start(listen func(context.Context) (net.Listener, error)) {
	if t.rig != nil {
		t.rig.Close()
	}
	t.waitsFor("the port to become free, which can take a minute")
	listener, err := listen(t.ctx)
	if t.waits.Store(nil); err != nil {
		t.Fail(BrokeOff, "an address to listen on", "%v", err)
	}
	started, err := rig.Start(t.ctx, t.opts.Programs, listener, func(text string) { t.log.Add("program", record.Shown, text) })
	if err == nil {
		t.rig, t.connected, t.blocked, t.typedAt, t.grantedAt = started, false, false, 0, 0
	}
	t.stopIfInterrupted()
	switch {
	case errors.Is(err, io.EOF):
		t.abandon("nobody started the program")
	case err != nil:
		t.Fail(BrokeOff, "a program that starts", "%v", err)
	}
	if !t.ByHand() && t.Offers("start") {
		t.Choose("start")
	}
}

func (t *ClientT) close() {
	t.T.close()
	if t.rig != nil {
		t.rig.Close()
	}
}

// ByHand reports whether a person operates the program. Checks then ask for less.
func (t *ClientT) ByHand() bool {
	if t.rig == nil {
		return false
	}
	_, byHand := t.rig.Program.(rig.Witness)
	return byHand
}

// abandon skips the check because the person has left. The run then has no verdict (decision 28).
func (t *ClientT) abandon(why string) {
	t.run.breakOff(why)
	t.Skip("%s", why)
}

// Screen returns everything that the program has shown, without control characters.
func (t *ClientT) Screen() string { return t.rig.Text() }

// FirstMenu returns what the program had shown before the first key.
func (t *ClientT) FirstMenu() string { return t.firstMenu }

// RawScreen returns everything that the program has shown, including colours.
func (t *ClientT) RawScreen() string { return t.rig.Raw() }

// ShownSince quotes what is new on the screen after its first from bytes.
func (t *ClientT) ShownSince(from int) string { return quoteOr("nothing new", t.rig.New(from)) }

// Await waits until a condition of the screen holds. It reports false if the time runs
// out or the program ends first. Meanwhile it answers what [Peer.Answer] covers.
func (t *ClientT) Await(within time.Duration, holds func() bool) bool {
	return t.await(within, func() bool {
		t.serve()
		return holds()
	})
}

func (t *ClientT) await(within time.Duration, holds func() bool) bool {
	t.waitsFor("output from the program")
	ctx, cancel := t.within(within)
	defer cancel()
	held := t.rig.Await(ctx, func() bool {
		t.reply()
		return t.rig.IsFull() || holds()
	})
	t.failIfEndless(t.rig.IsFull())
	t.stopIfInterrupted() // that kills the program, which must not count as its end
	return held
}

// serve answers the commands that have arrived, up to the first one that the check must
// judge. It takes only some at a time, because a program may poll faster than it gets answers.
func (t *ClientT) serve() {
	left := 100
	for _, p := range t.peers {
		for line, ok := p.Peek(); ok; line, ok = p.Peek() {
			if line = p.corrected(line); (p.skips == nil || !p.skips(line)) && !p.serves(line) {
				break
			}
			_, _ = p.Next(t.ctx) // the line that Peek has returned
			if left--; left == 0 {
				t.rig.Wake()
				return
			}
		}
	}
}

// awaitQuiet waits until the program has shown nothing for d, and has finished its work.
func (t *ClientT) awaitQuiet(d time.Duration) {
	ctx, cancel := t.within(maxTimeouts*t.opts.Timeout + d)
	defer cancel()
	// One limit holds for all its work, or a busy loop that shows a clock would never be quiet.
	patience := hesitation
	for before, typedAt := -1, 0; before != len(t.Screen()) || typedAt != t.typedAt; { // a reply takes time
		t.failIfEndless(ctx.Err() != nil)
		before, typedAt = len(t.Screen()), t.typedAt
		shows := func() bool { return before != len(t.Screen()) }
		if t.await(d, shows) {
			continue
		}
		if waited := t.awaitWork(patience, shows); waited > 0 {
			patience -= waited
			t.await(pause, shows) // its last output may be on its way
		}
	}
}

// maxSpins is how often in a run the checker waits in vain for the end of a program's work. Then it
// assumes a loop that polls without a pause.
const maxSpins = 5

// awaitWork waits while the program works and shows nothing, and returns how long that took. Silence
// alone proves little: Java loads classes for its first time stamp, and a busy machine prolongs that.
func (t *ClientT) awaitWork(within time.Duration, shows func() bool) (waited time.Duration) {
	program, ok := t.rig.Program.(interface{ IsWorking() bool })
	began := t.Clock()
	for ok && t.run.spins.Load() < maxSpins && !shows() && program.IsWorking() {
		if t.owesAnswer() || t.HasConnected() { // it may poll for our answer, and give up
			break
		}
		if waited >= within {
			t.run.spins.Add(1)
			break
		}
		t.await(pause, shows)
		waited = t.Clock() - began
	}
	return waited
}

// owesAnswer reports whether a command of the program is still unread.
func (t *ClientT) owesAnswer() bool {
	return slices.ContainsFunc(t.peers, func(p *Peer) bool {
		_, came := p.Peek()
		return came
	})
}

// How many of a program's last lines a report has.
const (
	quotedLines = 3  // in a message
	traceLines  = 25 // after a crash: Java and Node print the error above its stack trace
)

func (t *ClientT) failIfEndless(endless bool) {
	if endless {
		t.stopIfInterrupted()
		t.FailBecause("the program prints without end: look for a loop that never waits for input",
			Timeout, "to wait for its user", "its last output: %s", quoteOr("only control characters", t.rig.Tail(quotedLines)))
	}
}

// Settled waits until the program has shown something after the first from bytes of its
// screen, then a prompt, and then nothing more for [Silence]. It returns the new part.
func (t *ClientT) Settled(from int) string {
	within := t.opts.Timeout
	if t.Screen() == "" {
		within = t.startTime()
	}
	t.Await(within, func() bool { return len(t.Screen()) > from })
	t.noteBlocked()
	end := t.firstMenu[max(0, len(t.firstMenu)-2):] // such as ": "
	t.awaitPrompt(Silence, func() bool { return strings.HasSuffix(t.Screen(), end) })
	return t.Screen()[from:]
}

// Returns waits until the program has shown something after the first from bytes of its
// screen, and then the prompt of its menu again. If that does not come, the program may
// have another one, but must not have ended or hang.
func (t *ClientT) Returns(from int, prompt string) {
	if t.ByHand() || t.Await(t.opts.Timeout, func() bool { return len(t.Screen()) > from+len(prompt) && strings.HasSuffix(t.Screen(), prompt) }) {
		return
	}
	if t.isStarting() && t.Await(StartTime, func() bool { return !t.isStarting() }) {
		t.awaitQuiet(Silence)
	}
	t.failIfStuck("to show its menu again")
}

// maxTimeouts limits how many timeouts a program may keep showing things until it must
// have shown the expected texts.
const maxTimeouts = 5

// Shows waits until the program has shown all texts, in any order, after the first from
// bytes of its screen. It extends the timeout while the program shows new things.
func (t *ClientT) Shows(from int, texts ...string) { t.ShowsOr(nil, from, texts...) }

// ShowsOr is Shows with an explanation for a program that shows something else. why gets
// what is new on the screen. It returns "" if that has more than one explanation.
func (t *ClientT) ShowsOr(why func(shown string) string, from int, texts ...string) {
	if t.ByHand() {
		t.Sees(fmt.Sprintf("Does it show %s?", quoteAll(texts)), "to show "+quoteAll(texts))
		return
	}
	began := time.Now()
	missing := t.find(from, texts)
	if missing == "" {
		return
	}
	took, shown := time.Since(began).Round(time.Second/10), t.rig.New(from) // before failIfStuck presses Enter
	expected, cause := "to show "+Quote(missing), ""
	t.failIfStuck(expected)
	if why != nil {
		cause = why(shown)
	}
	t.FailBecause(cause, NotShown, expected, "it did not within %v; it showed %s", took, quoteOr("nothing new", shown))
}

// Finds is Shows for a text that may be missing. It returns what the program has shown until
// it waits for input again. The check fails only if the program has ended or hangs.
func (t *ClientT) Finds(from int, text string) (shown string, ok bool) {
	if t.ByHand() {
		t.Shows(from, text)
		return "", true
	}
	ok = t.find(from, []string{text}) == ""
	t.awaitQuiet(Silence)
	shown = t.Screen()[from:]
	if !ok {
		t.failIfStuck("to show " + Quote(text))
	}
	return shown, ok
}

// ShowsMeanwhile is Shows for a program that waits for its user or for an answer, or still
// reads. So it may ignore Enter.
func (t *ClientT) ShowsMeanwhile(from int, texts ...string) {
	if t.ByHand() {
		t.Shows(from, texts...)
		return
	}
	if missing := t.find(from, texts); missing != "" {
		expected, shown := "to show "+Quote(missing), t.ShownSince(from)
		t.failIfEnded(expected, 0)
		t.Fail(NotShown, expected, "it showed %s", shown)
	}
}

// find returns the first text that the program does not show, or "".
func (t *ClientT) find(from int, texts []string) (missing string) {
	s := &search{texts: texts, from: from, at: from}
	for began := time.Now(); ; {
		before := len(t.Screen())
		if t.Await(t.opts.Timeout, func() bool { return s.isDone(t.Screen()) }) {
			return ""
		}
		if before == len(t.Screen()) || time.Since(began) > maxTimeouts*t.opts.Timeout {
			return s.texts[0]
		}
	}
}

// Sees asks the person who operates the program, and fails the check if the answer is no.
func (t *ClientT) Sees(question, expected string) {
	witness, ok := t.rig.Program.(rig.Witness)
	if !ok {
		t.Skip("nobody can answer: %s", question)
	}
	yes, err := witness.Sees(question)
	t.stopIfInterrupted()
	switch {
	case errors.Is(err, io.EOF):
		t.abandon("nobody answered: " + question)
	case !yes:
		t.Fail(NotShown, expected, "the person at the program says no")
	}
}

// Ends waits until the program ends.
func (t *ClientT) Ends() {
	const expected = "the program ends"
	if t.ByHand() {
		t.Sees("Has the program ended?", expected)
		return
	}
	if !t.endsWithin(endTime) {
		t.Fail(Timeout, expected, "it still runs %v after %s", endTime, t.rig.Last)
	}
}

// endTime is how long a program may take to end. Interpreters on a busy machine are slow.
const endTime = 10 * time.Second

func (t *ClientT) endsWithin(d time.Duration) bool { return t.Await(d, t.rig.HasEnded) }

// acted records the last action on the program. t is nil in checks of servers.
func (t *ClientT) acted(what string) {
	if t != nil {
		t.rig.Acted(what)
	}
}

// failIfStuck fails the check if the program has ended or hangs.
func (t *ClientT) failIfStuck(expected string) {
	t.failIfEnded(expected, 0)
	t.failIfHung(expected)
}

// failIfEnded fails the check if the program has ended, or ends within d.
func (t *ClientT) failIfEnded(expected string, d time.Duration) {
	if t.endsWithin(d) {
		t.failEnded("", expected)
	}
}

func (t *ClientT) failEnded(cause, expected string) {
	kind, ending, output := Crashed, t.rig.Ending(), quoteOr("nothing", t.rig.Tail(quotedLines))
	switch {
	case ending == "exit status 0":
		kind = Ended
	case !t.connected && (ending == "exit status 126" || ending == "exit status 127"): // from a shell or a sandbox
		t.Fail(BrokeOff, "a program that starts", "the program cannot be started (%s): it printed %s", ending, output)
	}
	t.FailBecause(cause, kind, expected, "the program has ended (%s); its last output: %s", ending, output)
}

// NotCrashed fails the check if the program has ended with an error, or does so in a moment. The cause
// may be empty.
func (t *ClientT) NotCrashed(cause string) {
	if t.endsWithin(grace) && t.rig.Ending() != "exit status 0" {
		t.failEnded(cause, "to continue")
	}
}

// NotEnded fails the check if the program has ended, with or without an error.
func (t *ClientT) NotEnded() { t.failIfEnded("to continue", 0) }

// failIfHung fails the check if the program has shown nothing since the last action and
// does not react to Enter. A warm-up client has no menu that could.
func (t *ClientT) failIfHung(expected string) {
	if t.ByHand() || t.check.Target == SumClient || t.rig.Last == "" || t.rig.Reacted() {
		return
	}
	last := t.rig.Last
	patience := max(grace, t.opts.Timeout/2) // a program may sleep before each menu
	if t.rig.Type("\n") == nil && !t.Await(patience, t.rig.Reacted) {
		t.FailBecause(t.whyHung(), Timeout, expected, "it hangs: since %s it has shown nothing, and it does not react to Enter", last)
	}
}

// whyHung sends a line that no command has asked for. If the program reacts, it was waiting
// for one.
func (t *ClientT) whyHung() string {
	for _, p := range t.peers {
		mute := p.IsMute() // it may speak after our line
		if _, unread := p.Peek(); !unread && !p.IsEnded() && p.TrySend("cmderr command not supported\n") && t.Await(grace, t.rig.Reacted) {
			if mute {
				return "it waits for a line although it has sent nothing: it does not flush, or it expects a greeting"
			}
			return "it waits for another line from the server"
		}
	}
	return ""
}

// explain fails the check with a better reason if the client program has ended or hangs.
// err is why nothing came from it. t is nil in checks of servers.
func (t *ClientT) explain(expected string, err error) {
	switch {
	case t == nil:
	case errors.Is(err, os.ErrDeadlineExceeded):
		t.failIfStuck(expected)
	default:
		t.failIfEnded(expected, grace)
	}
}

// reaction tells what the program has shown since the last action. t is nil in checks of
// servers.
func (t *ClientT) reaction() string {
	if t == nil || t.ByHand() {
		return ""
	}
	return "; it showed " + quoteOr("nothing new", t.rig.Reaction())
}

func quoteOr(nothing, text string) string {
	if text == "" {
		return nothing
	}
	return Quote(text)
}

func quoteAll(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = Quote(text)
	}
	return strings.Join(quoted, ", ")
}
