package history_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
	"parley/proto"
)

// logSize is how large the log of changes of a history file is.
func logSize(t *testing.T, file string) int64 {
	t.Helper()
	info, err := os.Stat(file + "-wal")
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

// awaitSmallLog waits until the log is small again: the store looks after it once a
// second.
func awaitSmallLog(t *testing.T, file string, limit int64) {
	t.Helper()
	await(t, "the log is small", func() bool { return logSize(t, file) <= limit })
}

func await(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	within := time.After(30 * time.Second)
	for look := time.Tick(10 * time.Millisecond); !isTrue(); {
		select {
		case <-look:
		case <-within:
			t.Fatalf("waited in vain until %s", what)
		}
	}
}

// fill says about so many bytes, and waits until they are on disk.
func fill(t *testing.T, h *history.Log, bytes int) {
	t.Helper()
	line := "msg bob " + strings.Repeat("x", 16_000) + "\n"
	lines := bytes/len(line) + 1
	if _, saved := h.Store([]byte(strings.Repeat(line, lines)), lines); !saved.Stored() {
		t.Fatal("not kept")
	}
}

// While another program reads, the log of changes grows. It shrinks once that program
// has gone, although nobody says anything. No sender waits until all of it is copied.
func TestLogShrinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 512 << 10
		file := newFile(t)
		m := open(t, history.Options{File: file}.WithLimits(limit, 0))
		m.say("hi").Stored()
		end := holdSnapshot(t, file)
		fill(t, m.h, 3*limit/2)
		if size := logSize(t, file); size <= limit {
			t.Fatalf("%d bytes: the reader does not hold it", size)
		}
		await(t, "commits stop copying the log", func() bool { return m.h.Pragma("wal_autocheckpoint") == "0" })
		end()
		awaitSmallLog(t, file, limit)
		await(t, "commits copy the log again", func() bool { return m.h.Pragma("wal_autocheckpoint") != "0" })
		_, saved := m.h.Store([]byte("msg bob the last\n"), 1)
		if !saved.Stored() {
			t.Error("not kept")
		}
		if block, err := m.h.Search(context.Background(), proto.MaxBlock, []byte("last"), m.h.Newest(), func() {}); err != nil || !strings.HasPrefix(string(block), "search 1\n") {
			t.Errorf("%q, %v", block, err)
		}
	})
}

// Senders wait while the system frees a part of the log. So neither the server nor a commit frees
// a large log at once.
func TestLargeLogShrinksInSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		m := open(t, history.Options{File: file})
		m.say("hi").Stored()
		end := holdSnapshot(t, file)
		edit(t, file, "CREATE TABLE ballast AS SELECT zeroblob(?)", 5*history.LogStep/2)
		end()
		until := time.Now().Add(time.Minute)
		for size := logSize(t, file); size > history.LogStep; {
			time.Sleep(300 * time.Millisecond) //nolint:forbidigo // in a bubble
			m.say("more").Stored()
			before := size
			if size = logSize(t, file); before-size > history.LogStep || time.Now().After(until) {
				t.Fatalf("the log had %d bytes, and now has %d", before, size)
			}
		}
	})
}

// Members that query the history without a pause do not let the log of changes grow
// without limit.
func TestLookersLetTheLogShrink(t *testing.T) {
	const limit = 512 << 10
	file := unindexed(t)
	m := open(t, history.Options{File: file, MemoryLines: 1}.WithLimits(limit, 0))
	m.say("hi").Stored()
	ctx, stop := context.WithCancel(context.Background())
	var lookers sync.WaitGroup
	for range 6 {
		lookers.Go(func() {
			for {
				done, err := m.h.Turn(ctx, proto.History)
				if err != nil {
					return
				}
				_, _ = m.h.Page(ctx, proto.MaxBlock, proto.Page{Range: proto.Since, N: proto.MaxPage}, m.h.Newest())
				done()
			}
		})
	}
	fill(t, m.h, 3*limit)
	awaitSmallLog(t, file, limit)
	stop()
	lookers.Wait()
}

