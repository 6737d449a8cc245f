package conform

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"time"

	"parley/internal/conform/record"
)

// Peer is a recorded connection of a check, to a server or from a client program. Its
// methods end the check if the other side does not do what they describe. It belongs to
// the check's goroutine.
type Peer struct {
	*record.Conn
	Name string // unique login name

	t       *T
	fence   *Fence   // of a server that answers commands, or nil
	program *ClientT // the client program at the other end; nil for a server

	skips     func(line string) bool // lines that do not matter to the check; may be nil
	overheard []string               // skipped lines, until [Peer.Overheard]
	first     int                    // lines overlooked as a greeting; see [Habit]
	noticed   bool                   // the last line before the end of the greeting was a notice
	trailer   []Want                 // lines to drop if they come next; see [Habit]
	ignored   bool                   // further lines do not matter
	late      bool                   // see [Peer.CameLate]
	isAsked   bool                   // a line has come since the last write

	answers func(line string) (answer string, ok bool) // see [Peer.Answer]

	unfinished string     // the start of a sent line without its LF; see [Peer.asks]
	questions  []question // in the order of sending
}

// newPeer returns a Peer that does not read yet. Unread lines do not matter.
func newPeer(t *T, who string, conn net.Conn) *Peer {
	p := &Peer{Conn: record.New(who, conn, t.log), Name: t.Name(who), t: t, ignored: true}
	for _, o := range t.habits {
		p.Delimiter = cmp.Or(o.Habit.Delimiter, p.Delimiter)
		if o.Habit.Unended != nil {
			p.Unended = append(p.Unended, o.Habit.Unended)
		}
	}
	t.peers = append(t.peers, p)
	return p
}

// Read starts to read and record everything that arrives.
func (p *Peer) Read() {
	p.ignored = false
	p.t.readers.Go(p.Receive)
}

// Send sends lines, each with its LF in its own segment.
func (p *Peer) Send(lines ...string) {
	for _, line := range lines {
		p.write(line + "\n")
	}
}

// SendTogether sends lines in one segment.
func (p *Peer) SendTogether(lines ...string) { p.write(strings.Join(lines, "\n") + "\n") }

// SendParts sends exactly these bytes: each part in its own segment, with
// [Peer.LetRead] between them.
func (p *Peer) SendParts(parts ...string) {
	for i, part := range parts {
		if i > 0 {
			p.LetRead()
		}
		p.write(part)
	}
}

// maxExtraGaps limits how long one check waits for reads in all, because a correct program may leave
// a part unread. With the first gap that is 0.75 s on the checker's clock: programs often sleep 0.5 s or 1 s.
const maxExtraGaps = 29

// LetRead waits for [Gap], so that the other side does not get the next bytes in one read with the last.
// A busy program may need longer, so it waits on while the kernel says that bytes are unread.
func (p *Peer) LetRead() {
	p.t.Let(Gap)
	for p.t.extraGaps < maxExtraGaps && p.PeerHasUnread() {
		p.t.extraGaps++
		p.t.Let(Gap)
	}
}

// TrySend sends bytes and reports whether that succeeded. Use it if the other side may
// close the connection.
func (p *Peer) TrySend(data string) bool { return p.tryWrite(data) == nil }

func (p *Peer) write(data string) {
	err := p.tryWrite(data)
	if err == nil {
		return
	}
	const expected = "to read what is sent to it"
	kind := Closed
	if errors.Is(err, os.ErrDeadlineExceeded) {
		kind = Timeout
	}
	p.program.explain(expected, err)
	p.t.Fail(kind, expected, "%s could not send %s: %s", p.Who, Quote(data), plainly(err))
}

func (p *Peer) tryWrite(data string) error { return p.SendWithin(p.t.opts.Timeout, data) }

// SendWithin sends bytes that the other side may take a long time to read. If the time runs out,
// the error is [os.ErrDeadlineExceeded], and p cannot send any more.
func (p *Peer) SendWithin(d time.Duration, data string) error {
	// A client that is out of step reads right after its command. Chance must not decide whether
	// that read gets the answer too.
	if p.program != nil && p.isAsked && p.PeerHasUnread() {
		p.t.Let(Gap)
	}
	p.isAsked = false
	p.program.acted("it was sent " + Quote(data))
	ctx, cancel := p.t.within(d)
	defer cancel()
	err := p.Write(ctx, data)
	p.t.stopIfInterrupted()
	if err == nil {
		p.asks(data)
	}
	return err
}

// Close closes both sides.
func (p *Peer) Close() {
	p.program.acted("the connection was closed")
	p.Ignore()
	p.Conn.Close()
}

// Leave ends the connection in order: it half-closes, and reads until the other side has
// closed too. [Peer.Close] may send a reset if a message arrives at that moment, and a reset
// brings down some servers. If the other side has often been slow to close, Leave waits less.
// A server that ignores EOF gets a reset instead.
func (p *Peer) Leave() {
	if p.t.eof.ignored.Load() {
		p.Reset()
		return
	}
	p.Ignore()
	p.Finish()
	began, patience := p.t.Clock(), farewell
	if p.t.slowEnds >= maxSlowEnds {
		patience = shortFarewell
	}
	for end, taken := began+patience, p.t.taken; !p.IsEnded() && p.t.Clock() < end; {
		_, _ = p.next(end - p.t.Clock())
		p.t.taken = taken // some servers answer EOF without end, and the machine's speed would decide
	}
	if p.t.Clock()-began > slowEnd {
		p.t.slowEnds++
	}
	p.Conn.Close()
}

