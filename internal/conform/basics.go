package conform

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Some checks are the same for chat servers and warm-up servers. They cover greetings,
// line ends, and the end of a connection.

// Greeting is everything that a server sends to a client that has sent nothing.
type Greeting struct {
	Text string // empty if nothing comes

	lines  []string
	prompt string // the part without an LF
}

// The limits of a greeting.
const (
	maxGreeting      = 100 // lines
	maxGreetingBytes = 64 << 10
)

// Greeting reads until nothing comes for [Silence]. It does not judge whether the
// connection ends.
func (p *Peer) Greeting() (g Greeting) {
	for len(g.lines) < maxGreeting && len(g.Text) < maxGreetingBytes {
		line, ok := p.Line(Silence)
		if !ok {
			break
		}
		g.Text += line + "\n"
		g.lines = append(g.lines, line)
	}
	if part := p.Pending(); !p.t.isForeign(part) {
		g.prompt = part
	}
	g.Text += g.prompt
	return g
}

// LateGreeting waits for a greeting as long as for an answer.
func (p *Peer) LateGreeting() (g Greeting) {
	for end := p.t.Clock() + p.t.opts.Timeout; g.Text == "" && !p.IsEnded() && p.t.Clock() < end; {
		g = p.Greeting()
	}
	return g
}

// AllowForStart makes the check wait a third of the timeout for its first line, if the run has started the
// server. Its first client may be slow while it loads code. A request would show when it serves, but may end it.
func (t *ServerT) AllowForStart() {
	if t.opts.Server != nil {
		t.firstWait = max(t.firstWait, t.opts.Timeout/3)
	}
}

// IsLike reports whether both greetings have the same shape, in any words.
func (g Greeting) IsLike(other Greeting) bool {
	return len(g.lines) == len(other.lines) && g.prompt == other.prompt
}

// HasLine reports whether a client would take something for a line.
func (g Greeting) HasLine() bool { return len(g.lines) > 0 }

// WithoutPrompts removes the greeting's prompt from the start of a line, however often it is there.
func (g Greeting) WithoutPrompts(line string) string {
	for g.prompt != "" && strings.HasPrefix(line, g.prompt) {
		line = line[len(g.prompt):]
	}
	return line
}

// Habit returns what to overlook if every client gets this greeting.
func (g Greeting) Habit() Habit {
	h := Habit{First: slices.Clone(g.lines)}
	var says []string
	switch {
	case len(g.lines) == 1:
		says = append(says, "the first line of each connection")
	case len(g.lines) > 1:
		says = append(says, fmt.Sprintf("the first %d lines of each connection", len(g.lines)))
	}
	if g.prompt != "" {
		says = append(says, fmt.Sprintf("the prompt %s before a line", Quote(g.prompt)))
		h.Read = g.WithoutPrompts
	}
	h.Says = cmp.Or(strings.Join(says, ", and "), "a greeting that looks like a message")
	return h
}

// LineEnd lets from send a request, waits for the line that p gets for it, and judges how that ends. It
// returns the line, and the next one if that follows immediately. There may be none: other checks cover that.
func (p *Peer) LineEnd(from *Peer, request string) (lines []string) {
	return p.lineEnd(from, request, false)
}

// LineEndIfAny is [Peer.LineEnd], but leaves text with neither CR nor LF at its end to other checks.
func (p *Peer) LineEndIfAny(from *Peer, request string) (lines []string) {
	return p.lineEnd(from, request, true)
}

func (p *Peer) lineEnd(from *Peer, request string, mayLack bool) (lines []string) {
	const expected = "a line that ends with one LF, without a CR"
	from.Send(request)
	line, ok := p.Line(p.t.opts.Timeout)
	if !ok && (p.Pending() == "" || mayLack && !strings.HasSuffix(p.Pending(), "\r")) {
		return nil
	}
	if !ok {
		p.t.FailBecause(p.whyUnended(), Timeout, expected, "%s got %s without an LF", p.Who, Quote(p.Pending()))
	}
	lines = append(lines, line)
	if next, more := p.Line(Silence); more {
		lines = append(lines, next)
	} else if p.Pending() == "" && !p.IsEnded() && from.TrySend(request+"\n") {
		// However late a second newline is, it comes before the next line.
		if next, more = p.Line(p.t.opts.Timeout); more && isEmpty(next) {
			lines = append(lines, next)
		}
	}
	blank := isEmpty(line) || isEmpty(lines[len(lines)-1])
	if rest := p.Pending(); !blank && strings.Trim(rest, "\r") == "" && rest != "" {
		p.t.Overlook(Habit{Says: "each CR before a line", Read: func(line string) string { return strings.TrimLeft(line, "\r") }})
		p.t.FailBecause("it sends a CR after a newline: a client takes that CR for the start of the next line", WrongLine, expected,
			"%s got %s, then %s", p.Who, Quote(line+"\n"), Quote(rest))
	}
	if strings.HasPrefix(p.Pending(), "\x00") { // see [Result.blameInvisible]
		p.t.Fail(WrongLine, expected, "after a line, %s got %s", p.Who, Quote(p.Pending()))
	}
	if strings.HasSuffix(line, "\r") {
		p.t.Overlook(endingOf(line, blank))
		p.t.FailBecause("it ends lines with CR LF, as println does on Windows", WrongLine, expected, "%s got %s", p.Who, Quote(line+"\n"))
	}
	if blank {
		p.t.Overlook(endingOf(line, blank))
		p.t.FailBecause(TwoNewlines, ExtraLine, expected,
			"%s got %s and another newline", p.Who, Quote(strings.Join(lines, "")+"\n"))
	}
	return lines
}

