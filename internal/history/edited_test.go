package history_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
	"parley/proto"
)

// edit does something to a file by hand.
func edit(t *testing.T, file, statement string, args ...any) {
	t.Helper()
	db, err := sql.Open("sqlite", file+"?_pragma=busy_timeout(20000)") // a server may be tending its index
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Exec(statement, args...); err != nil {
		t.Fatal(err)
	}
}

// Rows that somebody edited into the file are sent like all others.
// They are clean single lines with a sender's name, and have normal IDs and times.
//
// Rules: P-9, P-21, X-2, X-3
func TestEditedByHand(t *testing.T) {
	file := newFile(t)
	open(t, history.Options{File: file}).h.Close(context.Background())
	const at = 1_795_000_000_000
	for _, row := range []struct {
		id, at       int64
		sender, text string
	}{
		{-7, at, "bob", "below all"},
		{0, at, "bob", "no ID"},
		{1, at, "bob", "word \x1b[2J"},
		{2, at, "bob", "word one\nmsg eve two\r\n@3 x"},
		{3, at, "b ob\nmsg eve", "word x"},
		{4, at, "", "word y"},
		{5, at, "bob", ""},
		{6, at, "bob", "word \xff"},
		{7, -1 << 62, "bob", "word early"},
		{8, 1 << 62, "bob", "word late"},
		{9, at, "bob\x00", "word nul"},
		{proto.MaxID + 1, at, "bob", "above all"},
	} {
		edit(t, file, "INSERT INTO message (id, at, sender, text) VALUES (?, ?, ?, ?)", row.id, row.at, row.sender, row.text)
	}
	edit(t, file, "DELETE FROM message WHERE id > ?", int64(proto.MaxID)) // below, that is an error
	for _, lines := range []int{1, 1000} {
		h := open(t, history.Options{File: file, MemoryLines: lines}).h
		must(t, h.Disk().Err)
		search, err := h.Search(t.Context(), []byte("word"), h.Newest(), func() {})
		if err != nil {
			t.Fatal(err)
		}
		page, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{N: 100}, h.Newest())
		if err != nil {
			t.Fatal(err)
		}
		since, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{Range: proto.Since, N: 100}, h.Newest())
		if err != nil {
			t.Fatal(err)
		}
		for what, block := range map[string]struct {
			text []byte
			n    int
		}{"search": {search, 8}, "history": {page, 9}, "since": {since, 9}} {
			all := strings.Split(strings.TrimSuffix(string(block.text), "\n"), "\n")
			if len(all) != block.n+1 || !strings.Contains(all[0], fmt.Sprintf(" %d", block.n)) {
				t.Errorf("%s: %q", what, all)
			}
			for _, text := range all[1:] {
				line, err := proto.ParseServerLine([]byte(text))
				if err != nil || line.Kind != proto.PublicMessage || line.Stamp.ID < 1 || len(line.Stamp.Time) != proto.TimeLen ||
					!proto.ValidName(line.Sender) || !proto.IsText(line.Text) {
					t.Errorf("%s: %q: %+v", what, text, line)
				}
			}
		}
		h.Close(context.Background())
	}
	_ = history.Export(t.Context(), file, func(m history.Message) error {
		if sender, text := m.Parts(); !proto.ValidName(sender) || !proto.IsText([]byte(text)) {
			t.Errorf("export: %+v", m)
		}
		return nil
	})
	m := open(t, history.Options{File: file})
	m.say("and on").Stored()
	m.h.Close(context.Background())
	edit(t, file, "UPDATE state SET newest = ?", int64(proto.MaxID-3))
	if _, err := history.Open(history.Options{File: file}); err == nil || !strings.Contains(err.Error(), "newest ID") {
		t.Errorf("an ID beyond all: %v", err)
	}
}

// The index follows a text that somebody corrects by hand. Otherwise erase and retention would
// remove words that the index does not have, and SQLite would report a damaged file.
func TestTextChangedByHand(t *testing.T) {
	file := stored(t, "insult")
	edit(t, file, "UPDATE message SET text = 'removed by the teacher'")
	if err := history.Search(t.Context(), file, "insult", func(history.Message) error { return errors.New("still found") }); err != nil {
		t.Error(err)
	}
	_, err := history.Erase(t.Context(), file, "alice")
	must(t, err)
}

// A reader leaves an empty log next to a backup that erase has changed.
func TestBackupAfterALookAtTheLastOne(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can tell that no server uses the log")
	}
	file, backup := stored(t, "one", "two"), stored(t, "one")
	must(t, os.WriteFile(backup+"-wal", nil, 0o600))
	_, err := history.Backup(t.Context(), file, backup)
	must(t, err)
	if got := exported(t, backup); len(got) != 2 {
		t.Errorf("the backup has %v", got)
	}
}

