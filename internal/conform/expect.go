package conform

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"time"
)

// Want describes a line that a check expects.
type Want struct {
	Says string                  // for people: `"loginok"`, a line that begins with …
	Is   func(line string) bool  // reports whether a line is as expected
	Why  func(got string) string // explains another line, or returns ""; may be nil

	// WhyNone explains that no line came, from what came without an LF. It returns "" if
	// that has more than one explanation. It may be nil.
	WhyNone func(part string) string
}

// Exactly wants this line.
func Exactly(line string) Want {
	return Want{Says: Quote(line + "\n"), Is: func(got string) bool { return got == line }}
}

// Matching wants a line that matches a whole regular expression. says describes it.
func Matching(re, says string) Want {
	compiled := regexp.MustCompile("^(?:" + re + ")$")
	return Want{Says: says, Is: compiled.MatchString}
}

// Because returns w with an explanation for wrong lines.
func (w Want) Because(why func(got string) string) Want {
	w.Why = why
	return w
}

// IfMissing returns w with an explanation for a line that does not come.
func (w Want) IfMissing(why func(part string) string) Want {
	w.WhyNone = why
	return w
}

// grace is how long a failed check waits to tell one kind of failure from another.
const grace = 300 * time.Millisecond

// Expect waits for the next line of this check and returns it. Any other line than the
// wanted one fails the check. [Peer.Answer] covers lines only until the timeout, because a
// program may poll without end.
func (p *Peer) Expect(want Want) string {
	end := p.t.Clock() + p.t.opts.Timeout
	line, err := p.next(p.t.opts.Timeout)
	for err == nil && !want.Is(line) && p.t.Clock() < end && p.serves(line) {
		line, err = p.next(p.t.opts.Timeout)
	}
	return p.judge(want, line, err)
}

// ExpectLine is Expect with [Exactly].
func (p *Peer) ExpectLine(line string) { p.Expect(Exactly(line)) }

// ExpectWithin is [Peer.Expect], and reports whether the line came later than after d.
func (p *Peer) ExpectWithin(d time.Duration, want Want) (late bool) {
	line, err := p.next(d)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		p.Expect(want)
		return true
	}
	p.judge(want, line, err)
	return false
}

func (p *Peer) judge(want Want, line string, err error) string {
	switch {
	case err != nil:
		p.missing(want, err)
	case !want.Is(line):
		p.wrong(want, line)
	}
	return line
}

// wrong fails the check because of an unexpected line. If the wanted line follows, the
// first one was an extra line.
func (p *Peer) wrong(want Want, got string) {
	kind, first := WrongLine, ""
	if next, err := p.next(grace); err == nil && want.Is(next) {
		kind, first = ExtraLine, " first, which no command had asked for"
	}
	cause := ""
	if want.Why != nil {
		cause = want.Why(got)
	}
	p.t.FailBecause(cause, kind, "as the next line to "+p.Who+": "+want.Says, "%s got %s%s", p.Who, Quote(got+"\n"), first)
}

const onlyWithNext = "but only with the answer to the next command"

// missing fails the check because the wanted line did not come.
func (p *Peer) missing(want Want, err error) {
	expected := "as the next line to " + p.Who + ": " + want.Says
	part, timeout := p.Pending(), p.t.opts.Timeout
	if part == "" || !errors.Is(err, os.ErrDeadlineExceeded) { // otherwise it may wait for the answer
		p.program.explain(expected, err)
	}
	kind, message := Timeout, fmt.Sprintf("nothing came to %s within %v%s", p.Who, timeout, p.program.reaction())
	switch {
	case !errors.Is(err, os.ErrDeadlineExceeded):
		got := "nothing"
		if part != "" {
			got = Quote(part) + " without an LF"
		}
		kind, message = Closed, fmt.Sprintf("%s; %s got %s before that", plainly(err), p.Who, got)
	case part != "":
		message = fmt.Sprintf("%s got %s without an LF, and nothing more within %v", p.Who, Quote(part), timeout)
	case p.program == nil && p.AwaitsAccept():
		message += "; the server has not accepted that connection, so look at its accept loop"
	case !p.stillAnswers(func(line string) { p.late = p.late || want.Is(line) }):
	case p.late:
		kind, message = MissingLine, fmt.Sprintf("it did not come within %v, %s", timeout, onlyWithNext)
	default:
		kind, message = MissingLine, fmt.Sprintf("it did not come within %v, but the server answers other commands%s", timeout, p.lostOther())
	}
	cause := ""
	if want.WhyNone != nil {
		cause = want.WhyNone(part) // may send something, so it comes last
	}
	p.t.FailBecause(cause, kind, expected, "%s", message)
}

// CameLate tells [Want.WhyNone] whether the line has come after all, when p sent another command.
func (p *Peer) CameLate() bool { return p.late }

// stillAnswers distinguishes a server that omits a line from one that hangs. It passes the lines before
// the answer to skip.
func (p *Peer) stillAnswers(skip func(line string)) bool {
	if p.fence == nil || p.tryWrite(p.fence.Command+"\n") != nil {
		return false
	}
	for end := p.t.Clock() + grace; ; {
		line, err := p.next(end - p.t.Clock())
		if err != nil || p.fence.Is(line) {
			return err == nil
		}
		skip(line)
	}
}

