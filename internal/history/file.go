package history

import (
	"cmp"
	"context"
	"database/sql"
	_ "embed" // the schema
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"modernc.org/sqlite"
)

//go:embed schema.sql
var schemaTemplate string

func schema() string { return strings.Replace(schemaTemplate, "{symbols}", newerSymbols(), 1) }

// Values that the schema sets with pragmas: the program that owns the file, and its
// version.
const (
	applicationID = 1886610533
	version       = 1
)

var (
	errForeign   = errors.New("it is a database, but not one of parley's")
	errDirectory = errors.New("it is a directory")
	errNoRoom    = errors.New("the disk is full")
	errHangs     = errors.New("the disk does not answer")
	errFailed    = errors.New("its disk has failed, so a change could destroy it")
	errRepair    = errors.New("repair the disk, and start the server again")
)

const (
	// While another program has locked the file, opening waits for startTime and a
	// change for lockTime, with attempts every retryTime. SQLite itself would wait up
	// to 0.1 s between two attempts.
	startTime = 5 * time.Second
	lockTime  = 30 * time.Second
	retryTime = 2 * time.Millisecond
	// answerTime is how long one attempt waits for a disk that hangs.
	answerTime = 100 * time.Millisecond
	// readers is how many read the file at a time: all who have a turn, and maintenance.
	readers = maxPages + maxSearches + maxSlow + 1
)

// file is an open history file. It is the [Archive] of a [Log].
type file struct {
	name  string
	data  *os.File // the descriptor of a server's [lock], or nil
	log   *os.File // SQLite's log of changes
	write *sql.DB  // one connection
	read  *sql.DB
	// witness is a descriptor of the file for [file.checkWrites], or nil. It is not SQLite's.
	witness *os.File
	// shared is such a descriptor of the -shm file, or nil. Closing it drops SQLite's locks; see [lock].
	shared *os.File
	// inherited says that the log had changes before the file was opened.
	inherited bool
	// doubtful says that the disk may lack parts of that log. It belongs to who has locked the file.
	doubtful bool
	// present reports whether the name still belongs to this file.
	present func() error
	// failedAt is how many parts the index had when mergeShare last failed, or 0. It belongs to the
	// goroutine that removes messages.
	failedAt int

	retry time.Duration // between two attempts to lock the file
	hurry atomic.Bool   // changes do not wait for other programs, nor for a disk that hangs
	// followed says that the file has moved, and that its log has had nothing of ours since.
	followed atomic.Bool
	// unsynced is why the disk may lack a part of the log or of its copy, or nil; see sync.
	unsynced atomic.Value
	// The system reports a failure to only one caller of sync, and of checkWrites.
	syncing, checking sync.Mutex
	// asking is full while somebody asks the disk for an answer.
	asking chan struct{}
}

// openFile opens a file. For a server, it creates a missing one. It leaves files of other programs as
// they are. present reports whether the name still belongs to this file, see [guarded].
func openFile(name string, isServer bool, present func() error) (*file, error) {
	info, err := os.Stat(name)
	switch {
	case err != nil && !isServer:
		return nil, err
	case err == nil && info.IsDir():
		return nil, errDirectory
	case err == nil && info.Size() == 0 && !isServer:
		return nil, errForeign
	}
	// SQLite would open an empty -shm or -wal file without the permission to write, and then correct its mode.
	// We must not open a -shm file that is in use, see [lock].
	if shared, err := os.Stat(name + "-shm"); err == nil && shared.Size() == 0 && shared.Mode()&0o200 == 0 {
		return nil, adviseWriter(&fs.PathError{Op: "open", Path: name + "-shm", Err: fs.ErrPermission})
	}
	switch log, err := os.OpenFile(name+"-wal", os.O_RDWR, 0); {
	case errors.Is(err, fs.ErrPermission):
		return nil, adviseWriter(err)
	case err == nil:
		defer log.Close()
		if isServer && !lockByName { // SQLite may need seconds to recover a log; see [checkName]
			_ = tryLock(log) // lockLog reports a failure
		}
	}
	f := &file{name: name, present: present, inherited: logSize(name) > 0, retry: retryTime, asking: make(chan struct{}, 1)}
	// A full temporary folder must not prevent a change.
	if f.write, err = sql.Open("sqlite", dsn(name, "_txlock=immediate&_pragma=temp_store(MEMORY)")); err != nil {
		return nil, err
	}
	reader, err := sqlite.NewConnector(dsn(name, "_pragma=query_only(1)"))
	if err != nil {
		return nil, err
	}
	f.read = sql.OpenDB(guarded{reader, present})
	f.write.SetMaxOpenConns(1)
	f.read.SetMaxOpenConns(readers)
	f.read.SetMaxIdleConns(readers) // opening one again costs more than a look
	if err := f.admit(f.prepare); err != nil {
		return nil, err
	}
	return f, nil
}

