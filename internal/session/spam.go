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
	bytes  int       // of the public ones among them
	until  time.Time // the end of the latest block

	unasked int // bytes of public texts since the latest question of congests
}

type moment struct {
	at              time.Time
	messages, bytes int
}

// take counts a message at now and returns 0. size is the length of a public text, else 0. If take
// refuses it, it returns the time until the end of the block, and whether this message began the block.
func (w *spamWindow) take(now time.Time, size int) (left time.Duration, began bool) {
	if left := w.until.Sub(now); left > 0 {
		return left, false
	}
	w.forget(now.Add(-spamPeriod))
	if w.count >= w.opts.SpamRate {
		return w.block(now), true
	}
	w.add(now, size)
	return 0, false
}

// block begins a block, and returns its duration.
func (w *spamWindow) block(now time.Time) time.Duration {
	w.until = now.Add(w.opts.SpamBlock)
	w.recent.reset()
	w.count, w.bytes = 0, 0
	return w.opts.SpamBlock
}

// congests reports whether the latest message exceeds the sender's share during a congestion (P-71d).
// The question may visit all sessions, so it comes only once for each share of bytes.
func (w *spamWindow) congests(now time.Time, size int) bool {
	if w.unasked += size; size == 0 || w.bytes < share || w.unasked < share {
		return false
	}
	w.unasked = 0
	return w.opts.Congestion.blocks(now)
}

// add counts a message at now.
func (w *spamWindow) add(now time.Time, size int) {
	if w.recent.len() == 0 || !w.recent.newest().at.Equal(now) {
		w.recent.push(moment{at: now})
	}
	m := w.recent.newest()
	m.messages, m.bytes = m.messages+1, m.bytes+size
	w.count, w.bytes = w.count+1, w.bytes+size
}

// forget drops all entries up to old.
func (w *spamWindow) forget(old time.Time) {
	for w.recent.len() > 0 && !w.recent.oldest().at.After(old) {
		w.count -= w.recent.oldest().messages
		w.bytes -= w.recent.oldest().bytes
		w.recent.pop()
	}
}
