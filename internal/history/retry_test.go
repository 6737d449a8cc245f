package history_test

import (
	"log/slog"
	"os"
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

// Without its file, a server still has the newest messages. It does not claim that they are all.
//
// Rules: X-6
func TestMemoryOutlivesTheFile(t *testing.T) {
	file := newFile(t)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		m.say("one", "two").Stored()
		synctest.Wait()
		if err := os.Remove(file); err != nil {
			t.Skip("this system does not delete open files:", err)
		}
		m.h.CloseReaders() // as a cancelled query does
		newest := proto.Page{N: 100}
		if _, lines := m.page(newest); lines != m.want(newest) {
			t.Errorf("got %q, want %q", lines, m.want(newest))
		}
		older := proto.Page{Range: proto.Before, ID: m.all[0].id, N: 100}
		if block, err := m.h.Page(t.Context(), nil, older, m.h.Newest()); err == nil {
			t.Errorf("got %q for older messages, want an error", block)
		}
	})
}
