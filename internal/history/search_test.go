package history_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
	"parley/proto"
)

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
		block, err := m.h.Search(context.Background(), []byte(words), m.h.Newest(), func() {})
		_, lines, _ := strings.Cut(string(block), "\n")
		if first, _, _ := strings.Cut(lines, "\n"); err != nil || !strings.HasSuffix(first, "msg alice "+want) {
			t.Errorf("%s: first %q, want %q (%v)", words, first, want, err)
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := m.h.Search(ctx, []byte("common"), m.h.Newest(), func() {}); err == nil {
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
	if block, err := m.h.Search(t.Context(), []byte(text), m.h.Newest(), func() {}); !strings.HasPrefix(string(block), "search 1\n") {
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
			found, err := m.h.Search(t.Context(), []byte("WORD"), newest, func() {})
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
		block, err := m.h.Search(t.Context(), []byte(query), m.h.Newest(), func() {})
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
			block, err := m.h.Search(t.Context(), []byte(query), m.h.Newest(), func() {})
			if head, _, _ := strings.Cut(string(block), "\n"); err != nil || head != "search 1" {
				t.Errorf("%.4q: %q, %v", query, head, err)
			}
		}
	})
}

// Other searches and the checkpoint need the turn of a search that waits for the writer.
//
// Rules: X-10
func TestWaitingSearchGivesUpItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		m := open(t, history.Options{File: file}.WithRetry(10*time.Millisecond))
		unlock := lockFile(t, file)
		m.say("word")
		done, err := m.h.Turn(t.Context(), proto.Search)
		if err != nil {
			t.Fatal(err)
		}
		answer := make(chan []byte)
		go func() {
			defer done()
			found, _ := m.h.Search(t.Context(), []byte("word"), m.h.Newest(), done)
			answer <- found
		}()
		began := time.Now()
		release := m.h.AllTurns()
		if took := time.Since(began); took > 100*time.Millisecond {
			t.Errorf("the turn is free after %v", took)
		}
		unlock()
		synctest.Sleep(time.Second)
		select {
		case found := <-answer:
			t.Fatalf("the search has run without a turn: %q", found)
		default:
			release()
		}
		if found := <-answer; string(found) != "search 1\n"+m.all[0].line {
			t.Errorf("the answer is %q", found)
		}
		m.h.AllTurns()() // the second turn has ended too
	})
}
