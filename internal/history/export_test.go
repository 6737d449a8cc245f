package history

import (
	"context"
	"io"
	"os"
	"time"

	"parley/proto"
)

// Pragma is what a setting of the connection that writes is now.
func (l *Log) Pragma(name string) (value string) {
	if err := l.file.write.QueryRow("PRAGMA " + name).Scan(&value); err != nil {
		return err.Error()
	}
	return value
}

// WatchFlood is for the test of that.
func (l *Log) WatchFlood() (isCalm func() bool) { return l.watchFlood() }

// PruneEvery is for tests of times.
const PruneEvery = pruneEvery

// WithLimits makes a log of changes too large, and words too common, that are small
// enough for tests.
func (o Options) WithLimits(logLimit int64, ranked int) Options {
	o.logLimit, o.ranked = logLimit, ranked
	return o
}

// WithRetry sets the pause between two attempts to lock the file. Thousands of them take long.
func (o Options) WithRetry(pause time.Duration) Options {
	o.retry = pause
	return o
}

// Receipt is for tests that wait for the disk.
type Receipt struct {
	log         *Log
	last        int64
	kept, waits bool
}

// Store is Append, with a receipt.
func (l *Log) Store(wire []byte, n int) (proto.Stamp, *Receipt) {
	first, kept, waits := l.Append(wire, n)
	return first, &Receipt{l, first.ID + int64(n) - 1, kept, waits}
}

// Stored waits until it is known, and reports whether the messages are on disk.
func (r *Receipt) Stored() bool {
	l := r.log
	l.mu.Lock()
	defer l.mu.Unlock()
	for r.waits && len(l.queue) > 0 && l.queue[0].first <= r.last {
		progress := l.progress
		l.mu.Unlock()
		<-progress
		l.mu.Lock()
	}
	if !r.waits {
		return r.kept
	}
	for _, b := range l.memory.batches {
		if b.last() == r.last {
			return b.place == archived
		}
	}
	return r.last > l.unkept
}

// Hurry makes the writer give up at once, as at the end of a stop.
func (l *Log) Hurry(on bool) { l.file.hurry.Store(on) }

// AllTurns is how the log of changes gets its turn.
func (l *Log) AllTurns() (done func()) { return l.turns.all() }

// CloseReaders closes the connections for reading, as the driver does after a cancelled query.
func (l *Log) CloseReaders() { l.file.read.SetMaxIdleConns(0) }

// QuickOrSlow is how a search runs.
func (l *Log) QuickOrSlow(ctx context.Context, done func(), search func(context.Context) error) error {
	return l.turns.quickOrSlow(ctx, done, search)
}

// Prune removes old messages now.
func (l *Log) Prune() { l.prune() }

// LogStep is how much the log of changes shrinks at once.
const LogStep = logLimit

// MayPassMerge reports whether a long step of a merge would be cancelled now.
func (l *Log) MayPassMerge() bool { return l.mayPassMerge() }

// MaxUnmerged is how many bytes may pass a merge.
const MaxUnmerged = maxUnmerged

// AwaitPause is the rest after a cancelled step of a merge.
func (l *Log) AwaitPause(most time.Duration) { l.awaitPause(most) }

// Vacuum is the last step of an erase if no server runs.
var Vacuum = vacuum

// CheckName is the first step of each command of an operator.
var CheckName = checkName

// LogFile is the server's own descriptor of the log of changes.
func (l *Log) LogFile() *os.File { return l.file.log }

// CloseFile closes a file that Close has left to the end of the program.
func (l *Log) CloseFile() { l.file.exit() }

// LockFile is the server's own descriptor of the file.
func (l *Log) LockFile() *os.File { return l.lock.file }

// OperatorPragma is [Log.Pragma] for an operator's command.
func OperatorPragma(name, setting string) (value string, err error) {
	err = readWrite(name, func(f *file) error { return f.write.QueryRow("PRAGMA " + setting).Scan(&value) })
	return value, err
}

// Parts counts the parts of the index.
func (l *Log) Parts() int {
	n, _ := l.file.countParts(l.life)
	return n
}

// CopyTo is how a backup reads a file in use.
func CopyTo(ctx context.Context, name string, to io.Writer) error {
	return readOnly(name, func(f *file) error { return f.copyTo(ctx, to) })
}

// ChangeAfter is an operator's command that makes its first change after an event. exit is the end of its program.
func ChangeAfter(name string, event func()) (exit func(), err error) {
	err = readWrite(name, func(f *file) error {
		exit = f.exit
		event()
		return f.change("UPDATE state SET erasures = erasures + 1")
	})
	return exit, err
}

func (f *file) exit() { _, _, _, _ = f.log.Close(), f.read.Close(), f.write.Close(), f.shared.Close() }

// ShrinkLog is what a server does with a large log of changes.
func (l *Log) ShrinkLog() { _, _ = l.file.shrinkLog() }
