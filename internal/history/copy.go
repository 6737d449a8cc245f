package history

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// copyPages is how many pages of a copy the disk gets at once. A disk of 10 MB/s needs 26 ms for them.
const copyPages = 64

// copyChecked copies a history file into an empty file, and checks all of the copy.
func copyChecked(ctx context.Context, to *os.File, from string) (messages int64, err error) {
	err = readOnly(from, func(f *file) error {
		if mark, _ := firstByte(f.name + "-journal"); mark != 0 && !hasLog(f.name) { // a commit clears or deletes it
			return errors.New("its -journal file belongs to an unfinished change: end that program, and run VACUUM in sqlite3")
		}
		return f.copyTo(ctx, &paced{history: f.name, file: to})
	})
	if err != nil {
		return 0, err
	}
	var found string
	err = readWith(to.Name(), immutable(), func(f *file) error {
		const check = "SELECT integrity_check, (SELECT count(*) FROM message) FROM pragma_integrity_check"
		return f.read.QueryRowContext(ctx, check).Scan(&found, &messages)
	})
	if err == nil && found != "ok" {
		err = fmt.Errorf("it is damaged: %s", found)
	}
	return messages, err
}

// Paced returns a writer for an export of the history file name. If out is a file on the same disk, it
// waits for that disk as often as a backup does. Otherwise a server's commits would wait behind all of it.
func Paced(name string, out io.Writer) io.Writer {
	f, _ := out.(*os.File)
	name, err := realName(name)
	if err != nil || !isOnDiskOf(name, f) {
		return out
	}
	return &paced{history: name, file: f}
}

func isOnDiskOf(name string, f *os.File) bool {
	to, noFile := f.Stat()
	from, missing := os.Stat(name)
	return noFile == nil && missing == nil && to.Mode().IsRegular() && (shareDisk(from, to) || shareRoom(name, f))
}

// spareRoom is twice the room at which XFS has refused a commit (decision 60).
const spareRoom = 8 << 20

// leaveRoom ends a copy of the history file name before it takes the last room from a running server.
func leaveRoom(name string, to *os.File) error {
	if !isOnDiskOf(name, to) || !hasLog(name) || hasRoom(name, spareRoom) {
		return nil
	}
	return fmt.Errorf("%w: the server needs its last %d MiB; free some room, or write to another disk", errNoRoom, spareRoom>>20)
}

// paced writes a copy of a history, and waits for the disk after each copyPages.
type paced struct {
	history  string
	file     *os.File
	unsynced int // bytes
}

func (p *paced) Write(b []byte) (int, error) {
	const pageSize = 4096
	n, err := p.file.Write(b)
	if p.unsynced += n; err == nil && p.unsynced >= copyPages*pageSize {
		p.unsynced, err = 0, cmp.Or(syncData(p.file), leaveRoom(p.history, p.file))
	}
	return n, err
}

// copyTo copies a file that a server may use, page by page from one snapshot (decision 39). No call
// of SQLite runs during a write, so the snapshot can end even if that write never does.
func (f *file) copyTo(ctx context.Context, to io.Writer) error {
	awaitShrink(ctx, f.name)
	var guard sync.WaitGroup
	defer guard.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var progress atomic.Bool
	guard.Go(func() { cancel(guardLog(ctx, f.name, &progress)) })
	pages, err := betweenCommits(func() (*sql.Rows, error) {
		return f.read.QueryContext(ctx, "SELECT pgno, data FROM sqlite_dbpage ORDER BY pgno")
	})
	if err != nil {
		return err
	}
	defer pages.Close()
	for pages.Next() {
		var number int64
		var page []byte // sql.RawBytes would keep the snapshot until the next page
		if err := pages.Scan(&number, &page); err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		if number == 1 {
			copy(page[modeOffset:], withoutLog)
		}
		if _, err := to.Write(page); err != nil {
			return err
		}
		progress.Store(true)
	}
	return cmp.Or(context.Cause(ctx), pages.Err())
}

// isCramped reports whether a large log has left little room on its disk.
func isCramped(name string) bool { return logSize(name) > logLimit && !hasRoom(name, spareRoom) }

// awaitShrink gives a server time to shrink a cramped log, as a copy that has given up leaves it.
// Another snapshot would prevent that. The wait is short, because the server may have crashed.
func awaitShrink(ctx context.Context, name string) {
	for until := time.Now().Add(5 * tendEvery); isCramped(name) && ctx.Err() == nil && time.Now().Before(until); {
		time.Sleep(answerTime)
	}
}

// guardLog returns why a copy of the file name must end, or nil when ctx ends. All changes pile up
// in the log during a copy, about 60 KB for a short message. The copy sets progress after each page.
func guardLog(ctx context.Context, name string, progress *atomic.Bool) error {
	const lastRoom = 2 << 20
	isRescue := logSize(name) <= logLimit && !hasRoom(name, lastRoom) // the disk was full without any copy
	for before, idle := logSize(name), time.Duration(0); ; idle += answerTime {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(answerTime):
		}
		if progress.Swap(false) {
			idle = 0
		}
		size := logSize(name)
		before = min(before, size)
		switch grown := size - before; {
		case grown > logLimit && idle >= lockTime:
			return fmt.Errorf("the copy stood still for %v while the -wal file grew: check the disks, and try again", lockTime)
		case grown == 0 || isRescue:
		case isCramped(name), !hasRoom(name, lastRoom):
			return errors.New("the -wal file would have filled its disk during the copy: free some room, or stop the server first")
		}
	}
}

// logSize returns the size of the log of changes next to a file, or 0.
func logSize(name string) int64 {
	if log, err := os.Stat(name + "-wal"); err == nil {
		return log.Size()
	}
	return 0
}

// These bytes of SQLite's header say that a file uses no log of changes. Otherwise a program that only
// reads the copy would leave one next to it.
const (
	withoutLog = "\x01\x01"
	modeOffset = 18
)
