package history_test

import (
	"bytes"
	"errors"
	"os"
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