func TestAddedColumn(t *testing.T) {
	file := stored(t, "one")
	edit(t, file, "ALTER TABLE message ADD note TEXT; ALTER TABLE state ADD note TEXT; DELETE FROM state")
	must(t, open(t, history.Options{File: file}).h.Disk().Err)
}

// A row with an ID above all that were given does not stand in the way.
//
// Rules: X-2
func TestRowAheadOfItsState(t *testing.T) {
	file := newFile(t)
	m := open(t, history.Options{File: file})
	m.say("first").Stored()
	m.h.Close(context.Background())
	ahead := m.h.Newest() + 1_000_000_000_000
	edit(t, file, "INSERT INTO message (id, at, sender, text) VALUES (?, 0, 'bob', 'ahead')", ahead)
	m = open(t, history.Options{File: file})
	if !m.say("next").Stored() || m.h.Newest() <= ahead {
		t.Errorf("kept as %d after %d: %v", m.h.Newest(), ahead, m.h.Disk().Err)
	}
}

// A crash loses the last messages, but not the fact that they had IDs. The clock cannot tell them.
//
// Rules: X-2
func TestCrashWithAFileFromTheFuture(t *testing.T) {
	file := stored(t, "one")
	edit(t, file, "UPDATE state SET newest = newest + 1e14")
	m := open(t, history.Options{File: file})
	m.say("lost").Stored()
	given := m.h.Newest()
	m.h.Close(t.Context())
	edit(t, file, "DELETE FROM message WHERE id = ?1; UPDATE state SET newest = ?1 - 1", given)
	m = open(t, history.Options{File: file})
	if m.say("next"); m.h.Newest() <= given {
		t.Errorf("ID %d follows %d", m.h.Newest(), given)
	}
	for range 10 { // each may have given IDs, and crashed before its first commit
		given = m.h.Newest()
		m.h.Close(t.Context())
		if m = open(t, history.Options{File: file}); m.h.Newest() <= given || m.h.Newest() > given+1e7 {
			t.Fatalf("a start at %d follows %d", m.h.Newest(), given)
		}
	}
}

// Rules: X-7
func TestSetBackWhileRunning(t *testing.T) {
	for next := range 2 {
		file := newFile(t)
		m := open(t, history.Options{File: file})
		m.say("kept").Stored()
		kept := m.h.Newest()
		m.say("lost").Stored()
		edit(t, file, "DELETE FROM message WHERE id > ?1; UPDATE state SET newest = ?1", kept)
		if next > 0 {
			m.say("next").Stored()
			if head, _ := m.page(proto.Page{Range: proto.Since, ID: kept, N: 10}); !strings.HasSuffix(head, "gap") {
				t.Errorf("the running server answers %q", head)
			}
			crashed := newFile(t)
			_, err := history.Backup(t.Context(), file, crashed)
			if must(t, err); since(t, crashed, kept) != "history 1 gap" {
				t.Error("the commit has not stored the gap")
			}
		}
		m.h.Close(t.Context())
		if head := since(t, file, kept); head != fmt.Sprintf("history %d gap", next) {
			t.Errorf("after %d more messages and a restart: %q", next, head)
		}
	}
}

// Rules: P-8
func TestLongRow(t *testing.T) {
	file := stored(t, "one")
	edit(t, file, "UPDATE message SET text = ?", strings.Repeat("\xff", 400_000))
	must(t, history.Export(t.Context(), file, func(m history.Message) error {
		if len(m.Line) > proto.MaxServerLine || len(m.Line) < proto.MaxServerLine/2 {
			t.Errorf("a line of %d bytes", len(m.Line))
		}
		return nil
	}))
}

// A file with future times causes a warning. New IDs continue above its own; new times
// follow the clock.
//
// Rules: X-2
func TestFileFromTheFuture(t *testing.T) {
	file := newFile(t)
	in2040 := time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC)
	h, err := history.Open(history.Options{File: file, Now: func() time.Time { return in2040 }})
	if err != nil {
		t.Fatal(err)
	}
	first, saved := h.Store([]byte("msg bob from 2040\n"), 1)
	saved.Stored()
	h.Close(context.Background())
	for _, start := range []struct {
		now   time.Time
		want  string
		warns bool
	}{
		{in2040.Add(-time.Minute), first.Time, false}, // a small correction
		{noon, "2026-11-22T12:00:00.000Z", true},
		{noon.Add(time.Hour), "2026-11-22T13:00:00.000Z", false},
	} {
		var log bytes.Buffer
		h, err := history.Open(history.Options{
			File: file, Log: slog.New(slog.NewTextHandler(&log, nil)), Now: func() time.Time { return start.now },
		})
		if err != nil {
			t.Fatal(err)
		}
		next, saved := h.Store([]byte("msg bob later\n"), 1)
		saved.Stored()
		h.Close(context.Background())
		if next.ID <= first.ID || next.Time != start.want {
			t.Errorf("at %v: %+v after %+v", start.now, next, first)
		}
		if got := strings.Contains(log.String(), "level=WARN") && strings.Contains(log.String(), "2040-01-01T00:00:00.000Z"); got != start.warns {
			t.Errorf("at %v: %s", start.now, &log)
		}
		first.ID = next.ID
	}
}

