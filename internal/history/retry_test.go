package history_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
	"parley/proto"
)

// When a file that could not be written works again, the server notices it although nobody
// sends a message.
func TestWorksAgainInSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, log := newFile(t), make(lines, 10)
		m := open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(log, nil))})
		unlock := lockFile(t, file)
		m.h.Hurry(true)
		if m.say("lost").Stored() {
			t.Fatal("stored in a locked file")
		}
		unlock()
		m.h.Hurry(false)
		late := time.After(time.Minute)
		for again := false; !again; {
			select {
			case line := <-log:
				again = strings.Contains(line, "messages are stored again")
			case <-late:
				t.Fatal("the server does not try again")
			}
		}
		if err := m.h.Disk().Err; err != nil {
			t.Error(err)
		}
	})
}

// A file that takes a small change but no message, as on a full disk, does not work again.
func TestFailsUntilAMessageFits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		m := open(t, history.Options{File: file})
		for _, change := range []string{"CREATE TRIGGER refuse BEFORE INSERT ON message BEGIN SELECT raise(FAIL, 'full'); END", "DROP TRIGGER refuse"} {
			edit(t, file, change)
			full := strings.HasPrefix(change, "CREATE")
			if full && m.say("lost").Stored() {
				t.Fatal("stored on a full disk")
			}
			<-time.After(5 * time.Second)
			if err := m.h.Disk().Err; (err != nil) != full {
				t.Errorf("after %s: the state is %v", change, err)
			}
		}
	})
}

// Each commit needs the row that describes the file.
func TestFailsWithoutItsState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		m := open(t, history.Options{File: file})
		edit(t, file, "DELETE FROM state")
		if m.say("lost").Stored() {
			t.Fatal("stored without a state")
		}
		<-time.After(5 * time.Second)
		if m.h.Disk().Err == nil {
			t.Error("the file counts as working again")
		}
	})
}

// lines is a log whose lines a test can wait for.
type lines chan string

func (l lines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

// The administrator can ask until a stop has ended. SQLite has removed its log by then.
func TestClosedFileIsNotDeleted(t *testing.T) {
	h, err := history.Open(history.Options{File: newFile(t)})
	if err != nil {
		t.Fatal(err)
	}
	h.Close(t.Context())
	if err := h.Disk().Err; err != nil {
		t.Error(err)
	}
}

// A restart makes no room on a full disk.
func TestStillFailsAfterARestart(t *testing.T) {
	file := stored(t, "one")
	edit(t, file, "CREATE TRIGGER refuse BEFORE INSERT ON message BEGIN SELECT raise(FAIL, 'full'); END")
	later := func() time.Time { return noon.Add(time.Hour) } // so the start has nothing else to write
	h, err := history.Open(history.Options{File: file, Now: later})
	must(t, err)
	defer h.Close(t.Context())
	if h.Disk().Err == nil {
		t.Error("it seems to work")
	}
}

// Retention finds such a message only in memory.
func TestRetentionOfWhatWasNotStored(t *testing.T) {
	for _, retention := range []history.Retention{{For: time.Hour}, {Lines: 1}} {
		file := newFile(t)
		synctest.Test(t, func(t *testing.T) {
			m := open(t, history.Options{File: file, Retention: retention})
			synctest.Wait() // for the removal at the start
			m.h.Hurry(true)
			m.say("old").Stored()
			m.now = m.now.Add(2 * time.Hour)
			m.say("young").Stored()
			m.h.Hurry(false)
			<-time.After(2 * history.PruneEvery)
			if _, lines := m.page(proto.Page{N: 10}); texts(lines) != "young" {
				t.Errorf("%+v: got %q", retention, lines)
			}
		})
	}
}