// TwoNewlines explains an empty line.
const TwoNewlines = "it sends two newlines; the second makes an empty line, which a client takes for an answer"

// EmptyLines returns the habit of a program that sends empty lines between the others.
func EmptyLines() Habit { return Habit{Says: "empty lines", Drop: isEmpty} }

func isEmpty(line string) bool { return strings.TrimSuffix(line, "\r") == "" }

// endingOf returns the habit of a program that ends all lines like this one. blank says whether it also
// sends empty lines.
func endingOf(line string, blank bool) (h Habit) {
	trim := func(line string) string { return strings.TrimRight(line, " \r") }
	switch {
	case strings.HasSuffix(line, " \r"):
		h = Habit{Says: "spaces and the CR at the end of each line", Read: trim}
	case strings.HasSuffix(line, " "):
		h = Habit{Says: "spaces at the end of each line", Read: trim}
	case strings.HasSuffix(line, "\r"):
		h = EndingIn("\r", "the CR at the end of each line")
	default:
		return EmptyLines()
	}
	if blank {
		h.Says, h.Drop = h.Says+", and empty lines", isEmpty
	}
	return h
}

// whyUnended explains text that no LF has followed. Other checks overlook a CR in its place.
// A CR alone may only keep the connection alive.
func (p *Peer) whyUnended() string {
	switch part := p.Pending(); {
	case p.IsEnded() || strings.Trim(part, "\r") == "":
		return ""
	case strings.HasSuffix(part, "\r"):
		p.t.Overlook(Habit{Says: "the CR instead of an LF at the end of each line", Delimiter: '\r'})
		return "it ends lines with a CR instead of a newline; a client that reads lines waits forever"
	}
	return "it sends lines without a newline; a client that reads lines waits forever"
}

// EndingIn returns the habit of a program that puts something before each LF.
func EndingIn(end, says string) Habit {
	return Habit{Says: says, Read: func(line string) string { return strings.TrimSuffix(line, end) }}
}

// MaxOverlooked limits the bytes of an overlooked line. Comparing it can take quadratic time, and its
// regular expression takes hundreds of times its size.
const MaxOverlooked = 500

// OverlookUnended is [T.Overlook] for a program that sends one kind of line without its LF. The numbers
// in it may differ.
func (t *T) OverlookUnended(line string) {
	if len(line) <= MaxOverlooked {
		t.Overlook(Habit{Says: "the missing newline after " + Quote(line), Unended: regexp.MustCompile("^" + Form(line))})
	}
}

// Lingering is how long a server keeps reading after it has half-closed (P-15).
const Lingering = time.Second

// Lingers checks whether the server ends connections according to P-15, and returns what is wrong, or "".
// end makes the server end the nth connection, and takes the last line. asked is a time before its request.
//
// A server may close its sockets in a sweep once a second. The first connection waits for that. So the second
// comes just after a sweep, and the third between two.
func (t *T) Lingers(end func(nth int) (p *Peer, asked time.Time)) (wrong string) {
	for nth := range 2 {
		p, asked := end(nth)
		if wrong = p.EndsInOrder(asked); wrong != "" {
			return wrong
		}
	}
	t.Pause(Lingering / 3)
	p, asked := end(2)
	return p.lingersInSilence(asked)
}

// EndsInOrder checks that EOF follows the last line, and that the server then reads for a second from a
// client that keeps sending (P-15). asked is a time before the request that made it end the connection.
func (p *Peer) EndsInOrder(asked time.Time) (wrong string) {
	line, err := p.next(Lingering / 2)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return "EOF did not follow the last line"
	}
	p.judgeEnd(line, err)
	p.t.Note("EOF has arrived, and %s keeps sending. The server must read for a second, then close the socket.", p.Who)
	const pause = Lingering / 10
	for sent := 0; ; sent++ {
		gone := !p.TrySend("x\n")
		switch {
		case gone && time.Since(asked) < Lingering:
			return "it did not read what was sent after EOF: it reset the connection"
		case gone:
			return ""
		case sent > int(Lingering/pause)+2: // the first byte to a closed socket only provokes the reset
			return fmt.Sprintf("it was still reading more than %v later", Lingering)
		}
		p.t.Pause(pause)
	}
}

// lingersInSilence is [T.Lingers] for a client that sends nothing for most of the second. It
// finds no fault if the machine is too busy to tell.
func (p *Peer) lingersInSilence(asked time.Time) (wrong string) {
	const silence = Lingering * 8 / 10
	p.Ended()
	p.t.Note("EOF has arrived, and %s is silent for about %v. The server must still read after that.", p.Who, silence)
	p.t.Pause(silence - time.Since(asked))
	for range 3 { // the first byte to a closed socket only provokes the reset
		if !p.TrySend("x\n") && time.Since(asked) < Lingering {
			return "it closed the socket early while nothing was sent; a relay such as socat does that too, unless it has -t 2"
		}
		p.t.Pause(Gap)
	}
	return ""
}

// discarded is more than a usual buffer holds. Over a network, it may not arrive within the second.
const discarded = 72 << 10

// DiscardsInput checks whether the server reads after its last line, and not only waits (P-15). Closing
// a socket with unread input sends a reset. Otherwise only the next byte provokes one.
func (p *Peer) DiscardsInput() (wrong string) {
	p.Ended()
	p.t.Note("EOF has arrived. Now %s sends one more line, and waits until the server has closed the socket.", p.Who)
	length := 1
	if p.IsLocal() {
		length = discarded
	}
	p.TrySend(strings.Repeat("x", length) + "\n")
	p.t.Pause(Lingering + Lingering/4)
	if !p.TrySend("x\n") {
		return "it reset the connection: it left input after EOF unread, or it closes with SO_LINGER 0"
	}
	return ""
}
