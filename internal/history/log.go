package history

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"parley/proto"
)

// Options of a [Log]. The zero value has the newest messages in memory, and no file.
type Options struct {
	File        string    // a SQLite file; empty: memory alone
	Retention   Retention // what the file keeps
	MemoryLines int       // default [DefaultMemoryLines]
	MemoryBytes int       // also limits the queue for the disk; default [DefaultMemoryBytes]
	Log         *slog.Logger
	Now         func() time.Time // default [time.Now]

	Backup      string        // a file for regular copies of File, see [Backup]; empty: none
	BackupEvery time.Duration // the time between two of them

	// Committed, if not nil, is called for each group of messages, in the order of the
	// IDs. It gets the newest ID, whether the group is on disk, and how long that took.
	// Messages that [Log.Append] refused do not count.
	Committed func(upTo int64, kept bool, took time.Duration)
	// Overdue, if not nil, gets the newest ID that has waited so long for the disk that its
	// sender must wait no longer. Committed still follows.
	Overdue func(upTo int64)

	logLimit int64         // default [logLimit], less in tests
	ranked   int           // default [maxRanked], less in tests
	retry    time.Duration // default [retryTime], more in tests
}

func (o Options) orDefaults() Options {
	o.MemoryLines = cmp.Or(o.MemoryLines, DefaultMemoryLines)
	o.MemoryBytes = cmp.Or(o.MemoryBytes, DefaultMemoryBytes)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	o.logLimit = cmp.Or(o.logLimit, logLimit)
	o.ranked = cmp.Or(o.ranked, maxRanked)
	o.retry = cmp.Or(o.retry, retryTime)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Committed == nil {
		o.Committed = func(int64, bool, time.Duration) {}
	}
	return o
}

// Log gives messages their IDs and times, and stores them. [Log.Append] is called in the
// order of P-81, so that is the order of IDs. Make it with [Open] and end it with
// [Log.Close].
//
// The newest messages are in memory, including those in the queue of the writer.
type Log struct {
	History
	opts    Options
	file    *file // nil: memory has all there is
	lock    *lock
	watched []watched

	unshared atomic.Bool // another program has made its own -shm file

	backedUp atomic.Int64 // see [Log.BackedUp]
	recorded atomic.Int64 // the value of unkept that the file has
	stored   int64        // the file's newest ID after our last commit; the writer owns it
	marked   bool         // the [gapMark] exists; one goroutine owns it, and then Close

	wake    chan struct{}   // something is queued; one is enough
	life    context.Context //nolint:containedctx // it is the life of the goroutines below
	stop    context.CancelFunc
	running sync.WaitGroup // the writer, maintenance and backups

	// The lock of History guards what follows.
	queue    []*batch      // batches that wait for the disk
	progress chan struct{} // closed when the queue gets shorter
	moved    time.Time     // when that last happened
	queued   int           // bytes in the queue, with what the batches cost
	unmerged int64         // such bytes since the index last had nothing to merge
	settled  int64         // such bytes that have ever left the queue
	unkept   int64         // the newest ID that was not stored since the start
	disk     Disk
	told     error // which of [lasting] was last logged since messages were stored
	erasures int64 // how many the file had when memory was last cleared for it
	warned   bool  // of a clock that went back
}

// Disk is the state of the file.
type Disk struct {
	Stored  uint64 // messages stored since the start
	Refused uint64 // messages that could not be stored
	Waiting int    // messages in the queue
	Err     error  // why messages are not stored at present, or nil
}

// Open opens the file, and creates a missing one. A file that is damaged, or of a later
// version, is an error, and nothing in it is changed.
func Open(opts Options) (*Log, error) {
	opts = opts.orDefaults()
	l := &Log{
		History: newHistory(opts), opts: opts,
		wake: make(chan struct{}, 1), progress: make(chan struct{}),
	}
	l.life, l.stop = context.WithCancel(context.Background())
	l.Start(opts.Now().UnixMicro()) // IDs that other starts gave without a file lie below
	if opts.File == "" {
		return l, nil
	}
	if err := l.open(); err != nil {
		if hasCode(err, ioError) || hasCode(err, cannotOpen) {
			err = fmt.Errorf("%w; make sure that the disk has room, and that this user may write the -wal and -shm files. "+
				"Stop any server that still uses them. If the disk has failed and works again, restart the machine", err)
		}
		return nil, fmt.Errorf("history file %s: %w", opts.File, err)
	}
	if err := l.file.rehearse(); !isLocked(err) { // or only the first message would find a full disk, or a read-only file
		l.note(err)
	}
	if risk := mountRisk(l.lock.name); risk != "" {
		l.log.Warn("the mount of the history file is risky", "file", opts.File, "why", risk)
	}
	l.mergeBacklog()
	l.running.Go(l.run)
	l.running.Go(l.watchWrites)
	l.running.Go(l.tendIndex)
	l.running.Go(l.tendLog)
	l.running.Go(l.tendMessages)
	l.running.Go(func() { l.repeat(markTime, l.markGap) })
	if opts.Overdue != nil {
		l.running.Go(l.reportOverdue)
	}
	if opts.Backup != "" {
		l.running.Go(l.backUp)
	}
	return l, nil
}

