package history

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
	"time"
)

const (
	// groupTime is the least time from one commit to the next: what arrives meanwhile goes
	// to the disk together.
	groupTime = 5 * time.Millisecond
	// maxGroup bounds a group, in bytes. batchCost is what a batch takes besides its lines.
	maxGroup  = 64 << 10
	batchCost = 128
	// groupSpan bounds a group in time, because its messages give up on a locked file together.
	groupSpan = time.Second
	// maxWaiting bounds the queue in messages. Short ones take SQLite longer than their size
	// suggests, and a sender with stamps waits for all messages before its own.
	maxWaiting = 20_000
	// senderTime is how long a sender waits for the disk. Messages to it wait behind its answer, and
	// would be lost if its client gave up, which ours do after 10 s.
	senderTime = 7 * time.Second
	// closeTime is how long a stop goes on writing at least.
	closeTime = time.Second
	// queryTime is how long a stop waits for the queries of other programs. Those of an export are short.
	queryTime = 200 * time.Millisecond
	// retryEvery is how often a server tries to write again after a failure.
	retryEvery = time.Second
)

// errSlow is why messages are not stored although no write has failed.
var errSlow = errors.New("the disk is too slow, or another program has locked the file")

// enqueue adds a batch to the queue if there is room. The lock is held.
func (l *Log) enqueue(b *batch) {
	if l.queued+b.cost() > l.opts.MemoryBytes || l.disk.Waiting+b.n > maxWaiting {
		l.disk.Refused += uint64(b.n)
		l.unkept = b.last()
		l.note(errSlow)
		return
	}
	b.place, b.since = queued, time.Now()
	l.disk.Waiting += b.n
	l.queue = append(l.queue, b)
	l.queued += b.cost()
	l.unmerged += int64(b.cost())
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

func (b *batch) cost() int { return len(b.wire) + batchCost }

// run is the writer. It commits what is queued, in groups.
func (l *Log) run() {
	retry := time.NewTicker(retryEvery)
	defer retry.Stop()
	advised := false
	for {
		select {
		case <-retry.C:
			l.secureLog()
			advised = advised || l.adviseRescue()
			l.retry()
		case <-l.wake:
			l.commit()
			time.Sleep(groupTime)
		case <-l.life.Done():
			l.commit()
			return
		}
	}
}

// reportOverdue calls [Options.Overdue]. The writer cannot, because the disk may block it.
func (l *Log) reportOverdue() {
	l.repeat(time.Second, func() {
		if upTo := l.overdue(senderTime); upTo > 0 {
			l.opts.Overdue(upTo)
		}
	})
}

// overdue returns the newest ID that has waited for this time, or 0. A wait of senderTime is a failure.
func (l *Log) overdue(wait time.Duration) (upTo int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.queue {
		if time.Since(b.since) < wait {
			break
		}
		upTo = b.last()
	}
	if upTo > 0 && wait >= senderTime && l.disk.Err == nil {
		l.note(errSlow)
	}
	return upTo
}

// retry writes to the file if the last attempt failed. So an operator sees that a full disk
// has space again, although nobody speaks.
func (l *Log) retry() {
	l.mu.Lock()
	failure := l.disk.Err
	l.mu.Unlock()
	if failure == nil {
		return
	}
	err := l.present()
	if err == nil {
		err = l.storeGap()
	}
	if err == nil && !hasCode(failure, corrupt) {
		err = l.file.rehearse()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !hasCode(l.disk.Err, corrupt) { // only a message shows that a damaged index works again
		l.note(err)
	}
}

// rehearse stores a long message, and removes it in the same commit. A smaller change may still fit
// on a disk that is too full for any message.
func (f *file) rehearse() error {
	err := f.transactUntil(time.Now(), func(tx *sql.Tx) error {
		const both = "INSERT INTO message (at, sender, text) VALUES (0, '', printf('%*s', ?, '')); DELETE FROM message WHERE id = last_insert_rowid()"
		_, err := tx.Exec(both, maxGroup)
		return err
	})
	if err != nil {
		return err
	}
	return f.sync()
}

const lostUpTo = "UPDATE state SET newest = max(newest, ?1), lost = max(lost, ?1)"

// storeGap records in the file up to where messages are missing. It does not wait for a
// locked file, because queued messages would wait longer.
func (l *Log) storeGap() error {
	l.mu.Lock()
	unkept := l.unkept
	l.mu.Unlock()
	err := l.file.transactUntil(time.Now(), func(tx *sql.Tx) error {
		// Like a commit of messages, this fails if somebody has deleted the row.
		return tx.QueryRow(lostUpTo+" RETURNING lost", unkept).Scan(new(int64))
	})
	if err == nil && l.present() == nil { // else the next start opens another file
		l.recorded.Store(unkept)
	}
	return err
}

// commit stores all that is queued, a group at a time.
func (l *Log) commit() {
	l.mu.Lock()
	waiting := l.queue
	l.mu.Unlock()
	for _, group := range groupsOf(waiting) {
		l.store(group)
	}
}

// groupsOf splits batches into groups of about maxGroup bytes.
func groupsOf(batches []*batch) (groups [][]*batch) {
	for len(batches) > 0 {
		n, size := 0, 0
		for ; n < len(batches) && size < maxGroup && batches[n].since.Sub(batches[0].since) < groupSpan; n++ {
			size += batches[n].cost()
		}
		groups, batches = append(groups, batches[:n]), batches[n:]
	}
	return groups
}

// store puts a group on disk, and says how that went.
func (l *Log) store(group []*batch) {
	began := time.Now()
	newest := group[len(group)-1]
	var unkept, erasures int64
	err := l.present()
	if l.file.hurry.Load() {
		err = errors.New("the server stopped before the disk had taken them")
	}
	if err == nil {
		err = l.file.transactUntil(group[0].since.Add(lockTime), func(tx *sql.Tx) error {
			if err := l.noteSetBack(tx); err != nil {
				return err
			}
			if err := insert(context.Background(), tx, group); err != nil {
				return err
			}
			l.mu.Lock()
			unkept = l.unkept
			l.mu.Unlock()
			// The file also says which messages are not in it.
			return tx.QueryRow("UPDATE state SET newest = ?, at = ?, lost = max(lost, ?) RETURNING erasures",
				newest.last(), newest.at, unkept).Scan(&erasures)
		})
	}
	if err == nil {
		err = l.file.sync()
	}
	if err == nil { // again: the wait for a lock may be long, and an emptied log may show only after a commit
		err = l.present()
	}
	if err == nil {
		l.recorded.Store(unkept)
		l.stored = newest.last()
	}
	l.settle(group, erasures, err)
	l.opts.Committed(newest.last(), err == nil, time.Since(began))
	if err == nil {
		l.keepUp()
	}
}

// noteSetBack notes a gap if the file has lost messages since our last commit. SQLite's command
// .restore does that without replacing the file.
func (l *Log) noteSetBack(tx *sql.Tx) error {
	var newest int64
	if err := tx.QueryRow("SELECT newest FROM state").Scan(&newest); err != nil || newest >= l.stored {
		return err
	}
	l.log.Error("another program has set the history back: newer messages are lost", "file", l.opts.File)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unkept, l.memory.lost = max(l.unkept, l.stored), max(l.memory.lost, l.stored)
	l.stored = newest
	return nil
}

// insert stores many rows with one statement, because each statement adds a part to the index.
func insert(ctx context.Context, tx *sql.Tx, batches []*batch) error {
	const columns, maxRows = 4, 64 // SQLite limits the values of a statement
	var values []any
	for _, b := range batches {
		for _, m := range b.messages() {
			sender, text := m.Parts()
			values = append(values, m.Stamp.ID, b.at, sender, text)
		}
	}
	for some := range slices.Chunk(values, maxRows*columns) {
		rows := strings.Repeat(",(?, ?, ?, ?)", len(some)/columns)[1:]
		if _, err := tx.ExecContext(ctx, "INSERT INTO message (id, at, sender, text) VALUES "+rows, some...); err != nil {
			return err
		}
	}
	return nil
}

// settle notes whether a group is on disk. erasures is how many the file had by then.
func (l *Log) settle(group []*batch, erasures int64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	place, count := archived, &l.disk.Stored
	if err != nil {
		place, count = nowhere, &l.disk.Refused
		l.unkept = max(l.unkept, group[len(group)-1].last())
	}
	for _, b := range group {
		b.place = place
		*count += uint64(b.n)
		l.disk.Waiting -= b.n
		l.queued -= b.cost()
		l.settled += int64(b.cost())
	}
	// The old array holds lines that are on disk. A search may still read it, so it must not change.
	l.queue = slices.Clone(l.queue[len(group):])
	l.note(err)
	if err == nil && erasures < l.erasures {
		l.memory.forget() // some of the group may have been erased since
	}
	close(l.progress)
	l.progress, l.moved = make(chan struct{}), time.Now()
}

// lasting are the failures that end only when an operator acts.
var lasting = []error{errRepair, errDamaged, errUnshared, errEmptied, errLogLost, errDeleted, errReplaced}

// note notes why messages are not stored, or with nil that they are. It logs when that begins and ends,
// and when a failure becomes a lasting one. The lock is held.
func (l *Log) note(err error) {
	if err == nil && errors.Is(l.disk.Err, errSlow) && len(l.queue) > 0 {
		return // or a flood would change it with each group
	}
	i := slices.IndexFunc(lasting, func(kind error) bool { return errors.Is(err, kind) })
	isNews := i >= 0 && !errors.Is(err, l.told)
	if isNews {
		l.told = lasting[i]
	}
	if err != nil && l.disk.Err == nil || isNews {
		l.log.Error("messages are not stored", "file", l.opts.File, "error", err)
	} else if err == nil && l.disk.Err != nil {
		l.told = nil
		l.log.Info("messages are stored again", "file", l.opts.File)
	}
	l.disk.Err = err
}

// Close stores what is queued, and closes the file. It goes on until ctx ends, and for a
// second at least (P-73).
func (l *Log) Close(ctx context.Context) {
	if l.file == nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	hurry := time.AfterFunc(closeTime, func() {
		<-ctx.Done()
		l.file.hurry.Store(true)
	})
	defer hurry.Stop()
	err := l.file.awaitDisk(closeTime)
	l.stop()
	l.running.Wait()
	if err == nil && l.present() == nil {
		l.noteDamage(l.file.try(l.noteSetBack))
	}
	if l.unkept > 0 && !l.isDamaged() && !errors.Is(l.present(), errUnshared) {
		_ = l.storeGap() // if this fails, the mark remains
	}
	l.markGap()
	if err = cmp.Or(err, l.file.syncError()); err == nil { // else the next start does what is left
		err = l.closeFile()
	}
	if err != nil {
		l.log.Error("could not close the history", "file", l.opts.File, "error", err)
	}
	l.lock.release()
}

// closeFile leaves no changes in SQLite's log, or warns of them. They would destroy the next file of
// this name. SQLite empties its log only if no other program has the file open.
func (l *Log) closeFile() error {
	l.secureLog()
	for until := time.Now().Add(queryTime); l.present() == nil; time.Sleep(retryTime) {
		if !isLocked(l.file.emptyLog()) || l.file.hurry.Load() || time.Now().After(until) {
			break // the warning follows
		}
	}
	err := l.present()
	l.rescueLog()
	if !errors.Is(err, errUnshared) {
		err = l.file.close()
	}
	if logSize(l.lock.name) > 0 {
		l.log.Warn("the -wal file still has changes: if you move or replace the history, keep this file with the old one",
			"file", l.lock.name+"-wal")
	}
	return err
}
