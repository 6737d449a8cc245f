package session

import (
	"bytes"
	"time"
)

// Limits are the limits of one connection.
type Limits struct {
	MaxLine      int           // maximum length of a line, in bytes before its LF (P-8)
	IdleTimeout  time.Duration // since the peer's last byte (P-70); 0 if the driver measures it
	WriteTimeout time.Duration // since the peer last took a byte (P-71c); 0 if the driver measures it
	OutboxLimit  int           // unsent bytes of messages from others (P-71b)
	Memory       *Memory       // shared by all sessions (P-74); nil is no limit
	// Transport is the most memory, in bytes, that the connection below uses for a peer whose
	// lines wait.
	Transport int

	scratch
}

// scratch is memory that all sessions use in turn, so that an idle session needs none.
type scratch struct {
	spare [][]byte // for answers
	log   []byte   // the latest messages, in one array

	// Public messages gathered by the present session, which publishes them before it
	// returns to its driver.
	gathered []byte
	messages int
}

// maxSpare is the number of stored buffers, spareSize their maximum size.
const (
	maxSpare  = 64
	spareSize = 4 * maxAnswers
)

func (s *scratch) borrow() []byte {
	if last := len(s.spare) - 1; last >= 0 {
		b := s.spare[last]
		s.spare = s.spare[:last]
		return b
	}
	return make([]byte, 0, 512)
}

// logSize is the size of one array of messages, in bytes.
const logSize = 64 << 10

// store copies messages into the present array, behind the earlier ones, if there is
// room. Outboxes can then hold messages of many senders as one entry (see
// [outbox.push]). Long ones do not replace an array, because its unused rest counts nowhere (P-74).
func (s *scratch) store(gathered []byte) []byte {
	if len(gathered) > cap(s.log)-len(s.log) {
		if len(gathered) > logSize/8 {
			return bytes.Clone(gathered)
		}
		s.log = make([]byte, 0, logSize)
	}
	start := len(s.log)
	s.log = append(s.log, gathered...)
	return s.log[start:]
}

func (s *scratch) giveBack(b []byte) {
	if len(s.spare) < maxSpare && cap(b) <= spareSize {
		s.spare = append(s.spare, b[:0])
	}
}
