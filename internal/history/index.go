package history

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"
)

const (
	// longStep is the time after which a step of a merge gives way to messages.
	longStep = 25 * time.Millisecond
	// maxUnmerged is how many bytes of messages may pass a merge. Without a limit, parts of the
	// index would pile up until SQLite merges all of them within a commit.
	maxUnmerged = 1 << 20
	// maxUncopied is how many pages may wait in SQLite's log before a merge makes only one step a second.
	maxUncopied = 4 * copyPages
	// restPerPage limits what cancelled steps write to about 1 MB a second. Steps that write little
	// need no rest. It would let the parts pile up that an erase adds.
	restPerPage = 4 * time.Millisecond
	// manyParts is more than a merged index has. maxShare is how many steps of a merge follow one
	// removal at most, and timePerPart how long each may take; see mergeShare.
	manyParts   = 32
	maxShare    = 4
	timePerPart = 2 * time.Millisecond
	// crisisParts is how many parts of one size SQLite merges within a commit. For each part beyond
	// half as many, the writer merges pagesPerPart pages; see keepUp.
	crisisParts  = 256
	pagesPerPart = 8
	// backlogPages is more than the lowest level of the index has after a flood, about 32 MiB.
	backlogPages = 8192
)

// tendIndex merges new parts of the index into older ones. SQLite would do so within a commit,
// whose senders would wait for up to a second.
func (l *Log) tendIndex() {
	_ = l.file.setIndex(l.life, "automerge", 0)
	_ = l.file.setIndex(l.life, "crisismerge", crisisParts)
	l.tend(func(bool) {
		pages, err := l.mergeStep()
		for err == nil && pages >= mergePages && !l.wouldPileUp() {
			pages, err = l.mergeStep()
		}
		l.noteDamage(err)
		switch {
		case errors.Is(err, context.Canceled):
			l.awaitPause(time.Duration(pages) * restPerPage)
		case err == nil && pages < mergePages:
			l.mu.Lock()
			defer l.mu.Unlock()
			l.unmerged = 0
		case err == nil:
			l.awaitReader()
		}
	})
}

// mergeBacklog merges large parts that another program has added, while no sender can wait for that.
// tendIndex would not finish before SQLite merges them within a commit. It ends at an error, such as a
// locked file, or if a reader lets the log pile up.
func (l *Log) mergeBacklog() {
	const budget = 32 * mergePages
	parts, size := l.file.lowestLevel()
	if parts <= manyParts || size < backlogPages {
		return
	}
	l.log.Info("merging the search index before the start", "file", l.opts.File, "parts", parts)
	for pages := budget; pages >= budget && parts > manyParts && l.file.uncopied() <= maxPile; parts, _ = l.file.lowestLevel() {
		err := l.file.transactUntil(time.Now(), func(tx *sql.Tx) (err error) {
			pages, err = merge(l.life, tx, budget)
			return err
		})
		if err != nil {
			return
		}
	}
}

// awaitReader interrupts a long merge while a reader keeps much in SQLite's log, and the merge can
// wait. Even one step a second could fill the disk.
func (l *Log) awaitReader() {
	for !l.isFlooded() && l.file.uncopied() > maxPile {
		select {
		case <-time.After(tendEvery):
		case <-l.life.Done():
			return
		}
	}
}

func (l *Log) mergeStep() (pages int, err error) {
	err = l.file.gently(l.life, func(tx *sql.Tx) (more bool, err error) {
		pages, err = l.mergeOrGiveWay(tx)
		return false, err
	})
	return pages, err
}

// wouldPileUp reports whether a reader, such as a backup, keeps changes in SQLite's log, and a merge can
// still wait. When the reader leaves, the disk gets all of them at once, and senders wait behind them.
func (l *Log) wouldPileUp() bool { return !l.isFlooded() && l.file.uncopied() > maxUncopied }

// isFlooded reports whether so many messages have passed a merge that it can wait no longer.
func (l *Log) isFlooded() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.unmerged > maxUnmerged
}

// awaitPause waits until the chat pauses or a merge can wait no longer, at most for a time. A
// cancelled step may have written many megabytes, and the next sender waits until they are on disk.
func (l *Log) awaitPause(most time.Duration) {
	for seen := int64(-1); most >= tendEvery; most -= tendEvery {
		l.mu.Lock()
		unmerged := l.unmerged
		l.mu.Unlock()
		if unmerged == seen || unmerged > maxUnmerged {
			return
		}
		seen = unmerged
		select {
		case <-time.After(tendEvery):
		case <-l.life.Done():
			return
		}
	}
}

// mergeOrGiveWay is merge, but it cancels a long step when messages wait for the file. So such a
// step succeeds in a pause of the chat. No budget can shorten it, because FTS5 stops only between
// two words, and does not count erased ones.
func (l *Log) mergeOrGiveWay(tx *sql.Tx) (pages int, err error) {
	ctx, cancel := context.WithCancel(l.life)
	watched := make(chan struct{})
	defer func() { cancel(); <-watched }()
	go func() {
		defer close(watched)
		for wait := longStep; ; wait = groupTime {
			select {
			case <-ctx.Done():
				return
			case <-time.After(wait):
			}
			if l.mayPassMerge() {
				cancel()
			}
		}
	}()
	return merge(ctx, tx, mergePages)
}

// mayPassMerge reports whether messages wait for the file, and a merge can still wait for them.
func (l *Log) mayPassMerge() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.queue) > 0 && l.unmerged <= maxUnmerged
}

