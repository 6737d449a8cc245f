package history

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"modernc.org/sqlite"
)

// copyPages is how many pages of a copy the disk gets at once. A disk of 10 MB/s needs 26 ms for them.
const copyPages = 64

// copyChecked copies a history file into an empty file, and checks all of the copy.
func copyChecked(ctx context.Context, to *os.File, from string) (messages int64, err error) {
	err = readOnly(from, func(f *file) error {
		if hasLog(f.name) {
			return f.copyGently(ctx, to)
		}
		stop := keepSyncing(to)
		_, err := f.read.ExecContext(ctx, "VACUUM INTO ?", uri(to.Name()))
		return cmp.Or(err, stop())
	})
	if err != nil {
		return 0, err
	}
	var found string
	err = readOnly(to.Name(), func(f *file) error {
		const check = "SELECT integrity_check, (SELECT count(*) FROM message) FROM pragma_integrity_check"
		return f.read.QueryRowContext(ctx, check).Scan(&found, &messages)
	})
	if err == nil && found != "ok" {
		err = fmt.Errorf("it is damaged: %s", found)
	}
	return messages, err
}

// keepSyncing syncs a file again and again, until stop. If the disk got a large copy all at once,
// the commits of a server with another file on that disk would wait behind it.
func keepSyncing(f *os.File) (stop func() error) {
	result := make(chan error)
	go func() {
		var err error // the system reports a failure only once
		for {
			select {
			case <-time.After(groupTime):
				err = cmp.Or(err, syncData(f))
			case result <- err:
				return
			}
		}
	}()
	return func() error { return <-result }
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
	return noFile == nil && missing == nil && to.Mode().IsRegular() && shareDisk(from, to)
}

// leaveRoom ends a copy of the history file name before it takes the last room from a running server.
func leaveRoom(name string, to *os.File) error {
	const spare = 8 << 20 // twice the room at which XFS has refused a commit (decision 60)
	if !isOnDiskOf(name, to) || !hasLog(name) || hasRoom(name, spare) {
		return nil
	}
	return fmt.Errorf("%w: the server needs its last %d MiB; free some room, or write to another disk", errNoRoom, spare>>20)
}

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

// copyGently copies a file that a server may use. It waits for the disk after each step. VACUUM INTO
// cannot, so the server's commits would wait behind the whole copy (decision 39).
func (f *file) copyGently(ctx context.Context, to *os.File) error {
	conn, err := f.read.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	// Without a snapshot, each commit would restart the copy. It lasts until the file is closed.
	if _, err := conn.ExecContext(ctx, "BEGIN; SELECT 1 FROM sqlite_schema"); err != nil {
		return err
	}
	err = conn.Raw(func(source any) error {
		pages, err := source.(copier).NewBackup(uri(to.Name()) + "?_pragma=journal_mode(OFF)&_pragma=cache_size(16)")
		if err != nil {
			return err
		}
		for more := true; more && err == nil; {
			more, err = pages.Step(copyPages)
			if err = cmp.Or(err, ctx.Err(), syncData(to)); more && err == nil {
				err = leaveRoom(f.name, to)
			}
		}
		return cmp.Or(err, pages.Finish())
	})
	if reason, _, ofCopy := strings.Cut(fmt.Sprint(err), ": not an error"); ofCopy { // the driver adds the state of the source
		return fmt.Errorf("cannot copy it to %s: %s", filepath.Dir(to.Name()), reason)
	}
	if err == nil {
		_, err = to.WriteAt([]byte(withoutLog), modeOffset)
	}
	return err
}

// copier is the driver's connection.
type copier interface {
	NewBackup(uri string) (*sqlite.Backup, error)
}

// These bytes of SQLite's header say that a file uses no log of changes. Otherwise a program that only
// reads the copy would leave one next to it.
const (
	withoutLog = "\x01\x01"
	modeOffset = 18
)
