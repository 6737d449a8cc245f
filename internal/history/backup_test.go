package history_test

import (
	"bytes"
	"database/sql"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/history"
	"parley/proto"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func exported(t *testing.T, file string) (all []said) {
	t.Helper()
	must(t, history.Export(t.Context(), file, func(m history.Message) error {
		all = append(all, said{m.Stamp.ID, string(m.Append(nil))})
		return nil
	}))
	return all
}

// stored returns a closed history file with these messages.
func stored(t *testing.T, texts ...string) (file string) {
	t.Helper()
	file = newFile(t)
	m := open(t, history.Options{File: file})
	m.say(texts...)
	m.h.Close(t.Context())
	return file
}

// copyOf returns a copy of a closed history file.
func copyOf(t *testing.T, original string) (file string) {
	t.Helper()
	file = newFile(t)
	content, err := os.ReadFile(original)
	must(t, errors.Join(err, os.WriteFile(file, content, 0o600)))
	return file
}

// unindexed returns an empty history file that does not index its messages. With the race detector,
// the index takes most of the time of a test that stores much.
func unindexed(t *testing.T) (file string) {
	t.Helper()
	file = newFile(t)
	open(t, history.Options{File: file}).h.Close(t.Context())
	edit(t, file, "DROP TRIGGER message_said; DROP TRIGGER message_gone")
	return file
}

// A backup has all messages up to some moment, and the server stores everything meanwhile.
// After a restore, clients learn that later messages are missing.
//
// Rules: X-7
func TestBackUpWreckRestore(t *testing.T) {
	file, backup := newFile(t), filepath.Join(t.TempDir(), "a copy?.db")
	m := open(t, history.Options{File: file})
	m.say(slices.Repeat([]string{"before"}, 500)...).Stored()
	done := make(chan error, 1)
	go func() {
		_, err := history.Backup(t.Context(), file, backup)
		done <- err
	}()
	for len(done) == 0 {
		if !m.say("meanwhile").Stored() {
			t.Error("a message was not stored during the backup")
		}
	}
	must(t, <-done)
	m.say("after").Stored()
	if _, err := history.Restore(t.Context(), file, backup, m.now); !errors.Is(err, history.ErrInUse) {
		t.Fatalf("restore while the server runs: %v", err)
	}
	log, err := os.ReadFile(file + "-wal")
	must(t, err)
	m.h.Close(t.Context())
	must(t, errors.Join(os.WriteFile(file, []byte("wrecked"), 0o600), os.WriteFile(file+"-wal", log, 0o600)))

	n, err := history.Restore(t.Context(), file, backup, noon.Add(time.Hour))
	must(t, err)
	if got := exported(t, file); n < 500 || !slices.Equal(got, m.all[:n]) {
		t.Fatalf("restored %d of %d messages, and the file has %d", n, len(m.all), len(got))
	}
	if old, _ := os.ReadFile(file + history.Old); string(old) != "wrecked" {
		t.Errorf("the replaced file is now %.20q", old)
	}
	again := open(t, history.Options{File: file})
	if !again.say("restored").Stored() {
		t.Error("the restored file stores nothing")
	}
	if head, _ := again.page(proto.Page{Range: proto.Since, ID: m.all[n-1].id, N: 10}); !strings.Contains(head, "gap") {
		t.Errorf("after the last message of the backup: %q, want a gap", head)
	}
}

// A server can use a backup as it is.
func TestBackupIsAHistoryFile(t *testing.T) {
	backup := newFile(t)
	_, err := history.Backup(t.Context(), stored(t, "one"), backup)
	must(t, err)
	if all := readAll(t, open(t, history.Options{File: backup})); len(all) != 1 {
		t.Errorf("the server has %v", all)
	}
}

func TestFailuresReplaceNothing(t *testing.T) {
	good, damaged, busy := stored(t, "one", "two"), stored(t, "three"), newFile(t)
	edit(t, damaged, "DELETE FROM word_data WHERE id > 10") // only the check of the copy finds this
	open(t, history.Options{File: busy})
	for _, test := range []struct{ file, to, says string }{
		{damaged, good, "damaged"},
		{good, good, "in use"},
		{good, busy, "in use"},
		{busy, busy + "-wal", "in use"},
		{busy, filepath.Dir(good), "not a regular file"},
	} {
		if _, err := history.Backup(t.Context(), test.file, test.to); err == nil || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%+v: %v", test, err)
		}
	}
	missing := newFile(t)
	for _, file := range []string{good, missing} {
		if _, err := history.Restore(t.Context(), file, damaged, noon); err == nil {
			t.Error("restored a damaged backup")
		}
	}
	if _, err := os.Stat(missing); err == nil {
		t.Error("a failed restore has created a file")
	}
	if left, _ := filepath.Glob(good + ".*"); len(left) > 0 || len(exported(t, good)) != 2 {
		t.Errorf("the file has %v, and next to it are %v", exported(t, good), left)
	}
}

