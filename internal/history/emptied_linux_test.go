package history_test

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/history"
)

// Somebody empties SQLite's log of changes to get disk space. SQLite would go on writing behind a
// hole, and a commit that fills the log would copy that hole into the file.
//
// Rules: X-4
func TestLogEmptiedBeforeItIsCopied(t *testing.T) {
	for _, rest := range []string{"", "\n"} { // echo leaves a line end
		file := stored(t, "one")
		synctest.Test(t, func(t *testing.T) { // time stands still, so only a commit copies the log
			m := open(t, history.Options{File: file})
			m.say(strings.Repeat(".", 10_000)).Stored()
			m.h.Pragma("wal_autocheckpoint = 1")
			must(t, os.WriteFile(file+"-wal", []byte(rest), 0o600))
			if m.say("lost").Stored() || m.h.Disk().Err == nil {
				t.Error("stored in a log without a beginning")
			}
		})
		if got := exported(t, file); len(got) != 1 {
			t.Errorf("the file has %v", got)
		}
	}
}

// No commit has to find the damage.
//
// Rules: X-7
func TestLogEmptiedWhileNobodySpeaks(t *testing.T) {
	file := stored(t, "one")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		m.say("lost").Stored()
		synctest.Wait()
		must(t, os.Truncate(file+"-wal", 0))
		time.Sleep(3 * time.Second) //nolint:forbidigo // in a synctest bubble
		if _, err := os.Stat(file + "-gap"); err != nil || m.h.Disk().Err == nil {
			t.Errorf("the mark: %v; the disk: %v", err, m.h.Disk().Err)
		}
	})
}

// Rules: X-7
func TestLogEmptiedBeforeAStop(t *testing.T) {
	file := stored(t, "one")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		m.say("lost").Stored()
		synctest.Wait()
		must(t, os.Truncate(file+"-wal", 0))
		m.h.Close(t.Context())
		if _, err := os.Stat(file + "-gap"); err != nil {
			t.Error(err)
		}
	})
}

// If all of the log is copied, the file loses nothing. But while somebody reads, SQLite still
// writes behind a hole, and would ignore those changes after a crash.
//
// Rules: X-4
func TestLogEmptiedAfterItIsCopied(t *testing.T) {
	file := stored(t, "one")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		m.say("two").Stored()
		synctest.Wait() // the index has its settings
		defer holdSnapshot(t, file)()
		m.h.Pragma("wal_checkpoint")
		must(t, os.Truncate(file+"-wal", 0))
		if m.say("lost").Stored() || m.h.Disk().Err == nil {
			t.Error("stored in a log without a beginning")
		}
	})
	if got := exported(t, file); len(got) != 2 {
		t.Errorf("the file has %v", got)
	}
	must(t, os.WriteFile(file+"-wal", make([]byte, 8192), 0o600)) // what a kill would leave
	if !open(t, history.Options{File: file}).say("again").Stored() {
		t.Error("not stored after a restart")
	}
}

// SQLite cannot go on without the index of its log. The next start rebuilds it.
func TestIndexOfTheLogEmptied(t *testing.T) {
	file := stored(t, "one")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		m.say("two").Stored()
		synctest.Wait()
		must(t, os.Truncate(file+"-shm", 0))
		if err := m.h.Disk().Err; err == nil || !strings.Contains(err.Error(), "-shm: it was emptied") {
			t.Errorf("the disk: %v", err)
		}
	})
	if got := exported(t, file); len(got) != 2 {
		t.Errorf("the file has %v", got)
	}
}

// After somebody has deleted that index, other programs make their own. The server no longer sees
// their locks or changes, so whatever it writes can destroy the history.
func TestNoWritesWithoutTheIndexOfTheLog(t *testing.T) {
	for _, then := range []string{"nothing", "replace it", "put it back", "move the file", "delete the log", "empty the file"} {
		t.Run(then, func(t *testing.T) {
			file := stored(t, "one")
			synctest.Test(t, func(t *testing.T) {
				m := open(t, history.Options{File: file})
				defer m.h.CloseFile()
				m.say("two").Stored()
				synctest.Wait()
				must(t, os.Rename(file+"-shm", file+".ours"))
				if then != "nothing" {
					must(t, os.WriteFile(file+"-shm", []byte("another"), 0o600))
				}
				if err := m.h.Disk().Err; err == nil || strings.Contains(err.Error(), "put it back") {
					t.Errorf("the disk: %v", err)
				}
				want, err := os.ReadFile(file + "-wal")
				switch must(t, err); then {
				case "put it back":
					must(t, os.Rename(file+".ours", file+"-shm"))
				case "move the file":
					must(t, os.Rename(file, file+".moved"))
				case "delete the log":
					must(t, os.Remove(file+"-wal"))
				case "empty the file": // as cp does, so the log no longer fits
					must(t, os.Truncate(file, 0))
					want = nil
				}
				m.say("refused").Stored()
				m.h.Close(t.Context())
				if got, _ := os.ReadFile(file + "-wal"); string(got) != string(want) {
					t.Errorf("the log of changes has %d bytes, want the same %d", len(got), len(want))
				}
				if _, err := os.Stat(file + "-gap"); err != nil {
					t.Errorf("nothing tells of the refused message: %v", err)
				}
			})
		})
	}
}

// If the server opened and closed its -shm file, it would lose its locks. A reader would then empty that file.
func TestBackupKeepsTheLocks(t *testing.T) {
	for ending, outcome := range map[string]string{"": "could not back up", ".copy": "backed up"} {
		file, log := stored(t, "one"), make(firstLines, 10)
		must(t, os.Symlink(file+"-shm", file+".copy-shm"))
		open(t, history.Options{File: file, Backup: file + ending, BackupEvery: time.Hour, Log: slog.New(slog.NewTextHandler(log, nil))})
		log.await(t, outcome)
		shared, err := os.Open(file + "-shm")
		must(t, err)
		lock := unix.Flock_t{Type: unix.F_WRLCK}
		must(t, unix.FcntlFlock(shared.Fd(), unix.F_OFD_GETLK, &lock))
		must(t, shared.Close())
		if lock.Type == unix.F_UNLCK {
			t.Errorf("%s: SQLite has no lock on its -shm file", outcome)
		}
	}
}
