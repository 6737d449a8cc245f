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
	var held time.Duration // since a large log could last shrink
	l.tend(func(isLarge bool) {
		if isLarge {
			copyInCommits(0)
		}
		_ = l.file.copyLog()
		if isLarge {
			defer l.turns.all()()
			if _, err := l.file.shrinkLog(); err != nil {
				if held += tendEvery; held == lockTime && errors.Is(err, errLogInUse) {
					l.log.Warn("the -wal file grows, because a backup or another program still reads the history", "file", l.opts.File)
				} else if held == lockTime {
					l.log.Warn("the -wal file grows, because it cannot be copied into the history", "file", l.opts.File, "error", err)
				}
				return
			}
		}
		held = 0
		copyInCommits(commitPages)
	})
}
