package main

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"parley/internal/history"
)

// A suspended erase could keep the file locked, and all senders would wait.
func TestEraseIgnoresCtrlZ(t *testing.T) {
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
	defer other.Close()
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