// Those who look wait for their turn in the order in which they came; who gives up
// keeps nobody.
//
// Rules: X-10
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		var held []func()
		for {
			done, err := m.h.Turn(t.Context(), proto.Search)
			if err != nil { // all places are taken
				break
			}
			held = append(held, done)
		}
		if done, err := m.h.Turn(t.Context(), proto.History); err != nil {
			t.Error("pages wait for searches")
		} else {
			done()
		}
		var order []int
		for i := range 10 {
			ctx, cancel := context.WithCancel(t.Context())
			go func() {
				done, err := m.h.Turn(ctx, proto.Search)
				if err == nil {
					order = append(order, i) // one place is free, so they come one after the other
					done()
				}
			}()
			synctest.Wait()
			if i%2 == 0 {
				cancel()
			}
			defer cancel()
		}
		held[0]()
		synctest.Wait()
		if want := []int{1, 3, 5, 7, 9}; !slices.Equal(order, want) {
			t.Errorf("turns in the order %v, want %v", order, want)
		}
	})
}

// Slow searches run one after the other, and a quick one passes them.
//
// Rules: X-10
func TestSlowSearchesStepAside(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, began := open(t, history.Options{}), time.Now()
		search := func(takes time.Duration) {
			done, err := m.h.Turn(t.Context(), proto.Search)
			if err == nil {
				defer done()
				err = m.h.QuickOrSlow(t.Context(), done, func(ctx context.Context) error {
					select {
					case <-time.After(takes):
					case <-ctx.Done():
					}
					return ctx.Err()
				})
			}
			if err != nil {
				t.Error(err)
			}
		}
		var slow sync.WaitGroup
		for range 4 {
			slow.Go(func() { search(time.Second) })
		}
		synctest.Wait()
		if search(time.Millisecond); time.Since(began) >= time.Second {
			t.Errorf("the quick search took %v", time.Since(began))
		}
		if slow.Wait(); time.Since(began) < 4*time.Second {
			t.Errorf("the slow searches took %v together", time.Since(began))
		}
	})
}

// One client's costly search must not keep the place for longer than the next one waits. But if a long
// queue shortened that time, no search would finish any more.
//
// Rules: X-10
func TestCostlySearchGivesWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		search := func(after, takes time.Duration) error {
			<-time.After(after)
			ctx, cancel := context.WithTimeout(t.Context(), proto.QuerySeconds*time.Second)
			defer cancel()
			return m.h.QuickOrSlow(ctx, func() {}, func(ctx context.Context) error {
				select {
				case <-time.After(takes):
				case <-ctx.Done():
				}
				return ctx.Err()
			})
		}
		var others sync.WaitGroup
		for later := time.Millisecond; later < 5*time.Second; later += 100 * time.Millisecond {
			others.Go(func() { _ = search(0, time.Hour) })
			if err := search(later, 800*time.Millisecond); err != nil {
				t.Errorf("%v after a costly search: %v", later, err)
			}
			others.Wait()
		}
		for waiting, takes := range map[int]time.Duration{0: 4500 * time.Millisecond, 10: 3500 * time.Millisecond} {
			for range waiting {
				others.Go(func() { _ = search(time.Millisecond, takes) })
			}
			if err := search(0, takes); err != nil {
				t.Errorf("a search of %v, while %d wait: %v", takes, waiting, err)
			}
			others.Wait()
		}
	})
}

// TestTurnIsBounded has all places taken for good: the wait for one ends.
//
// Rules: X-10
func TestTurnIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		for range 1000 { // more than there are places
			if _, err := m.h.Turn(t.Context(), proto.Search); err != nil {
				return
			}
		}
		t.Error("there is no end of places")
	})
}

// The log of changes gets its turn although there is always somebody who looks: those
// who come later wait for it.
func TestLogGetsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		look := func() (done func(), err error) {
			ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
			defer cancel()
			return m.h.Turn(ctx, proto.History)
		}
		done, err := look()
		if err != nil {
			t.Fatal(err)
		}
		all := make(chan func())
		go func() { all <- m.h.AllTurns() }()
		synctest.Wait()
		if _, err := look(); err == nil {
			t.Fatal("a later query passes it")
		}
		done()
		done = <-all
		if _, err := look(); err == nil {
			t.Error("somebody looks at the same time")
		}
		done()
		if done, err = look(); err != nil {
			t.Error(err)
		}
		done()
	})
}

