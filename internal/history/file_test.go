package history_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"parley/internal/history"
	"parley/proto"
)

// A file that is deleted or replaced while a server uses it stores nothing more. The
// server reports that at once, and does not acknowledge messages as stored. It uses the
// file again when the file is back.
//
// Rules: X-4
func TestFileGoneWhileRunning(t *testing.T) {
	for name, away := range map[string]func(file string) error{
		"deleted": os.Remove,
		"replaced": func(file string) error {
			if err := os.WriteFile(file+".new", []byte("another"), 0o600); err != nil {
				return err
			}
			return os.Rename(file+".new", file)
		},
	} {
		for _, end := range []string{"", "-wal"} { // -shm: see TestNoWritesWithoutTheIndexOfTheLog
			t.Run(name+end, func(t *testing.T) {
				var log bytes.Buffer
				file := newFile(t)
				m := open(t, history.Options{File: file, Log: slog.New(slog.NewTextHandler(&log, nil))})
				if !m.say("before").Stored() {
					t.Fatal("not kept, to begin with")
				}
				back := file + ".back"
				if err := os.Link(file+end, back); err != nil {
					t.Fatal(err)
				}
				if err := away(file + end); err != nil {
					t.Fatal(err)
				}
				if d := m.h.Disk(); d.Err == nil || !strings.Contains(d.Err.Error(), file+end+": it was "+name) {
					t.Errorf("nobody is told: %v", d.Err)
				}
				if m.say("meanwhile").Stored() {
					t.Error("kept in a file that is not there")
				}
				if d := m.h.Disk(); d.Refused != 1 {
					t.Errorf("%d refused", d.Refused)
				}
				if got := log.String(); strings.Count(got, "level=ERROR") != 1 || !strings.Contains(got, "put it back") {
					t.Errorf("the log: %s", got)
				}
				if err := os.Rename(back, file+end); err != nil {
					t.Fatal(err)
				}
				if d := m.h.Disk(); d.Err != nil {
					t.Errorf("it is back: %v", d.Err)
				}
				if !m.say("after").Stored() {
					t.Error("not kept when it is back")
				}
				if got := log.String(); strings.Count(got, "level=INFO") != 1 {
					t.Errorf("the log: %s", got)
				}
			})
		}
	}
}

// Somebody moves the file away to begin a new one, and restarts the server. The old file has all
// messages that were acknowledged as stored.
//
// Rules: X-4
func TestMovedFileIsComplete(t *testing.T) {
	file := newFile(t)
	m := open(t, history.Options{File: file})
	for range 10 {
		if !m.say("before").Stored() {
			t.Fatal("not kept, to begin with")
		}
	}
	if err := os.Rename(file, file+".old"); err != nil {
		t.Fatal(err)
	}
	m.h.Close(context.Background())
	open(t, history.Options{File: file}).h.Close(context.Background())
	if head, _ := open(t, history.Options{File: file + ".old"}).page(proto.Page{N: 100}); head != "history 10" {
		t.Errorf("the old file has %s", head)
	}
}

// A file that becomes shorter than its header says has lost messages: nothing is acknowledged
// as kept any more, whatever its size is later. VACUUM makes a file shorter too, and is fine.
//
// Rules: X-4
func TestTruncatedWhileRunning(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the file must not be opened for a look")
	}
	file := unindexed(t)
	m := open(t, history.Options{File: file})
	fill(t, m.h, 1<<20)
	m.h.Close(t.Context()) // all is in the file, and not in SQLite's log
	m = open(t, history.Options{File: file})
	if removed, err := history.Erase(t.Context(), file, "bob"); removed == 0 {
		t.Fatal(err)
	}
	edit(t, file, "VACUUM")
	edit(t, file, "PRAGMA wal_checkpoint(TRUNCATE)")
	if !m.say("after VACUUM").Stored() {
		t.Errorf("not kept: %v", m.h.Disk().Err)
	}
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int64{info.Size() / 2, info.Size()} {
		if err := os.Truncate(file, size); err != nil {
			t.Fatal(err)
		}
		if d := m.h.Disk(); d.Err == nil || !strings.Contains(d.Err.Error(), "truncated") {
			t.Errorf("at %d of %d bytes: %v", size, info.Size(), d.Err)
		}
		if m.say("lost").Stored() {
			t.Errorf("kept in a file of %d of %d bytes", size, info.Size())
		}
	}
}

// Somebody copies an older backup over the file, as cp does. SQLite's next pages would
// belong to another file and destroy this one.
//
// Rules: X-4
func TestOverwrittenWhileRunning(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the file must not be opened for a look")
	}
	file := unindexed(t)
	m := open(t, history.Options{File: file})
	fill(t, m.h, 1<<20)
	m.h.Close(t.Context())
	older, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	m = open(t, history.Options{File: file})
	fill(t, m.h, 1<<20)
	m.h.Close(t.Context())
	m = open(t, history.Options{File: file})
	if !m.say("before").Stored() {
		t.Fatal(m.h.Disk().Err)
	}
	if err := os.WriteFile(file, older, 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if d := m.h.Disk(); m.say("lost").Stored() || d.Err == nil || !strings.Contains(d.Err.Error(), "overwritten") {
			t.Errorf("kept, or %v", d.Err)
		}
	}
}

