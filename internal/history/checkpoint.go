package history

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"time"
)

// logLimit is how large SQLite's log of changes, the -wal file, may become before a server shrinks
// it. It is also the most that it shrinks at once, because senders wait meanwhile: the system
// needed up to 0.2 s to free 75 MiB.
const logLimit = 8 << 20

// logHeader is the size of the header of that file. A shorter one is empty, as after "echo > FILE".
const logHeader = 32

var errLogInUse = errors.New("somebody still uses the log of changes")

// querier is a [sql.DB] or a [sql.Conn].
type querier interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// checkpoint copies the log into the file, in one of SQLite's modes. It returns errLogInUse unless
// it has copied all: other programs may still read older pages of the file.
func checkpoint(db querier, mode string) error {
	var busy, pages, copied int
	err := db.QueryRowContext(context.Background(), "PRAGMA wal_checkpoint("+mode+")").Scan(&busy, &pages, &copied)
	if err == nil && (busy != 0 || copied != pages) {
		return errLogInUse
	}
	return err
}

// checkLog returns an error if somebody has emptied the log before all of it was copied. A commit
// would write behind a hole, and might copy that hole into the file at once. The caller has locked
// the file, so SQLite does not empty the log meanwhile.
func (f *file) checkLog() (err error) {
	if log, _ := f.log.Stat(); log != nil && log.Size() < logHeader {
		err = checkpoint(f.read, "NOOP") // only counts pages
	}
	if errors.Is(err, errLogInUse) || hasCode(err, ioError) {
		return errDamaged
	}
	return err
}

// doubtLog has [file.mendLog] run before the first change, and at once unless the file is locked. The check
// of a large file may push the log out of the cache. A large log takes long to read, so it needs a sign of a failure.
func (f *file) doubtLog() error {
	_, unmarked := os.Lstat(f.name + gapMark)
	if f.doubtful = f.inherited && (unmarked == nil || logSize(f.name) <= logLimit); !f.doubtful {
		return nil
	}
	if tx, err := f.write.BeginTx(context.Background(), nil); err == nil {
		_ = f.mendLog() // the first change tries again, and reports a failure
		return tx.Rollback()
	}
	return nil
}

// mendLog writes again what the disk lacks of an inherited log. After a power cut, SQLite would ignore
// all commits behind such a hole (decision 63). The caller has locked the file.
func (f *file) mendLog() (err error) {
	if f.doubtful {
		err = rewriteRefused(f.log)
		f.doubtful = err != nil
	}
	return err
}

// reserve gives the file room for all its pages, before a server commits them to the log. On a full
// disk, a copy would otherwise stop halfway, and the log could never shrink (decision 60).
func (f *file) reserve(tx *sql.Tx) error {
	if f.data == nil || lockByName {
		return nil
	}
	if _, err := tx.Exec("SAVEPOINT flush"); err != nil { // FTS5 would add its pages only in the commit
		return err
	}
	var pages, size int64
	info, err := f.data.Stat()
	err = cmp.Or(err, tx.QueryRow("PRAGMA page_count").Scan(&pages), tx.QueryRow("PRAGMA page_size").Scan(&size))
	if err != nil || pages*size <= info.Size() {
		return err
	}
	return allocate(f.data, info.Size(), pages*size-info.Size())
}

// copyLog copies the log without locking the file.
func (f *file) copyLog() error {
	if err := cmp.Or(f.awaitDisk(answerTime), f.checkWrites()); err != nil {
		return err
	}
	return checkpoint(f.read, "PASSIVE")
}

// copyStep copies the log if copyPages of it wait. That holds a long work to the pace of the disk.
// Otherwise senders would wait behind megabytes of its changes. After a failure, a later copy does it.
func (f *file) copyStep() {
	if f.uncopied() >= copyPages && f.sync() == nil && f.present() == nil { // sync also waits if somebody else copies
		_ = f.copyLog()
	}
}

// maxPile is how many pages a removal or a merge lets wait in the log, about 16 MiB.
const maxPile = 4096

// awaitRoom runs between the steps of a removal or a merge, and waits while more than most pages of the log cannot be copied.
// Meanwhile a removal would free nothing: one of 155 MB added 737 MiB to the log.
func (f *file) awaitRoom(ctx context.Context, most int) error {
	for until := time.Now().Add(lockTime); f.uncopied() > most; f.copyStep() {
		if time.Now().After(until) {
			return errors.New("another program has read the file for long, or the disk is full")
		}
		time.Sleep(answerTime)
		if err := cmp.Or(ctx.Err(), f.askDisk(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// uncopied returns how many pages of the log are not in the file yet, or 0 if that is unknown.
func (f *file) uncopied() int {
	var busy, pages, copied int
	_ = f.write.QueryRow("PRAGMA wal_checkpoint(NOOP)").Scan(&busy, &pages, &copied)
	return pages - copied
}

// emptyLog copies and empties the log. The file is locked for as long as that takes.
func (f *file) emptyLog() error { return f.restartLog("TRUNCATE") }

// restartLog is a checkpoint in one of the modes that give up the log's pages.
func (f *file) restartLog(mode string) error {
	conn, err := f.write.Conn(context.Background())
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := f.checkWrites(); err != nil {
		return err
	}
	return checkpoint(conn, mode)
}

// shrinkLog copies the log, and frees up to logLimit bytes of it. It locks the file only briefly.
func (f *file) shrinkLog() (empty bool, err error) {
	if err := f.copyLog(); err != nil {
		return false, err
	}
	log, err := f.log.Stat()
	if err != nil {
		return false, err
	}
	if log.Size() > logLimit {
		return false, f.truncateLog(log.Size() - logLimit)
	}
	err = f.emptyLog()
	return err == nil, err
}

// truncateLog shortens the log to size. SQLite does that in the first commit after a restart of
// the log. If that commit is another program's, the log stays as it is.
func (f *file) truncateLog(size int64) error {
	limit := func(size int64) error {
		_, err := f.write.Exec(fmt.Sprint("PRAGMA journal_size_limit = ", size))
		return err
	}
	err := errors.Join(limit(size), f.restartLog("RESTART"))
	if err == nil {
		_, err = f.write.Exec(fmt.Sprint("PRAGMA application_id = ", applicationID)) // a commit that changes nothing
		f.followed.Store(false)
	}
	return errors.Join(err, limit(-1))
}
