package history

import (
	"errors"
	"fmt"
	"os"
	"time"
)

const (
	// tendEvery is how often a server looks after SQLite's index and its log of changes.
	tendEvery = time.Second
	// commitPages is how many pages of the log make a commit copy it into the file: SQLite's default.
	commitPages = 1000
)

// repeat calls do after each pause, until the Log closes.
func (l *Log) repeat(pause time.Duration, do func()) {
	for {
		select {
		case <-time.After(pause):
			do()
		case <-l.life.Done():
			return
		}
	}
}

// tend calls do regularly, if the file has changed or its log of changes is too large. If
// something fails, the next call does it.
func (l *Log) tend(do func(isLarge bool)) {
	var seen time.Time
	l.repeat(tendEvery, func() {
		log, err := os.Stat(l.lock.name + "-wal")
		if err != nil {
			return
		}
		isLarge := log.Size() > l.opts.logLimit
		if (isLarge || !log.ModTime().Equal(seen)) && l.present() == nil { // the file may be another by now
			seen = log.ModTime()
			do(isLarge)
		}
	})
}

// tendMessages removes old messages.
func (l *Log) tendMessages() {
	l.prune()
	l.repeat(pruneEvery, l.prune)
}

// noteDamage notes if a change has found an emptied log. No message may come whose commit finds it.
func (l *Log) noteDamage(err error) {
	if errors.Is(err, errDamaged) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.note(err)
	}
}

// tendLog copies the log of changes into the file. SQLite would never empty it while somebody
// reads all the time. When a reader goes, the next commit would copy all that has piled up.
func (l *Log) tendLog() {
	copyInCommits := func(pages int) { _, _ = l.file.write.Exec(fmt.Sprint("PRAGMA wal_autocheckpoint = ", pages)) }
	var warnAt time.Time // if a large log cannot shrink by then; a pass may wait seconds for searches
	isWarned := false
	l.tend(func(isLarge bool) {
		if isLarge {
			copyInCommits(0)
		}
		_ = l.file.copyLog()
		if isLarge {
			defer l.turns.all()()
			if _, err := l.file.shrinkLog(); err != nil {
				if warnAt.IsZero() {
					warnAt = time.Now().Add(lockTime - tendEvery)
				} else if !isWarned && !time.Now().Before(warnAt) {
					isWarned = true
					l.warnOfGrowth(err)
				}
				return
			}
		}
		warnAt, isWarned = time.Time{}, false
		copyInCommits(commitPages)
	})
}

// warnOfGrowth logs why the log of changes cannot shrink.
func (l *Log) warnOfGrowth(err error) {
	if errors.Is(err, errLogInUse) {
		l.log.Warn("the -wal file grows, because a backup or another program still reads the history", "file", l.opts.File)
		return
	}
	l.log.Warn("the -wal file grows, because it cannot be copied into the history", "file", l.opts.File, "error", err)
}
