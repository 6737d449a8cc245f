package history_test

import (
	"database/sql"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
)

const endlessMerges = `CREATE TRIGGER endless BEFORE DELETE ON word_data BEGIN
	SELECT count(*) FROM (WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT i FROM n); END`

// A step of a merge can take seconds, for example after an erase. Neither a sender nor a stop waits for it.
//
// Rules: X-4, P-73
func TestALongMergeGivesWay(t *testing.T) {
	file := stored(t, "first")
	edit(t, file, endlessMerges)
	m := open(t, history.Options{File: file})
	other, err := sql.Open("sqlite", file+"?_pragma=busy_timeout(300)")
	must(t, err)
	defer other.Close()
	awaitMerge := func() {
		await(t, "a merge has locked the file", func() bool {
			_, err := other.Exec("BEGIN IMMEDIATE; ROLLBACK")
			return err != nil
		})
	}
	await(t, "SQLite no longer merges in commits", func() bool {
		return other.QueryRow("SELECT v FROM word_config WHERE k = 'crisismerge'").Scan(new(int)) == nil
	})
	for range 4 { // so many parts are merged
		m.say("more").Stored()
	}
	awaitMerge()
	if !m.say("passes").Stored() {
		t.Error("not stored")
	}
	if got := m.h.Pragma("busy_timeout"); got != "0" {
		t.Errorf("the cancelled step has cost the writer its connection: busy_timeout is %s", got)
	}
	awaitMerge()
}

// A flood cannot put merges off for ever.
func TestAFloodWaitsForMerges(t *testing.T) {
	file := newFile(t)
	m := open(t, history.Options{File: file})
	passes := func(text string) bool {
		unlock := lockFile(t, file)
		saved := m.say(text)
		defer saved.Stored()
		defer unlock()
		return m.h.MayPassMerge()
	}
	if m.h.MayPassMerge() || !passes("one") {
		t.Error("a merge must give way if a message waits, and only then")
	}
	if passes(strings.Repeat(".", history.MaxUnmerged)) {
		t.Error("a merge gives way to a flood")
	}
	await(t, "merges give way again", func() bool { return passes("two") })
}

// limitParts makes a change fail if the index has more parts than most.
func limitParts(t *testing.T, file string, most int) {
	edit(t, file, fmt.Sprintf(`CREATE TRIGGER piled AFTER UPDATE ON state WHEN (SELECT count(DISTINCT segid) FROM word_idx) > %d
		BEGIN SELECT raise(FAIL, 'parts of the index pile up'); END`, most))
}

// If a flood outran the merges, SQLite would merge all parts in a commit, which no stop can cancel.
//
// Rules: P-73
func TestAFloodPaysForItsMerges(t *testing.T) {
	file := stored(t, "first")
	limitParts(t, file, 140)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		m.say(strings.Repeat(".", history.MaxUnmerged)).Stored()
		for i := range 160 { // within the second before the regular merge
			if !m.say("more").Stored() {
				t.Fatalf("message %d was not stored", i)
			}
		}
	})
}

func TestMessagesShareAPart(t *testing.T) {
	file := flooded(t, 1)
	limitParts(t, file, 10)
	if !open(t, history.Options{File: file}).say(slices.Repeat([]string{"hi"}, 200)...).Stored() {
		t.Error("not stored")
	}
}

// Each cancelled step has written to the disk, so the next one waits for a silent second.
func TestMergesRestWhileTheChatIsBusy(t *testing.T) {
	for name, c := range map[string]struct {
		text     string
		messages int // two each second
		want     time.Duration
	}{
		"a pause":  {"hi", 6, 4 * time.Second},
		"no pause": {"hi", 30, 10 * time.Second},
		"a flood":  {strings.Repeat(".", history.MaxUnmerged), 1, time.Second},
	} {
		file := stored(t, "first")
		synctest.Test(t, func(t *testing.T) {
			m := open(t, history.Options{File: file}.WithRetry(time.Second))
			defer lockFile(t, file)() // so that no merge ends
			var talk sync.WaitGroup
			defer talk.Wait()
			talk.Go(func() {
				for range c.messages {
					time.Sleep(450 * time.Millisecond) //nolint:forbidigo // in a bubble
					m.say(c.text)
				}
			})
			began := time.Now()
			if m.h.AwaitPause(10 * time.Second); time.Since(began) != c.want {
				t.Errorf("%s: it has rested for %v, want %v", name, time.Since(began), c.want)
			}
		})
	}
}

// flooded returns a file that a server has used, with n more messages of bob. Each takes a step to remove.
func flooded(t *testing.T, n int) (file string) {
	file = stored(t, "last")
	edit(t, file, `INSERT INTO word (word, rank) VALUES ('automerge', 0), ('crisismerge', 256);
		WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)
		INSERT INTO message SELECT i, 0, 'bob', printf('%-65536s', 'flood') FROM n`, n)
	return file
}

