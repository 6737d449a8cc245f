package history

import (
	"context"
	"database/sql"
	"slices"
	"strings"
	"unicode"

	"parley/proto"
)

// query returns messages as they were delivered. It stops at the one with which they
// exceed maxBytes.
func (f *file) query(ctx context.Context, maxBytes int, q string, args ...any) ([]Message, error) {
	rows, err := f.read.QueryContext(ctx, q, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var found []Message
	for size := 0; size <= maxBytes && rows.Next(); size += found[len(found)-1].size() {
		var id, at int64
		var sender string
		var text []byte
		if err := rows.Scan(&id, &at, &sender, &text); err != nil {
			return nil, err
		}
		found = append(found, Message{proto.Stamp{ID: id, Time: formatTime(at)}, lineOf(sender, text)})
	}
	return found, rows.Err()
}

// lineOf returns the line of a row. Rows can be edited by hand, so it has the form of any
// other line, whatever the row holds (P-9, P-21).
func lineOf(sender string, text []byte) []byte {
	if !proto.ValidName(sender) {
		sender = proto.Anonymous
	}
	if len(text) == 0 {
		text = []byte("?") // there is no message without text
	}
	text = text[:min(len(text), proto.MaxServerLine)]
	line := proto.AppendPublic(make([]byte, 0, len("msg  \n")+len(sender)+len(text)), sender, text)
	if len(line) > proto.MaxServerLine-1<<10 { // longer than any that a server stores, and a stamp must fit too
		return lineOf(sender, text[:len(text)/2])
	}
	return line
}

// Before is for [Archive].
func (f *file) Before(ctx context.Context, before int64, n, size int) ([]Message, error) {
	found, err := f.query(ctx, size, "SELECT id, at, sender, text FROM message WHERE id < ? AND id > 0 ORDER BY id DESC LIMIT ?",
		min(before, proto.MaxID+1), n)
	slices.Reverse(found)
	return found, err
}

// After is for [Archive].
func (f *file) After(ctx context.Context, id int64, n, size int) ([]Message, error) {
	return f.query(ctx, size, "SELECT id, at, sender, text FROM message WHERE id > ? AND id <= ? ORDER BY id LIMIT ?",
		max(id, 0), int64(proto.MaxID), n)
}

// Lost is for [Archive]. The [Log] knows by itself what it has lost.
func (f *file) Lost(context.Context) int64 { return 0 }

// maxRanked bounds how many messages have the words of a search, each word counted
// separately, for the best matches to be found. SQLite's bm25 visits all of them.
const maxRanked = 20_000

// The best matches are chosen in the index alone, so that SQLite reads no other texts.
const (
	matches       = "FROM word WHERE word MATCH ? AND rowid > 0 AND rowid <= ? ORDER BY "
	newestMatches = "SELECT id, at, sender, text FROM message WHERE id IN (SELECT rowid " + matches +
		"rowid DESC LIMIT ?) ORDER BY id DESC"
	bestMatches = "SELECT id, at, sender, text FROM (SELECT rowid AS id, rank " + matches +
		"rank, rowid DESC LIMIT ?) JOIN message USING (id) ORDER BY rank, id DESC"
)

// search returns the messages up to newest that have all words, best first, ties newest
// first. If the words are in more than so many messages, the newest matches come first
//
func (f *file) search(ctx context.Context, words string, newest int64, ranked int) ([]Message, error) {
	phrases := phrasesOf(words)
	if len(phrases) == 0 {
		return nil, nil
	}
	common, missing, err := f.areCommon(ctx, phrases, ranked)
	if err != nil || missing {
		return nil, err
	}
	query := bestMatches
	if common {
		query = newestMatches
	}
	return f.query(ctx, proto.MaxBlock, query, strings.Join(phrases, " "), newest, proto.MaxFound)
}

// areCommon reports whether phrases are in more messages together than so many, and whether one
// of them is in none.
func (f *file) areCommon(ctx context.Context, phrases []string, left int) (common, missing bool, err error) {
	count, err := f.read.PrepareContext(ctx, "SELECT count(*) FROM (SELECT 1 FROM word WHERE word MATCH ? LIMIT ?)")
	if err != nil {
		return false, false, err
	}
	defer count.Close()
	for _, phrase := range phrases {
		var n int
		if err := count.QueryRowContext(ctx, phrase, left+1).Scan(&n); err != nil || n == 0 {
			return false, n == 0, err
		}
		if left -= n; left < 0 {
			return true, false, nil
		}
	}
	return false, false, nil
}

// maxWords is how many different words of a search count. Each costs SQLite time, also in a short
// history: with all words of a long line, a search took more than a second.
const maxWords = 32

// phrasesOf makes words the parts of a query of FTS5. Each is quoted, so nothing that a
// client writes is an operator. Words are what the file's tokenizer takes for words.
func phrasesOf(words string) []string {
	var quoted []string
	left := maxWords
	for word := range strings.FieldsFuncSeq(words, func(r rune) bool { return !isWord(r) }) {
		if strings.TrimFunc(word, unicode.IsMark) == "" { // such as the one that colours an emoji
			continue
		}
		start, parts := firstParts(word, left)
		if start != word && len(quoted) > 0 { // the start may be no word, so the others decide alone
			break
		}
		if word = `"` + start + `"`; !slices.Contains(quoted, word) {
			quoted = append(quoted, word)
			left -= parts
		}
		if left == 0 {
			break
		}
	}
	return quoted
}

// firstParts shortens a word to at most so many parts, and returns their number. The tokenizer
// may split a word at a mark, and each part costs as much as a word.
func firstParts(word string, most int) (_ string, parts int) {
	parts = 1
	for i, r := range word {
		if !unicode.In(r, unicode.Mark, formerMarks) {
			continue
		}
		if parts == most {
			return word[:i], parts
		}
		parts++
	}
	return word, parts
}

// formerMarks are letters that were marks in Unicode 6.1, the version of the tokenizer.
var formerMarks = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x19b0, Hi: 0x19c0, Stride: 1}, {Lo: 0x19c8, Hi: 0x19c9, Stride: 1}, {Lo: 0x1cf2, Hi: 0x1cf3, Stride: 1},
}}