// dsn names a file as the driver wants it. WAL lets others read while one writes. With
// synchronous=NORMAL a commit does not wait for the disk; see sync.
func dsn(name, more string) string {
	return fmt.Sprintf("%s?_pragma=busy_timeout(%d)&_pragma=synchronous(NORMAL)&_pragma=secure_delete(ON)&%s",
		uri(name), startTime.Milliseconds(), more)
}

func uri(name string) string { return "file:" + url.PathEscape(name) }

// identify returns an error unless a database is empty, or one that this program can use.
func identify(db *sql.DB) (isNew bool, err error) {
	var id, found, tables int
	row := db.QueryRow("SELECT (SELECT application_id FROM pragma_application_id), " +
		"(SELECT user_version FROM pragma_user_version), (SELECT count(*) FROM sqlite_schema)")
	if err := row.Scan(&id, &found, &tables); err != nil {
		return false, err
	}
	isNew = tables == 0 && id == 0
	switch {
	case !isNew && id != applicationID:
		return false, errForeign
	case found > version:
		return false, errors.New("it was made by a newer parley, use that one")
	}
	return isNew, nil
}

// prepare creates the tables of an empty file, or checks that they are ours.
func (f *file) prepare() error {
	isNew, err := identify(f.write)
	if err != nil {
		return err
	}
	// A backup comes without a log, and only the next query creates one.
	if _, err := f.write.Exec("PRAGMA journal_mode = WAL; PRAGMA user_version"); err != nil {
		return err
	}
	if isNew {
		if err := f.change(schema()); err != nil {
			return err
		}
	}
	if _, err := f.write.Exec("PRAGMA busy_timeout = 0"); err != nil { // see transact
		return err
	}
	if f.log, err = os.OpenFile(f.name+"-wal", os.O_RDWR, 0); err == nil && !lockByName {
		// SQLite accepts a write-protected one, and then stores nothing.
		f.shared, err = os.OpenFile(f.name+"-shm", os.O_RDWR, 0)
		_ = writeError(f.shared) // an earlier one: SQLite has rebuilt the file, or a server knows of it
	}
	return adviseWriter(err)
}

// sync waits until all changes are on disk. SQLite would do so within a commit, with the file
// locked, and then write to mapped memory; see awaitDisk.
//
// A failure is final (decision 63). Linux may forget what it could not write, and a checkpoint would then copy
// zeros into the file. Only the next start mends the log.
func (f *file) sync() error {
	f.syncing.Lock()
	defer f.syncing.Unlock()
	err := syncData(f.log)
	f.checking.Lock() // checkWrites may have got our failure
	defer f.checking.Unlock()
	return f.failForGood(err)
}

// checkWrites returns an error if the disk has refused a write that nobody has waited for. Each change
// and each copy of the log calls it first. It does not wait for the disk.
//
// SQLite does not sync a copy that a reader holds back, and never repeats it. Those pages would be lost
// when it starts the log again. Only a commit of messages syncs the log, and nothing syncs its index.
func (f *file) checkWrites() error {
	if f.witness == nil {
		return f.syncError()
	}
	f.checking.Lock()
	defer f.checking.Unlock()
	return f.failForGood(cmp.Or(writeError(f.witness), writeError(f.log), writeError(f.shared)))
}

// failForGood records a failure of the disk, if err is one. It returns [file.syncError].
//
// The system does not report an earlier failure to an operator's command. So the server tells it.
func (f *file) failForGood(err error) error {
	if cmp.Or(err, f.syncError()) == nil && f.data == nil && diskFailed.isAnnounced(f.log) {
		err = errFailed
	}
	if err != nil {
		f.unsynced.Store(fmt.Errorf("%w: %w", err, errRepair))
	}
	if err = f.syncError(); err != nil {
		diskFailed.announce(f.log)
	}
	return err
}

func (f *file) syncError() error {
	err, _ := f.unsynced.Load().(error)
	return err
}

// check looks for damage in the messages: a change could make it worse.
func (f *file) check() error {
	if f.witness != nil {
		// This fills the system's cache. SQLite reads single pages, which took minutes on a slow disk.
		_, _ = io.Copy(io.Discard, io.NewSectionReader(f.witness, 0, math.MaxInt64)) // SQLite reports a failure
	}
	var found string
	if err := f.read.QueryRow("PRAGMA quick_check(message)").Scan(&found); err != nil {
		return err
	}
	if found != "ok" {
		return fmt.Errorf("it is damaged: %s", found)
	}
	return nil
}