// Programs such as shred write over a file without emptying it.
//
// Rules: X-4
func TestShreddedWhileRunning(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the file must not be opened for a look")
	}
	file := stored(t, "one")
	m := open(t, history.Options{File: file})
	over, err := os.OpenFile(file, os.O_WRONLY, 0)
	must(t, err)
	defer over.Close()
	_, err = over.WriteString(strings.Repeat("\xff", 100))
	must(t, err)
	if d := m.h.Disk(); m.say("lost").Stored() || d.Err == nil {
		t.Errorf("kept, or %v", d.Err)
	}
}

// The header of a copy need not look older than that of the file: SQLite seldom counts a change.
//
// Rules: X-4
func TestAnyCopyOverTheFile(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the file must not be opened for a look")
	}
	for _, from := range []string{"another history", "its own past"} {
		t.Run(from, func(t *testing.T) {
			file := stored(t, "one")
			source := file
			if from == "another history" {
				source = stored(t, "other")
			}
			content, err := os.ReadFile(source)
			must(t, err)
			m := open(t, history.Options{File: file})
			m.say("two").Stored()
			m.h.Pragma("wal_checkpoint")
			must(t, m.h.Disk().Err)
			must(t, os.WriteFile(file, content, 0o600))
			if d := m.h.Disk(); m.say("lost").Stored() || d.Err == nil || !strings.Contains(d.Err.Error(), "overwritten") {
				t.Errorf("stored, or %v", d.Err)
			}
			m.h.Close(t.Context())
			if now, _ := os.ReadFile(file); !bytes.Equal(now, content) || len(exported(t, file)) != 1 {
				t.Error("the server has changed the copy")
			}
		})
	}
}

// A header that looks older does not prove that the log of changes is useless.
//
// Rules: X-4
func TestSuspicionDiscardsNoMessage(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the file must not be opened for a look")
	}
	file := stored(t, "one")
	m := open(t, history.Options{File: file})
	m.say("two").Stored()
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	must(t, err)
	defer f.Close()
	_, err = f.WriteAt(make([]byte, 4), 24) // SQLite's count of changes
	must(t, err)
	if m.say("refused").Stored() {
		t.Error("the change went unnoticed")
	}
	m.h.Close(t.Context())
	if got := exported(t, file); len(got) != 2 {
		t.Errorf("the file has %v", got)
	}
}

// A symbolic link that comes to mean another file is one that was replaced.
func TestLinkTurnedWhileRunning(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(newFile(t), link); err != nil {
		t.Fatal(err)
	}
	m := open(t, history.Options{File: link})
	other := newFile(t)
	open(t, history.Options{File: other}).h.Close(context.Background())
	if err := os.Remove(link); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(other, link); err != nil {
		t.Fatal(err)
	}
	if d := m.h.Disk(); d.Err == nil || !strings.Contains(d.Err.Error(), "replaced") {
		t.Errorf("%v", d.Err)
	}
}

// The environment of [TestMain] when it is another server.
const keepFile = "HISTORY_TEST_KEEP"

// keepForAnother opens a file in another process, until its input ends.
func keepForAnother(file string) int {
	h, err := history.Open(history.Options{File: file})
	fmt.Fprintln(os.Stdout, err)
	if err != nil {
		return 1
	}
	defer h.Close(context.Background())
	_, _ = bufio.NewReader(os.Stdin).ReadString('\n')
	return 0
}

// inAnotherProcess opens a file as another server would, and returns its error.
func inAnotherProcess(t *testing.T, file string) string {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), keepFile+"="+file)
	out, _ := cmd.Output() // the exit code says no more
	return strings.TrimSpace(string(out))
}