func (l *Log) open() (err error) {
	if l.lock, err = newLock(l.opts.File); err != nil {
		return err
	}
	if l.file, err = openFile(l.lock.name, true, l.present); err != nil {
		l.lock.release()
		return err
	}
	l.archive, l.file.data, l.file.witness, l.file.retry = l.file, l.lock.file, l.lock.file, l.opts.retry
	if err := l.file.admit(l.file.lockLog, l.file.doubtLog, l.file.check, l.load, l.watch); err != nil {
		l.lock.release()
		return err
	}
	fileChecked.announce(l.file.log)
	return nil
}

const (
	// spareIDs is how many IDs a start needs: more than anybody can use.
	spareIDs = 1 << 40
	// MaxAhead is the maximum lead of the file's newest time over the clock. Within it,
	// new messages get that time, so that times never fall. Beyond it, one of the
	// clocks was wrong.
	MaxAhead = time.Hour
)

// load reads what the file has.
func (l *Log) load() error {
	// A row put in by hand may have an ID above all that a server has given.
	const read = "SELECT max(newest, (SELECT coalesce(max(id), 0) FROM message)), newest, at, lost, erasures FROM state"
	var newest, at int64
	scan := func() error {
		return l.file.read.QueryRow(read).Scan(&newest, &l.stored, &at, &l.memory.lost, &l.erasures)
	}
	err := scan()
	if errors.Is(err, sql.ErrNoRows) {
		// A new file does not contain the messages from before its creation.
		err = errors.Join(l.file.change("INSERT INTO state (only, newest, at, lost, erasures) VALUES (1, ?, 0, ?, 0)", l.given, l.given), scan())
	}
	if err != nil {
		return err
	}
	if newest > proto.MaxID-spareIDs {
		return fmt.Errorf("it is damaged: its newest ID is %d, and none above %d may be given", newest, int64(proto.MaxID))
	}
	if newest > l.given { // after a crash, the last IDs that were given are not in the file
		l.given = newest + unmarked
	}
	l.loadGap()
	if l.given > l.now().UnixMicro() { // the next start must be above this one, even without a commit
		_ = l.file.try(func(tx *sql.Tx) error { // if the file is locked, the first commit does it
			_, err := tx.Exec("UPDATE state SET newest = ?", l.given)
			return err
		})
	}
	if ahead := at - l.now().UnixMilli(); ahead <= MaxAhead.Milliseconds() {
		l.clock.last = at
	} else {
		l.log.Warn("the history file is from the future: this clock was or is wrong; new messages get its time",
			"file", l.opts.File, "newest", formatTime(at))
	}
	found, err := l.file.Before(context.Background(), newest+1, l.memory.maxLines, l.memory.maxBytes)
	for _, m := range found {
		l.memory.add(&batch{first: m.Stamp.ID, n: 1, wire: m.Line, time: m.Stamp.Time, place: archived})
	}
	return err
}

// Append takes the n lines of wire, each `msg SENDER TEXT` with its LF, published together,
// and never waits. It returns the stamp of the first; the others have the IDs after it. wire
// must not change any more. If waits is true, the messages are queued for the disk, and
// [Options.Committed] tells whether they are kept.
func (l *Log) Append(wire []byte, n int) (first proto.Stamp, kept, waits bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.disk.Err != nil {
		wire = bytes.Clone(wire) // its array may have refused messages, which count nowhere (P-74)
	}
	b := &batch{first: l.given + 1, n: n, wire: wire}
	now := l.now()
	if b.at, b.time = l.clock.tell(now); b.at-now.UnixMilli() > MaxAhead.Milliseconds() && !l.warned {
		l.warned = true
		l.log.Warn("the clock went back: the time of messages stands still, so they do not expire; restart the server", "time_of_messages", b.time)
	}
	l.given = b.last()
	if l.file != nil {
		l.enqueue(b)
	}
	l.memory.add(b)
	return proto.Stamp{ID: b.first, Time: b.time}, l.file == nil, b.place == queued
}

