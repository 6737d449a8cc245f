// Package explain follows one connection and says what its lines mean, and which rules
// they break.
//
// A [Conversation] is a value without I/O and without a clock: it gets the bytes of both
// sides with their times, and returns events. It explains servers and clients of others
// to people; the checker judges them with its own code (decision 12).
package explain

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"parley/internal/rules"
	"parley/proto"
)

// Options of a [Conversation].
type Options struct {
	Handout  bool     // leaves the commands unexplained that students have to discover
	Protocol Protocol // default [Auto]
}

// Protocol is what the two sides speak.
type Protocol string

// The protocols. [Auto] decides by the first line of the client.
const (
	Auto Protocol = "auto"
	Chat Protocol = "chat"
	Sum  Protocol = "sum" // the warm-up exercise
)

// Finding is a rule that a line breaks, or something else worth knowing about it.
type Finding struct {
	By   proto.Side // who breaks the rule
	Rule proto.Rule
	Text string
}

// State is the state of a connection, as far as its bytes show it.
type State struct {
	Name    string // after a login
	Sync    bool   // messages go to the inbox
	Pending int    // commands without an answer
}

// Event is a line, bytes that are missing, or the end of one side's stream.
type Event struct {
	At       time.Time
	From     proto.Side
	Line     []byte        // with its line end, as far as it was stored; nil for other events
	Lost     int           // bytes that nobody has seen
	Cuts     []int         // places within Line where another segment begins
	Answers  string        // the command that this line answers
	Took     time.Duration // since that command
	Findings []Finding
	State    State // after the line

	means, rules string // if they do not follow from the line alone
	part         bool   // of a line
	service      rules.Service
	handout      bool
}

// Meaning explains the event in a few words, and names the rules about it, separated by
// commas. It is not part of following a connection, because it costs more than all the
// rest.
func (e *Event) Meaning() (text, about string) {
	if e.Line == nil || e.part {
		return e.means, e.rules
	}
	line := bytes.TrimSuffix(bytes.TrimSuffix(e.Line, []byte("\n")), []byte("\r"))
	if e.From == proto.Client && e.service == rules.Chat {
		line = proto.Trim(line)
	}
	form, text := rules.Explain(e.service, e.From, string(line))
	switch {
	case form == nil:
		return "not a line of the protocol", ""
	case form.Hidden && e.handout:
		return "find out what this means", ""
	}
	return text + e.means, form.Rules + e.rules
}

// Explanation returns the meaning, the rules and the time of an answer, safe for a terminal.
func (e *Event) Explanation() string {
	text, about := e.Meaning()
	text = proto.Visible(text)
	if about != "" {
		text += " (" + about + ")"
	}
	if e.Answers != "" {
		text += fmt.Sprintf(", after %.1f ms", float64(e.Took.Microseconds())/1000)
	}
	return text
}

// Visible returns the line, safe for a terminal, with ⏎ for its newline and │ where a
// segment begins.
func (e *Event) Visible() string {
	var b strings.Builder
	from := 0
	for _, cut := range e.Cuts {
		b.WriteString(proto.Visible(e.Line[from:cut]) + "│")
		from = cut
	}
	rest, whole := bytes.CutSuffix(e.Line[from:], []byte("\n"))
	b.WriteString(proto.Visible(rest))
	if whole {
		b.WriteString("⏎")
	}
	return b.String()
}

// Conversation explains one connection. Make it with [New].
type Conversation struct {
	opts    Options
	service rules.Service
	begun   bool   // the client has sent a line
	head    []byte // its first bytes
	sides   [2]stream
	pending []request // oldest first
	lost    bool      // we no longer know which command an answer belongs to
	refused bool      // the client's unfinished line has its answer already
	block   int       // messages that still belong to the latest answer
	state   State
	stamped bool
	recent  []time.Time // when the client asked the same thing
	last    proto.Verb
}

// request is a command without an answer.
type request struct {
	at      time.Time
	command proto.Command
	line    string
}

// New returns a Conversation that has just begun.
func New(opts Options) *Conversation {
	c := &Conversation{opts: opts, service: rules.Chat}
	if opts.Protocol == Sum {
		c.service = rules.Sum
	}
	c.sides[proto.Client].limit, c.sides[proto.Server].limit = proto.MaxLine, proto.MaxServerLine
	return c
}

