package history_test

import (
	"errors"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
	"parley/proto"
)

// since returns the first line of the answer to `history since ID` after a start.
func since(t *testing.T, file string, id int64) string {
	t.Helper()
	h, err := history.Open(history.Options{File: file, Now: func() time.Time { return noon.Add(time.Hour) }})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close(t.Context())
	head, _ := (&model{t: t, h: h}).page(proto.Page{Range: proto.Since, ID: id, N: 10})
	return head
}

// A locked file cannot record that it lacks messages. All later starts report the gap anyway.
//
// Rules: X-7
func TestGapOfALockedFile(t *testing.T) {
	file := newFile(t)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file}.WithRetry(100*time.Millisecond))
		m.say("stored").Stored()
		unlock := lockFile(t, file)
		m.h.Hurry(true)
		m.say("lost").Stored()
		m.h.Close(t.Context())
		unlock()
		for range 2 {
			if head := since(t, file, m.all[0].id); head != "history 0 gap" {
				t.Errorf("got %q", head)
			}
		}
		if _, err := os.Stat(file + "-gap"); err == nil {
			t.Error("the mark stays although the file has the gap")
		}
	})
}

// A file with the mark's name may be somebody's copy. It also leaves no place for a mark.
//
// Rules: X-7
func TestOnlyAnEmptyMarkIsRemoved(t *testing.T) {
	file := stored(t, "one")
	must(t, os.WriteFile(file+"-gap", []byte("a copy"), 0o600))
	if head := since(t, file, 1); !strings.HasSuffix(head, " gap") {
		t.Errorf("got %q", head)
	}
	if _, err := os.Stat(file + "-gap"); err != nil {
		t.Error(err)
	}
}

// A server that is killed leaves the mark only while messages are not stored.
//
// Rules: X-7
func TestGapIsMarkedWhileMessagesWait(t *testing.T) {
	file := newFile(t)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file}.WithRetry(100*time.Millisecond))
		marked := func() bool {
			time.Sleep(3 * time.Second) //nolint:forbidigo // in a synctest bubble
			_, err := os.Stat(file + "-gap")
			return err == nil
		}
		unlock := lockFile(t, file)
		if marked() {
			t.Error("marked without messages")
		}
		m.say("late")
		if !marked() {
			t.Error("not marked while a message waits")
		}
		if unlock(); marked() {
			t.Error("marked although all is stored")
		}
	})
}

// A file that has replaced the history does not know what the server could not store.
//
// Rules: X-7
func TestGapOfAReplacedFile(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("NOT RUN: an open file cannot be replaced there")
	}
	for _, quiet := range []bool{false, true} { // quiet: nobody speaks after the accident
		file := newFile(t)
		m := open(t, history.Options{File: file})
		m.say("stored").Stored()
		_, err := history.Backup(t.Context(), file, file+".copy")
		if quiet {
			m.say("in the old file").Stored()
		}
		if err := errors.Join(err, os.Rename(file+".copy", file)); err != nil {
			t.Fatal(err)
		}
		if !quiet {
			m.say("lost").Stored()
		}
		m.h.Close(t.Context())
		if head := since(t, file, m.all[0].id); head != "history 0 gap" {
			t.Errorf("quiet %v: got %q", quiet, head)
		}
	}
}

// If a file has IDs from the future, the clock does not show which ones were given and lost.
//
// Rules
func TestGapOfAFileFromTheFuture(t *testing.T) {
	for _, marked := range []bool{false, true} {
		file := newFile(t)
		h, err := history.Open(history.Options{File: file, Now: func() time.Time { return noon.AddDate(14, 0, 0) }})
		must(t, err)
		stored, saved := h.Store([]byte("msg bob stored\n"), 1)
		saved.Stored()
		h.Close(t.Context())
		if marked {
			err = os.WriteFile(file+"-gap", nil, 0o600)
		} else if _, err = history.Backup(t.Context(), file, file+".copy"); err == nil {
			_, err = history.Restore(t.Context(), file, file+".copy", noon)
		}
		must(t, err)
		if head := since(t, file, stored.ID); head != "history 0 gap" {
			t.Errorf("marked %v: got %q", marked, head)
		}
	}
}
