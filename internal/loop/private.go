package loop

import (
	"runtime"
	"time"
)

// writeTime is an estimate of how long one write takes.
const writeTime = 10 * time.Microsecond

// private has the recipients of private messages. These are written in their own round, and do not
// count towards a sweep. Otherwise a few long ones would make all readers wait for a write to everybody.
type private struct {
	recipients []*Conn
	full       bool // much waits for one of them, which ends the reading of this round
	lags       bool // the writer of one of them lags, so the next round reads nothing
}

// Urge is Touch for a session that has a private message. Only the loop's goroutine may call it.
func (c *Conn) Urge() {
	p := &c.loop.private
	if c.Touch(); !c.urgent {
		c.urgent = true
		p.recipients = append(p.recipients, c)
	}
	p.full = p.full || c.peer.Queued() > sweepSize
}

// writePrivate tends the recipients, and returns how many are done. Guests that lag stay, so
// that they never wait for a sweep.
func (l *Loop) writePrivate() (done int) {
	p := &l.private
	for i := 0; i < len(p.recipients); i++ { //nolint:intrange // tend can add recipients
		c := p.recipients[i]
		p.recipients[i] = nil
		c.tend()
		if g, ok := c.link.(*guest); ok && !c.closed && g.lags() {
			p.recipients[i-done] = c
		} else {
			c.urgent = false
			done++
		}
	}
	p.recipients = p.recipients[:len(p.recipients)-done]
	p.lags = len(p.recipients) > 0
	return done
}

// yieldToWriters lets the writers of recipients run if all reading waits for them, because they may
// have no other processor. Other goroutines can take long, so it returns how many writes make up for it.
func (l *Loop) yieldToWriters() (writes int) {
	if !l.private.lags {
		return 0
	}
	began := time.Now()
	runtime.Gosched()
	return int(time.Since(began) / writeTime)
}
