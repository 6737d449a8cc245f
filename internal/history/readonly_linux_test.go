package history_test

import (
	"bytes"
	"cmp"
	"database/sql"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/history"
)

const nobody = 65534

// Somebody who can write neither the files nor their folder can export and search, with and
// without a server.
func TestPermissionToReadIsEnough(t *testing.T) {
	const variable = "HISTORY_TEST_READ"
	if file := os.Getenv(variable); file != "" {
		if os.Geteuid() == 0 {
			must(t, syscall.Setuid(nobody))
		}
		found := 0
		must(t, history.Search(t.Context(), file, "two", func(history.Message) error { found++; return nil }))
		if all := exported(t, file); len(all) != 2 || found != 1 {
			t.Errorf("found %d in %v", found, all)
		}
		return
	}
	running := newFile(t)
	open(t, history.Options{File: running}).say("one", "two").Stored()
	for name, file := range map[string]string{"running": running, "stopped": stored(t, "one", "two")} {
		folder := filepath.Dir(file)
		parts, _ := filepath.Glob(file + "*")
		for _, part := range parts {
			must(t, os.Chmod(part, 0o444))
		}
		must(t, errors.Join(os.Chmod(folder, 0o555), os.Chmod(filepath.Dir(folder), 0o755)))
		reader := exec.Command(os.Args[0], "-test.run", t.Name())
		reader.Env = append(os.Environ(), variable+"="+file)
		if out, err := reader.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
		must(t, os.Chmod(folder, 0o700))
	}
}

// withoutRoot reports whether a test runs without the permissions of root. Otherwise it has run the test
// again, as nobody.
func withoutRoot(t *testing.T) bool {
	t.Helper()
	const variable = "HISTORY_TEST_NOBODY"
	if os.Getenv(variable) != "" {
		must(t, syscall.Setuid(nobody))
	}
	if os.Geteuid() != 0 {
		return true
	}
	again := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
	again.Env = append(os.Environ(), variable+"=1")
	if out, err := again.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

// SQLite opens a write-protected file for reading, and leaves two files that nobody can write either.
func TestRefusedEraseLeavesNothing(t *testing.T) {
	if !withoutRoot(t) {
		return
	}
	file := stored(t, "one")
	must(t, os.Chmod(file, 0o400))
	_, err := history.Erase(t.Context(), file, "alice")
	if left, _ := filepath.Glob(file + "-*"); !errors.Is(err, fs.ErrPermission) || len(left) > 0 {
		t.Errorf("it left %q: %v", left, err)
	}
}

func TestMissingPermissionToWriteIsExplained(t *testing.T) {
	if !withoutRoot(t) {
		return
	}
	file := stored(t, "one")
	must(t, os.Chmod(file, 0o400))
	_, opening := history.Open(history.Options{File: file})
	_, erasing := history.Erase(t.Context(), file, "alice")
	_, restoring := history.Restore(t.Context(), file, stored(t, "two"), noon)
	for _, err := range []error{opening, erasing, restoring} {
		if err == nil || !strings.Contains(err.Error(), "as a user who may write") {
			t.Errorf("got %v", err)
		}
	}
}

// Another program may leave such files too. A server would start, and store nothing.
func TestWriteProtectedPartIsNamed(t *testing.T) {
	if !withoutRoot(t) {
		return
	}
	for _, c := range []struct {
		part string
		size int
	}{{"-wal", 0}, {"-wal", 32 << 10}, {"-shm", 0}, {"-shm", 32 << 10}} {
		file := stored(t, "one")
		must(t, os.WriteFile(file+c.part, make([]byte, c.size), 0o400))
		h, err := history.Open(history.Options{File: file})
		if err == nil {
			h.Close(t.Context())
		}
		if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), c.part) {
			t.Errorf("%v: %v", c, err)
		}
	}
}

// A server deletes its log when it stops, while a reader that has seen the log waits for the file.
func TestReadingWhileTheServerStops(t *testing.T) {
	if !withoutRoot(t) {
		return
	}
	file := stored(t, "one")
	folder := filepath.Dir(file)
	readWhileStopping(t, file, file, func() error { return os.Chmod(folder, 0o500) })
	must(t, os.Chmod(folder, 0o700))
}