// One server keeps a file, whatever name it has for it.
//
// Rules: X-2
func TestOneServerForAllNames(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the lock goes by name")
	}
	file := newFile(t)
	m := open(t, history.Options{File: file})
	m.say("before").Stored()
	hard := filepath.Join(filepath.Dir(file), "hard")
	if err := os.Link(file, hard); err != nil {
		t.Fatal(err)
	}
	names := []string{file, hard}
	if bound, ok := bindMount(t, filepath.Dir(file)); ok {
		names = append(names, filepath.Join(bound, filepath.Base(file)))
	}
	for _, name := range names {
		if _, err := history.Open(history.Options{File: name}); err == nil || !strings.Contains(err.Error(), "another server") {
			t.Errorf("here, as %s: %v", name, err)
		}
		if got := inAnotherProcess(t, name); !strings.Contains(got, "another server") {
			t.Errorf("in another process, as %s: %s", name, got)
		}
	}
	if err := os.WriteFile(hard+"-wal", nil, 0o600); err != nil { // as sqlite3 leaves it after a query
		t.Fatal(err)
	}
	if _, err := history.Erase(t.Context(), hard, "alice"); err == nil || !strings.Contains(err.Error(), "by another name") {
		t.Errorf("erase, as %s: %v", hard, err)
	}
	if n, err := history.Erase(t.Context(), file, "alice"); n != 1 || err != nil {
		t.Errorf("erase: %d, %v", n, err)
	}
	if !m.say("after").Stored() { // SQLite's own locks are as they were
		t.Error("not kept")
	}
	m.h.Close(context.Background())
	if got := inAnotherProcess(t, hard); got != "<nil>" {
		t.Errorf("when it is closed: %s", got)
	}
}

// bindMount gives a folder a second path, where that is allowed.
func bindMount(t *testing.T, folder string) (path string, ok bool) {
	path = t.TempDir()
	if out, err := exec.Command("mount", "--bind", folder, path).CombinedOutput(); err != nil {
		t.Logf("NOT RUN: a bind mount needs root: %s", out)
		return "", false
	}
	t.Cleanup(func() {
		if out, err := exec.Command("umount", path).CombinedOutput(); err != nil {
			t.Errorf("umount: %s", out)
		}
	})
	return path, true
}

// Somebody moves a backup over the file and restarts the server. SQLite would apply the old
// file's log of changes to the new one.
func TestReplacementStaysWhole(t *testing.T) {
	file, backup := newFile(t), stored(t, "from the backup")
	want := exported(t, backup)
	m := open(t, history.Options{File: file})
	m.say("one", "two").Stored()
	must(t, os.Rename(backup, file))
	m.h.Close(t.Context())
	if got := readAll(t, open(t, history.Options{File: file})); !slices.Equal(got, want) {
		t.Errorf("the file has %v, want %v", got, want)
	}
}

// A query needs a new connection while the file is away. SQLite would create an empty file of that
// name, and delete the log of changes with the newest messages.
//
// Rules: X-4
func TestQueryWhileTheFileIsAway(t *testing.T) {
	file := newFile(t)
	m := open(t, history.Options{File: file})
	m.say("one").Stored()
	must(t, os.Rename(file, file+".away"))
	m.h.CloseReaders()
	_, _ = m.h.Search(t.Context(), []byte("one"), m.h.Newest(), func() {})
	must(t, os.Rename(file+".away", file))
	if !m.say("two").Stored() || len(readAll(t, m)) != 2 {
		t.Errorf("the file is back: %v", m.h.Disk().Err)
	}
}

// Several goroutines watch the file while it grows. None takes an earlier size for a truncation.
func TestGrowthIsNotDamage(t *testing.T) {
	file := unindexed(t)
	m := open(t, history.Options{File: file})
	ctx, stop := context.WithCancel(t.Context())
	var watchers sync.WaitGroup
	for range 3 {
		watchers.Go(func() {
			for ctx.Err() == nil && m.h.Disk().Err == nil {
				runtime.Gosched()
			}
		})
	}
	for range 20 {
		m.say(strings.Repeat(".", 16_000)).Stored()
		m.h.Pragma("wal_checkpoint(TRUNCATE)")
	}
	stop()
	watchers.Wait()
	must(t, m.h.Disk().Err)
}

// The same holds if the server is killed, and the old file has all messages.
//
// Rules: X-4
func TestReplacementSurvivesAKill(t *testing.T) {
	file, backup := newFile(t), stored(t, "from the backup")
	want := exported(t, backup)
	open(t, history.Options{File: file}).say("one", "two").Stored()
	must(t, errors.Join(os.Rename(file, file+".old"), os.Rename(backup, file)))
	awaitSmallLog(t, file, 0)
	left := t.TempDir() // what a kill would leave
	must(t, os.CopyFS(left, os.DirFS(filepath.Dir(file))))
	file = filepath.Join(left, filepath.Base(file))
	if got, old := exported(t, file), exported(t, file+".old"); !slices.Equal(got, want) || len(old) != 2 {
		t.Errorf("the new file has %v, and the old one %v", got, old)
	}
}

// A new file has no lock, but it would share SQLite's log with the server that still runs.
func TestReplacementWaitsForTheOldServer(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the lock goes by name")
	}
	file := newFile(t)
	open(t, history.Options{File: file}).say("one").Stored()
	must(t, os.Rename(stored(t, "from the backup"), file))
	if got := inAnotherProcess(t, file); !strings.Contains(got, "another server") {
		t.Errorf("a second server: %s", got)
	}
	if _, err := history.Erase(t.Context(), file, "alice"); err == nil || !strings.Contains(err.Error(), "replaced") {
		t.Errorf("erase: %v", err)
	}
}
