package history

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"parley/proto"
)

// Export calls each for every message of a file, oldest first, until that fails. A server
// may use the file meanwhile. The permission to read is enough, also for [Search] and [Backup].
func Export(ctx context.Context, name string, each func(Message) error) error {
	return reading(name, func(f *file) error {
		for last := int64(0); ; {
			page, err := betweenCommits(func() ([]Message, error) { return f.After(ctx, last, proto.MaxPage, proto.MaxBlock) })
			if err != nil || len(page) == 0 {
				return err
			}
			for _, m := range page {
				if err := each(m); err != nil {
					return err
				}
				last = m.Stamp.ID
			}
		}
	})
}

// Search calls each for the messages of a file that have all words, best first, as search
// does.
func Search(ctx context.Context, name, words string, each func(Message) error) error {
	return reading(name, func(f *file) error {
		found, err := betweenCommits(func() ([]Message, error) { return f.search(ctx, words, proto.MaxID, maxRanked) })
		for i := 0; i < len(found) && err == nil; i++ {
			err = each(found[i])
		}
		return err
	})
}

// ErrWouldDelay comes from [Erase].
var ErrWouldDelay = errors.New("the search index still has the words of erased messages; rewriting it may delay the server's senders")

// Erase removes all messages of a sender from a file, returns their number, and calls [Scrub]. A
// server may use the file meanwhile: it forgets them before it answers the next history, and its
// senders hardly wait. If they might have to, the error is [ErrWouldDelay].
func Erase(ctx context.Context, name, sender string) (removed int64, err error) {
	var pages int
	err = changing(name, func(f *file) error {
		most := f.uncopied() + maxPile // a small erase need not wait for what the chat has left
		for erased := int64(1); erased > 0; {
			err := f.gently(ctx, func(tx *sql.Tx) (more bool, err error) {
				erased, err = removeSome(tx, amount{stepLines, maxGroup}, "sender = ?1", "erasures = erasures + 1", sender)
				removed += erased
				return false, err
			})
			if err != nil {
				return err
			}
			if err := f.awaitRoom(ctx, most); err != nil {
				return fmt.Errorf("some messages may be left: %w; correct that, and erase again", err)
			}
			f.mergeShare(ctx, func() bool { return true })
		}
		err := f.awaitEmptyLog(ctx) // or the whole new index would pile up there while another program reads
		if err == nil {
			err = f.read.QueryRowContext(ctx, "SELECT count(*) FROM word_data").Scan(&pages)
		}
		return err
	})
	switch {
	case err != nil:
		return removed, err
	case pages > quickPages && isServed(name):
		return removed, ErrWouldDelay
	}
	return removed, Scrub(ctx, name)
}

// quickPages is the size of an index that FTS5 merges in less than 100 ms, whatever it contains. One
// step can take most of that time: FTS5 stops only between two words, and does not count erased ones.
const quickPages = 200

// Scrub overwrites what [Erase] has left of its messages. The senders of a server wait while it rewrites
// a frequent word of the index.
func Scrub(ctx context.Context, name string) error {
	if err := changing(name, func(f *file) error { return f.rewriteIndex(ctx) }); err != nil {
		return err
	}
	if err := vacuum(ctx, name); err != nil && !errors.Is(err, ErrInUse) {
		return fmt.Errorf("history file %s: the messages are erased, but gaps in the file may still have pieces of them: %w; "+
			"correct that, and erase again", name, err)
	}
	return nil
}

// vacuum rewrites all pages, because gaps in them can still have what once was there. Senders would
// wait for seconds, so no server may use the file meanwhile. If one does, the error is [ErrInUse].
func vacuum(ctx context.Context, name string) error {
	lock, err := newLock(name)
	if err != nil {
		return err
	}
	defer lock.release()
	return readWrite(name, func(f *file) error {
		_ = f.lockLog() // without it, other commands take us for a server that uses another name
		// The temporary copy may be larger than the memory.
		if _, err := f.write.ExecContext(ctx, "PRAGMA temp_store = FILE; VACUUM"); err != nil {
			return err
		}
		if err := f.emptyLog(); !isLocked(err) { // else the last program that closes the file does it
			return err
		}
		return nil
	})
}

// stepLines and mergePages are how much one change does: usually it takes less than 5 ms.
// Senders on a server wait meanwhile. Smaller changes leave more pieces of pages behind that
// SQLite does not overwrite.
const (
	stepLines  = 200
	mergePages = 32
)