// Of words that are common the newest come first; a search that is called off ends.
//
// Rules: X-10
func TestSearchOfCommonWords(t *testing.T) {
	m := open(t, history.Options{File: newFile(t)}.WithLimits(0, 10))
	m.say("rare and rare", "a common and rare word", "common").Stored()
	for i := range 10 {
		m.say(fmt.Sprint("a common word ", i)).Stored()
	}
	for words, want := range map[string]string{
		"rare":        "rare and rare",
		"common":      "a common word 9",
		"rare common": "a common and rare word",
	} {
		block, err := m.h.Search(context.Background(), proto.MaxBlock, []byte(words), m.h.Newest(), func() {})
		_, lines, _ := strings.Cut(string(block), "\n")
		if first, _, _ := strings.Cut(lines, "\n"); err != nil || !strings.HasSuffix(first, "msg alice "+want) {
			t.Errorf("%s: first %q, want %q (%v)", words, first, want, err)
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := m.h.Search(ctx, proto.MaxBlock, []byte("common"), m.h.Newest(), func() {}); err == nil {
		t.Error("a search that was called off has an answer")
	}
}

// A word is never cut at an accent because other words come before it.
//
// Rules: X-10
func TestSearchLeavesOutAWordThatDoesNotFit(t *testing.T) {
	m, text := open(t, history.Options{File: newFile(t)}), "re\u0301sume"
	for i := range 31 {
		text = fmt.Sprint("w", i, " ", text)
	}
	m.say(text).Stored()
	if block, err := m.h.Search(t.Context(), proto.MaxBlock, []byte(text), m.h.Newest(), func() {}); !strings.HasPrefix(string(block), "search 1\n") {
		t.Errorf("got %q, %v", block, err)
	}
}

// A search does not wait for a disk that is stuck, and finds also what waits for it.
//
// Rules: X-10, P-84
func TestSearchWithAStuckDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		m := open(t, history.Options{File: file}.WithRetry(100*time.Millisecond))
		m.say("the word is out").Stored()
		unlock := lockFile(t, file)
		saved := m.say("the Wörd is on its way", "another")
		search := func(newest int64) string {
			began := time.Now()
			found, err := m.h.Search(t.Context(), proto.MaxBlock, []byte("WORD"), newest, func() {})
			if took := time.Since(began); err != nil || took > 4*time.Second { // a change waits for 30 s
				t.Errorf("%v after %v", err, took)
			}
			_, lines, _ := strings.Cut(string(found), "\n")
			return lines
		}
		out, way := m.all[0].line, m.all[1].line
		if got := search(m.h.Newest()); got != way+out {
			t.Errorf("while it is stuck: %q", got)
		}
		if got := search(m.all[0].id); got != out {
			t.Errorf("up to the first: %q", got)
		}
		// Many short waits would keep a client that has closed a member (P-11).
		began := time.Now()
		for range 30 {
			search(m.h.Newest())
		}
		if took := time.Since(began); took > time.Second/2 {
			t.Errorf("further searches took %v", took)
		}
		unlock()
		saved.Stored()
		if got := search(m.h.Newest()); !strings.Contains(got, way) || !strings.Contains(got, out) {
			t.Errorf("when the disk goes on: %q", got)
		}
	})
}

// brittle is an archive that fails on demand.
type brittle struct{ fail func() error }

func (b *brittle) Before(context.Context, int64, int, int) ([]history.Message, error) {
	return nil, b.fail()
}

func (b *brittle) After(context.Context, int64, int, int) ([]history.Message, error) {
	return nil, b.fail()
}
func (b *brittle) Lost(context.Context) int64 { return 0 }

// slow is an archive that cannot tell in time what it has lost.
type slow struct{ brittle }

func (*slow) Lost(ctx context.Context) int64 {
	<-ctx.Done()
	return proto.MaxID
}

// Rules: X-7
func TestTimeoutIsNoGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := history.New(&slow{brittle{func() error { return nil }}}, 10, 0, slog.New(slog.DiscardHandler))
		h.Skip(100)
		if got, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{Range: proto.Since, ID: 1, N: 1}, h.Newest()); err == nil {
			t.Errorf("got %q", got)
		}
	})
}

// The archive is back when it is asked what it has lost, but the page lacks its messages.
//
// Rules: X-7
func TestUnreachableArchiveIsAGap(t *testing.T) {
	h := history.New(&brittle{func() error { return history.ErrUnreachable }}, 10, 0, slog.New(slog.DiscardHandler))
	h.Skip(100)
	if got, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{Range: proto.Since, ID: 1, N: 1}, h.Newest()); string(got) != "history 0 gap\n" {
		t.Errorf("got %q, %v", got, err)
	}
}

