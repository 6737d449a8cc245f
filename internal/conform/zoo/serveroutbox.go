package zoo

import (
	"errors"
	"math"
	"net"
	"os"
	"sync"
	"time"
	"unicode/utf8"
)

// The limits of P-71.
const (
	maxAnswersWaiting = 64 << 10 // beyond it, no further command is read
	maxOthersWaiting  = 1 << 20  // beyond it, the server disconnects the client
	stallTimeout      = 10 * time.Second
)

// outbox has the data to send to one connection. Adding to it never waits for the client.
type outbox struct {
	limit   int              // for others
	length  func(string) int // of a message, for that limit
	timeout time.Duration    // for a client that takes no byte

	mu       sync.Mutex // guards all below
	changed  *sync.Cond
	parts    []part
	size     int // bytes not sent yet, including those being written
	others   int // the part of them that comes from other members' messages
	finished bool
	broken   bool
}

type part struct {
	data   string
	others bool
}

func newOutbox(f flaws) *outbox {
	o := &outbox{limit: maxOthersWaiting, length: func(s string) int { return len(s) }, timeout: stallTimeout}
	switch {
	case f.has("never-cuts-the-silent"):
		o.limit, o.timeout = math.MaxInt, time.Hour
	case f.has("write-timeout-of-1-h"):
		o.timeout = time.Hour
	case f.has("write-timeout-of-1-s"):
		o.timeout = time.Second
	case f.has("outbox-of-256-kib"):
		o.limit /= 4
	case f.has("outbox-of-2-mib"):
		o.limit *= 2
	case f.has("outbox-counts-characters"):
		o.length = utf8.RuneCountInString
	case f.has("outbox-counts-messages"):
		o.length = func(s string) int { return min(len(s), 6<<10) } // a crowd's short ones would hit the limit by chance
	}
	o.changed = sync.NewCond(&o.mu)
	return o
}

// add adds data. It reports false if the client must be disconnected.
func (o *outbox) add(data string, others bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.broken || others && o.others+o.length(data) > o.limit {
		return false
	}
	o.parts = append(o.parts, part{data, others})
	o.count(part{data, others}, +1)
	o.changed.Broadcast()
	return true
}

func (o *outbox) count(p part, sign int) {
	o.size += sign * len(p.data)
	if p.others {
		o.others += sign * o.length(p.data)
	}
}

// waiting returns the bytes of other members' messages that are not sent yet.
func (o *outbox) waiting() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.others
}

// isFull reports whether there is no space for another answer.
func (o *outbox) isFull() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.size > maxAnswersWaiting
}

// awaitRoom waits until there is space for another answer.
func (o *outbox) awaitRoom() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.size > maxAnswersWaiting && !o.broken {
		o.changed.Wait()
	}
}

// finish makes write return when everything is written.
func (o *outbox) finish() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.finished = true
	o.changed.Broadcast()
}

func (o *outbox) fail() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.broken = true
	o.changed.Broadcast()
}

// write writes the data until everything is written and finished, or until the client no
// longer reads.
func (o *outbox) write(conn net.Conn) {
	for {
		parts := o.take()
		if len(parts) == 0 {
			return
		}
		if !send(conn, join(parts), o.timeout) {
			o.fail()
			_ = conn.Close() // ends the reader too
			return
		}
		o.sent(parts)
	}
}

// take waits for data to write. It returns nothing at the end.
func (o *outbox) take() []part {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.parts) == 0 && !o.finished && !o.broken {
		o.changed.Wait()
	}
	if o.broken {
		return nil
	}
	n, size := 0, 0
	for n < len(o.parts) && size < maxAnswersWaiting {
		size += len(o.parts[n].data)
		n++
	}
	taken := o.parts[:n:n]
	o.parts = o.parts[n:]
	return taken
}

func (o *outbox) sent(parts []part) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range parts {
		o.count(p, -1)
	}
	o.changed.Broadcast()
}

func join(parts []part) []byte {
	size := 0
	for _, p := range parts {
		size += len(p.data)
	}
	data := make([]byte, 0, size)
	for _, p := range parts {
		data = append(data, p.data...)
	}
	return data
}

// send writes data to a client that reads some of it now and then, however slowly. A write does
// not say when the client took its last byte, so each has only a part of the timeout.
func send(conn net.Conn, data []byte, timeout time.Duration) bool {
	for taken := time.Now(); len(data) > 0; {
		_ = conn.SetWriteDeadline(time.Now().Add(timeout / 20))
		n, err := conn.Write(data)
		if data = data[n:]; n > 0 {
			taken = time.Now()
		}
		if err != nil && (time.Since(taken) >= timeout || !errors.Is(err, os.ErrDeadlineExceeded)) {
			return false
		}
	}
	return true
}