// gently makes changes until there are no more to make, or ctx ends. A server writes in between.
func (f *file) gently(ctx context.Context, change func(*sql.Tx) (more bool, err error)) error {
	for more := true; more && ctx.Err() == nil; {
		var began time.Time // when the file was locked
		err := f.step(func(tx *sql.Tx) (err error) {
			began = time.Now()
			more, err = change(tx)
			return err
		})
		if err != nil {
			return err
		}
		f.copyStep()
		select {
		case <-time.After(3 * max(time.Since(began), 5*time.Millisecond)):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// amount measures messages.
type amount struct{ lines, bytes int64 }

// removeSome removes the oldest messages that meet a condition, and notes that in the file's
// state. Both may use arg as ?1. Each word costs as much as it did when it was stored, so
// most limits the bytes too.
func removeSome(tx *sql.Tx, most amount, condition, note string, arg any) (removed int64, err error) {
	const remove = `UPDATE state SET %s;
		WITH oldest AS (SELECT id, octet_length(text) AS size FROM message WHERE %s ORDER BY id LIMIT %d),
			summed AS (SELECT id, sum(size) OVER (ORDER BY id) - size AS earlier FROM oldest)
		DELETE FROM message WHERE id IN (SELECT id FROM summed WHERE earlier < %d)`
	result, err := tx.Exec(fmt.Sprintf(remove, note, condition, most.lines, most.bytes), arg)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected() // of the last statement
}

// awaitEmptyLog empties SQLite's log of changes as soon as nobody reads from it.
func (f *file) awaitEmptyLog(ctx context.Context) error {
	smallest := logSize(f.name)
	for until := time.Now().Add(lockTime); ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if empty, err := f.shrinkLog(); empty || err != nil && !isLocked(err) {
			return err
		}
		if size := logSize(f.name); size < smallest { // a log of gigabytes needs hundreds of steps
			smallest, until = size, time.Now().Add(lockTime)
		}
		if time.Now().After(until) {
			return errors.New("the messages are erased, but their bytes are still on the disk. " +
				"Somebody reads all the time, or has read for long; try again later, or while the server is stopped")
		}
	}
	return ctx.Err()
}

func reading(name string, do func(*file) error) error {
	return operating(name, func() error {
		err := readOnly(name, do)
		if hasFailedDisk(name) { // afterwards, because what can still be read may be worth saving
			err = cmp.Or(err, fmt.Errorf("its disk has failed, so messages may be missing: %w", errRepair))
		}
		return err
	})
}

func changing(name string, do func(*file) error) error {
	return operating(name, func() error { return readWrite(name, do) })
}

// operating does an operator's work on a file, and names the file in errors.
func operating(name string, work func() error) error {
	err := checkName(name)
	if err == nil {
		err = work()
	}
	if err != nil {
		return fmt.Errorf("history file %s: %w", name, err)
	}
	return nil
}

var errMoved = errors.New("it was moved, deleted or replaced during this command, which is incomplete: run it again")

// readWrite opens a file that exists.
func readWrite(name string, do func(*file) error) error {
	if err := checkMount(name); err != nil {
		return err
	}
	name, err := realName(name)
	if err != nil {
		return err
	}
	// Without the permission to write, SQLite would create a log that no server can use, and fail later.
	witness, err := os.OpenFile(name, os.O_RDWR|syscall.O_NONBLOCK, 0) // a pipe may block
	if err != nil {
		return adviseWriter(err)
	}
	defer witness.Close() // after SQLite; see [lock]
	first, err := witness.Stat()
	if err != nil {
		return err
	}
	f, err := openFile(name, false, func() error {
		if now, _ := os.Lstat(name); !os.SameFile(now, first) {
			return errMoved
		}
		return nil
	})
	if err != nil {
		return err
	}
	f.witness = witness
	if f.inherited && !fileChecked.isAnnounced(f.log) {
		if err := f.admit(f.doubtLog, f.check); err != nil {
			return err
		}
	}
	err = do(f)
	if f.present() != nil {
		err = errors.Join(errMoved, f.emptyLog()) // see [Log.secureLog]
	}
	if closing := f.close(); !errors.Is(err, closing) { // both report a failed disk
		err = errors.Join(err, closing)
	}
	return err
}
