package explain

import (
	"fmt"
	"time"

	"parley/proto"
)

// A client that asks for the same thing more often than this is polling.
const (
	pollPeriod = time.Second
	pollLimit  = 5
)

// command follows a line of the client.
func (c *Conversation) command(e *Event, text []byte) {
	command := proto.ParseCommand(text)
	command.Name = append([]byte(nil), command.Name...)
	command.Text = nil
	if command.Verb == proto.Unsupported && len(proto.Trim(text)) > 0 {
		e.find(proto.P30, unsupported(text))
	}
	if word := command.Verb.String(); len(text) > len(word) && string(proto.Trim(text)) == word {
		if text[0] == word[0] {
			e.find(proto.P13, "a command without arguments ends with its word; servers drop the space")
		} else {
			e.find(proto.P13, "a command begins with its word; servers drop spaces and control bytes before it")
		}
	}
	c.polls(e, command.Verb)
	c.await(e, request{e.At, command, string(text[:min(len(text), 80)])})
}

// maxPending limits the requests that are remembered.
const maxPending = 1000

// await remembers a request until its answer comes.
func (c *Conversation) await(e *Event, r request) {
	if c.refused {
		c.refused = false
		return
	}
	if !c.lost && len(c.pending) == maxPending {
		e.find(proto.P71, fmt.Sprintf("more than %d lines wait for an answer, so this connection is no longer checked as a whole", maxPending))
		c.lose()
	}
	if !c.lost {
		c.pending = append(c.pending, r)
	}
}

// takeOldest removes the oldest request, and releases its memory.
func (c *Conversation) takeOldest() (r request) {
	r, c.pending[0] = c.pending[0], request{}
	if c.pending = c.pending[1:]; len(c.pending) == 0 {
		c.pending = nil
	}
	return r
}

// Held estimates the memory, in bytes, of the client's unfinished and unanswered lines.
func (c *Conversation) Held() int {
	const cutSize, requestSize = 8, 128
	line := c.sides[proto.Client].line
	held := cap(line.bytes) + cutSize*cap(line.cuts) + requestSize*cap(c.pending)
	for _, r := range c.pending {
		held += len(r.line) + len(r.command.Name)
	}
	return held
}

// unsupported says why a line is not a command.
func unsupported(text []byte) string {
	switch proto.OpeningOf(text) {
	case proto.TLSHello:
		return "this is the beginning of TLS; connect to the TLS port, or without TLS"
	case proto.TURNRequest:
		return "this is a browser's request of WebRTC; a web page may have sent it here"
	case proto.Telnet:
		return "telnet negotiates options here; use nc, or telnet with the port in quotes"
	case proto.ByteOrderMark:
		return "a byte order mark precedes the command; write UTF-8 without it"
	case proto.UTF16:
		return "the text is UTF-16; write UTF-8"
	case proto.PlainText:
	}
	word := text
	for i, b := range text {
		if b == ' ' {
			word = text[:i]
			break
		}
	}
	if lower := proto.ParseCommand(toLower(text)); lower.Verb != proto.Unsupported && string(toLower(word)) != string(word) {
		return "commands are lower-case: " + lower.Verb.String()
	}
	return fmt.Sprintf("%s is not a command, or its arguments do not fit", quote(string(word)))
}

func toLower(text []byte) []byte {
	lower := append([]byte(nil), text...)
	for i, b := range lower {
		if 'A' <= b && b <= 'Z' {
			lower[i] = b + 'a' - 'A'
		}
	}
	return lower
}

// polls finds a client that asks again and again instead of waiting.
func (c *Conversation) polls(e *Event, verb proto.Verb) {
	if verb != c.last {
		c.recent = c.recent[:0]
	}
	c.last = verb
	if verb != proto.Users && verb != proto.Inbox && verb != proto.Help {
		return
	}
	c.recent = append(c.recent, e.At)
	for e.At.Sub(c.recent[0]) >= pollPeriod {
		c.recent = c.recent[1:]
	}
	if len(c.recent) > pollLimit+1 { // found already; a flood must not grow the list
		c.recent = c.recent[1:]
	} else if len(c.recent) == pollLimit+1 {
		e.find(proto.P41, fmt.Sprintf("%s was sent %d times within a second; in async mode the server sends messages by itself", verb, pollLimit+1))
	}
}

// quote shows a text of a peer.
func quote(text string) string { return `"` + proto.Visible(text) + `"` }
