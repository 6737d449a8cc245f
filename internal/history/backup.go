package history

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Old is added to the name of a file that [Backup] or [Restore] replaces. One mistake then
// destroys nothing, such as a backup of a history that has just been lost.
const Old = ".old"

// unfinished and a random number are added to the name of a copy until it is checked. A server
// marks its own, so that it never removes one that an operator is writing.
const (
	unfinished         = ".unfinished-"
	unfinishedOfServer = unfinished + "server-"
)

// backupRetry is the longest pause after a failed backup.
const backupRetry = 10 * time.Minute

// Backup copies a history file as it is at one moment, and returns the number of its messages.
// A server may write meanwhile. The copy gets the name to only when it is checked and on disk.
func Backup(ctx context.Context, name, to string) (messages int64, err error) {
	err = operating(name, func() (err error) {
		messages, err = backup(ctx, name, to, unfinished)
		return err
	})
	return messages, err
}

func backup(ctx context.Context, name, to, ending string) (messages int64, err error) {
	if isPartOf(name, to) || isPartOf(name, to+Old) || isInUse(to) {
		return 0, fmt.Errorf("the backup %s would replace a file that is in use: choose another name", to)
	}
	if whole := ownerOf(to); whole != "" {
		return 0, fmt.Errorf("the name %s is reserved for a part of %s: choose another name", to, whole)
	}
	for _, replaced := range []string{to, to + Old} {
		if isForeign(replaced) {
			return 0, fmt.Errorf("%s is not an earlier backup: choose another name, or delete that file", replaced)
		}
	}
	return replace(ctx, to, name, ending, func(*os.File) error { return nil })
}

// isInUse reports whether a server may use a file, or its log has changes. A mere reader leaves an empty log.
func isInUse(name string) bool {
	return hasLog(name) && (lockByName || logSize(name) > 0 || isHeld(name, "") || mayBeServedElsewhere(name))
}

// Restore replaces a history file by the contents of a backup, and returns the number of
// messages. The file may be missing or damaged, but no server may use it ([ErrInUse]). It keeps
// its owner and rights. Clients learn that messages from before now may be missing.
func Restore(ctx context.Context, name, from string, now time.Time) (messages int64, err error) {
	if whole := ownerOf(name); whole != "" {
		return 0, fmt.Errorf("%s belongs to %s: give that name", name, whole)
	}
	if mayBeServedElsewhere(from) {
		return 0, fmt.Errorf("cannot restore %s: %w", from, errElsewhere)
	}
	if isOnFUSE(name) && mayBeServedElsewhere(name) {
		return 0, fmt.Errorf("history file %s: %w: stop it first. If none runs, move both files away", name, errHasLog)
	}
	_, missing := os.Stat(name)
	l, err := newLock(name)
	if errors.Is(err, ErrInUse) {
		err = fmt.Errorf("%w: stop the server first", err)
	}
	if err != nil {
		return 0, fmt.Errorf("history file %s: %w", name, err)
	}
	defer l.release()
	messages, err = replace(ctx, l.name, from, unfinished, func(draft *os.File) error {
		err := readWrite(draft.Name(), func(f *file) error {
			var newest int64
			if err := f.read.QueryRow("SELECT coalesce(max(newest), 0) FROM state").Scan(&newest); err != nil {
				return err
			}
			return f.change(lostUpTo, beyond(newest, now))
		})
		// Not by name: the folder's owner could make root change any file, through a link.
		return errors.Join(err, shareLike(draft, l.name, l.held), ownLike(draft, l.name))
	})
	if err == nil {
		return messages, nil
	}
	if missing != nil {
		_ = os.Remove(l.name) // the lock has created it
	}
	return 0, fmt.Errorf("cannot restore %s: %w", from, err)
}

// replace puts a copy of the history file from in the place of name. Until then, the name of
// the copy has this ending, and finish may change its contents and rights.
func replace(ctx context.Context, name, from, ending string, finish func(draft *os.File) error) (messages int64, err error) {
	if err := errors.Join(replaceable(name), checkParts(name)); err != nil {
		return 0, err
	}
	if !isHalfAside(name) && isHeld(name+Old, "") {
		return 0, fmt.Errorf("a server uses %s, which would be overwritten: stop it first", name+Old)
	}
	draft, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+ending+"*")
	if err != nil {
		return 0, err
	}
	defer os.Remove(draft.Name()) // fails if the file has been renamed
	if messages, err = copyChecked(ctx, draft, from); err == nil {
		err = errors.Join(finish(draft), draft.Sync())
	}
	if err := errors.Join(err, draft.Close()); err != nil {
		return 0, err
	}
	if err := setAside(name, draft.Name()+Old); err != nil {
		return 0, err
	}
	if err := os.Rename(draft.Name(), name); err != nil {
		return 0, err
	}
	return messages, syncFolder(filepath.Dir(name))
}

