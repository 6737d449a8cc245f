package session

import "time"

// spamPeriod is the period in which messages are counted (P-60).
const spamPeriod = time.Second

// spamWindow counts the messages of one connection and blocks it when there are too
// many (P-60, P-61). It belongs to a session, which passes the time.
type spamWindow struct {
	opts *Options // a reload may change the rate and the block duration

	// recent holds the times of the last period's messages. Messages of one read share
	// an entry.
	recent fifo[moment]
	count  int       // messages in recent
	until  time.Time // the end of the latest block
}

type moment struct {
	at       time.Time
	messages int
}

// take counts a message at now and returns 0. If it refuses the message, it returns the
// time until the end of the block, and whether this message began the block.
func (w *spamWindow) take(now time.Time) (left time.Duration, began bool) {
	if left := w.until.Sub(now); left > 0 {
		return left, false
	}
	w.forget(now.Add(-spamPeriod))
	if w.count >= w.opts.SpamRate {
		w.until = now.Add(w.opts.SpamBlock)
		w.recent.reset()
		w.count = 0
		return w.opts.SpamBlock, true
	}
	w.add(now)
	return 0, false
}

// add counts a message at now.
func (w *spamWindow) add(now time.Time) {
	w.count++
	if w.recent.len() > 0 && w.recent.newest().at.Equal(now) {
		w.recent.newest().messages++
		return
	}
	w.recent.push(moment{at: now, messages: 1})
}

// forget drops all entries up to old.
func (w *spamWindow) forget(old time.Time) {
	for w.recent.len() > 0 && !w.recent.oldest().at.After(old) {
		w.count -= w.recent.oldest().messages
		w.recent.pop()
	}
}