// While the server runs, times never fall. The operator must learn why they stand still.
//
// Rules: X-2
func TestClockReturnsFromTheFuture(t *testing.T) {
	var log bytes.Buffer
	now := noon
	h, err := history.Open(history.Options{Log: slog.New(slog.NewTextHandler(&log, nil)), Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close(t.Context())
	for _, step := range []struct{ hours, warnings int }{{0, 0}, {-1, 0}, {-1, 1}, {0, 1}} {
		now = now.Add(time.Duration(step.hours) * time.Hour)
		h.Append([]byte("msg bob hi\n"), 1)
		if got := strings.Count(log.String(), "level=WARN"); got != step.warnings {
			t.Errorf("at %v: %s", now, &log)
		}
	}
}

// Messages from the future go when those said after them are too old, however many
// there are.
func TestFutureIsPruned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := unindexed(t)
		keep := history.Retention{For: 3 * history.PruneEvery}
		ahead := func() time.Time { return time.Now().AddDate(14, 0, 0) }
		h, err := history.Open(history.Options{File: file, Now: ahead})
		if err != nil {
			t.Fatal(err)
		}
		const many = 1100 // more than the server examines at once
		_, saved := h.Store(bytes.Repeat([]byte("msg bob future\n"), many), many)
		saved.Stored()
		h.Close(context.Background())
		for restart := range 5 { // more often than messages get old
			h, err := history.Open(history.Options{File: file, Retention: keep})
			if err != nil {
				t.Fatal(err)
			}
			_, saved := h.Store(fmt.Appendf(nil, "msg bob %d\n", restart), 1)
			saved.Stored()
			synctest.Sleep(history.PruneEvery + time.Second)
			block, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{N: 1000}, h.Newest())
			if err != nil {
				t.Fatal(err)
			}
			if gone := !bytes.Contains(block, []byte("future")); gone != (restart >= 2) {
				t.Errorf("after start %d the future is gone: %v", restart, gone)
			}
			if !bytes.HasSuffix(block, fmt.Appendf(nil, " msg bob %d\n", restart)) {
				t.Errorf("after start %d the newest is gone: %.200s", restart, block)
			}
			h.Close(context.Background())
		}
	})
}

// TestPastIsNotPruned starts a server whose clock says 1970, until it gets the time from the network.
// A message from that moment looks old. The messages before it are not.
func TestPastIsNotPruned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		for _, start := range []struct {
			text string
			now  func() time.Time
		}{
			{"yesterday", time.Now},
			{"1970", func() time.Time { return time.Unix(10, 0) }},
			{"today", time.Now},
		} {
			h, err := history.Open(history.Options{File: file, Retention: history.Retention{For: 30 * 24 * time.Hour}, Now: start.now})
			if err != nil {
				t.Fatal(err)
			}
			_, saved := h.Store(fmt.Appendf(nil, "msg bob %s\n", start.text), 1)
			saved.Stored()
			synctest.Sleep(2 * history.PruneEvery)
			block, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{N: 10}, h.Newest())
			if _, lines, _ := strings.Cut(string(block), "\n"); err != nil || !strings.HasPrefix(texts(lines), "yesterday") {
				t.Errorf("%s: %q, %v", start.text, lines, err)
			}
			h.Close(context.Background())
		}
	})
}

// With a damaged index no message can be stored, although other changes of the file succeed.
func TestDamagedIndexStaysReported(t *testing.T) {
	file := stored(t, "one")
	edit(t, file, "UPDATE word_data SET block = x'ffffffffffffffff' WHERE id = 10")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		stored := m.say("two").Stored()
		time.Sleep(3 * time.Second) //nolint:forbidigo // in a bubble
		if stored || m.h.Disk().Err == nil {
			t.Errorf("stored: %v; the disk: %v", stored, m.h.Disk().Err)
		}
	})
}

// A clock that is a little behind puts young messages into the future. One from 1970 must not take them along.
func TestTwoWrongClocks(t *testing.T) {
	file := stored(t, "young", "from 1970")
	edit(t, file, "UPDATE message SET at = iif(text = 'young', at + 2 * 3600000, 0)")
	m := open(t, history.Options{File: file, Retention: history.Retention{For: 24 * time.Hour}})
	m.h.Prune()
	m.h.Close(t.Context())
	if left := exported(t, file); len(left) != 2 {
		t.Errorf("only %v is left", left)
	}
}
