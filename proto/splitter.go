package proto

import (
	"bytes"
	"errors"
)

// ErrLineTooLong is returned for a line beyond the limit (P-8). The stream continues:
// the rest of that line is skipped, and the next line is read as usual.
var ErrLineTooLong = errors.New("line too long")

// Splitter splits a stream of bytes into lines of limited length (P-2, P-3, P-6, P-8).
// The caller feeds it chunks as they arrive. A line that lies within one chunk is
// returned without a copy. A copy of the Splitter made before [Splitter.Next] returns
// the same line again. The zero value is not ready: use [NewSplitter]. It is not safe
// for concurrent use.
type Splitter struct {
	max     int
	chunk   []byte   // the unread part of the last chunk; the caller's memory
	copied  bool     // chunk is our copy
	room    int      // the size of that copy's memory
	held    []byte   // our copy of the start of a line whose LF has not arrived
	skip    bool     // inside the rest of a refused line
	refused *refused // nil if no line was refused

	head  [OpeningSize]byte // the first bytes of the stream
	begun uint8             // the number of bytes in head
}

// refused stores the ends of lines that were too long.
type refused struct {
	tail  []byte // the last bytes so far of the line that is being skipped
	ended []byte // the last bytes of the latest refused line that has ended
}

// tailSize is the length of the end that P-17 examines.
const tailSize = len(" HTTP/1.1\r")

// NewSplitter returns a splitter for lines of at most limit bytes before their LF, a CR
// included.
func NewSplitter(limit int) Splitter { return Splitter{max: limit} }

// Feed adds the next chunk of the stream. The caller must not change the chunk until
// [Splitter.Next] reports that there are no more lines, or until [Splitter.Keep].
func (s *Splitter) Feed(chunk []byte) {
	if int(s.begun) < len(s.head) {
		s.begun += uint8(copy(s.head[s.begun:], chunk))
	}
	if len(s.chunk) > 0 {
		before := cap(s.chunk)
		s.chunk = append(s.chunk, chunk...) // our copy
		if cap(s.chunk) > before {
			s.room = cap(s.chunk)
		}
		return
	}
	s.chunk, s.copied = chunk, false
}

// Keep copies the rest of the last chunk, so that the caller can use its memory again.
// It copies the rest of an earlier copy when most of that copy's memory is used up.
func (s *Splitter) Keep() {
	if len(s.chunk) == 0 {
		s.chunk = nil // even an empty rest holds its whole array
	} else if !s.copied || s.room > 4*len(s.chunk) {
		s.chunk, s.copied = bytes.Clone(s.chunk), true
		s.room = cap(s.chunk)
	}
}

// Held returns the number of bytes of memory that the splitter holds.
func (s *Splitter) Held() int {
	if s.copied && len(s.chunk) > 0 {
		return cap(s.held) + s.room
	}
	return cap(s.held)
}

// Rest returns the bytes after the line that [Splitter.Next] returned last.
func (s *Splitter) Rest() []byte { return s.chunk }

// Drop discards all input: nobody will ask for more lines.
func (s *Splitter) Drop() { s.chunk, s.held, s.refused = nil, nil, nil }

// Head returns the first bytes of the stream, at most [OpeningSize], for P-17.
func (s *Splitter) Head() []byte { return s.head[:s.begun] }

// Next returns the next complete line without its LF and one CR in front of it. The
// line is valid until the next call of Next or Feed. When the chunk is used up, ok is
// false and the splitter holds the incomplete rest.
//
// The only error is [ErrLineTooLong], returned with ok once for each such line, as soon
// as it passes the limit.
func (s *Splitter) Next() (line []byte, ok bool, err error) {
	for len(s.chunk) > 0 {
		end := bytes.IndexByte(s.chunk, '\n')
		if s.skip {
			s.skipTo(end)
			continue
		}
		if s.tooLong(end) {
			s.skip = true
			if s.refused == nil {
				s.refused = new(refused)
			}
			s.refused.tail = nil
			s.refused.add(s.held)
			s.held = nil
			return nil, true, ErrLineTooLong
		}
		if end < 0 {
			s.held = append(s.held, s.chunk...)
			break
		}
		line, s.chunk = s.chunk[:end], s.chunk[end+1:]
		if len(s.held) > 0 {
			line, s.held = append(s.held, line...), nil
		}
		return dropCR(line), true, nil
	}
	s.chunk = nil
	return nil, false, nil
}

// Partial reports whether the input so far ends inside a line.
func (s *Splitter) Partial() bool { return s.skip || len(s.held) > 0 }

// Refused returns the last bytes of the latest refused line that has ended, without LF
// and CR. It returns nil if there is none. P-17 needs to know how a first line ends,
// even if that line is too long to store.
func (s *Splitter) Refused() (end []byte) {
	if s.refused == nil {
		return nil
	}
	return s.refused.ended
}

// tooLong reports whether the present line passes the limit. Its LF is at end, or -1 if
// it has not arrived.
func (s *Splitter) tooLong(end int) bool {
	if end < 0 {
		end = len(s.chunk)
	}
	return len(s.held)+end > s.max
}

// skipTo skips the rest of a refused line. Its LF is at end, or -1 if it has not
// arrived.
func (s *Splitter) skipTo(end int) {
	if end < 0 {
		s.refused.add(s.chunk)
		s.chunk = nil
		return
	}
	s.refused.add(s.chunk[:end])
	s.refused.ended = dropCR(s.refused.tail)
	s.chunk, s.skip = s.chunk[end+1:], false
}

// add adds part to a refused line and stores its new tail.
func (r *refused) add(part []byte) {
	r.tail = append(r.tail, part[max(0, len(part)-tailSize):]...)
	r.tail = append(r.tail[:0], r.tail[max(0, len(r.tail)-tailSize):]...)
}

func dropCR(line []byte) []byte {
	if n := len(line); n > 0 && line[n-1] == '\r' {
		return line[:n-1]
	}
	return line
}

// HasLine reports whether another whole line follows the one that Next returned last.
func (s *Splitter) HasLine() bool { return bytes.IndexByte(s.chunk, '\n') >= 0 }
