package session

import (
	"time"

	"parley/internal/hub"
)

// Limits are the limits of one connection.
type Limits struct {
	MaxLine      int           // maximum length of a line, in bytes before its LF (P-8)
	IdleTimeout  time.Duration // since the peer's last byte (P-70); 0 if the driver measures it
	WriteTimeout time.Duration // since the peer last took a byte (P-71c); 0 is none
	OutboxLimit  int           // unsent bytes of messages from others (P-71b)
	Memory       *Memory       // shared by all sessions (P-74); nil is no limit
	// Spool stores public messages. All Limits of one chat must share it, or messages of their
	// senders in turn would need an entry each in every outbox. If it is nil, these Limits make their own.
	Spool *hub.Spool
	// Transport is the most memory, in bytes, that the connection below uses for a peer whose
	// lines wait.
	Transport int
	// Patient says that the driver measures WriteTimeout. The session then does so only for an
	// expelled peer, who has it once for all output (P-75).
	Patient bool

	scratch
}

// scratch is memory that all sessions use in turn, so that an idle session needs none.
type scratch struct {
	spare [][]byte // for answers

	// Public messages gathered by the present session, which publishes them before it
	// returns to its driver.
	gathered []byte
	messages int
}

// maxSpare is the number of stored buffers, newSpare their first size, and spareSize their maximum size.
const (
	maxSpare  = 64
	newSpare  = 512
	spareSize = 4 * maxAnswers
)

func (s *scratch) borrow() []byte {
	if last := len(s.spare) - 1; last >= 0 {
		b := s.spare[last]
		s.spare = s.spare[:last]
		return b
	}
	return make([]byte, 0, newSpare)
}

func (s *scratch) giveBack(b []byte) {
	if len(s.spare) < maxSpare && cap(b) <= spareSize {
		s.spare = append(s.spare, b[:0])
	}
}