// Receive explains the lines that a segment completes. It does not hold on to b.
func (c *Conversation) Receive(at time.Time, from proto.Side, b []byte) (events []Event) {
	if from == proto.Client && len(c.head) < proto.OpeningSize {
		c.head = append(c.head, b[:min(len(b), proto.OpeningSize)]...)
		if opening := proto.OpeningOf(c.head); opening == proto.TLSHello || opening == proto.TURNRequest {
			c.lose() // the server answers once, wherever the lines end (P-17)
		}
	}
	s := &c.sides[from]
	s.cut()
	for len(b) > 0 {
		var whole bool
		if b, whole = s.add(b); whole {
			events = append(events, c.line(at, from, s.take()))
		}
	}
	return events
}

// Lose explains that n bytes are missing. From then on, each line is explained alone,
// because commands or answers may be among them.
func (c *Conversation) Lose(at time.Time, from proto.Side, n int) Event {
	c.sides[from].take()
	c.sides[from].line.torn = true
	c.lose()
	return Event{At: at, From: from, Lost: n, State: c.state, means: fmt.Sprintf("%d bytes are missing here", n)}
}

func (c *Conversation) lose() { c.lost, c.pending = true, nil }

// End explains the end of one side's stream, or of both after a reset.
func (c *Conversation) End(at time.Time, from proto.Side, reset bool) (events []Event) {
	if rest := c.sides[from].take(); len(rest.bytes) > 0 {
		e := Event{At: at, From: from, Line: rest.bytes, Cuts: rest.cuts, means: "half a line at the end of the stream", rules: "P-7", part: true}
		e.find(proto.P7, "this line has no newline, so it never takes effect")
		e.State = c.state
		events = append(events, e)
	}
	e := Event{At: at, From: from, means: "ends its stream", rules: "P-10"}
	if from == proto.Server {
		e.rules = "P-15"
	}
	if reset {
		e.means = "breaks the connection with a reset"
		if from == proto.Server {
			e.find(proto.P15, "a reset can destroy the last line on its way; close in order instead")
		}
	}
	if from == proto.Server && len(c.pending) > 0 && !c.sides[proto.Client].broken {
		e.find(proto.P43, "ended before it answered "+quote(c.pending[0].line))
	}
	c.sides[from].broken = reset
	e.State = c.state
	return append(events, e)
}

func (e *Event) find(rule proto.Rule, text string) {
	e.Findings = append(e.Findings, Finding{e.From, rule, text})
}

// blame adds a finding about the client that an answer has shown.
func (e *Event) blame(rule proto.Rule, text string) {
	e.Findings = append(e.Findings, Finding{proto.Client, rule, text})
}

// line explains a whole line.
func (c *Conversation) line(at time.Time, from proto.Side, raw piece) Event {
	e := Event{At: at, From: from, Line: raw.bytes, Cuts: raw.cuts, handout: c.opts.Handout, State: c.state}
	if raw.torn {
		e.means, e.part = "perhaps only the end of a line", true
		return e
	}
	text := c.framing(&e, raw)
	if !c.begun && (from == proto.Client && (isHTTP(text) || proto.EndsAsHTTP(raw.end)) || isHTTP(c.sides[proto.Client].line.bytes)) {
		c.lose() // the server answers once, and ends the connection
	}
	if from == proto.Client && !c.begun {
		c.begun = true
		if form, _ := rules.Explain(rules.Sum, from, string(text)); form != nil && c.opts.Protocol != Chat {
			c.service = rules.Sum
		}
	}
	e.service = c.service
	switch {
	case from == proto.Server && c.refusesEarly(text):
		c.refused = true
	case c.service == rules.Sum:
		c.sum(&e, text)
	case from == proto.Client:
		c.command(&e, text)
	default:
		c.answer(&e, text)
	}
	c.state.Pending = len(c.pending)
	e.State = c.state
	return e
}

// isHTTP reports whether a client's first line, or its beginning, is a request of HTTP (P-17).
func isHTTP(line []byte) bool {
	return proto.EndsAsHTTP(line) || string(line) == "PRI * HTTP/2.0"
}

// refusesEarly reports whether a line of the server answers a long line before its end (P-8).
func (c *Conversation) refusesEarly(text []byte) bool {
	unfinished := len(c.sides[proto.Client].line.bytes)
	switch {
	case c.refused || len(c.pending) > 0:
		return false
	case c.service == rules.Sum:
		return unfinished > proto.MaxLine && string(text) == "error"
	}
	return unfinished > 0 && string(text)+"\n" == proto.CmdLineTooLong
}
