package explain

import (
	"bytes"
	"unicode/utf8"

	"parley/proto"
)

// stream collects the lines of one side.
type stream struct {
	limit  int
	line   piece
	over   bool // the line is longer than the limit; the rest is skipped
	broken bool // the stream has ended with a reset
}

// piece is a line as it was on the wire.
type piece struct {
	bytes []byte
	cuts  []int
	end   []byte // its last bytes, if it is over the limit
	over  bool
	torn  bool // the beginning is missing
}

// cut records that another segment begins.
func (s *stream) cut() {
	if len(s.line.bytes) > 0 && !s.over {
		s.line.cuts = append(s.line.cuts, len(s.line.bytes))
	}
}

// add takes bytes up to the end of the line. It stores at most limit of them.
func (s *stream) add(b []byte) (rest []byte, whole bool) {
	n := bytes.IndexByte(b, '\n') + 1
	whole = n > 0
	if !whole {
		n = len(b)
	}
	room := s.limit + 2 - len(s.line.bytes)
	s.over = s.over || n > room
	if s.over {
		const keep = len(" HTTP/1.1\r\n")
		if s.line.end == nil {
			s.line.end = bytes.Clone(s.line.bytes[max(len(s.line.bytes)-keep, 0):])
		}
		end := append(s.line.end, b[max(n-keep, 0):n]...)
		s.line.end = end[max(len(end)-keep, 0):]
	}
	s.line.bytes = append(s.line.bytes, b[:min(n, room)]...)
	return b[n:], whole
}

// take returns the present line and begins another.
func (s *stream) take() piece {
	line := s.line
	line.over = s.over
	s.line, s.over = piece{}, false
	return line
}

// framing checks a line's end, length and characters, and returns its text.
func (c *Conversation) framing(e *Event, raw piece) (text []byte) {
	text = bytes.TrimSuffix(raw.bytes, []byte("\n"))
	if stripped, found := bytes.CutSuffix(text, []byte("\r")); found {
		text = stripped
		if e.From == proto.Client {
			e.find(proto.P3, "the line ends in CR LF; servers drop the CR, but LF alone is right")
		} else {
			e.find(proto.P2, "the line ends in CR LF; a server ends its lines in LF alone")
		}
	}
	switch {
	case raw.over && e.From == proto.Client:
		e.find(proto.P8, "the line is longer than 16,384 bytes")
	case raw.over:
		e.find(proto.P8, "the line is longer than 1 MiB")
	case len(text) == 0 && e.From == proto.Client:
		e.find(proto.P5, "an empty line is a command too, and gets an answer; was a second newline sent?")
	case len(text) == 0:
		e.find(proto.P14, "a server never sends an empty line; was a second newline sent?")
	case !utf8.Valid(text):
		e.find(proto.P9, "the text is not valid UTF-8")
	case e.From == proto.Server && !proto.IsText(text):
		e.find(proto.P9, "a control character reached the client; the server should replace it with ?")
	}
	return text
}
