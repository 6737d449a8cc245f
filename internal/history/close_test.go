package history_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
)

// An export is open while the server stops. If the log of changes stayed, a moved file would lack
// its messages, and it would destroy the next file of this name.
//
// Rules: X-4
func TestStopEmptiesTheLogBesideAnExport(t *testing.T) {
	file := newFile(t)
	m := open(t, history.Options{File: file})
	m.say("one").Stored()
	must(t, history.Export(t.Context(), file, func(history.Message) error {
		m.h.Close(t.Context())
		return nil
	}))
	if size := logSize(t, file); size > 0 {
		t.Errorf("the log of changes has %d bytes", size)
	}
}

// A long query prevents that, so the operator must learn of it.
func TestStopWarnsOfALogThatStays(t *testing.T) {
	for _, isRead := range []bool{false, true} {
		var logged strings.Builder
		file := newFile(t)
		m := open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&logged, nil))})
		if isRead {
			defer holdSnapshot(t, file)()
		}
		m.say("one").Stored()
		m.h.Close(t.Context())
		if strings.Contains(logged.String(), "-wal") != isRead {
			t.Errorf("with a query (%v), the log is %q", isRead, logged.String())
		}
	}
}

// An export that runs is nearly always within a short query.
//
// Rules: X-4
func TestStopWaitsForAShortQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		file := newFile(t)
		m := open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&logged, nil))})
		m.say("one").Stored()
		time.AfterFunc(20*time.Millisecond, holdSnapshot(t, file))
		m.h.Close(t.Context())
		time.Sleep(time.Second) //nolint:forbidigo // in a bubble
		if logged.Len() > 0 {
			t.Errorf("the log is %q", logged.String())
		}
	})
}

// The reader may be the server's own backup to a disk that hangs. Nothing else tells of that
// before the history's disk is full.
func TestWarnsOfALogThatGrows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		file := newFile(t)
		m := open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&logged, nil))})
		defer holdSnapshot(t, file)()
		edit(t, file, "CREATE TABLE ballast AS SELECT zeroblob(9000000)")
		for _, want := range []int{0, 1, 1, 1} {
			m.say("more").Stored()
			<-time.After(20 * time.Second)
			if synctest.Wait(); strings.Count(logged.String(), "backup") != want {
				t.Fatalf("want %d warnings: %q", want, &logged)
			}
		}
	})
}
