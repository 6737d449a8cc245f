package history_test

import (
	"bytes"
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

// A start reads the log from the system's cache. After a crash, SQLite would stop at what the disk lacks.
//
// Rules: X-4
func TestStartWritesARefusedLogAgain(t *testing.T) {
	onThinVolume(t, func(volume, pool string) {
		synctest.Test(t, func(t *testing.T) {
			from, file, filler := newFile(t), filepath.Join(volume, "h.db"), filepath.Join(pool, "filler")
			open(t, history.Options{File: from}).say("one").Stored()
			_, err := copyPart(t, from, file, "")
			must(t, err)
			_ = os.WriteFile(filler, make([]byte, 8<<20), 0o600) // until the pool is full
			inherited, err := copyPart(t, from, file, "-wal")
			if err == nil {
				t.Fatal("the write has not failed in the background")
			}
			must(t, os.Remove(filler))
			m := open(t, history.Options{File: file})
			if !m.say("two").Stored() {
				t.Fatal(m.h.Disk().Err)
			}
			must(t, unix.Fadvise(int(m.h.LogFile().Fd()), 0, 0, unix.FADV_DONTNEED))
			if onDisk, _ := os.ReadFile(file + "-wal"); !bytes.HasPrefix(onDisk, inherited) {
				t.Error("a message was stored behind a hole")
			}
		})
	})
}

// copyPart copies one file of a history. It returns the contents, and the disk's answer.
func copyPart(t *testing.T, from, to, part string) ([]byte, error) {
	t.Helper()
	contents, err := os.ReadFile(from + part)
	must(t, err)
	f, err := os.Create(to + part)
	must(t, err)
	defer f.Close()
	_, err = f.Write(contents)
	must(t, err)
	return contents, f.Sync()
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
