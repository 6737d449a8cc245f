package history

import (
	"database/sql"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"modernc.org/sqlite"
)

// readOnly opens a file without changing it or its folder, so the permission to read is
// enough. A server may use the file meanwhile. do may use only the connection for reading.
func readOnly(name string, do func(*file) error) error {
	name, err := realName(name)
	if err != nil {
		return err
	}
	before, err := os.Stat(name)
	if err != nil {
		return err
	}
	if before.IsDir() {
		return errDirectory
	}
	if hasLog(name) {
		err := readWith(name, "mode=ro", do)
		if (hasCode(err, cannotWrite) || errors.Is(err, errCannotOpen)) && !hasLog(name) { // its server has just stopped
			return readOnly(name, do)
		}
		return err
	}
	// SQLite would create its log even to read, and the server might not be allowed to use that
	// one. It leaves an immutable file alone, but does not lock it either.
	err = readWith(name, immutable(), do)
	if after, gone := os.Stat(name); gone == nil && !after.ModTime().Equal(before.ModTime()) {
		return errors.New("another program began to change it meanwhile: try again")
	}
	return err
}

// immutable returns SQLite's options for a file that nobody changes, and that this program does not
// have open (see [lock]). The usual VFS of Unix opens and closes files under a lock that each commit
// needs. So a server would store nothing while the disk of its backups hangs.
func immutable() string {
	const options = "mode=ro&immutable=1"
	if runtime.GOOS == "windows" {
		return options
	}
	return options + "&vfs=unix-none"
}

var errCannotOpen = errors.New("cannot open it: you need permission to read it, and its -wal and -shm files if there are any")

// readWith opens a history file with these options of SQLite.
func readWith(name, options string, do func(*file) error) error {
	db, err := sql.Open("sqlite", dsn(name, options))
	if err != nil {
		return err
	}
	defer db.Close()
	switch isNew, err := betweenCommits(func() (bool, error) { return identify(db) }); {
	case hasCode(err, cannotOpen):
		return errCannotOpen
	case err != nil:
		return err
	case isNew:
		return errForeign
	}
	return do(&file{name: name, read: db})
}

// betweenCommits repeats a read that has begun in the middle of a commit. SQLite does that itself
// only if it may write the -shm file, and otherwise reports SQLITE_READONLY_RECOVERY.
func betweenCommits[T any](read func() (T, error)) (T, error) {
	const needsRecovery = cannotWrite | 1<<8
	for until := time.Now().Add(time.Second); ; time.Sleep(retryTime) {
		result, err := read()
		if e, ok := errors.AsType[*sqlite.Error](err); !ok || e.Code() != needsRecovery || time.Now().After(until) {
			return result, err
		}
	}
}

// Owns reports whether a file is a history file, or one of SQLite's files next to it.
func Owns(name string) bool {
	return slices.ContainsFunc(parts, func(part string) bool {
		base, ok := strings.CutSuffix(name, part)
		return ok && isHistory(base)
	})
}

func isHistory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular() && readOnly(name, func(*file) error { return nil }) == nil
}

// isForeign reports whether a file has contents of another kind than a history, even a damaged one.
func isForeign(name string) bool {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return false
	}
	err := readOnly(name, func(*file) error { return nil })
	return errors.Is(err, errForeign) || hasCode(err, notDatabase)
}

// hasLog reports whether SQLite's log of changes is next to a file. Then a program uses the
// file, or has crashed.
func hasLog(name string) bool {
	_, err := os.Stat(name + "-wal")
	return !errors.Is(err, fs.ErrNotExist)
}
