package history_test

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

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

// Somebody moves a backup over the file during a removal. The log of changes stays under its name,
// so further changes to the old file would destroy the backup.
//
// Rules: X-4
func TestRemovalsEndWhenTheFileIsReplaced(t *testing.T) {
	for name, remove := range map[string]func(t *testing.T, file string){
		"erase": func(t *testing.T, file string) {
			if _, err := history.Erase(t.Context(), file, "bob"); err == nil || !strings.Contains(err.Error(), "replaced") {
				t.Errorf("the erase says %v", err)
			}
		},
		"retention": func(t *testing.T, file string) {
			open(t, history.Options{File: file, Retention: history.Retention{Lines: 1}})
			time.Sleep(2 * time.Second) //nolint:forbidigo // in a bubble
		},
	} {
		file, backup := flooded(t, 20), stored(t, "from the backup")
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.AfterFunc(22*time.Millisecond, func() { _, _ = os.Rename(file, file+".old"), os.Rename(backup, file) })
				remove(t, file)
				if log, err := os.Stat(file + "-wal"); err == nil && log.Size() > 0 {
					t.Errorf("the log has %d bytes", log.Size())
				}
			})
			if old, now := len(exported(t, file+".old")), len(exported(t, file)); old < 10 || old > 20 || now != 1 {
				t.Errorf("the old file has %d messages, and the new one %d", old, now)
			}
		})
	}
}

// countSteps makes a file count the changes that remove messages: each also updates its state.
func countSteps(t *testing.T, file string) (steps func() int) {
	edit(t, file, `CREATE TABLE step (remaining UNIQUE);
		CREATE TRIGGER step AFTER UPDATE ON state BEGIN INSERT OR IGNORE INTO step SELECT count(*) FROM message; END`)
	return func() (n int) {
		db, err := sql.Open("sqlite", file)
		must(t, err)
		defer db.Close()
		must(t, db.QueryRow("SELECT count(*) FROM step").Scan(&n))
		return n
	}
}

// Senders wait while a change removes messages, and each word of those costs time.
func TestLongMessagesGoInSmallSteps(t *testing.T) {
	for name, remove := range map[string]func(t *testing.T, file string){
		"erase": func(t *testing.T, file string) {
			_, err := history.Erase(t.Context(), file, "alice")
			must(t, err)
		},
		"retention": func(t *testing.T, file string) {
			open(t, history.Options{File: file, Retention: history.Retention{Lines: 1}})
			time.Sleep(time.Second) //nolint:forbidigo // in a bubble
		},
	} {
		file := stored(t, slices.Repeat([]string{strings.Repeat(".", 16_000)}, 20)...)
		steps := countSteps(t, file)
		synctest.Test(t, func(t *testing.T) { remove(t, file) })
		if n, left := steps(), len(exported(t, file)); n < 4 || left > 1 {
			t.Errorf("%s: %d steps have left %d messages", name, n, left)
		}
	}
}

// holdSnapshot reads a file as another program would, until end.
func holdSnapshot(t *testing.T, file string) (end func()) {
	return begin(t, file, "BEGIN; SELECT count(*) FROM message")
}

// While another program reads, a rewritten index would stay in the log of changes. Senders would
// wait for the disk when all of that is copied at once.
func TestEraseWaitsForAReader(t *testing.T) {
	file := stored(t, "one")
	edit(t, file, "CREATE TRIGGER early BEFORE INSERT ON word_config BEGIN SELECT raise(FAIL, 'the index is rewritten'); END")
	defer holdSnapshot(t, file)()
	synctest.Test(t, func(t *testing.T) {
		if n, err := history.Erase(t.Context(), file, "alice"); n != 1 || err == nil || !strings.Contains(err.Error(), "try again later") {
			t.Errorf("erased %d: %v", n, err)
		}
	})
}

// The log shrinks in steps, which take longer than a reader may.
func TestEraseWaitsWhileTheLogShrinks(t *testing.T) {
	file := stored(t, "one")
	db, err := sql.Open("sqlite", file)
	must(t, err)
	defer db.Close()
	_, err = db.Exec("UPDATE state SET erasures = 1")
	must(t, err)
	must(t, os.Truncate(file+"-wal", 3<<30)) // a hole, which needs no room
	synctest.Test(t, func(t *testing.T) {
		if n, err := history.Erase(t.Context(), file, "alice"); n != 1 || err != nil {
			t.Errorf("erased %d: %v", n, err)
		}
	})
}

// A log of changes that a killed server or another program has left is no sign of a server.
func TestEraseRewritesAFileWithoutAServer(t *testing.T) {
	file := stored(t, strings.Repeat("long ", 3000))
	must(t, os.WriteFile(file+"-wal", nil, 0o600))
	before, err := os.Stat(file)
	must(t, err)
	_, err = history.Erase(t.Context(), file, "alice")
	after, _ := os.Stat(file)
	if err != nil || after.Size() >= before.Size() {
		t.Errorf("%d bytes, and %d before: %v", after.Size(), before.Size(), err)
	}
}