// newerSymbols returns the characters of the blocks to which Unicode has added emoji, currency signs
// and marks of direction since version 6.1.
func newerSymbols() string {
	var all []rune
	for _, block := range [][2]rune{{0x2066, 0x2069}, {0x20ba, 0x20cf}, {0x23f4, 0x23ff}, {0x1f321, 0x1f6ff}, {0x1f7e0, 0x1f7ff}, {0x1f900, 0x1faff}} {
		for r := block[0]; r <= block[1]; r++ {
			all = append(all, r)
		}
	}
	return string(all)
}

// isWord reports whether unicode61 takes a rune for a part of a word. Marks are, behind a
// letter.
func isWord(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsNumber(r) || unicode.IsMark(r) || unicode.Is(unicode.Co, r)
}

// searchQueue is search in messages that are not in the file yet, the newest group first. An
// index of all of them would need more memory than the queue itself.
func searchQueue(ctx context.Context, queue []*batch, words string, newest int64, ranked int) (found []Message, _ error) {
	for _, group := range slices.Backward(groupsOf(queue)) {
		more, err := searchGroup(ctx, group, words, newest, ranked)
		if found = append(found, more...); err != nil || len(fit(found, proto.MaxFound, proto.MaxBlock)) < len(found) {
			return found, err
		}
	}
	return found, nil
}

// searchGroup lets SQLite search batches in memory, so that a word there is what it is in the file.
func searchGroup(ctx context.Context, batches []*batch, words string, newest int64, ranked int) ([]Message, error) {
	db, err := sql.Open("sqlite", ":memory:")
	if err != nil {
		return nil, err
	}
	defer db.Close()
	db.SetMaxOpenConns(1) // another one would have another memory
	f := &file{read: db, write: db}
	err = f.try(func(tx *sql.Tx) error {
		if _, err := tx.Exec(schema()); err != nil {
			return err
		}
		return insert(ctx, tx, batches)
	})
	if err != nil {
		return nil, err
	}
	return f.search(ctx, words, newest, ranked)
}
