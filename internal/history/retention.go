package history

import (
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Retention says what a file keeps: everything, messages up to an age, or so many of them.
type Retention struct {
	For   time.Duration // 0: of any age
	Lines int           // 0: any number
}

// ParseRetention reads a Retention as an operator writes it: 30d, 12h, 1000000, or nothing for all.
func ParseRetention(text string) (Retention, error) {
	if text == "" {
		return Retention{}, nil
	}
	if n, err := strconv.Atoi(text); err == nil && n > 0 {
		return Retention{Lines: n}, nil
	}
	number, ok := strings.CutSuffix(text, "m")
	if n, err := strconv.ParseFloat(number, 64); ok && err == nil && n > 0 { // a wrong guess would delete everything
		return Retention{}, fmt.Errorf("%q may mean months, millions or minutes: write %.0fd, %.0f or 0h%s", text, 30*n, 1e6*n, text)
	}
	if days, ok := strings.CutSuffix(text, "d"); ok {
		if n, err := strconv.Atoi(days); err == nil && n > 0 && n < 100_000 {
			return Retention{For: time.Duration(n) * 24 * time.Hour}, nil
		}
	} else if d, err := time.ParseDuration(text); err == nil && d > 0 {
		return Retention{For: d}, nil
	}
	return Retention{}, fmt.Errorf("%q is neither a time such as 30d or 12h nor a number of messages such as 1000000", text)
}

// pruneEvery is how often a server removes old messages.
const pruneEvery = time.Minute

// maxBehind is how far the clock may be behind before young messages seem to be from the future. It
// covers a wrong time zone.
const maxBehind = 24 * time.Hour

// tooMany and tooOld find the newest ID that is not to be kept. ?1 is how many are kept; or
// what is old, and ?2 what is in the future.
//
// Messages whose time is in the future were sent when a clock was wrong. Nobody knows their age, but
// they are older than those behind them, and go together with the first of these. A clock may also
// have been behind, as in a computer without a battery: a message goes only if those before it go.
const (
	tooMany = `SELECT id FROM message ORDER BY id DESC LIMIT 1 OFFSET ?1`
	tooOld  = `WITH oldest AS (SELECT id, at FROM message WHERE at <= ?2 ORDER BY id LIMIT 1000)
		SELECT max(id) FROM oldest WHERE id < coalesce((SELECT min(id) FROM oldest WHERE at >= ?1), 1 << 62)`
)

// prune removes the messages that are not to be kept. The writer must not do that: to find them,
// SQLite may have to count all others.
func (l *Log) prune() {
	l.pruneMemory()
	for l.opts.Retention != (Retention{}) && l.present() == nil {
		upTo, err := l.expired()
		if err == nil && upTo.Valid {
			err = l.removeUpTo(upTo.V)
		}
		if err != nil && l.life.Err() == nil {
			l.log.Error("could not remove old messages", "file", l.opts.File, "error", err)
		}
		// Only tooOld stops before it has found all.
		if err != nil || !upTo.Valid || l.opts.Retention.For == 0 {
			return
		}
	}
}

// pruneMemory drops the messages that are not to be kept. The file knows nothing of those that it could not store.
func (l *Log) pruneMemory() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if age := l.opts.Retention.For; age > 0 {
		l.memory.dropBefore(l.now().Add(-age))
	}
	if n := l.opts.Retention.Lines; n > 0 {
		l.memory.keepNewest(n)
	}
}

// expired returns an ID up to which messages are not to be kept, if there is one.
func (l *Log) expired() (upTo sql.Null[int64], err error) {
	which, args := tooMany, []any{l.opts.Retention.Lines}
	if l.opts.Retention.For > 0 {
		now := l.now()
		which, args = tooOld, []any{now.Add(-l.opts.Retention.For).UnixMilli(), now.Add(min(l.opts.Retention.For, maxBehind)).UnixMilli()}
	}
	if err = l.file.askDisk(l.life); err == nil {
		err = l.file.read.QueryRowContext(l.life, "SELECT ("+which+")", args...).Scan(&upTo)
	}
	return upTo, err
}

// removeUpTo removes the messages up to an ID. It alternates with the writer: with the pauses of
// [file.gently], a flood would fill the disk.
func (l *Log) removeUpTo(id int64) error {
	l.lose(id) // first, so that a client that finds them nowhere learns of the gap
	for before := l.written(); l.life.Err() == nil; {
		isCalm := l.watchFlood()
		now := l.written() // the writer may have stored several groups since the last step
		most := amount{stepLines + 2*(now.lines-before.lines), min(maxGroup+2*(now.bytes-before.bytes), maxRemoval)}
		before = now
		var removed int64
		remove := func(tx *sql.Tx) (err error) {
			removed, err = removeSome(tx, most, "id <= ?1", "lost = max(lost, ?1)", id)
			return err
		}
		err := l.file.step(remove)
		if errors.Is(err, errNoRoom) && l.file.emptyLog() == nil { // a removal first makes the index larger
			err = l.file.step(remove)
		}
		if err != nil || removed == 0 {
			return err
		}
		if err := l.file.awaitRoom(l.life, maxPile); err != nil {
			return err
		}
		time.Sleep(groupTime)
		l.file.mergeShare(l.life, isCalm)
	}
	return l.life.Err()
}

// maxRemoval bounds a step of [Log.removeUpTo] in bytes, because senders wait for it.
const maxRemoval = 16 * maxGroup

// written returns what the writer has done since the start.
func (l *Log) written() amount {
	l.mu.Lock()
	defer l.mu.Unlock()
	return amount{int64(l.disk.Stored), l.settled}
}

// watchFlood returns a function that reports whether the writer has had much less to store since
// this call than one step removes. Otherwise a removal has no time to merge.
func (l *Log) watchFlood() (isCalm func() bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	stored := l.unmerged - int64(l.queued)
	return func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.unmerged-stored < maxGroup/4
	}
}

// lose makes messages up to an ID a gap.
func (l *Log) lose(upTo int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.memory.lost = max(l.memory.lost, upTo)
	if upTo >= l.memory.oldest() {
		l.memory.forget() // what is left is in the file
	}
}