// lostOther names another client of the check that the server no longer serves. An exception
// may have ended its thread, and with it the line that p waits for.
func (p *Peer) lostOther() string {
	for _, other := range p.t.peers {
		switch {
		case other == p:
		case other.IsDropped():
			return fmt.Sprintf("; it has ended the connection of %s", other.Who)
		case !other.ignored && !other.stillAnswers(func(string) {}):
			return fmt.Sprintf("; it no longer answers %s", other.Who)
		}
	}
	return ""
}

// Quiet proves that nothing else has come to p. It sends a command with a known answer:
// answers come in the order of the commands (P-83). If the server does not answer
// commands yet, Quiet listens for [Silence].
func (p *Peer) Quiet() { p.QuietBecause(nil) }

// QuietBecause is [Peer.Quiet] with an explanation for extra lines.
func (p *Peer) QuietBecause(why func(got string) string) {
	if p.fence == nil {
		p.Silent(Silence)
		return
	}
	p.Send(p.fence.Command)
	p.Expect(Want{Says: "only the answer to " + Quote(p.fence.Command) + ", " + p.fence.Says, Is: p.fence.Is, Why: why})
}

// Idle is how long a client stays silent to find a hasty timeout. P-70 allows an hour.
const Idle = 6 * time.Second

// OutlastsSilence fails the check if a server answers a request at first, but not after some
// seconds of silence (P-70). Other checks judge the answers.
func (p *Peer) OutlastsSilence(request string) {
	for range 2 {
		p.Send(request)
		if _, ok := p.Line(p.t.opts.Timeout); !ok {
			p.t.Unmet("it requires two answers to %s, which did not come", Quote(request+"\n"))
		}
	}
	p.t.Note("The client %s sends nothing for %v.", p.Who, Idle)
	p.t.Pause(Idle)
	_, _ = p.nextExcept(Gap, skipAll) // a farewell is no answer
	p.TrySend(request + "\n")
	anything := Want{Says: "an answer to " + Quote(request+"\n"), Is: func(string) bool { return true }}
	p.Expect(anything.IfMissing(func(string) string { return "it gives up on a client that is silent for a few seconds" }))
	p.Ignore()
}

// Silent fails the check if anything comes to p within d.
func (p *Peer) Silent(d time.Duration) {
	line, err := p.next(d)
	expected := fmt.Sprintf("nothing to %s for %v", p.Who, d)
	switch {
	case err == nil:
		p.t.Fail(ExtraLine, expected, "%s got %s", p.Who, Quote(line+"\n"))
	case !errors.Is(err, os.ErrDeadlineExceeded):
		p.t.Fail(Closed, expected+", and an open connection", "%s", plainly(err))
	}
}

// Ended waits for EOF. Any line before it fails the check.
func (p *Peer) Ended() { p.judgeEnd(p.next(p.t.opts.Timeout)) }

func (p *Peer) judgeEnd(line string, err error) {
	expected := "EOF to " + p.Who
	switch {
	case err == nil:
		p.t.Fail(ExtraLine, expected, "%s got %s", p.Who, Quote(line+"\n"))
	case errors.Is(err, os.ErrDeadlineExceeded):
		p.program.explain(expected, err)
		p.t.Fail(Timeout, expected, "the connection was still open after %v", p.t.opts.Timeout)
	case !errors.Is(err, io.EOF):
		p.t.Fail(Closed, expected, "%s", plainly(err))
	case p.Pending() != "":
		p.t.Fail(WrongLine, expected, "before it, %s got %s without an LF", p.Who, Quote(p.Pending()))
	}
}

// Gone waits until the connection has ended in any way. It reports whether that was a FIN.
func (p *Peer) Gone(within time.Duration) (orderly bool) {
	for end := p.t.Clock() + within; ; {
		_, err := p.next(end - p.t.Clock())
		if errors.Is(err, os.ErrDeadlineExceeded) {
			expected := fmt.Sprintf("the connection of %s ends within %v", p.Who, within)
			p.program.explain(expected, err)
			p.t.Fail(Timeout, expected, "it is still open")
		}
		if err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

// Block waits for an answer such as `inbox N` and the N lines that follow it, and returns
// those lines. They are contiguous, so messages from other users count too.
func (p *Peer) Block(word string) []string {
	head := p.Expect(Matching(word+` (0|[1-9]\d{0,5})`, Quote(word+" N\n")+", N being the number of lines that follow"))
	count := 0
	_, _ = fmt.Sscan(strings.TrimPrefix(head, word+" "), &count) // only digits match
	var lines []string
	for len(lines) < count {
		line, err := p.nextExcept(p.t.opts.Timeout, skipNone)
		expected := fmt.Sprintf("%d messages right after %s", count, Quote(head+"\n"))
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			p.t.Fail(MissingLine, expected, "%s got %d of them; no more came within %v", p.Who, len(lines), p.t.opts.Timeout)
		case err != nil:
			p.t.Fail(Closed, expected, "%s; %s got %d of them", plainly(err), p.Who, len(lines))
		case !p.t.isMessage(line):
			p.t.Fail(WrongLine, expected, "after %d of them, %s got %s", len(lines), p.Who, Quote(line+"\n"))
		}
		lines = append(lines, line)
	}
	return lines
}

// plainly describes an error of a connection.
func plainly(err error) string {
	text := err.Error()
	switch {
	case errors.Is(err, io.EOF), strings.Contains(text, "broken pipe"):
		return "the connection was closed"
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "the other side did not read it in time"
	case strings.Contains(text, "connection reset"):
		return "the connection was reset, as if the program had crashed"
	case strings.Contains(text, "connection refused"):
		return "the connection was refused: no program listens there"
	}
	return text
}
