package history_test

import (
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
)

// A container may get the file as a mount. If its host deletes the file, the mount still shows it.
// A name in /proc does the same, and needs no root.
//
// Rules: X-4
func TestMountedFileIsDeleted(t *testing.T) {
	file, err := os.OpenFile(newFile(t), os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	m := open(t, history.Options{File: fmt.Sprint("/proc/self/fd/", file.Fd())})
	if err := os.Remove(file.Name()); err != nil {
		t.Fatal(err)
	}
	if d := m.h.Disk(); d.Err == nil || !strings.Contains(d.Err.Error(), "it was deleted") {
		t.Errorf("the state of the disk is %v", d.Err)
	}
	if m.say("meanwhile").Stored() {
		t.Error("kept in a file that is not there")
	}
}

// Only the server still has a deleted log of changes. A reader keeps it from copying them into the file.
//
// Rules: X-4
func TestStopAfterTheLogWasDeleted(t *testing.T) {
	for _, isRead := range []bool{false, true} {
		var logged strings.Builder
		file := newFile(t)
		m := open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&logged, nil))})
		endRead := func() {}
		if isRead {
			endRead = holdSnapshot(t, file)
		}
		m.say("one").Stored()
		must(t, os.Remove(file+"-wal"))
		if err := m.h.Disk().Err; err == nil || !strings.Contains(err.Error(), "before you stop") {
			t.Errorf("the advice is: %v", err)
		}
		m.h.Close(t.Context())
		saved := newFile(t) // as if the reader were killed: it too has the deleted log
		for _, part := range []string{"", "-wal"} {
			content, _ := os.ReadFile(file + part)
			must(t, os.WriteFile(saved+part, content, 0o600))
		}
		endRead()
		if len(exported(t, saved)) != 1 {
			t.Errorf("with a query (%v), the message is lost: %q", isRead, logged.String())
		}
	}
}

// A program that opens the history creates a new log. The server must neither overwrite it nor be silent.
func TestStopAfterTheLogWasReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		file := newFile(t)
		m := open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&logged, nil))})
		defer holdSnapshot(t, file)()
		m.say("one").Stored()
		must(t, os.Remove(file+"-wal"))
		must(t, os.WriteFile(file+"-wal", []byte("other"), 0o600))
		m.h.Close(t.Context())
		if log, _ := os.ReadFile(file + "-wal"); string(log) != "other" || !strings.Contains(logged.String(), "could not save") {
			t.Errorf("the new log has %d bytes, and the server says: %s", len(log), &logged)
		}
	})
}

// gzip deletes the file after it has made a copy that lacks the log of changes.
//
// Rules: X-4
func TestDeletedFileCanBeSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		file, saved := newFile(t), newFile(t)
		m := open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&logged, nil))})
		m.say("one").Stored()
		must(t, os.Remove(file))
		synctest.Sleep(5 * time.Second)
		advice := regexp.MustCompile(`copy_from=(\S+)`).FindAllStringSubmatch(logged.String(), -1)
		if len(advice) != 1 {
			t.Fatalf("the server says: %s", &logged)
		}
		content, err := os.ReadFile(advice[0][1])
		must(t, err)
		must(t, os.WriteFile(saved, content, 0o600))
		if len(exported(t, saved)) != 1 {
			t.Error("the copy lacks the message")
		}
	})
}
