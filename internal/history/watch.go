package history

import (
	"context"
	"database/sql/driver"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"time"
)

// Accidents of files while a server uses them.
var (
	errDeleted  = errors.New("it was deleted while the server runs: put it back, or start the server again")
	errReplaced = errors.New("it was replaced while the server runs: put it back, or start the server again")
	errEmptied  = errors.New("it was emptied while the server runs: start the server again")
	errDamaged  = errors.New("it or its -wal file was truncated or overwritten while the server runs: stop the server, and restore the file")

	errUnshared = errors.New("the -shm file was deleted or replaced: start the server again, and keep the -wal file with this history")

	errLogLost     = errors.New("before you stop it, make room on the disk and end other readers, or the history can be destroyed")
	errLogDeleted  = fmt.Errorf("%w; %w", errDeleted, errLogLost)
	errLogReplaced = fmt.Errorf("%w; %w", errReplaced, errLogLost)
)

// watched is a file of the history, identified by its name and its inode at the start.
// Data written to a file without a name is lost when the server ends.
type watched struct {
	name string
	file os.FileInfo
	stat func(name string) (os.FileInfo, error)
}

// watch makes a Log notice from here on that one of its files is deleted, replaced or overwritten.
func (l *Log) watch() error {
	// The names that SQLite opens must not become links: it would look for its log next to their targets.
	l.watched = []watched{{l.opts.File, l.lock.held, os.Stat}, {l.lock.name, l.lock.held, os.Lstat}}
	mode := l.lock.held.Mode().Perm()
	for _, beside := range []string{l.lock.name + "-wal", l.lock.name + "-shm"} {
		info, err := os.Stat(beside)
		if err != nil {
			return err
		}
		l.watched = append(l.watched, watched{beside, info, os.Lstat})
		mode |= info.Mode().Perm() // after a crash, it may differ
	}
	if !lockByName && mode&0o007 != 0 {
		l.log.Warn("other users of this machine may use the history file: consider chmod 600 for it and its -wal and -shm files", "file", l.opts.File, "mode", mode.String())
	}
	mark, err := newMark(l.lock.file)
	if err != nil {
		return err
	}
	l.lock.contents.setMark(mark)
	return l.present()
}

// present says which of the files is not what it was.
func (l *Log) present() error {
	if l.unshared.Load() {
		return errUnshared
	}
	return l.checkNames()
}

// checkNames looks at the files as they are now.
func (l *Log) checkNames() error {
	for _, w := range l.watched {
		if w.name == l.lock.name+"-shm" { // the last one
			return l.checkShared(w)
		}
		info, err := w.stat(w.name)
		switch isLog := w.name == l.lock.name+"-wal"; {
		case errors.Is(err, fs.ErrNotExist), err == nil && isUnlinked(info) && !isUnlinked(w.file):
			if err = errDeleted; isLog {
				err = errLogDeleted
			}
		case err == nil && !os.SameFile(info, w.file):
			if err = errReplaced; isLog {
				err = errLogReplaced
			}
		case err == nil && l.file.syncError() != nil: // first, because the file may then look overwritten
			err = l.file.syncError()
		case err == nil && os.SameFile(info, l.lock.held) && l.isDamaged():
			err = errDamaged
		}
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
	}
	return nil
}

// checkShared checks the -shm file. Without it, other programs make their own, and we miss their locks and
// changes. Then it is too late to put ours back, and even closing the history could destroy it.
func (l *Log) checkShared(w watched) error {
	switch info, err := w.stat(w.name); {
	case errors.Is(err, fs.ErrNotExist), err == nil && isUnlinked(info) && !isUnlinked(w.file):
		return errUnshared
	case err != nil:
		return err
	case !isSameMapped(info, w.file):
		l.unshared.Store(true)
		return errUnshared
	case info.Size() == 0:
		return fmt.Errorf("%s: %w", w.name, errEmptied)
	}
	return nil
}

// secureLog keeps SQLite's log of changes from harming a file. If one of the two was emptied, it
// discards the log, which no longer fits the file.
//
// It empties the log into a file that was moved or replaced. The log stays behind: the next server
// would delete it, or apply it to another file of this name. Once is enough, and later the log may
// have changes that sqlite3 has made to that other file.
func (l *Log) secureLog() {
	if l.isDamaged() && l.lock.contents.wasEmptied() {
		_ = l.file.log.Truncate(0) // the damage itself is reported
	} else if info, _ := os.Lstat(l.lock.name); os.SameFile(info, l.lock.held) {
		l.file.followed.Store(false)
	} else if !l.unshared.Load() && l.file.awaitDisk(closeTime) == nil && !l.file.followed.Swap(true) {
		if l.file.emptyLog() != nil {
			l.file.followed.Store(false)
		}
	}
}

