package history

import (
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Another command, or a server that starts, locks only the file for a moment.
func TestShortLockIsNoOtherName(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "h.db"))
	if err == nil {
		err = tryLock(file)
	}
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		time.AfterFunc(400*time.Millisecond, func() { _ = file.Close() })
		if err := checkName(file.Name()); err != nil {
			t.Error(err)
		}
	})
}

// SQLite may need seconds to recover a large log. Here it waits for another connection instead.
func TestSlowStartIsNoOtherName(t *testing.T) {
	name := filepath.Join(t.TempDir(), "h.db")
	other, err := sql.Open("sqlite", name+"?_pragma=locking_mode(EXCLUSIVE)")
	if err == nil {
		_, err = other.Exec("PRAGMA journal_mode = WAL; BEGIN IMMEDIATE; COMMIT")
	}
	if err != nil {
		t.Fatal(err)
	}
	var server sync.WaitGroup
	server.Go(func() {
		if l, err := Open(Options{File: name}); err == nil {
			l.Close(t.Context())
		}
	})
	for until := time.Now().Add(startTime); !isHeld(name, "") && time.Now().Before(until); {
		runtime.Gosched()
	}
	if err := errors.Join(checkName(name), other.Close()); err != nil {
		t.Error(err)
	}
	server.Wait()
}

// Another command looks at the same locks. That must not pass for the lock of a server.
func TestProbesDoNotSeeEachOther(t *testing.T) {
	name := filepath.Join(t.TempDir(), "h.db")
	if err := os.WriteFile(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var probes sync.WaitGroup
	for range 4 {
		probes.Go(func() {
			for range 10_000 {
				if isHeld(name, "") {
					t.Error("a file without a server is held")
					return
				}
			}
		})
	}
	probes.Wait()
}