// firstLines is a log that drops lines while nobody reads.
type firstLines chan string

func (l firstLines) Write(line []byte) (int, error) {
	select {
	case l <- string(line):
	default:
	}
	return len(line), nil
}

func (l firstLines) await(t *testing.T, text string) {
	t.Helper()
	for late := time.After(time.Minute); ; {
		select {
		case line := <-l:
			if strings.Contains(line, text) {
				return
			}
		case <-late:
			t.Fatalf("the log never says %q", text)
		}
	}
}

func TestBackupTimer(t *testing.T) {
	log, folder := make(firstLines, 10), filepath.Join(t.TempDir(), "later")
	opts := history.Options{
		File: stored(t, "one"), Backup: filepath.Join(folder, "backup.db"), BackupEvery: 20 * time.Millisecond,
		Log: slog.New(slog.NewTextHandler(log, nil)),
	}
	m := open(t, opts)
	if log.await(t, "could not back up"); m.h.BackedUp() != 0 {
		t.Error("a failed backup counts")
	}
	must(t, os.Mkdir(folder, 0o700))
	log.await(t, "messages=1")
	m.say("two")
	log.await(t, "messages=2")
	m.h.Close(t.Context())
	if got := exported(t, opts.Backup); len(got) != 2 || m.h.BackedUp() == 0 {
		t.Errorf("the backup of %d has %v", m.h.BackedUp(), got)
	}

	// After a restart, the age of the backup decides.
	then := time.Now().Add(-time.Hour)
	must(t, os.Chtimes(opts.Backup, then, then))
	opts.BackupEvery = 2 * time.Hour
	m = open(t, opts)
	m.say("three").Stored()
	if m.h.Close(t.Context()); m.h.BackedUp() != then.Unix() {
		t.Errorf("the backup is of %d, want %d", m.h.BackedUp(), then.Unix())
	}
	opts.BackupEvery = time.Hour
	m = open(t, opts)
	log.await(t, "messages=3")
	m.say("four").Stored()
	m.h.Close(t.Context())
	then = time.Now().AddDate(10, 0, 0)
	must(t, os.Chtimes(opts.Backup, then, then))
	open(t, opts)
	log.await(t, "messages=4")
}