// replaceable returns an error unless name is missing, or a regular file that can be renamed.
func replaceable(name string) error {
	if old, err := os.Lstat(name); err == nil && !old.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file: give the name of a file, not of a link or a folder", name)
	}
	if isMounted(name) {
		return fmt.Errorf("%s is mounted, so it cannot be replaced: mount its folder instead", name)
	}
	return nil
}

// checkParts returns an error if a history has a name that [setAside] takes for a part of name. It opens
// the parts, so name may not be a file that this program has open (see [lock]). A link might lead to one.
func checkParts(name string) error {
	return besideFile(func(part string) error {
		for _, other := range []string{name + part, name + Old + part, name + part + Old} {
			if info, err := os.Lstat(other); err == nil && info.Mode().IsRegular() && isHistory(other) {
				return fmt.Errorf("the history %s has the name of a part of %s: rename one of them", other, name)
			}
		}
		return nil
	})
}

// parts are the endings of SQLite's names for the files of one database.
var parts = []string{"", "-wal", "-shm", "-journal"}

// ownerOf returns the history for which SQLite or the server reserves a name, or "".
func ownerOf(name string) string {
	for _, part := range append([]string{gapMark}, parts[1:]...) {
		whole, ok := strings.CutSuffix(name, part)
		if info, err := os.Stat(whole); ok && err == nil && info.Mode().IsRegular() && (hasLog(whole) || !isForeign(whole)) {
			return whole
		}
	}
	return ""
}

// setAside adds [Old] to the name of a database. Its log goes with it: SQLite would apply that
// to any file of the name. An empty file, such as a lock creates, displaces nothing, and its
// log gets a name that SQLite ignores. spare is an unused name in the same folder.
func setAside(name, spare string) error {
	if info, err := os.Stat(name); err != nil || info.Size() == 0 {
		return besideFile(func(part string) error { return os.Rename(name+part, name+part+Old) })
	}
	if !isHalfAside(name) {
		if err := displaceOld(name, spare); err != nil {
			return err
		}
	}
	return besideFile(func(part string) error { return os.Rename(name+part, name+Old+part) })
}

// isHalfAside reports whether a file already has both names, because a program was killed in setAside.
func isHalfAside(name string) bool {
	file, _ := os.Lstat(name) // a missing file is the same as none
	old, _ := os.Lstat(name + Old)
	return os.SameFile(file, old)
}

// displaceOld puts a file in the place of the old database. If its lock needs that, the file also keeps
// its name. Otherwise a server could start, create another file, and leave a log that empties the next one.
func displaceOld(name, spare string) error {
	remove := func(part string) error { return os.Remove(name + Old + part) }
	if lockByName || os.Link(name, spare) != nil { // some file systems have no links
		if err := os.Rename(name, name+Old); err != nil {
			return err
		}
		return besideFile(remove)
	}
	defer os.Remove(spare) // fails if it has been renamed
	if err := besideFile(remove); err != nil {
		return err
	}
	return os.Rename(spare, name+Old)
}

// besideFile calls do for the [parts] except the file itself. They may be missing.
func besideFile(do func(part string) error) error {
	for _, part := range parts[1:] {
		if err := do(part); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// isPartOf reports whether other is one of the files of a database.
func isPartOf(name, other string) bool {
	name, _ = realName(name)
	info, _ := os.Stat(other) // a missing file is the same as none
	for _, part := range parts {
		if ours, err := os.Stat(name + part); err == nil && os.SameFile(ours, info) {
			return true
		}
	}
	return false
}

// BackedUp returns the time of the newest backup in seconds since 1970, or 0 if there is none.
func (l *Log) BackedUp() int64 { return l.backedUp.Load() }

// backUp writes a backup whenever one is due. At first it goes by the time of the existing
// one, so restarts neither delay backups nor add any. A time in the future tells nothing.
func (l *Log) backUp() {
	removeUnfinished(l.opts.Backup)
	var pause time.Duration
	if info, err := os.Lstat(l.opts.Backup); err == nil && info.Mode().IsRegular() &&
		time.Until(info.ModTime()) <= MaxAhead && !isPartOf(l.lock.name, l.opts.Backup) && !isForeign(l.opts.Backup) {
		pause = l.opts.BackupEvery - max(time.Since(info.ModTime()), 0)
		l.backedUp.Store(info.ModTime().Unix())
	}
	for {
		select {
		case <-time.After(pause):
		case <-l.life.Done():
			return
		}
		pause = l.opts.BackupEvery
		if err := l.backUpNow(); err != nil && l.life.Err() == nil {
			pause = min(pause, backupRetry)
			l.log.Error("could not back up the history", "file", l.opts.Backup, "error", err, "retry_in", pause)
		}
	}
}

// removeUnfinished removes the copies that killed servers have left. Otherwise a server that
// crashes soon after each start would fill the disk.
func removeUnfinished(name string) {
	folder := filepath.Dir(name)
	entries, _ := os.ReadDir(folder) // the next backup reports a folder that does not work
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), filepath.Base(name)+unfinishedOfServer) {
			_ = os.Remove(filepath.Join(folder, entry.Name()))
		}
	}
}