// SQLite rewrites all entries of a word in one change. If senders would notice that, the operator decides.
func TestEraseDelaysNoSender(t *testing.T) {
	original := stored(t, "a secret")
	edit(t, original, `PRAGMA secure_delete = ON;
		WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 120)
		INSERT INTO message SELECT i, 0, 'bob', ? FROM n`, strings.Repeat("a ", 8000))
	hasSecret := func(file string) bool {
		content, err := os.ReadFile(file)
		must(t, err)
		return strings.Contains(string(content), "secret")
	}
	synctest.Test(t, func(t *testing.T) {
		file := copyOf(t, original)
		if _, err := history.Erase(t.Context(), file, "alice"); err != nil || hasSecret(file) {
			t.Errorf("without a server, the secret is left, or %v", err)
		}
		file = copyOf(t, original)
		open(t, history.Options{File: file})
		if n, err := history.Erase(t.Context(), file, "alice"); n != 1 || !errors.Is(err, history.ErrWouldDelay) {
			t.Errorf("with a server: erased %d: %v", n, err)
		}
		if err := history.Scrub(t.Context(), file); err != nil || hasSecret(file) {
			t.Errorf("after Scrub, the secret is left, or %v", err)
		}
	})
}

// watched is a context that calls a function when a statement begins to watch it.
type watched struct {
	context.Context

	began func()
}

func (w watched) Done() <-chan struct{} { w.began(); return w.Context.Done() }

// An erase locks the file as a server does. Other commands must not take it for one with another name.
func TestCommandsDuringAVacuum(t *testing.T) {
	file := stored(t, "one")
	during := errors.New("no statement began")
	if err := history.Vacuum(watched{t.Context(), sync.OnceFunc(func() { during = history.CheckName(file) })}, file); err != nil {
		t.Fatal(err)
	}
	if during != nil {
		t.Error(during)
	}
}

// On a slow disk, senders would wait for all that an erase has let pile up.
func TestEraseCopiesItsSteps(t *testing.T) {
	file := flooded(t, 40)
	var largest int64
	_, err := history.Erase(stepper{context.Background(), func() error {
		log, _ := os.Stat(file + "-wal")
		if log != nil {
			largest = max(largest, log.Size())
		}
		return nil
	}}, file, "bob")
	if err != nil || largest == 0 || largest > 1<<20 {
		t.Errorf("the log of changes had up to %d bytes: %v", largest, err)
	}
}

// While another program reads, each removal only adds to the log of changes. That can fill the disk.
func TestRemovalsWaitForAReader(t *testing.T) {
	for name, remove := range map[string]func(t *testing.T, file string) error{
		"erase": func(t *testing.T, file string) error {
			_, err := history.Erase(t.Context(), file, "bob")
			return err
		},
		"retention": func(t *testing.T, file string) error {
			open(t, history.Options{File: file, Retention: history.Retention{Lines: 1}})
			<-time.After(time.Minute)
			return nil
		},
	} {
		file := flooded(t, 10)
		edit(t, file, "CREATE TABLE pile (b); CREATE TRIGGER pile AFTER DELETE ON message BEGIN INSERT INTO pile VALUES (zeroblob(2 << 20)); END")
		end := holdSnapshot(t, file)
		for _, reads := range []bool{true, false} {
			if !reads {
				end()
			}
			var err error
			synctest.Test(t, func(t *testing.T) { err = remove(t, file) })
			if left := len(exported(t, file)); (left > 1) != reads || (err != nil) != (reads && name == "erase") {
				t.Errorf("%s, with a reader: %v; %d messages are left: %v", name, reads, left, err)
			}
		}
	}
}

// A reader may also come while the index is rewritten.
func TestScrubWaitsForAReader(t *testing.T) {
	file := stored(t, "one")
	edit(t, file, `WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
		INSERT INTO message SELECT 1, 0, 'bob', group_concat(hex(randomblob(500)), ' ') FROM n`)
	edit(t, file, "ALTER TABLE word_data ADD ballast DEFAULT '"+strings.Repeat("x", 128<<10)+"'") // for each new page
	defer holdSnapshot(t, file)()
	synctest.Test(t, func(t *testing.T) {
		err := history.Scrub(t.Context(), file)
		if log, _ := os.Stat(file + "-wal"); err == nil || log.Size() > 26<<20 {
			t.Errorf("the log of changes has %d MiB: %v", log.Size()>>20, err)
		}
	})
}

// stepper is a context that runs a function between the steps of a long work.
type stepper struct {
	context.Context //nolint:containedctx // it is one
	between         func() error
}

func (s stepper) Err() error { return s.between() }
