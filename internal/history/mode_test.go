package history_test

import (
	"bytes"
	"context"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"parley/internal/history"
)

// New files are private. A file that others may read keeps its mode, with a warning.
func TestFilesArePrivate(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it has no modes")
	}
	file := newFile(t)
	m := open(t, history.Options{File: file})
	m.say("private").Stored()
	found, err := filepath.Glob(file + "*")
	if err != nil || len(found) < 3 {
		t.Fatalf("%q, %v", found, err)
	}
	for _, name := range found {
		if info, err := os.Stat(name); err != nil || info.Mode() != 0o600 {
			t.Errorf("%s: %v, %v", name, info.Mode(), err)
		}
	}
	m.h.Close(context.Background())
	if err := os.Chmod(file, 0o644); err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&log, nil))})
	if info, err := os.Stat(file); err != nil || info.Mode() != fs.FileMode(0o644) || !strings.Contains(log.String(), "chmod 600") {
		t.Errorf("%v, %v, %s", info, err, &log)
	}
}

// After a crash, the -wal file keeps its mode, even if the operator has made the history private.
func TestWarnsOfAReadableLog(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has the warning")
	}
	running, file := newFile(t), newFile(t)
	open(t, history.Options{File: running}).say("one").Stored()
	for part, mode := range map[string]fs.FileMode{"": 0o600, "-wal": 0o644} {
		must(t, exec.Command("cp", running+part, file+part).Run()) // our own close would drop SQLite's locks
		must(t, os.Chmod(file+part, mode))
	}
	var log bytes.Buffer
	open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&log, nil))})
	if !strings.Contains(log.String(), "chmod 600") {
		t.Errorf("no warning: %s", &log)
	}
}

// An empty file is new too. Its mode stays only if somebody has chosen it.
func TestEmptyFileBecomesPrivate(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it has no modes")
	}
	for before, want := range map[fs.FileMode]fs.FileMode{0o644: 0o600, 0o640: 0o640} {
		file := newFile(t)
		must(t, os.WriteFile(file, nil, 0))
		must(t, os.Chmod(file, before))
		open(t, history.Options{File: file}).say("private").Stored()
		for _, name := range []string{file, file + "-wal", file + "-shm"} {
			if info, err := os.Stat(name); err != nil || info.Mode() != want {
				t.Errorf("%s had %v: %v, %v", name, before, info.Mode(), err)
			}
		}
	}
}
