package history_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/history"
)

// Merges and removals do not wait for the disk. If it refuses their part of the log, a stop would copy a hole.
//
// Rules: X-4
func TestFailedLogIsNoticedInSilence(t *testing.T) {
	file := stored(t, "one")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		defer m.h.CloseFile()
		<-time.After(5 * time.Second)
		mend := breakFile(t, m.h.LogFile())
		<-time.After(1500 * time.Millisecond)
		mend()
		m.h.Close(t.Context())
		if _, err := os.Stat(file + "-wal"); err != nil {
			t.Error("the log was copied and deleted:", err)
		}
	})
}

// The system may drop the refused pages of the -shm file. SQLite would then use an older index of its log.
//
// Rules: X-4
func TestFailedIndexOfTheLogIsNoticed(t *testing.T) {
	onThinVolume(t, func(volume, pool string) {
		synctest.Test(t, func(t *testing.T) {
			file, filler := filepath.Join(volume, "h.db"), filepath.Join(pool, "filler")
			m := open(t, history.Options{File: file})
			<-time.After(5 * time.Second)
			shared, err := os.Open(file + "-shm")
			must(t, err)
			defer shared.Close()
			defer m.h.CloseFile()
			defer m.h.Close(t.Context())
			_ = os.WriteFile(filler, make([]byte, 8<<20), 0o600) // until the pool is full
			if shared.Sync() == nil {
				t.Fatal("the write has not failed in the background")
			}
			must(t, os.Remove(filler))
			if m.say("one").Stored() {
				t.Error("stored after the failure")
			}
		})
	})
}

// The last connection would copy the log into a file that it may not belong to, and delete it.
func TestRefusedStartLeavesTheLog(t *testing.T) {
	for name, change := range map[string]string{
		"foreign":           "PRAGMA application_id = 7",
		"damaged":           "UPDATE state SET newest = 9223372036854775807",
		"no list of tables": "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = 'CREATE nonsense' WHERE name = 'state'",
	} {
		t.Run(name, func(t *testing.T) {
			from, file := stored(t, "one"), newFile(t)
			defer begin(t, from, change+"; BEGIN")()
			must(t, errors.Join(copyPart(t, from, file, ""), copyPart(t, from, file, "-wal")))
			if _, err := history.Open(history.Options{File: file}); err == nil {
				t.Fatal("it has started")
			}
			for _, part := range []string{"", "-wal"} {
				before, _ := os.ReadFile(from + part)
				if after, _ := os.ReadFile(file + part); !bytes.Equal(before, after) {
					t.Errorf("the file%s has changed", part)
				}
			}
		})
	}
}

// After a crash, somebody has moved a backup into place, and left the log. A server refuses that too.
func TestEraseLeavesTheLogOfAnotherFile(t *testing.T) {
	const add = `WITH n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < 99)
		INSERT INTO message SELECT NULL, 0, 'alice', hex(zeroblob(500)) FROM n; `
	from := stored(t, "one")
	file := copyOf(t, from)
	defer begin(t, from, add+"PRAGMA wal_checkpoint(TRUNCATE); "+add+"BEGIN")()
	must(t, copyPart(t, from, file, "-wal"))
	before, _ := os.ReadFile(file)
	for _, part := range []string{"", "-wal"} { // such a server has its locks while it checks
		held, err := os.Open(file + part)
		must(t, err)
		defer held.Close()
		must(t, unix.Flock(int(held.Fd()), unix.LOCK_EX))
	}
	if _, err := history.Erase(t.Context(), file, "nobody"); err == nil {
		t.Error("it has erased")
	}
	if after, _ := os.ReadFile(file); !bytes.Equal(before, after) {
		t.Error("the file has changed")
	}
}

// The log has an error already, and the writer is busy: the operator must still hear what to do.
func TestFailureIsLoggedWhileTheFileIsLocked(t *testing.T) {
	file := stored(t, "one")
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		m := open(t, history.Options{File: file, Overdue: func(int64) {}, Log: slog.New(slog.NewTextHandler(&log, nil))}.WithRetry(time.Second))
		defer m.h.CloseFile()
		synctest.Wait()
		unlock := lockFile(t, file)
		m.say("two")
		<-time.After(10 * time.Second)
		mend := breakFile(t, m.h.LockFile())
		<-time.After(1500 * time.Millisecond)
		mend()
		<-time.After(5 * time.Second)
		synctest.Wait()
		m.h.Disk() // its lock orders the writes to the log before this read
		if got := log.String(); strings.Count(got, "too slow") != 1 || strings.Count(got, "repair the disk") != 1 {
			t.Error(got)
		}
		unlock()
		m.h.Close(t.Context())
	})
}

