package main

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"parley/internal/history"
)

// emptyHistory returns the name of a new history file, and the connection of another program to it.
func emptyHistory(t *testing.T) (string, *sql.DB) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "chat.db")
	h, err := history.Open(history.Options{File: file})
	if err != nil {
		t.Fatal(err)
	}
	h.Close(t.Context())
	other, err := sql.Open("sqlite", file)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { other.Close() })
	return file, other
}

// A suspended erase could keep the file locked, and all senders would wait.
func TestEraseIgnoresCtrlZ(t *testing.T) {
	file, other := emptyHistory(t)
	if _, err := other.Exec("BEGIN IMMEDIATE"); err != nil { // so that erase lasts
		t.Fatal(err)
	}
	c := newConsole(t, "NO_COLOR=1", "history", "erase", file, "--user", "alice")
	c.await("a handler for SIGTSTP", func() bool {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.program.Process.Pid))
		_, rest, _ := strings.Cut(string(status), "SigCgt:")
		var caught uint64
		_, _ = fmt.Sscanf(rest, "%x", &caught)
		return caught&(1<<(syscall.SIGTSTP-1)) != 0
	})
	c.press("\x1a")
	c.shows(`\^Z`) // the terminal drops unread output when it takes this key, and that may be late
	other.Close()
	c.shows("Erased 0")
}

// The commits of a server would wait behind all that the disk still has to write.
func TestExportWaitsForTheDisk(t *testing.T) {
	const size = 4 << 20
	file, db := emptyHistory(t)
	if _, err := db.Exec("INSERT INTO message SELECT key+1, 0, 'ann', printf('%*s', 8192, 'x') FROM json_each(?)",
		"["+strings.Repeat("0,", size/8192)+"0]"); err != nil {
		t.Fatal(err)
	}
	if os.WriteFile(file+".plain", make([]byte, size), 0o600) != nil || unwritten(file+".plain") < size/2 {
		t.Skip("this system does not tell how much of a file waits for the disk")
	}
	for to, flags := range map[string][]string{".text": nil, ".out": {"--json", "-"}, ".json": {"--json", file + ".json"}} {
		out, err := os.Create(file + strings.Replace(to, "json", "unused", 1))
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		code := run(t.Context(), append([]string{"history", "export", file}, flags...), world{out: out, err: t.Output()})
		if text, _ := os.ReadFile(file + to); code != exitOK || len(text) < size || unwritten(file+to) > size/4 {
			t.Errorf("%v: exit code %d, and %d of %d bytes wait", flags, code, unwritten(file+to), len(text))
		}
	}
}

// unwritten returns how many bytes of a file wait for the disk, or 0 if that is unknown.
func unwritten(name string) int {
	f, _ := os.Open(name)
	defer f.Close()
	var pages unix.Cachestat_t
	_ = unix.Cachestat(uint(f.Fd()), new(unix.CachestatRange), &pages, 0)
	return int(pages.Dirty) * os.Getpagesize()
}
