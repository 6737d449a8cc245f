package history_test

import (
	"database/sql"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
)

// A step of a merge can take seconds, for example after an erase. Neither a sender nor a stop waits for it.
//
// Rules: X-4, P-73
func TestALongMergeGivesWay(t *testing.T) {
	file := stored(t, "first")
	edit(t, file, `CREATE TRIGGER endless BEFORE DELETE ON word_data BEGIN
		SELECT count(*) FROM (WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT i FROM n); END`)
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
