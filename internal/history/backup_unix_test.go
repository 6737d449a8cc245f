//go:build unix

package history_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"parley/internal/history"
)

// meddler is a context that acts whenever a query looks at it.
type meddler struct {
	context.Context //nolint:containedctx // it is a context
	act             func()
}

func (m meddler) Done() <-chan struct{} {
	m.act()
	return nil
}

// Root restores in a folder of the server's user, who puts a link in the place of the copy.
func TestRestoreChangesNoModeThroughALink(t *testing.T) {
	file, victim := stored(t, "one"), stored(t, "secret")
	must(t, os.Chmod(file, 0o666))
	swapped := false
	ctx := meddler{t.Context(), func() {
		drafts, _ := filepath.Glob(file + ".unfinished-*")
		if info, err := os.Stat(drafts[0]); err == nil && info.Size() > 0 && !swapped {
			swapped = errors.Join(os.Remove(drafts[0]), os.Symlink(victim, drafts[0])) == nil
		}
	}}
	_, _ = history.Restore(ctx, file, stored(t, "two"), noon) // it may fail
	info, err := os.Stat(victim)
	if must(t, err); !swapped || info.Mode() != 0o600 {
		t.Errorf("link in place: %v; its target has mode %v", swapped, info.Mode())
	}
}

// A link may lead to another disk. A backup in its place would silently stay on this one.
func TestBackupReplacesNoLink(t *testing.T) {
	file, link, log := newFile(t), newFile(t), make(firstLines, 10)
	must(t, os.Symlink(stored(t, "of another history"), link))
	open(t, history.Options{File: file, Backup: link, BackupEvery: time.Hour, Log: slog.New(slog.NewTextHandler(log, nil))})
	if _, err := history.Backup(t.Context(), file, link); err == nil {
		t.Fatal("the backup has replaced the link")
	}
	log.await(t, "not a regular file")
}