// Reset closes the connection with a TCP reset, as if the program had crashed.
func (p *Peer) Reset() {
	p.Ignore()
	p.Conn.Reset()
}

// Ignore declares that further lines to p do not matter to the check.
func (p *Peer) Ignore() { p.ignored = true }

// PassOver sets which lines to skip because other checks cover them.
func (p *Peer) PassOver(skips func(line string) bool) { p.skips = skips }

// Answer sets the answers to commands that no check expects, such as a second inbox. The
// check is a server too, and a client may wait for each answer (P-43).
func (p *Peer) Answer(answers func(line string) (answer string, ok bool)) { p.answers = answers }

// serves answers a line that the check does not expect. It reports false if that is not
// possible.
func (p *Peer) serves(line string) bool {
	if p.answers == nil {
		return false
	}
	answer, ok := p.answers(line)
	p.isAsked = p.isAsked || ok // the caller may only have peeked at the line
	return ok && p.tryWrite(answer+"\n") == nil
}

// Overheard returns the lines skipped since the last call.
func (p *Peer) Overheard() []string {
	lines := p.overheard
	p.overheard = nil
	return lines
}

// next returns the next line that belongs to this check. The error says how the stream
// ended, or is [os.ErrDeadlineExceeded].
func (p *Peer) next(within time.Duration) (line string, err error) {
	return p.nextExcept(within, p.passesOver)
}

func (p *Peer) passesOver(line string) bool {
	return p.t.isForeign(line) || p.skips != nil && p.skips(line)
}

// Limits for the skipped lines that are stored: how many, how long each may be, and the bytes of all
// connections of a check.
const (
	maxOverheard      = 1000
	maxOverheardLine  = 4096
	maxOverheardBytes = 16 << 20
)

func skipAll(string) bool  { return true }
func skipNone(string) bool { return false }

// nextExcept is next with another rule for which lines to skip.
func (p *Peer) nextExcept(within time.Duration, skips func(line string) bool) (string, error) {
	if p.t.firstWait > 0 {
		within, p.t.firstWait = max(within, p.t.firstWait), 0
	}
	ctx, cancel := p.t.within(within)
	defer cancel()
	return p.nextUntil(ctx, skips)
}

func (p *Peer) nextUntil(ctx context.Context, skips func(line string) bool) (string, error) {
	p.t.waitsFor("a line to %s", p.Who)
	for {
		if answer, ok := p.nextMissing(); ok {
			return answer, nil
		}
		line, err := p.Next(ctx)
		if err != nil {
			p.t.stopIfInterrupted()
			return "", err
		}
		line, counts := p.overlook(line)
		if counts {
			line, counts = p.assign(line)
		}
		switch {
		case !counts:
		case !skips(line):
			p.charge(line)
			p.isAsked = true
			return line, nil
		case len(p.overheard) < maxOverheard && len(line) <= maxOverheardLine && p.t.overheard < maxOverheardBytes:
			p.t.overheard += len(line) + lineCost
			p.overheard = append(p.overheard, line)
		}
	}
}

// maxTaken limits the bytes of all lines that a check gets, because it may store them. Each line
// counts lineCost more.
const maxTaken, lineCost = 64 << 20, 32

// charge fails the check if it has got more lines than any correct program sends.
func (p *Peer) charge(line string) {
	if p.t.taken += len(line) + lineCost; p.t.taken > maxTaken {
		p.t.Fail(ExtraLine, "an end of its output", "it has sent more than %d MiB in this check; the last line to %s was %s",
			maxTaken>>20, p.Who, Quote(line+"\n"))
	}
}

// Line waits for the next line of this check. ok is false if none comes in time or the
// stream ends. Use it for lines that a program may send but need not.
func (p *Peer) Line(within time.Duration) (line string, ok bool) {
	line, err := p.next(within)
	return line, err == nil
}

// LineBy is [Peer.Line] with a deadline that a busy machine does not extend. Use it while the
// program waits for the checker: its own timeouts are not extended either.
func (p *Peer) LineBy(deadline time.Time) (line string, ok bool) {
	ctx, cancel := context.WithDeadline(p.t.ctx, deadline)
	defer cancel()
	line, err := p.nextUntil(ctx, p.passesOver)
	return line, err == nil
}

// Pending returns what has arrived of a line without its LF.
func (p *Peer) Pending() string { return p.corrected(p.Conn.Pending()) }

// corrected returns a line, or a part of one, without the mistakes that are overlooked.
func (p *Peer) corrected(part string) string {
	for _, o := range p.t.habits {
		if o.Habit.Read != nil && part != "" { // a habit may correct an empty line
			part = o.Habit.Read(part)
		}
	}
	return part
}

// overlook corrects a line for this check. It reports false if the line is dropped.
func (p *Peer) overlook(line string) (corrected string, counts bool) {
	for _, o := range p.t.habits {
		h := o.Habit
		switch {
		case h.Drop != nil && h.Drop(line): // a notice may come before the greeting
			p.noticed = true
			return "", false
		case p.first < len(h.First) && !p.t.isForeign(line):
			if !p.noticed || !isEmpty(line) || isEmpty(h.First[p.first]) { // such a notice may end with an empty line
				p.first++
			}
			p.noticed = false
			return "", false
		case h.Read != nil:
			line = h.Read(line)
		}
	}
	return line, true
}