// The file was deleted, but not its log. SQLite would apply that to the file of an earlier restore.
func TestRestoreOfAMissingFile(t *testing.T) {
	file := newFile(t)
	must(t, errors.Join(os.WriteFile(file+history.Old, []byte("kept"), 0o600), os.WriteFile(file+"-wal", []byte("kept"), 0o600)))
	_, err := history.Restore(t.Context(), file, stored(t, "one"), noon)
	must(t, err)
	for _, name := range []string{file + history.Old, file + "-wal" + history.Old} {
		if got, err := os.ReadFile(name); string(got) != "kept" {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// A copy moves or removes the files that have the names of its parts.
func TestCopiesSpareAHistoryNamedLikeTheirParts(t *testing.T) {
	for _, ending := range []string{"-journal", ".old-wal", "-shm.old"} {
		to := filepath.Join(t.TempDir(), "class")
		must(t, os.Rename(stored(t, "one"), to+ending))
		if _, err := history.Backup(t.Context(), to+ending, to); err == nil {
			t.Errorf("backed up next to class%s", ending)
		}
		if _, err := history.Restore(t.Context(), to, stored(t, "two"), noon); err == nil {
			t.Errorf("restored next to class%s", ending)
		}
	}
}

// A shell completes the name of a history to one of the files next to it.
func TestCopiesSpareThePartsOfAHistory(t *testing.T) {
	file, backup := stored(t, "one"), stored(t, "two")
	open(t, history.Options{File: file})
	for _, part := range []string{"-wal", "-shm", "-journal"} {
		if _, err := history.Restore(t.Context(), file+part, backup, noon); err == nil || !strings.Contains(err.Error(), "belongs to "+file) {
			t.Errorf("%s: got %v", part, err)
		}
	}
	damaged := stored(t, "three")
	must(t, os.Truncate(damaged, 200))
	for _, stopped := range []string{backup, damaged} {
		if _, err := history.Restore(t.Context(), stopped+"-wal", file, noon); err == nil {
			t.Errorf("restored as the log of %s", stopped)
		}
		for _, name := range []string{stopped + "-journal", stopped + "-gap"} {
			if _, err := history.Backup(t.Context(), backup, name); err == nil {
				t.Errorf("backed up as %s, which the next server deletes", name)
			}
		}
	}
	program := filepath.Join(t.TempDir(), "parley")
	must(t, os.WriteFile(program, []byte("#!/bin/sh\n"), 0o600))
	_, err := history.Restore(t.Context(), program+"-journal", backup, noon)
	must(t, err)
}

// A server that is killed during a backup begins another at its next start, again and again.
func TestKilledBackupsDoNotPileUp(t *testing.T) {
	log, backup := make(firstLines, 10), filepath.Join(t.TempDir(), "backup[1].db")
	stays := map[string]bool{".unfinished-server-1": false, ".unfinished-server-1-journal": false, "2.unfinished-server-1": true, history.Old: true}
	for ending := range stays {
		must(t, os.WriteFile(backup+ending, nil, 0o600))
	}
	open(t, history.Options{File: newFile(t), Backup: backup, BackupEvery: time.Hour, Log: slog.New(slog.NewTextHandler(log, nil))})
	log.await(t, "backed up")
	for ending, want := range stays {
		if _, err := os.Stat(backup + ending); (err == nil) != want {
			t.Errorf("%s: exists is %v, want %v", ending, !want, want)
		}
	}
}

// If a history is lost and nobody notices, regular backups must not replace its last copies.
// Messages that were removed on purpose must not stay in a copy, though.
func TestBackupOfALostHistoryStays(t *testing.T) {
	lose := func(t *testing.T, file string) { must(t, os.Remove(file)) }
	nothing := func(*testing.T, string) {}
	original, itsBackup := stored(t, "precious"), newFile(t)
	_, err := history.Backup(t.Context(), original, itsBackup)
	must(t, err)
	for name, test := range map[string]struct {
		happens   func(t *testing.T, file string)
		retention history.Retention
		stays     int
	}{
		"nothing":         {nothing, history.Retention{}, 0},
		"too old":         {nothing, history.Retention{For: time.Second}, 0},
		"too many":        {nothing, history.Retention{Lines: 1}, 0},
		"lost":            {lose, history.Retention{}, 1},
		"lost, not old":   {lose, history.Retention{For: time.Hour}, 1},
		"lost, not many":  {lose, history.Retention{Lines: 2}, 1},
		"an earlier copy": {func(t *testing.T, file string) { edit(t, file, "DELETE FROM message") }, history.Retention{}, 1},
		"erased": {func(t *testing.T, file string) {
			_, err := history.Erase(t.Context(), file, "alice")
			must(t, err)
		}, history.Retention{}, 0},
	} {
		file, backup, log := copyOf(t, original), copyOf(t, itsBackup), make(firstLines, 10)
		test.happens(t, file)
		opts := history.Options{File: file, Retention: test.retention, Now: func() time.Time { return noon.Add(time.Minute) }}
		h, err := history.Open(opts)
		must(t, err)
		_, saved := h.Store([]byte("msg bob later\n"), 1)
		saved.Stored()
		h.Prune()
		h.Close(t.Context())

		opts.Backup, opts.BackupEvery, opts.Log = backup, time.Millisecond, slog.New(slog.NewTextHandler(log, nil))
		h, err = history.Open(opts)
		must(t, err)
		log.await(t, "backed up")
		log.await(t, "backed up")
		h.Close(t.Context())
		copies, _ := filepath.Glob(backup + "*")
		copies = slices.DeleteFunc(copies, func(name string) bool { return name == backup || name == backup+history.Old })
		if len(copies) != test.stays || len(copies) > 0 && !strings.Contains(exported(t, copies[0])[0].line, "precious") {
			t.Errorf("%s: the additional copies are %q", name, copies)
		}
	}
}

// The copy of a served file has no message that came meanwhile.
func TestBackupIsOneSnapshot(t *testing.T) {
	const before = 200
	file, backup := unindexed(t), newFile(t)
	m := open(t, history.Options{File: file})
	m.say(slices.Repeat([]string{strings.Repeat("x", 10_000)}, before)...).Stored()
	pages, to := io.Pipe()
	go func() { to.CloseWithError(history.CopyTo(t.Context(), file, to)) }()
	var copied bytes.Buffer
	for err := error(nil); err == nil; m.say("meanwhile").Stored() {
		_, err = io.CopyN(&copied, pages, 256<<10)
	}
	must(t, os.WriteFile(backup, copied.Bytes(), 0o600))
	var n int
	db, err := sql.Open("sqlite", "file:"+backup+"?mode=ro")
	must(t, err)
	must(t, errors.Join(db.QueryRow("SELECT count(*) FROM message").Scan(&n), db.Close()))
	if left, _ := filepath.Glob(backup + "?*"); n != before || len(left) > 0 {
		t.Errorf("the copy has %d messages, and next to it are %v", n, left)
	}
}

// A mounted cloud drive changes the time of a file while it is open.
func TestBackupWhoseTimeChanges(t *testing.T) {
	file, backup := stored(t, "one"), newFile(t)
	touch := func() {
		drafts, _ := filepath.Glob(backup + ".unfinished-*")
		for _, draft := range drafts {
			os.Chtimes(draft, time.Time{}, time.Now())
		}
	}
	_, err := history.Backup(watched{t.Context(), touch}, file, backup)
	must(t, err)
}

// A backup that tells nothing must not be taken for one that has nothing to lose.
func TestLastCopiesStayWithoutAReadableBackup(t *testing.T) {
	for name, test := range map[string]struct {
		happens    func(backup string) error
		unreadable int
	}{
		"missing": {os.Remove, 0},
		"empty":   {func(backup string) error { return os.Truncate(backup, 0) }, 0},
		"cut":     {func(backup string) error { return os.Truncate(backup, 4096) }, 1},
	} {
		backup, log := stored(t, "precious"), make(firstLines, 10)
		must(t, errors.Join(os.Rename(copyOf(t, backup), backup+history.Old), test.happens(backup)))
		h, err := history.Open(history.Options{File: newFile(t), Backup: backup, BackupEvery: time.Millisecond, Log: slog.New(slog.NewTextHandler(log, nil))})
		must(t, err)
		log.await(t, "backed up")
		log.await(t, "backed up")
		h.Close(t.Context())
		whole, _ := filepath.Glob(backup + ".old.until-*")
		if unreadable, _ := filepath.Glob(backup + ".unreadable-*"); len(whole) != 1 || len(unreadable) != test.unreadable {
			t.Errorf("%s: %q and %q have stayed", name, whole, unreadable)
		}
	}
}

// A program that is killed while it edits a backup leaves a journal. The backup is incomplete
// without it, and SQLite would apply it to the next backup too.
func TestJournalOfABackup(t *testing.T) {
	backup := stored(t, "one")
	must(t, os.WriteFile(backup+"-journal", []byte("\x00old pages"), 0o600))
	if _, err := history.Restore(t.Context(), newFile(t), backup, noon); err != nil {
		t.Errorf("after a commit: %v", err)
	}
	must(t, os.WriteFile(backup+"-journal", []byte("old pages"), 0o600))
	if _, err := history.Restore(t.Context(), newFile(t), backup, noon); err == nil {
		t.Error("half of a change was restored")
	}
	_, err := history.Backup(t.Context(), stored(t, "two"), backup)
	must(t, err)
	if left, _ := filepath.Glob(backup + "*-journal"); !slices.Equal(left, []string{backup + history.Old + "-journal"}) {
		t.Errorf("the journals are %q", left)
	}
}
