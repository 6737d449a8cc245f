package history_test

import (
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
)

// Commits still work if only the file refuses writes, so nothing else tells the operator.
func TestFailingCheckpointsAreLogged(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) { // for its own process
		var log strings.Builder
		h, err := history.Open(history.Options{File: file, Log: slog.New(slog.NewTextHandler(&log, nil))}.WithLimits(64<<10, 0))
		must(t, err)
		synctest.Wait()
		fill(t, h, 200<<10)
		must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 64 << 10, Max: 64 << 10}))
		<-time.After(2 * time.Minute)
		h.Close(t.Context())
		if strings.Count(log.String(), "the -wal file grows") != 1 {
			t.Errorf("the log is %q", &log)
		}
	})
}

// Each attempt to shrink the log waits for the searches that run.
func TestGrowthIsLoggedInTimeDespiteSearches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		file := newFile(t)
		h, err := history.Open(history.Options{File: file, Log: slog.New(slog.NewTextHandler(&log, nil))}.WithLimits(64<<10, 0))
		must(t, err)
		endRead := holdSnapshot(t, file)
		fill(t, h, 200<<10)
		for range 10 {
			done := h.AllTurns()
			<-time.After(5 * time.Second)
			done()
			synctest.Wait()
		}
		endRead()
		h.Close(t.Context())
		if strings.Count(log.String(), "wal file grows") != 1 {
			t.Errorf("the log is %q", &log)
		}
	})
}