func (l *Log) backUpNow() error {
	began := time.Now()
	defer time.AfterFunc(backupRetry, func() {
		l.log.Warn("the backup has not ended yet: its disk may hang", "file", l.opts.Backup, "after", backupRetry)
	}).Stop()
	if err := errors.Join(l.present(), l.file.awaitDisk(closeTime), replaceable(l.opts.Backup)); err != nil {
		return err
	}
	if err := l.preserveBackup(); err != nil {
		return err
	}
	messages, err := backup(l.life, l.lock.name, l.opts.Backup, unfinishedOfServer)
	if err == nil {
		l.backedUp.Store(began.Unix())
		l.log.Info("backed up the history", "file", l.opts.Backup, "messages", messages, "seconds", time.Since(began).Seconds())
	}
	return err
}

// accountedFor reports whether a file has the message ?1, or has removed it on purpose. ?2 is the
// number of erasures while it still had it, and ?3 the number of messages that it retains, or 0.
const accountedFor = `SELECT EXISTS (SELECT 1 FROM message WHERE id = ?1)
	OR erasures > ?2 AND lost < ?1
	OR ?3 > 0 AND ?3 <= (SELECT count(*) FROM message WHERE id > ?1) FROM state`

// preserveBackup renames the backup for good if the history lacks its newest message. Then the history
// was lost or replaced, and two more backups would destroy the last copies of it. If the backup is
// missing or unreadable, the one before it decides.
func (l *Log) preserveBackup() error {
	for _, name := range []string{l.opts.Backup, l.opts.Backup + Old} {
		info, err := os.Lstat(name)
		if err != nil || info.Size() == 0 {
			continue
		}
		if !info.Mode().IsRegular() || isPartOf(l.lock.name, name) || isInUse(name) || isForeign(name) {
			return nil
		}
		end, unreadable := endOf(name)
		if unreadable == nil {
			return l.preserveIfLost(name, end)
		}
		if !staysUnreadable(name, unreadable) {
			return fmt.Errorf("%s: %w; if this lasts, move that file away", name, unreadable)
		}
		kept := fmt.Sprint(name, ".unreadable-", time.Now().UnixMicro())
		if err := os.Rename(name, kept); err != nil {
			return err
		}
		l.log.Error("cannot compare the history with a backup: check that copy, or delete it", "file", kept, "error", unreadable)
	}
	return nil
}

// staysUnreadable reports whether the cause of an error is in the file. A lack of descriptors or
// an absent disk passes, and must not leave another copy each time.
func staysUnreadable(name string, cause error) bool {
	_, err := firstByte(name)
	return errors.Is(err, fs.ErrPermission) || err == nil && !errors.Is(cause, errCannotOpen)
}

// firstByte must not get a file that SQLite has open in this program, see [lock].
func firstByte(name string) (byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	var b [1]byte
	_, err = f.Read(b[:])
	return b[0], err
}

// backupEnd is the ID and time of the newest message in a backup, and its count of erasures. It is
// zero if there is no message.
type backupEnd struct{ id, at, erasures int64 }

func endOf(name string) (end backupEnd, err error) {
	err = readOnly(name, func(f *file) error {
		const newest = "SELECT id, at, (SELECT erasures FROM state) FROM message ORDER BY id DESC LIMIT 1"
		return f.read.QueryRow(newest).Scan(&end.id, &end.at, &end.erasures)
	})
	if errors.Is(err, sql.ErrNoRows) {
		return end, nil
	}
	return end, err
}

func (l *Log) preserveIfLost(name string, end backupEnd) error {
	retention := l.opts.Retention
	if end.id == 0 || retention.For > 0 && end.at < l.now().Add(-retention.For).UnixMilli() {
		return nil
	}
	var ok bool
	if err := l.file.read.QueryRowContext(l.life, accountedFor, end.id, end.erasures, retention.Lines).Scan(&ok); ok || err != nil {
		return err
	}
	kept := fmt.Sprint(name, ".until-", end.id)
	if err := os.Rename(name, kept); err != nil {
		return err
	}
	l.log.Error("the history lacks messages that its last backup has: restore that copy, or delete it", "file", kept, "newest", formatTime(end.at))
	return nil
}