// On a read-only mount, SQLite reports another error.
func TestReadingAMountWhileTheServerStops(t *testing.T) {
	inMountNamespace(t, func(disk string) {
		file := stored(t, "one")
		must(t, syscall.Mount(filepath.Dir(file), disk, "", syscall.MS_BIND, ""))
		must(t, syscall.Mount("", disk, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
		readWhileStopping(t, file, filepath.Join(disk, filepath.Base(file)), func() error { return nil })
	})
}

// readWhileStopping reads a file by a name. protect must make its folder read-only.
func readWhileStopping(t *testing.T, file, name string, protect func() error) {
	t.Helper()
	server, err := sql.Open("sqlite", file+"?_pragma=locking_mode(EXCLUSIVE)")
	must(t, err)
	_, err = server.Exec("BEGIN IMMEDIATE; COMMIT")
	must(t, err)
	watch, err := syscall.InotifyInit1(syscall.IN_CLOEXEC)
	must(t, err)
	defer syscall.Close(watch)
	_, err = syscall.InotifyAddWatch(watch, file, syscall.IN_OPEN)
	must(t, err)

	read := make(chan bool)
	go func() { read <- history.Owns(name) }()
	_, err = syscall.Read(watch, make([]byte, 4096))
	must(t, errors.Join(err, os.Remove(file+"-wal"), protect(), server.Close()))
	if !<-read {
		t.Error("it could not read the file")
	}
}

// A commit writes the header of the -shm file twice. A reader that cannot write may see the copies differ.
func TestReadingDuringACommit(t *testing.T) {
	if !withoutRoot(t) {
		return
	}
	running, file := newFile(t), newFile(t)
	open(t, history.Options{File: running}).say("one").Stored()
	for _, part := range []string{"", "-wal", "-shm"} { // one program would share its permission to write
		data, err := os.ReadFile(running + part)
		must(t, errors.Join(err, os.WriteFile(file+part, data, 0o600)))
	}
	shared, err := os.OpenFile(file+"-shm", os.O_RDWR, 0)
	must(t, err)
	defer shared.Close()
	inUse := unix.Flock_t{Type: unix.F_RDLCK, Start: 128, Len: 1}
	must(t, errors.Join(shared.Chmod(0o400), unix.FcntlFlock(shared.Fd(), unix.F_OFD_SETLK, &inUse)))
	synctest.Test(t, func(t *testing.T) {
		commit := func(history.Message) error {
			const unused = 4 // a byte of the first copy
			time.AfterFunc(20*time.Millisecond, func() { _, _ = shared.WriteAt([]byte{0}, unused) })
			_, err := shared.WriteAt([]byte{1}, unused)
			return err
		}
		must(t, commit(history.Message{}))
		must(t, history.Export(t.Context(), file, commit))
	})
}

// Nothing locks the file of a stopped server, so a reader has to notice a change.
func TestChangedWhileReading(t *testing.T) {
	file := stored(t, "one")
	must(t, os.Chtimes(file, noon, noon))
	err := history.Export(t.Context(), file, func(history.Message) error {
		edit(t, file, "DELETE FROM message")
		return nil
	})
	if err == nil {
		t.Error("the export has not noticed")
	}
}

func TestRestoreKeepsOwnerAndMode(t *testing.T) {
	file, owner := stored(t, "one"), os.Geteuid()
	if owner == 0 {
		owner = nobody
	}
	must(t, errors.Join(os.Chown(file, owner, -1), os.Chmod(file, 0o640)))
	_, err := history.Restore(t.Context(), file, stored(t, "two"), noon)
	var info syscall.Stat_t
	must(t, errors.Join(err, syscall.Stat(file, &info)))
	if int(info.Uid) != owner || info.Mode&0o777 != 0o640 {
		t.Errorf("owner %d and mode %o", info.Uid, info.Mode)
	}
}

// A killed restore leaves an empty file of root.
func TestRestoreAfterAKilledOne(t *testing.T) {
	file, owner := newFile(t), cmp.Or(os.Geteuid(), nobody)
	must(t, errors.Join(os.Chown(filepath.Dir(file), owner, -1), os.WriteFile(file, nil, 0o600)))
	_, err := history.Restore(t.Context(), file, stored(t, "one"), noon)
	var info syscall.Stat_t
	must(t, errors.Join(err, syscall.Stat(file, &info)))
	if int(info.Uid) != owner {
		t.Errorf("the file belongs to %d", info.Uid)
	}
}

// A server that starts during a restore must find the locked file. Without one, it would create an
// empty history, whose log would then replace the restored messages.
func TestRestoreNeverFreesTheName(t *testing.T) {
	for _, wasKilled := range []bool{false, true} {
		file := stored(t, "one")
		if wasKilled {
			must(t, os.Link(file, file+history.Old))
		}
		watch, err := syscall.InotifyInit1(syscall.IN_NONBLOCK | syscall.IN_CLOEXEC)
		must(t, err)
		_, err = syscall.InotifyAddWatch(watch, filepath.Dir(file), syscall.IN_MOVED_FROM|syscall.IN_DELETE)
		must(t, err)
		_, err = history.Restore(t.Context(), file, stored(t, "two", "three"), noon)
		must(t, err)
		events := make([]byte, 64<<10)
		_, err = syscall.Read(watch, events)
		if must(t, errors.Join(err, syscall.Close(watch))); bytes.Contains(events, []byte(filepath.Base(file)+"\x00")) {
			t.Error("the name was free for a moment")
		}
		if left, _ := filepath.Glob(file + "?*"); len(left) != 1 || len(exported(t, file+history.Old)) != 1 {
			t.Errorf("want only the replaced file, got %q", left)
		}
	}
}

// A restore was killed after it had set the log aside. That log has the newest messages of the old file.
func TestRepeatedRestoreKeepsTheOldLog(t *testing.T) {
	for _, wasKilled := range []bool{false, true} {
		file := stored(t, "one")
		log := file + history.Old + "-wal"
		if must(t, os.WriteFile(log, []byte("changes"), 0o600)); wasKilled {
			must(t, os.Link(file, file+history.Old))
		}
		_, err := history.Restore(t.Context(), file, stored(t, "two"), noon)
		if _, gone := os.Stat(log); err != nil || (gone == nil) != wasKilled {
			t.Errorf("killed: %v; the restore: %v; the log: %v", wasKilled, err, gone)
		}
	}
}
