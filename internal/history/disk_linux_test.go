package history_test

import (
	"bytes"
	"errors"
	"fmt"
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

// After a failed write, Linux may forget those pages of the log. A checkpoint would copy zeros.
//
// Rules: X-4
func TestLogIsNotCopiedAfterAFailedSync(t *testing.T) {
	file := stored(t, "one")
	before, err := os.ReadFile(file)
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		synctest.Wait()
		mend := breakFile(t, m.h.LogFile())
		m.say("not synced").Stored()
		synctest.Wait()
		mend()
		<-time.After(5 * time.Second)
		if m.say("behind a hole").Stored() || m.h.Disk().Err == nil {
			t.Error("stored behind a failed sync")
		}
		m.h.Close(t.Context())
		defer m.h.CloseFile()
		if after, _ := os.ReadFile(file); !bytes.Equal(before, after) {
			t.Error("the log was copied into the file")
		}
	})
}

// breakFile makes reads and syncs of a descriptor fail, until mend.
func breakFile(t *testing.T, f *os.File) (mend func()) {
	t.Helper()
	fd := int(f.Fd())
	working, err := unix.Dup(fd)
	must(t, err)
	broken, err := unix.Open(f.Name(), unix.O_PATH, 0)
	must(t, err)
	t.Cleanup(func() { must(t, errors.Join(unix.Close(working), unix.Close(broken))) })
	must(t, unix.Dup3(broken, fd, 0))
	return func() { must(t, unix.Dup3(working, fd, 0)) }
}

// A disk that fails for a moment has not overwritten the file.
func TestFailedReadIsNoDamage(t *testing.T) {
	file := stored(t, "one")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		synctest.Wait()
		mend := breakFile(t, m.h.LockFile())
		m.h.Disk()
		mend()
		if !m.say("two").Stored() {
			t.Errorf("not stored: %v", m.h.Disk().Err)
		}
	})
}

// SQLite does not wait for the disk after a partial copy of the log, and never repeats it. If the disk
// has refused it, only the log has those pages.
//
// Rules: X-4
func TestLogStaysAfterAFailedCopy(t *testing.T) {
	for name, next := range map[string]func(*model){
		"message": func(m *model) { m.say("two").Stored() },
		"shrink":  func(m *model) { m.h.ShrinkLog() },
		"silence": func(*model) { <-time.After(2 * time.Second) },
		"stop":    func(*model) {},
	} {
		t.Run(name, func(t *testing.T) {
			file := newFile(t)
			synctest.Test(t, func(t *testing.T) {
				m := open(t, history.Options{File: file})
				m.say("one").Stored()
				<-time.After(5 * time.Second) // for the copy
				before, err := os.ReadFile(file + "-wal")
				must(t, err)
				mend := breakFile(t, m.h.LockFile())
				if next(m); name != "stop" {
					mend() // the system reports a failure only once
				}
				m.h.Close(t.Context())
				defer m.h.CloseFile()
				if after, _ := os.ReadFile(file + "-wal"); !bytes.Equal(before, after) {
					t.Error("the log has changed")
				}
			})
		})
	}
}

// A command that opens the file after the failure hears nothing of it from the system. Its first change
// would start the log again.
//
// Rules: X-4
func TestEraseRefusesAfterAFailureOfTheDisk(t *testing.T) {
	for name, broken := range map[string]func(*history.Log) *os.File{"copy": (*history.Log).LockFile, "sync": (*history.Log).LogFile} {
		t.Run(name, func(t *testing.T) {
			file := stored(t, "one")
			synctest.Test(t, func(t *testing.T) {
				m := open(t, history.Options{File: file})
				synctest.Wait()
				mend := breakFile(t, broken(m.h))
				m.say("two").Stored()
				mend()
				<-time.After(2 * time.Second) // a broken descriptor takes no lock
				before, err := os.ReadFile(file + "-wal")
				must(t, err)
				exit, err := history.ChangeAfter(file, func() {})
				if after, _ := os.ReadFile(file + "-wal"); !bytes.Equal(before, after) || strings.Count(fmt.Sprint(err), "repair the disk") != 1 {
					t.Error("the log has changed, or the advice does not come once:", err)
				}
				exit()
				m.h.Close(t.Context())
				m.h.CloseFile()
			})
			_, err := history.ChangeAfter(file, func() {}) // the server has ended
			must(t, err)
		})
	}
}

// onThinVolume runs a test with a folder whose blocks come from the disk of another folder, the pool.
// That has 8 MiB.
func onThinVolume(t *testing.T, test func(volume, pool string)) {
	t.Helper()
	const variable = "TEST_THIN_VOLUME"
	if pool := os.Getenv(variable); pool != "" {
		test(filepath.Join(pool, "volume"), pool)
		return
	}
	const script = `mount -t tmpfs -o size=8m none "$0" && mkdir "$0/volume" && mkfs.ext4 -q -O ^has_journal "$0/image" 64m &&
		mount -o loop "$0/image" "$0/volume" && ` + variable + `="$0" "$@"`
	run := func(command ...string) ([]byte, error) {
		return exec.CommandContext(t.Context(), "unshare", append([]string{"-m", "sh", "-c", script, t.TempDir()}, command...)...).CombinedOutput()
	}
	if out, err := run("true"); err != nil {
		t.Skipf("NOT RUN: it needs root, mkfs.ext4 and a loop device: %v: %s", err, out)
	}
	if out, err := run(os.Args[0], "-test.run=^"+t.Name()+"$"); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

// The system must report the failure to us, although it has told somebody else already.
func TestCommandSeesAFailedWrite(t *testing.T) {
	onThinVolume(t, func(volume, pool string) {
		file, filler := filepath.Join(volume, "h.db"), filepath.Join(pool, "filler")
		open(t, history.Options{File: file}).h.Close(t.Context())
		other, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
		must(t, err)
		defer other.Close()
		exit, err := history.ChangeAfter(file, func() {
			_ = os.WriteFile(filler, make([]byte, 8<<20), 0o600) // until the pool is full
			if _, err := other.Write(make([]byte, 1<<20)); err != nil || other.Sync() == nil {
				t.Error("the write has not failed in the background:", err)
			}
			must(t, os.Remove(filler))
		})
		defer exit()
		if _, missing := os.Stat(file + "-wal"); missing != nil || !strings.Contains(fmt.Sprint(err), "repair the disk") {
			t.Error(err, missing)
		}
	})
}