// Another program may leave many large parts, for example with a rebuild. A few messages later, SQLite
// would merge them within a commit, for which senders and a stop would wait.
//
// Rules: X-4, P-73
func TestAStartMergesLargeParts(t *testing.T) {
	for name, c := range map[string]struct {
		words         int
		reads, merges bool
	}{
		"large":                         {800, false, true},
		"small, as after a flood":       {10, false, false},
		"a reader lets the log pile up": {800, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			file := stored(t, "first")
			edit(t, file, "INSERT INTO word (word, rank) VALUES ('automerge', 0), ('crisismerge', 256), ('pgsz', 64)")
			edit(t, file, strings.Repeat(fmt.Sprintf(`INSERT INTO message (at, sender, text) SELECT 0, 'bob', group_concat(hex(randomblob(3)), ' ')
				FROM (WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n LIMIT %d) SELECT i FROM n);`, c.words), 100))
			if c.reads {
				defer holdSnapshot(t, file)()
				edit(t, file, "CREATE TABLE pile AS SELECT zeroblob(17 << 20)")
			}
			synctest.Test(t, func(t *testing.T) { // so the regular merge has not begun
				if parts := open(t, history.Options{File: file}).h.Parts(); parts <= 32 != c.merges {
					t.Errorf("the index has %d parts", parts)
				}
			})
		})
	}
}

// Each step of a removal adds a part to the index. At 256 parts, SQLite would merge them while senders wait.
func TestRemovalsMergeTheirParts(t *testing.T) {
	for name, remove := range map[string]func(t *testing.T, file string){
		"erase": func(t *testing.T, file string) {
			_, err := history.Erase(t.Context(), file, "bob")
			must(t, err)
		},
		"retention": func(t *testing.T, file string) {
			open(t, history.Options{File: file, Retention: history.Retention{Lines: 1}})
			time.Sleep(time.Second) //nolint:forbidigo // in a bubble
		},
	} {
		file := flooded(t, 60)
		limitParts(t, file, 40)
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { remove(t, file) })
			if left := len(exported(t, file)); left != 1 {
				t.Errorf("%d messages are left", left)
			}
		})
	}
}

// A merge that is too long, or that fails, does not stop a removal.
func TestRemovalsPassAMerge(t *testing.T) {
	const n = 34
	for _, obstacle := range []string{
		endlessMerges, "CREATE TRIGGER failing BEFORE DELETE ON word_data BEGIN SELECT raise(FAIL, 'the disk is full'); END",
	} {
		file := flooded(t, n)
		edit(t, file, obstacle)
		edit(t, file, "CREATE TRIGGER done BEFORE INSERT ON word_config BEGIN SELECT raise(FAIL, 'no rewrite'); END")
		if erased, err := history.Erase(t.Context(), file, "bob"); erased != n {
			t.Errorf("erased %d: %v", erased, err)
		}
	}
}

// Senders wait for each attempt to merge. After a failure, the next removals make none.
func TestRemovalsRestAfterAFailedMerge(t *testing.T) {
	file := flooded(t, 60)
	edit(t, file, "CREATE TRIGGER failing BEFORE DELETE ON word_data BEGIN SELECT raise(FAIL, 'too long'); END")
	edit(t, file, "CREATE TRIGGER done BEFORE INSERT ON word_config BEGIN SELECT raise(FAIL, 'no rewrite'); END")
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		erased, _ := history.Erase(t.Context(), file, "bob")
		const perRemoval, perFailure = 15 * time.Millisecond, 25 * time.Millisecond // their pauses
		if failures := (time.Since(began) - 61*perRemoval) / perFailure; erased != 60 || failures != 1 {
			t.Errorf("erased %d, with %d attempts to merge", erased, failures)
		}
	})
}

// If retention merged during a flood, it would remove less than arrives.
func TestRetentionKeepsUpWithAFlood(t *testing.T) {
	file := stored(t, "first")
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file}.WithRetry(time.Second))
		defer lockFile(t, file)() // so that the messages wait
		isCalm := m.h.WatchFlood()
		if m.say("hi"); !isCalm() {
			t.Error("a short message counts as a flood")
		}
		if m.say(strings.Repeat(".", 16<<10)); isCalm() || m.h.WatchFlood()() {
			t.Error("a flood does not count, or only while it arrives")
		}
	})
}

func TestRetentionOutrunsAFlood(t *testing.T) {
	t.Run("short", func(t *testing.T) { outrun(t, 600, "hi") })
	t.Run("long", func(t *testing.T) { outrun(t, 15, strings.Repeat(".", 16000)) })
}

