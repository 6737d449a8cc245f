package server_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"parley/internal/access"
)

// The file of bans may be on a disk that does not answer for a while. Commands do not wait for
// it, and the file ends up with all bans.
//
// Rules: P-73, P-75
func TestBansThatBlock(t *testing.T) {
	opts := options()
	opts.Bans = filepath.Join(t.TempDir(), "bans.json")
	srv, _ := start(t, opts)
	draft := opts.Bans + ".new"
	if err := syscall.Mkfifo(draft, 0o600); err != nil {
		t.Fatal(err)
	}
	release := func() { _, _ = os.ReadFile(draft) }
	late := time.AfterFunc(patience, release)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if r := srv.Operate(ctx, order(t, "ban", "eve")); !late.Stop() || !strings.Contains(r.Warning, "does not answer") {
		t.Fatalf("the command has waited for the file: %+v", r)
	}
	release()
	r := srv.Operate(t.Context(), order(t, "ban", "mallory"))
	if bans, err := access.OpenBans(opts.Bans); len(bans) != 2 || r.Warning != "" {
		t.Errorf("the file has %v, %v; warning %q", bans, err, r.Warning)
	}
}
