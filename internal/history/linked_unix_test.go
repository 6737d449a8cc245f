//go:build unix

package history_test

import (
	"os"
	"path/filepath"
	"testing"

	"parley/internal/history"
	"parley/proto"
)

// SQLite looks for its log of changes next to the target of a link, so the next start would not find ours.
//
// Rules: X-4
func TestMovedFileLeavesALink(t *testing.T) {
	file := newFile(t)
	m := open(t, history.Options{File: file})
	if !m.say("before").Stored() {
		t.Fatal("not stored, to begin with")
	}
	must(t, os.Rename(file, file+".moved"))
	must(t, os.Symlink(file+".moved", file))
	if m.say("after").Stored() || m.h.Disk().Err == nil {
		t.Error("a message counts as stored, in a log that belongs to no file")
	}
	m.h.Close(t.Context())
	if head, _ := open(t, history.Options{File: file}).page(proto.Page{N: 100}); head != "history 1" {
		t.Errorf("the moved file has %s", head)
	}
}

// The system follows a link before it goes up. As text, the name would be that of another history.
func TestParentOfALinkedFolder(t *testing.T) {
	meant, other := stored(t, "one", "two"), stored(t, "other")
	inner, link := filepath.Join(filepath.Dir(meant), "inner"), filepath.Join(filepath.Dir(other), "current")
	must(t, os.Mkdir(inner, 0o700))
	must(t, os.Symlink(inner, link))
	if got := exported(t, link+"/../"+filepath.Base(meant)); len(got) != 2 {
		t.Errorf("got %v", got)
	}
}
