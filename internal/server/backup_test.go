package server_test

import (
	"path/filepath"
	"regexp"
	"testing"
)

func TestBackupMetric(t *testing.T) {
	opts := options()
	opts.Admin, opts.HistoryBackup = "127.0.0.1:0", filepath.Join(t.TempDir(), "backup.db")
	if opts.Validate() == nil {
		t.Error("a backup without a history is valid")
	}
	opts.History = filepath.Join(t.TempDir(), "history.db")
	_, addrs := start(t, opts)
	recent := regexp.MustCompile(`\nparley_history_backup_timestamp_seconds [\d.]+e\+09\n`)
	await(t, "the time of the first backup", func() bool {
		_, metrics := get(t, addrs["admin"], "/metrics")
		return recent.MatchString(metrics)
	})
}