// adviseRescue says where a deleted file can still be read, once it has all changes, and reports
// whether it did. The server makes no copy itself, because the operator may want the messages gone.
func (l *Log) adviseRescue() bool {
	if lockByName || !l.file.followed.Load() || isUnlinked(l.lock.held) {
		return false
	}
	if info, err := l.lock.file.Stat(); err != nil || !isUnlinked(info) {
		return false
	}
	l.log.Warn("to keep the deleted history, copy it with cp -pL before you stop the server: what gzip or mv has copied may be damaged",
		"file", l.opts.File, "copy_from", fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), l.lock.file.Fd()))
	return true
}

// rescueLog writes a deleted log of changes to its name again, before the last descriptor of it is
// closed. A checkpoint instead could stop halfway, and leave the file damaged. If another file has
// that name, it only reports the danger.
func (l *Log) rescueLog() {
	if !errors.Is(l.checkNames(), errLogLost) || l.file.uncopied() == 0 {
		return
	}
	to, err := os.OpenFile(l.file.log.Name(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		_, err = io.Copy(to, l.file.log) // nothing else moves its offset
		if err = errors.Join(err, to.Sync(), to.Close()); err != nil {
			_ = os.Remove(to.Name()) // a part of it would undo changes that the file has
		}
	}
	if err != nil {
		l.log.Error("could not save the deleted -wal file: check the history, and restore a backup if it is damaged",
			"file", l.opts.File, "error", err)
	}
}

// guarded connects to a file only while it is present. SQLite goes by names: it would use our log of
// changes with another file, or create an empty file and delete the log.
type guarded struct {
	driver.Connector
	present func() error
}

// Connect is for [driver.Connector].
func (g guarded) Connect(ctx context.Context) (driver.Conn, error) {
	if err := g.present(); err != nil {
		return nil, err
	}
	return g.Connector.Connect(ctx)
}

// contents is what the history file was like the last time that somebody looked.
type contents struct {
	mu      sync.Mutex // guards the rest
	mark    mark       // nil: nobody looks
	size    int64
	changes uint32 // that its header counted
	logOK   bool   // SQLite ignores a log that is broken at the start
	damaged bool   // for good: SQLite may fill the file up again, with holes
	emptied bool   // the damage is certain, and not only what the header suggests
}

// sqliteMagic begins every database.
const sqliteMagic = "SQLite format 3\x00"

// isDamaged reports whether somebody has truncated or overwritten the file or its log of changes,
// now or before.
//
// Most programs empty a file before they write it, as cp does, and SQLite never does that. The
// others show only in the header. VACUUM makes the file shorter too, but the header agrees.
func (l *Log) isDamaged() bool {
	c, file := &l.lock.contents, l.lock.file
	c.mu.Lock()
	defer c.mu.Unlock()
	info, err := file.Stat()
	if err != nil || c.mark == nil || c.damaged {
		return c.damaged
	}
	var header [32]byte
	if _, err = file.ReadAt(header[:], 0); err != nil && !errors.Is(err, io.EOF) {
		return false // the disk fails, and SQLite reports that
	}
	page, pages := binary.BigEndian.Uint16(header[16:]), binary.BigEndian.Uint32(header[28:])
	size, changes := info.Size(), binary.BigEndian.Uint32(header[24:])
	isShort := size < c.size && (err != nil || size < int64(page)*int64(pages))
	logOK := !beginsWithHole(l.file.log)
	c.emptied = !c.mark.isIntact() || c.logOK && !logOK
	isForeign := err == nil && string(header[:len(sqliteMagic)]) != sqliteMagic
	c.damaged = c.emptied || isShort || isForeign || changes < c.changes
	c.size, c.changes, c.logOK = size, changes, logOK
	return c.damaged
}

func (c *contents) wasEmptied() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.emptied
}

// beginsWithHole reports whether SQLite has added to a log that another program had emptied.
func beginsWithHole(log *os.File) bool {
	var magic [3]byte // the fourth byte depends on the processor
	_, err := log.ReadAt(magic[:], 0)
	return err == nil && magic != [3]byte{0x37, 0x7f, 0x06}
}

// setMark replaces the mark. A mark keeps its file open, and so locked.
func (c *contents) setMark(m mark) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mark.remove()
	c.mark = m
}

// watchWrites notices a refused write, even in a quiet chat, or while the writer waits for a lock.
func (l *Log) watchWrites() {
	l.repeat(time.Second, func() {
		if l.file.checkWrites() != nil {
			_ = l.checkFiles() // it logs the failure
		}
	})
}

// checkFiles notes whether the files are what they were. The next commit finds out by
// itself; this is for a chat in which nobody speaks.
func (l *Log) checkFiles() error {
	err := l.present()
	if l.life.Err() != nil {
		return err // closing removes some of the files
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil || errors.Is(l.disk.Err, errDeleted) || errors.Is(l.disk.Err, errReplaced) {
		l.note(err)
	}
	return err
}