// The log says once a minute that the history cannot be read, also if other queries succeed
// in between. A query that its client has canceled says nothing.
func TestFailureIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		archive, broken := new(brittle), errors.New("no connection")
		h := history.New(archive, 10, 0, slog.New(slog.NewTextHandler(&log, nil)))
		gone, cancel := context.WithCancel(t.Context())
		defer cancel()
		for i, step := range []struct {
			ctx  context.Context
			err  error
			says string
		}{
			{gone, broken, ""},
			{t.Context(), broken, "level=ERROR"},
			{t.Context(), nil, ""},
			{t.Context(), broken, ""},
			{t.Context(), broken, "level=ERROR"},
			{t.Context(), nil, ""},
		} {
			<-time.After(25 * time.Second)
			log.Reset()
			archive.fail = func() error { cancel(); return step.err }
			if _, err := h.Page(step.ctx, proto.MaxBlock, proto.Page{N: 1}, h.Newest()); !errors.Is(err, step.err) {
				t.Errorf("step %d: %v, want %v", i, err, step.err)
			}
			if got := log.String(); !strings.Contains(got, step.says) || (got == "") != (step.says == "") {
				t.Errorf("step %d: the log has %q, want %q", i, got, step.says)
			}
		}
	})
}

// Nothing ends a read from a stalled disk, so the log must not wait for its error.
func TestStallIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		stall := func() error { <-time.After(time.Hour); return nil }
		h := history.New(&brittle{stall}, 10, 0, slog.New(slog.NewTextHandler(&log, nil)))
		_, _ = h.Page(t.Context(), proto.MaxBlock, proto.Page{N: 1}, h.Newest())
		synctest.Wait()
		if got := log.String(); !strings.Contains(got, "does not end") {
			t.Errorf("the log has %q", got)
		}
	})
}

// TestSearchForALongLine searches for all words of a long message. Only the first ones count, so
// that a few clients with such searches do not keep others from theirs.
//
// Rules: X-10
func TestSearchForALongLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: newFile(t)})
		var words []string
		for i := range 32 {
			words = append(words, fmt.Sprint("word", i))
		}
		m.say(strings.Join(words, " "), strings.Join(words[1:], " ")).Stored()
		query := strings.Repeat("word0 ", 100) + strings.Join(words, " ") + " another"
		block, err := m.h.Search(t.Context(), proto.MaxBlock, []byte(query), m.h.Newest(), func() {})
		if head, _, _ := strings.Cut(string(block), "\n"); err != nil || head != "search 1" {
			t.Errorf("%q, %v", head, err)
		}
	})
}

// SQLite may split a word at each mark, and one long word must not pass the limit on words.
//
// Rules: X-10
func TestSearchForALongWord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{File: newFile(t)})
		m.say(strings.Repeat("a ", 32), strings.Repeat("a ", 31), "किताब", "बात कि").Stored()
		for _, query := range []string{
			strings.Repeat("a\u0903", 100), strings.Repeat("a\u19b0", 100), strings.Repeat("a\u1cf2", 32) + " b", "किताब",
		} {
			block, err := m.h.Search(t.Context(), proto.MaxBlock, []byte(query), m.h.Newest(), func() {})
			if head, _, _ := strings.Cut(string(block), "\n"); err != nil || head != "search 1" {
				t.Errorf("%.4q: %q, %v", query, head, err)
			}
		}
	})
}

// In a long queue, each search would begin just before its time ends, and none would finish.
func TestSlowSearchDoesNotBeginTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := open(t, history.Options{})
		defer m.h.AllTurns()()
		ctx, cancel := context.WithTimeout(t.Context(), proto.QuerySeconds*time.Second-time.Second/2)
		defer cancel()
		err := m.h.QuickOrSlow(ctx, func() {}, func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		})
		if err == nil || ctx.Err() != nil {
			t.Errorf("it has waited into its last half second: %v", err)
		}
	})
}

// Rules: X-6
func TestFullBlockNeedsNoArchive(t *testing.T) {
	h := history.New(&brittle{func() error { return errors.New("it was asked") }}, 1000, 0, slog.New(slog.DiscardHandler))
	h.Start(100)
	h.Record(proto.Stamp{ID: 100}, bytes.Repeat([]byte("msg a "+strings.Repeat("x", 16000)+"\n"), 100), 100)
	if _, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{N: 1000}, h.Newest()); err != nil {
		t.Error(err)
	}
}
