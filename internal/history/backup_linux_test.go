package history_test

import (
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"parley/internal/history"
)

// With an access control list, the group's bits of a mode are the list's mask. So the same
// mode with another list, or with none, lets other people read.
func TestRestoreKeepsWhoMayRead(t *testing.T) {
	const access, inherited = "system.posix_acl_access", "system.posix_acl_default"
	const list = "\x02\x00\x00\x00" +
		"\x01\x00\x06\x00\xff\xff\xff\xff" + // user::rw-
		"\x02\x00\x04\x00\x00\x00\x00\x00" + // user:root:r--
		"\x04\x00\x00\x00\xff\xff\xff\xff" + // group::---
		"\x10\x00\x04\x00\xff\xff\xff\xff" + // mask::r--
		"\x20\x00\x00\x00\xff\xff\xff\xff" // other::---
	for attribute, want := range map[string]string{access: list, inherited: ""} {
		file := stored(t, "one")
		must(t, os.Chmod(file, 0o640))
		holder := map[string]string{access: file, inherited: filepath.Dir(file)}[attribute]
		err := syscall.Setxattr(holder, attribute, []byte(list), 0)
		if errors.Is(err, errors.ErrUnsupported) {
			t.Skip("NOT RUN: this file system has no access control lists")
		}
		must(t, err)
		_, err = history.Restore(t.Context(), file, stored(t, "two"), noon)
		must(t, err)
		got := make([]byte, 1024)
		n, _ := syscall.Getxattr(file, access, got)
		if got = got[:max(n, 0)]; string(got) != want {
			t.Errorf("with %s, the list is %x", attribute, got)
		}
	}
}

// A server that starts removes the copies of killed backups, but not one that is being written.
func TestStartSparesARunningBackup(t *testing.T) {
	file, backup, log := stored(t, "one"), newFile(t), make(firstLines, 10)
	start := sync.OnceFunc(func() {
		open(t, history.Options{File: newFile(t), Backup: backup, BackupEvery: time.Hour, Log: slog.New(slog.NewTextHandler(log, nil))})
		log.await(t, "backed up")
	})
	_, err := history.Backup(meddler{t.Context(), start}, file, backup)
	must(t, err)
}

// The owner of a file cannot give its copy to a foreign group. With the same mode, the owner's group
// could then read the history.
func TestRestoreRefusesAnotherGroup(t *testing.T) {
	const variable = "HISTORY_TEST_RESTORE"
	if file := os.Getenv(variable); file != "" {
		must(t, errors.Join(syscall.Setgroups(nil), syscall.Setgid(nobody), syscall.Setuid(nobody)))
		if _, err := history.Restore(t.Context(), file, file+".backup", noon); err == nil || !strings.Contains(err.Error(), "as root") {
			t.Errorf("got %v", err)
		}
		return
	}
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: only root can create a file of a foreign group")
	}
	file := stored(t, "one")
	folder := filepath.Dir(file)
	must(t, errors.Join(os.Rename(stored(t, "two", "three"), file+".backup"), os.Chmod(filepath.Dir(folder), 0o755), os.Chmod(file, 0o640)))
	for _, path := range []string{folder, file, file + ".backup"} {
		must(t, os.Chown(path, nobody, 0))
	}
	restorer := exec.Command(os.Args[0], "-test.run", t.Name())
	restorer.Env = append(os.Environ(), variable+"="+file)
	if out, err := restorer.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	if len(exported(t, file)) != 1 {
		t.Error("the history was replaced")
	}
}