func outrun(t *testing.T, burst int, text string) {
	const bursts, lag = 12, 4 // the writer may get the file several times in a row
	file := newFile(t)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file, Retention: history.Retention{Lines: 1}})
		synctest.Wait() // for the first removal
		flood := func() {
			for range bursts {
				m.say(slices.Repeat([]string{text}, burst)...).Stored()
			}
		}
		flood()
		go m.h.Prune()
		synctest.Wait()
		flood()
		synctest.Wait()
		if left := len(exported(t, file)); left > (bursts+lag)*burst {
			t.Errorf("the file has grown from %d to %d messages", bursts*burst, left)
		}
		time.Sleep(time.Second) //nolint:forbidigo // in a bubble, until Prune has returned
	})
}

// beforeAMerge returns a file whose index has four large parts.
func beforeAMerge(t *testing.T) string {
	t.Helper()
	file := flooded(t, 1)
	for part := range 4 {
		edit(t, file, `WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500)
			INSERT INTO message SELECT ?, 0, 'bob', group_concat(hex(randomblob(500)), ' ') FROM n`, 2+part)
	}
	return file
}

// Even a slow merge would fill the disk next to a reader that stays.
func TestMergesStopForAReader(t *testing.T) {
	file := beforeAMerge(t)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		leave := holdSnapshot(t, file)
		edit(t, file, "CREATE TABLE pile AS SELECT zeroblob(17 << 20)")
		if <-time.After(25 * time.Second); m.h.Parts() < 4 {
			t.Error("the merge has ended next to a reader")
		}
		leave()
		if <-time.After(25 * time.Second); m.h.Parts() >= 4 {
			t.Error("the merge has not ended after the reader has gone")
		}
	})
}

// During a backup, the pages of a merge pile up in the log of changes.
func TestMergesSlowDownForAReader(t *testing.T) {
	file := beforeAMerge(t)
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: file})
		leave := holdSnapshot(t, file)
		time.Sleep(1900 * time.Millisecond) //nolint:forbidigo // in a bubble
		if m.h.Parts() < 4 {
			t.Error("the merge has ended next to a reader")
		}
		leave()
		m.say("hi").Stored()
		time.Sleep(3 * time.Second) //nolint:forbidigo // in a bubble
		if parts := m.h.Parts(); parts >= 4 {
			t.Errorf("%d parts are left after the reader has gone", parts)
		}
	})
}

// Whether FTS5 drops erased words depends on the shape of the index, which each merge changes.
func TestEraseDropsWordsFromEachShapeOfIndex(t *testing.T) {
	const (
		add = `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i < ?2)
			INSERT INTO message (at, sender, text) SELECT 0, ?1, printf('%x%ssecret', i*7919, ?1) FROM n`
		optimize = "INSERT INTO word (word) VALUES ('optimize')"
	)
	for _, c := range []struct {
		erased, kept int
		byHand       bool
	}{{1, 1, false}, {1, 1, true}, {300, 1, false}, {300, 1, true}, {190, 1000, false}} {
		file := stored(t, "hello")
		do := func(statement string, args ...any) { edit(t, file, "PRAGMA secure_delete = ON; "+statement, args...) }
		do(add, "bob", c.erased)
		do(add, "carol", c.kept)
		do(add, "dave", 1000)
		for range 3 { // this leaves empty levels behind
			do(add, "dave", 1)
			do(optimize)
		}
		for i := range 4 { // in parts that are smaller than the index
			do("DELETE FROM message WHERE sender = 'dave' AND id % 4 = ?", i)
		}
		do(optimize)
		if c.byHand {
			do("DELETE FROM message WHERE sender = 'bob'; " + optimize)
		}
		synctest.Test(t, func(t *testing.T) {
			open(t, history.Options{File: file})
			_, err := history.Erase(t.Context(), file, "bob")
			must(t, err)
		})
		if b, err := os.ReadFile(file); err != nil || strings.Contains(string(b), "bobsecret") {
			t.Errorf("%+v: the file still has erased words (%v)", c, err)
		}
		do("INSERT INTO word (word, rank) VALUES ('integrity-check', 1)")
	}
}

// After an erase, ordinary merges must still drop the words of expired messages.
func TestIndexStaysSmallAfterAnErase(t *testing.T) {
	const turnOver = `DELETE FROM message;
		WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i < 20)
		INSERT INTO message (at, sender, text) SELECT 0, 'ann', hex(randomblob(200)) FROM n;
		INSERT INTO word (word, rank) VALUES ('merge', 10000);`
	file := stored(t, "hello")
	synctest.Test(t, func(t *testing.T) {
		for range 3 {
			edit(t, file, turnOver)
			_, err := history.Erase(t.Context(), file, "bob")
			must(t, err)
		}
	})
	edit(t, file, "PRAGMA synchronous = OFF;"+strings.Repeat(turnOver, 100))
	edit(t, file, "INSERT INTO word (word, rank) VALUES ('integrity-check', 1)")
	db, err := sql.Open("sqlite", file)
	must(t, err)
	defer db.Close()
	var pages int
	if must(t, db.QueryRow("SELECT count(*) FROM word_data").Scan(&pages)); pages > 100 {
		t.Errorf("the index of 8 KB of text has %d pages", pages)
	}
}