// keepUp follows each commit. In a flood, it merges the more, the further tendIndex has fallen
// behind. Without this backpressure, one commit would merge gigabytes, and a stop would wait for it (P-73).
func (l *Log) keepUp() {
	if !l.isFlooded() || l.life.Err() != nil {
		return
	}
	l.noteDamage(l.file.transactUntil(time.Now(), func(tx *sql.Tx) error {
		var parts int
		err := cmp.Or(l.present(), tx.QueryRow(countParts).Scan(&parts))
		if excess := parts - crisisParts/2; err == nil && excess > 0 {
			_, err = merge(l.life, tx, excess*pagesPerPart)
		}
		return err
	}))
}

// mergeShare follows each [removeSome], which adds a part to the index. It merges while there are many
// parts and hasTime agrees. The server alone would fall behind, until SQLite merges them within a commit.
//
// It cancels a long step, as mergeOrGiveWay does. The limit grows with the parts, or no step would
// succeed on a busy machine. It ignores errors: a disk that is too full to merge needs the removal most.
// Senders wait for each attempt, so after a failure it rests until there are manyParts more.
func (f *file) mergeShare(ctx context.Context, hasTime func() bool) {
	for range maxShare {
		parts, err := f.countParts(ctx)
		f.failedAt = min(f.failedAt, parts) // the server may have merged since
		if err != nil || parts <= f.failedAt+manyParts || !hasTime() {
			return
		}
		var pages int
		err = f.gently(ctx, func(tx *sql.Tx) (more bool, err error) {
			step, cancel := context.WithTimeout(ctx, time.Duration(parts)*timePerPart)
			defer cancel()
			pages, err = merge(step, tx, mergePages)
			return false, err
		})
		if err != nil {
			f.failedAt = parts
			time.Sleep(longStep) // or senders would wait for the next removal too
			return
		}
		if f.failedAt = 0; pages < mergePages {
			return
		}
	}
}

// countParts counts the parts of the index, which FTS5 calls segments. It reads only one row of each.
const countParts = `WITH RECURSIVE part (id) AS (SELECT min(segid) FROM word_idx UNION ALL
	SELECT (SELECT min(segid) FROM word_idx WHERE segid > id) FROM part WHERE id NOT NULL)
	SELECT count(id) FROM part`

func (f *file) countParts(ctx context.Context) (n int, err error) {
	if err = f.askDisk(ctx); err == nil {
		err = f.read.QueryRowContext(ctx, countParts).Scan(&n)
	}
	return n, err
}

// setIndex changes a setting of the index, which stays in the file.
func (f *file) setIndex(ctx context.Context, name string, value int) error {
	return f.gently(ctx, func(tx *sql.Tx) (more bool, err error) {
		_, err = tx.Exec("INSERT INTO word (word, rank) VALUES (?, ?)", name, value)
		return false, err
	})
}

// merge merges about budget pages of the index, and returns how many it wrote, also if ctx ends.
// There is more to merge if it has used the budget: what a server adds meanwhile is less.
func merge(ctx context.Context, tx *sql.Tx, budget int) (pages int, err error) {
	var before, after int
	const changes = "SELECT total_changes()"
	if err := tx.QueryRow(changes).Scan(&before); err != nil {
		return 0, err
	}
	_, err = tx.ExecContext(ctx, "INSERT INTO word (word, rank) VALUES ('merge', ?)", budget)
	err = cmp.Or(err, tx.QueryRow(changes).Scan(&after))
	return after - before, err
}

// rewriteIndex merges all of the index, because only that drops the words of erased messages. Then it
// empties SQLite's log, which has old pages.
func (f *file) rewriteIndex(ctx context.Context) error {
	// Without it, FTS5 leaves an index in three parts as it is, with the work half done.
	if err := f.setIndex(ctx, "usermerge", 2); err != nil {
		return err
	}
	if err := errors.Join(f.mergeAll(ctx), f.endMergeAll(context.WithoutCancel(ctx))); err != nil {
		return err
	}
	return f.awaitEmptyLog(ctx)
}

func (f *file) mergeAll(ctx context.Context) error {
	err := f.gently(ctx, func(tx *sql.Tx) (more bool, err error) { return false, beginMergeAll(ctx, tx) })
	for pages := mergePages; pages >= mergePages && err == nil; {
		if err := f.awaitRoom(ctx, maxPile); err != nil {
			return fmt.Errorf("the search index may still have erased words: %w; erase again later", err)
		}
		err = f.gently(ctx, func(tx *sql.Tx) (more bool, err error) {
			pages, err = merge(ctx, tx, mergePages)
			return false, err
		})
	}
	return err
}

// beginMergeAll begins to merge all parts into the top level of the index. Only there does FTS5 drop
// erased words. A negative budget asks for that, but FTS5 goes up just one level if all parts are
// on the same one. So we ask twice. The first merge takes a filler up, and deleting that adds a part below.
func beginMergeAll(ctx context.Context, tx *sql.Tx) error {
	filler := strings.Repeat("x ", 5000) // two pages, or FTS5 would move a small index down to the next part
	for _, addPart := range []string{
		"INSERT INTO word (rowid, text) VALUES (-1, ?)",
		"INSERT INTO word (word, rowid, text) VALUES ('delete', -1, ?)",
	} {
		if _, err := tx.Exec(addPart, filler); err != nil {
			return err
		}
		if _, err := merge(ctx, tx, -mergePages/2); err != nil {
			return err
		}
	}
	return nil
}

// endMergeAll prepares the index for ordinary merges again.
func (f *file) endMergeAll(ctx context.Context) error {
	if err := f.setIndex(ctx, "usermerge", 4); err != nil {
		return err
	}
	return f.gently(ctx, trimLevels)
}
