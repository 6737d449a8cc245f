package history_test

import (
	"context"
	"errors"
	"os"
	"testing"

	"parley/internal/history"
)

// Ctrl-C ends a command.
func TestCommandsAreCancelled(t *testing.T) {
	file, ignore := stored(t, "one"), func(history.Message) error { return nil }
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := history.Erase(ctx, file, "alice")
	for i, err := range []error{err, history.Export(ctx, file, ignore), history.Search(ctx, file, "one", ignore)} {
		if !errors.Is(err, context.Canceled) {
			t.Errorf("command %d: %v", i, err)
		}
	}
}

// SQLite's other files are next to the file itself, not next to a link to it.
func TestCommandsThroughALink(t *testing.T) {
	file, link := stored(t, "one"), newFile(t)
	must(t, os.Symlink(file, link))
	open(t, history.Options{File: link})
	if n, err := history.Erase(t.Context(), link, "alice"); n != 1 || err != nil {
		t.Errorf("erased %d: %v", n, err)
	}
	if _, err := history.Backup(t.Context(), link, file+"-wal"); err == nil {
		t.Error("a backup has replaced the log of changes")
	}
}
