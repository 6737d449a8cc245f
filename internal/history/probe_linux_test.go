package history

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// Another command, or a server that starts, locks only the file for a moment.
func TestShortLockIsNoOtherName(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "h.db"))
	if err == nil {
		err = tryLock(file)
	}
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		time.AfterFunc(400*time.Millisecond, func() { _ = file.Close() })
		if err := checkName(file.Name()); err != nil {
			t.Error(err)
		}
	})
}
