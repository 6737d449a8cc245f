package load

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

// The first words of a server's lines.
var (
	wordMsg       = []byte("msg ")
	wordMsgOK     = []byte("msgok ")
	wordMsgErr    = []byte("msgerr ")
	wordCmdErr    = []byte("cmderr ")
	wordSpam      = []byte("msgerr spam")
	wordUsers     = []byte("users ")
	wordSupported = []byte("supported ")
)

// listen reads until the connection ends, or until the last fence is answered and no
// message is missing. It owns the client's ledger and all counts.
func (c *client) listen() {
	defer close(c.done)
	for {
		now := c.run.now()
		c.takeAll(now)
		c.batch.flush(now, c.run.slotWidth)
		if c.final && c.ledger.complete(c.run.totals, c.index) {
			return
		}
		if err := c.lines.wait(); err != nil {
			c.ended(err)
			return
		}
	}
}

// ended notes why the connection ended, unless we ended it.
func (c *client) ended(err error) {
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, net.ErrClosed) {
		return
	}
	c.end = c.reason(context.Background(), err)
	c.run.disconnected()
}

// takeAll takes all lines that have arrived.
func (c *client) takeAll(now int64) {
	for {
		line, ok, err := c.lines.Next()
		if !ok {
			return
		}
		if err != nil {
			c.unknown++ // longer than any valid line
			continue
		}
		c.take(line, now)
	}
}

// take counts one line.
func (c *client) take(line []byte, now int64) {
	switch {
	case bytes.HasPrefix(line, wordMsg):
		c.receive(line[len(wordMsg):], now)
	case bytes.HasPrefix(line, wordMsgOK):
		c.answered(c.messages, now, false)
	case bytes.HasPrefix(line, wordUsers):
		c.answered(c.requests, now, false)
	case bytes.HasPrefix(line, wordSupported):
		c.supported(now)
	case bytes.HasPrefix(line, wordMsgErr), bytes.HasPrefix(line, wordCmdErr):
		c.refused(line, now)
	case isMessage(line):
		c.foreign++
	default:
		c.unknown++
	}
}

// receive counts a message. The line begins with the sender's name.
func (c *client) receive(line []byte, now int64) {
	r := c.run
	name, text, _ := bytes.Cut(line, []byte{' '})
	if len(text) < markSize || string(text[:tagSize]) != r.tag {
		if bytes.HasPrefix(name, r.prefix) {
			c.unknown++ // none of our clients sent that
		} else {
			c.foreign++
		}
		return
	}
	m, ok := parseMark(text[tagSize:])
	if !ok || len(text) != r.opts.Size || m.sender >= len(r.senders) || string(name) != r.senders[m.sender].name {
		c.unknown++
		return
	}
	before, after := c.ledger.take(m.sender, m.seq)
	if f := r.senders[m.sender].messages; f.shift != noEpochs {
		f.receivedBy(before, after, &r.receivers)
	}
	c.batch.add(delivery, m.stamp, now, r.slotWidth)
}

// answered counts the answer to the oldest line of a flow.
func (c *client) answered(f *flow, now int64, refused bool) {
	if f == nil {
		c.unknown++
		return
	}
	stamp, ok := f.answer(refused)
	if !ok {
		c.unknown++
		return
	}
	c.batch.add(answer, stamp, now, c.run.slotWidth)
	f.nudge()
}

// supported counts an answer to help. That was a request of the scenario, or a fence.
func (c *client) supported(now int64) {
	if c.requests != nil && c.run.opts.Scenario == Requests && c.requests.answered.Load() < c.requests.sent.Load() {
		c.answered(c.requests, now, false)
		return
	}
	if c.fenced.Load() == c.fences.Load() {
		c.unknown++
		return
	}
	if c.fenced.Add(1) == maxFences {
		<-c.run.settled // closed already: the last fence is sent after that
		c.final = true
		time.AfterFunc(c.run.grace, c.interrupt)
	}
	c.reached <- struct{}{}
}

// refused counts a refused line, and ends the run: refused lines put no load on the
// server.
func (c *client) refused(line []byte, now int64) {
	if bytes.HasPrefix(line, wordSpam) {
		c.run.stop(errSpam)
	} else {
		c.run.stop(fmt.Errorf("the server refused a line: %q", line[:min(len(line), 80)]))
	}
	if c.messages != nil && c.messages.answered.Load() < c.messages.sent.Load() {
		c.answered(c.messages, now, true)
	} else {
		c.answered(c.requests, now, true)
	}
}
