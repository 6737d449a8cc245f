package history

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
)

// ErrInUse means that another server uses the history file.
var ErrInUse = errors.New("another server uses it")

// All programs that use a file share its -shm file as memory, which a network cannot keep consistent.
// NFS and SMB also turn our [lock] into one that excludes SQLite's.
var (
	errNetwork   = errors.New("it is on a network drive, where SQLite cannot change it safely: put it on a local disk")
	errHasLog    = errors.New("it has a -wal file, so a server on another machine or mount may use it")
	errElsewhere = fmt.Errorf("%w: run this command there. If none runs, copy both files to a local disk", errHasLog)
)

// errBelowOverlay is for a name that passes the locks of an overlay. They do not reach its upper folder.
var errBelowOverlay = errors.New("it is in an overlay's upper folder, so a container may use it. Run this command there, or stop that container")

// checkMount returns an error if nobody should change a file by this name.
func checkMount(name string) error {
	switch {
	case isOnNetwork(name):
		return errNetwork
	case isBelowOverlay(name):
		return errBelowOverlay
	}
	return nil
}

// lock keeps other servers off a file: two would give IDs twice, and by two names of one
// file they would destroy it. It goes by the file, whatever its name, and ends with the
// program, however that ends. Commands that only read do not take it.
//
// A program opens a file only once: closing another descriptor of it would drop the POSIX
// locks of SQLite.
type lock struct {
	name string      // of the history file, without links
	held os.FileInfo // of the history file
	file *os.File    // carries the lock

	contents contents
}

// lockByName is for systems where flock(2) excludes SQLite's own locks, or does not
// exist. There, an empty file next to the history is locked.
const lockByName = runtime.GOOS != "linux"

// newLock locks a file, and creates a missing one. SQLite gives the same mode to the
// files next to it.
func newLock(name string) (*lock, error) {
	const private = 0o600
	if err := checkMount(name); err != nil {
		return nil, err
	}
	if isHeld(name, "-wal") {
		return nil, ErrInUse
	}
	_, missing := os.Stat(name)
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, private)
	if missing != nil && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)) {
		return nil, errors.New("its folder is not there, or files cannot be made in it")
	}
	if err != nil {
		return nil, adviseWriter(err)
	}
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() && info.Size() == 0 && info.Mode()&0o007 != 0 {
		_ = file.Chmod(private) // as touch leaves it; if it belongs to another user, [Log.watch] warns
	}
	l := &lock{file: file}
	if l.held, err = file.Stat(); err == nil {
		l.name, err = realName(name)
	}
	if err == nil && lockByName {
		_ = file.Close() // nothing was written
		l.file, err = os.OpenFile(l.name+"-lock", os.O_RDWR|os.O_CREATE, private)
	}
	if err == nil {
		err = tryLock(l.file)
	}
	if err != nil {
		l.release()
		return nil, err
	}
	return l, nil
}

// release unlocks the file. SQLite must have closed it by then.
func (l *lock) release() {
	l.contents.setMark(nil)
	_ = l.file.Close() // nothing was written
}

// lockLog locks SQLite's log of changes until the file is closed. If somebody replaces the file,
// this lock stays with the name.
func (f *file) lockLog() error {
	if lockByName {
		return nil
	}
	return tryLock(f.log)
}

// isServed reports whether a server uses a file, which this program must not have open.
func isServed(name string) bool {
	l, err := newLock(name)
	if err == nil {
		l.release()
	}
	return errors.Is(err, ErrInUse)
}

// isHeld reports whether a server has locked one of the [parts] of a history file.
func isHeld(name, part string) bool { return hasLock(name, part, isLockedByOther) }

// news is what a server tells commands by locking this byte of SQLite's log. SQLite locks no part of that
// file. Unlike a file, a lock needs no working disk, and ends with its program.
type news int64

const (
	diskFailed  news = 1 << 43
	fileChecked      = diskFailed + 2 // the system would merge adjacent locks
)

// hasFailedDisk reports whether a server that uses a file has seen its disk fail.
func hasFailedDisk(name string) bool { return hasLock(name, "-wal", diskFailed.isAnnounced) }

func hasLock(name, part string, ask func(*os.File) bool) bool {
	if lockByName {
		return false
	}
	target, _ := realName(name) // the log may be there without the file
	// A mount may be read-only, and a pipe would block.
	file, err := os.OpenFile(cmp.Or(target, name)+part, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer file.Close()
	return ask(file)
}

// checkName returns an error if a server uses a file without the log of changes next to this name,
// or that log without the file. SQLite would miss changes, or mix those of two files. See also [errElsewhere].
func checkName(name string) (err error) {
	if mayBeServedElsewhere(name) {
		return errElsewhere
	}
	// A server that starts or stops holds only one of the locks for a moment.
	for until := time.Now().Add(time.Second / 2); ; time.Sleep(10 * time.Millisecond) {
		if err = compareLocks(name); err == nil || time.Now().After(until) {
			return err
		}
	}
}

func compareLocks(name string) error {
	switch held, logHeld := isHeld(name, ""), isHeld(name, "-wal"); {
	case held && !logHeld: // even a program that only reads leaves a log next to the other name
		return errors.New("a server uses this file by another name: use that one, unless its -wal file was deleted. If a restore runs, wait for its end")
	case !held && logHeld:
		return errors.New("it was moved or replaced while a server uses it: stop that server first")
	}
	return nil
}

// mayBeServedElsewhere reports whether a server may use a file without sharing memory with this program.
func mayBeServedElsewhere(name string) bool {
	name, err := realName(name)
	return err == nil && hasLog(name) && (checkMount(name) != nil || isOnFUSE(name) && !isHeld(name, ""))
}

// realName is the name of a file without links.
func realName(name string) (string, error) {
	if runtime.GOOS == "windows" { // it resolves .. as text
		name = filepath.Clean(name)
	}
	name, err := filepath.EvalSymlinks(name) // first, because Abs would drop a link that .. follows
	if err == nil {
		name, err = filepath.Abs(name)
	}
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(name) // the current folder may have links too
}

// adviseWriter says what to do if a file could not be opened for lack of the permission to write.
func adviseWriter(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w; run parley as a user who may write this file, or correct its mode", err)
	}
	return err
}
