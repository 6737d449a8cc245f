package history

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"
)

// gapMark ends the name of an empty file next to the history. It exists while the history lacks
// messages and does not say so, for example because it is locked or its disk is full.
const gapMark = "-gap"

// markTime is how long a message waits for the disk until a crash would leave the mark.
const markTime = time.Second

// unmarked is more IDs than a server gives until that mark exists. A start may skip them, so they are
// few: as µs, they are four seconds.
const unmarked = 1 << 22

// loadGap makes all earlier messages a gap if the last server has left the mark.
func (l *Log) loadGap() {
	_, err := os.Lstat(l.lock.name + gapMark)
	if l.marked = err == nil; l.marked {
		l.given = beyond(l.given, l.now())
		l.unkept, l.memory.lost = l.given, max(l.memory.lost, l.given)
	}
}

// beyond returns an ID above all that a server may have given after newest. Usually the clock
// tells that, but a file keeps the IDs of a clock that was once ahead.
func beyond(newest int64, now time.Time) int64 {
	if newest <= now.UnixMicro() {
		return now.UnixMicro()
	}
	return newest + 1<<32 + rand.Int64N(1<<32) // random, because a backup may be restored twice
}

// markGap creates or removes the mark. If that fails, the next call tries again.
func (l *Log) markGap() {
	lacks := l.overdue(markTime) > 0 || l.checkFiles() != nil
	l.mu.Lock()
	lacks = lacks || l.unkept > l.recorded.Load() || errors.Is(l.disk.Err, errDamaged)
	l.mu.Unlock()
	if lacks == l.marked || l.file.awaitDisk(answerTime) != nil {
		return
	}
	if name := l.lock.name + gapMark; lacks {
		mark, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			_ = errors.Join(mark.Sync(), mark.Close(), syncFolder(filepath.Dir(name))) // the disk may be what fails
		}
		l.marked = err == nil || errors.Is(err, fs.ErrExist)
	} else if info, err := os.Lstat(name); err == nil && info.Size() > 0 {
		l.marked = false // the file is somebody else's
	} else {
		err := os.Remove(name)
		l.marked = err != nil && !errors.Is(err, fs.ErrNotExist)
	}
}
