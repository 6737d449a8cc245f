package history_test

import (
	"testing"

	"parley/internal/history"
)

// Somebody may have started a server on the file that an earlier restore has kept.
func TestRestoreSparesAnOldFileInUse(t *testing.T) {
	file := stored(t, "one")
	l, err := history.Open(history.Options{File: file + history.Old})
	must(t, err)
	defer l.Close(t.Context())
	if _, err := history.Restore(t.Context(), file, stored(t, "two"), noon); err == nil || l.Disk().Err != nil {
		t.Errorf("restore: %v; the server: %v", err, l.Disk().Err)
	}
}