// Disk returns the state of the file. It is zero without one.
func (l *Log) Disk() Disk {
	if l.file == nil {
		return Disk{}
	}
	_ = l.checkFiles() // it is in the result
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.disk
}

// Page is [History.Page] without messages that an operator has erased from the file.
func (l *Log) Page(ctx context.Context, size int, p proto.Page, newest int64) ([]byte, error) {
	return l.look(ctx, func(ctx context.Context) ([]byte, error) {
		if err := l.forgetErased(ctx); err != nil {
			return nil, err
		}
		return l.page(ctx, size, p, newest)
	})
}

// forgetErased clears the memory if messages were erased since the last call. The
// remaining messages are in the file.
func (l *Log) forgetErased(ctx context.Context) error {
	if l.file == nil {
		return nil
	}
	if err := l.file.askDisk(ctx); err != nil {
		return err
	}
	var erasures int64
	err := l.file.read.QueryRowContext(ctx, "SELECT erasures FROM state").Scan(&erasures)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil && erasures > l.erasures {
		l.erasures = erasures
		l.memory.forget()
	}
	return err
}

const (
	// settleTime is how long the queue may stand still before no search waits for it. A client that
	// has closed would stay a member during all its searches (P-11).
	settleTime = 250 * time.Millisecond
	// commitTime is how long a search waits for the writer without giving up its turn.
	commitTime = 10 * groupTime
)

// Search answers search from the messages up to newest (P-84). The caller has a
// [History.Turn], which Search may end early with done. The error is that of the file, or of ctx.
func (l *Log) Search(ctx context.Context, words []byte, newest int64, done func()) ([]byte, error) {
	if l.file == nil {
		return l.History.Search(ctx, words, newest, done)
	}
	return l.look(ctx, func(ctx context.Context) ([]byte, error) {
		if err := l.file.askDisk(ctx); err != nil { // first: after a long wait, a healthy disk would have no time left
			return nil, err
		}
		done, err := l.awaitAside(ctx, newest, done)
		if err != nil {
			return nil, errCostly
		}
		defer done()
		var found []Message
		err = l.turns.quickOrSlow(ctx, done, func(ctx context.Context) (err error) {
			found, err = l.search(ctx, string(words), newest)
			return err
		})
		if err != nil {
			return nil, err
		}
		return appendMessages(proto.AppendSearch(nil, len(found)), found), nil
	})
}

// search looks in the file, and in the queue if that is stuck.
func (l *Log) search(ctx context.Context, words string, newest int64) ([]Message, error) {
	stuck, stored, err := l.await(ctx, newest)
	if err != nil {
		return nil, err
	}
	waiting, err := searchQueue(ctx, stuck, words, newest, l.opts.ranked)
	if err != nil {
		return nil, err
	}
	if err := l.file.askDisk(ctx); err != nil { // again: seconds may have passed
		return nil, err
	}
	older, err := l.file.search(ctx, words, stored, l.opts.ranked)
	return fit(append(waiting, older...), proto.MaxFound, proto.MaxBlock), err
}

// awaitAside is await for the holder of a turn, and returns the turn that it has afterwards. During a long
// wait it has none, because other searches and [Log.tendLog] would wait behind it.
func (l *Log) awaitAside(ctx context.Context, newest int64, done func()) (func(), error) {
	brief, cancel := context.WithTimeout(ctx, commitTime)
	defer cancel()
	if _, _, err := l.await(brief, newest); err == nil {
		return done, nil
	}
	done()
	if _, _, err := l.await(ctx, newest); err != nil {
		return nil, err
	}
	return l.Turn(ctx, proto.Search)
}

// await waits until all messages up to newest are on disk. If the disk is stuck, it returns their
// batches that still wait, and the newest ID before those. It does not return a queue that moves.
// A search of that repeats the writer's work, and many would keep the writer from ever catching up.
func (l *Log) await(ctx context.Context, newest int64) (stuck []*batch, stored int64, _ error) {
	for {
		l.mu.Lock()
		queue, progress, moved := l.queue, l.progress, l.moved
		l.mu.Unlock()
		queue = queue[:sort.Search(len(queue), func(i int) bool { return queue[i].first > newest })]
		if len(queue) == 0 {
			return nil, newest, nil
		}
		select {
		case <-progress:
		case <-time.After(settleTime - min(time.Since(moved), time.Since(queue[0].since))):
			return queue, queue[0].first - 1, nil
		case <-ctx.Done():
			return nil, 0, errCostly
		}
	}
}