// After a refused copy, the file may have older pages than before. Its log has the right ones.
func TestFailedDiskIsNotMistakenForDamage(t *testing.T) {
	file := stored(t, "one")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		defer m.h.CloseFile()
		synctest.Wait()
		mend := breakFile(t, m.h.LockFile())
		m.say("two").Stored()
		mend()
		err := history.Export(t.Context(), file, func(history.Message) error { return nil })
		if !strings.Contains(fmt.Sprint(err), "repair the disk") {
			t.Error("export:", err)
		}
		_, err = m.h.LockFile().WriteAt(make([]byte, 32), 0)
		must(t, err)
		if err := m.h.Disk().Err; !strings.Contains(fmt.Sprint(err), "repair the disk") {
			t.Error("server:", err)
		}
		m.h.Close(t.Context())
	})
}

// The system's cache may have parts of the log that the disk lacks. After a power cut, SQLite would stop there.
//
// Rules: X-4
func TestStartMendsARefusedLog(t *testing.T) {
	onThinVolume(t, func(volume, pool string) {
		synctest.Test(t, func(t *testing.T) {
			file := refusedLog(t, volume, pool)
			m := open(t, history.Options{File: file})
			if !m.say("two").Stored() {
				t.Fatal(m.h.Disk().Err)
			}
			synctest.Wait() // the writer may go on to add the message to the index
			cached, _ := os.ReadFile(file + "-wal")
			must(t, unix.Fadvise(int(m.h.LogFile().Fd()), 0, 0, unix.FADV_DONTNEED))
			if onDisk, _ := os.ReadFile(file + "-wal"); !bytes.Equal(onDisk, cached) || !bytes.Contains(onDisk, []byte("refused")) {
				t.Error("a message was stored behind a hole, or the log was cut there")
			}
		})
	})
}

// Otherwise a command would copy pages from behind the hole, and a later start would undo a part of that.
func TestCommandMendsARefusedLog(t *testing.T) {
	onThinVolume(t, func(volume, pool string) {
		file := refusedLog(t, volume, pool)
		_, err := history.ChangeAfter(file, func() {
			log, err := os.Open(file + "-wal")
			must(t, err)
			defer log.Close()
			must(t, errors.Join(log.Sync(), unix.Fadvise(int(log.Fd()), 0, 0, unix.FADV_DONTNEED)))
			if onDisk, _ := os.ReadFile(log.Name()); !bytes.Contains(onDisk, []byte("refused")) {
				t.Error("the disk still lacks the log")
			}
		})
		must(t, err)
	})
}

// SQLite rebuilds the -shm file, so a failure from before the start does no harm.
func TestStartAfterARefusedIndexOfTheLog(t *testing.T) {
	onThinVolume(t, func(volume, pool string) {
		file, filler := filepath.Join(volume, "h.db"), filepath.Join(pool, "filler")
		open(t, history.Options{File: file}).h.Close(t.Context())
		shared, err := os.Create(file + "-shm")
		must(t, err)
		defer shared.Close()
		must(t, shared.Sync())
		_ = os.WriteFile(filler, make([]byte, 8<<20), 0o600) // until the pool is full
		_, err = shared.Write(make([]byte, 32<<10))
		must(t, errors.Join(err, unix.SyncFileRange(int(shared.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE)))
		_ = unix.Syncfs(int(shared.Fd())) // it waits, and leaves the failure for the next descriptor
		must(t, os.Remove(filler))
		if m := open(t, history.Options{File: file}); !m.say("one").Stored() {
			t.Error(m.h.Disk().Err)
		}
	})
}

// refusedLog returns a history whose only message is in a log that the disk has refused.
func refusedLog(t *testing.T, volume, pool string) (file string) {
	t.Helper()
	from, file, filler := newFile(t), filepath.Join(volume, "h.db"), filepath.Join(pool, "filler")
	open(t, history.Options{File: from}).say("refused").Stored()
	must(t, copyPart(t, from, file, ""))
	_ = os.WriteFile(filler, make([]byte, 8<<20), 0o600) // until the pool is full
	if copyPart(t, from, file, "-wal") == nil {
		t.Fatal("the write has not failed in the background")
	}
	must(t, os.Remove(filler))
	return file
}

// copyPart copies one file of a history. It returns the disk's answer.
func copyPart(t *testing.T, from, to, part string) error {
	t.Helper()
	contents, err := os.ReadFile(from + part)
	must(t, err)
	f, err := os.Create(to + part)
	must(t, err)
	defer f.Close()
	_, err = f.Write(contents)
	must(t, err)
	return f.Sync()
}

// Rules: X-7
func TestMarkOfAGapSurvivesAPowerCut(t *testing.T) {
	onThinVolume(t, func(volume, pool string) {
		synctest.Test(t, func(t *testing.T) {
			file := filepath.Join(volume, "h.db")
			m := open(t, history.Options{File: file}.WithRetry(time.Second))
			<-time.After(5 * time.Second) // SQLite's first copy syncs the folder too
			defer lockFile(t, file)()
			m.say("one")
			<-time.After(3500 * time.Millisecond)
			out, err := exec.CommandContext(t.Context(), "debugfs", "-c", "-R", "stat h.db-gap", filepath.Join(pool, "image")).CombinedOutput()
			if !bytes.Contains(out, []byte("Type: regular")) {
				t.Errorf("%v: %s", err, out)
			}
		})
	})
}