// change executes statements in one transaction. If they share arguments, they number them.
func (f *file) change(statements string, args ...any) error {
	return f.transact(func(tx *sql.Tx) error {
		_, err := tx.Exec(statements, args...)
		return err
	})
}

// transact changes the file, wholly or not at all. It waits while another program has
// locked the file.
func (f *file) transact(do func(*sql.Tx) error) error {
	return f.transactUntil(time.Now().Add(lockTime), do)
}

// step is transact for one part of a long work. It changes nothing if the file has been replaced:
// the log of changes keeps its name, and SQLite would apply it to the new file.
func (f *file) step(do func(*sql.Tx) error) error {
	return f.transact(func(tx *sql.Tx) error {
		if err := f.present(); err != nil {
			return err
		}
		return do(tx)
	})
}

// transactUntil is transact with a deadline for that wait. It tries at least once.
func (f *file) transactUntil(until time.Time, do func(*sql.Tx) error) error {
	for ; ; time.Sleep(f.retry) {
		err := f.awaitDisk(answerTime)
		if err == nil {
			err = f.try(do)
		}
		if !isLocked(err) || f.hurry.Load() || time.Now().After(until) {
			return err
		}
	}
}

// awaitDisk waits until the disk answers, at most for a time.
//
// SQLite writes to its -shm file through mapped memory. If the disk hangs, for example during a
// snapshot, such a write stops a goroutine where Go's runtime cannot suspend it. The next garbage
// collection waits for that goroutine, and the whole chat with it. So we first change the same file
// with a system call.
func (f *file) awaitDisk(most time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), most)
	defer cancel()
	return f.askDisk(ctx)
}

// askDisk is awaitDisk until ctx ends.
func (f *file) askDisk(ctx context.Context) error {
	select {
	case f.asking <- struct{}{}:
	case <-ctx.Done():
		return errHangs
	}
	answered := make(chan struct{})
	go func() {
		_ = os.Chtimes(f.name+"-shm", time.Time{}, time.Now()) // if this fails, SQLite reports a better error
		<-f.asking
		close(answered)
	}()
	select {
	case <-answered:
		return nil
	case <-ctx.Done():
		return errHangs
	}
}

func (f *file) try(do func(*sql.Tx) error) error {
	tx, err := f.write.BeginTx(context.Background(), nil)
	if err != nil {
		return err
	}
	if err = cmp.Or(f.checkWrites(), f.checkLog()); err == nil { // first, because do would fail with a vague error
		err = f.mendLog()
	}
	if err == nil {
		err = cmp.Or(do(tx), f.checkLog())
	}
	if err == nil {
		err = f.reserve(tx)
	}
	if err != nil {
		_ = tx.Rollback() // on a full disk SQLite has done it
		return err
	}
	defer f.followed.Store(false)
	return tx.Commit()
}

// isLocked reports whether SQLite could not lock the file, or the disk hangs.
func isLocked(err error) bool {
	return hasCode(err, busy) || errors.Is(err, errLogInUse) || errors.Is(err, errHangs)
}

// Codes of SQLite's errors: SQLITE_BUSY, SQLITE_READONLY, SQLITE_IOERR, SQLITE_CORRUPT, SQLITE_CANTOPEN and SQLITE_NOTADB.
const (
	busy        = 5
	cannotWrite = 8
	ioError     = 10
	corrupt     = 11
	cannotOpen  = 14
	notDatabase = 26
)

// hasCode reports whether err is an error of SQLite with this code. The bits above it say more.
func hasCode(err error, code int) bool {
	e, ok := errors.AsType[*sqlite.Error](err)
	return ok && e.Code()&0xff == code
}

// close closes the file, unless SQLite would delete a log that is still needed. Then the end of the program does.
func (f *file) close() error {
	if err := f.checkWrites(); err != nil {
		return err
	}
	defer f.shared.Close()
	_ = f.log.Close()                                   // nothing was written, or it was never opened
	return errors.Join(f.read.Close(), f.write.Close()) // the last one takes the log of changes into the file
}

// admit runs steps that may refuse the file, and closes it if one does. An inherited log then stays as it
// is, because it may belong to another file. SQLite's last connection would copy and delete it, unless
// that one cannot write.
func (f *file) admit(steps ...func() error) error {
	if f.inherited {
		last, err := sql.Open("sqlite", fmt.Sprintf("%s?mode=ro&_pragma=busy_timeout(%d)", uri(f.name), startTime.Milliseconds()))
		if err != nil {
			return errors.Join(err, f.close())
		}
		defer last.Close()
		_, _ = last.Exec("PRAGMA user_version") // unlike the pragmas of dsn, it needs no list of tables
	}
	for _, step := range steps {
		if err := step(); err != nil {
			_ = f.close() // the first error says more
			return err
		}
	}
	return nil
}
