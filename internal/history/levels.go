package history

import (
	"bytes"
	"database/sql"
	"math/bits"
	"slices"
)

// readLevels reads the list of the index's levels and parts.
const readLevels = "SELECT block FROM word_data WHERE id = 10"

// countAt is the offset of the number of levels in that list. It follows a cookie.
const countAt = 4

// lowestLevel measures the level to which each commit adds a part. After an error, it is empty.
func (f *file) lowestLevel() (parts, pages uint64) {
	r := varints{at: countAt}
	_ = f.write.QueryRow(readLevels).Scan(&r.data)
	r.next() // the number of levels
	r.next() // the number of parts
	r.next() // the number of writes
	return r.level()
}

// trimLevels removes the empty levels that a merge of the whole index leaves behind. FTS5 drops the words
// of expired messages only at the top level, and each level makes that four times rarer. No command
// removes a level, except a rebuild, for which senders would wait (decision 0055).
func trimLevels(tx *sql.Tx) (more bool, err error) {
	var record []byte
	if err := tx.QueryRow(readLevels).Scan(&record); err != nil {
		return false, err
	}
	_, err = tx.Exec("UPDATE word_data SET block = ? WHERE id = 10", withFewerLevels(record))
	return false, err
}

// withFewerLevels leaves as many levels as an index of this size usually has. With fewer, small parts
// would cause merges of the largest one. The parts and their order stay the same.
//
// FTS5's manual has the format under "Structure Record Format". A record in another one is returned as it is.
func withFewerLevels(record []byte) []byte {
	r := varints{data: record, at: countAt}
	count := r.next()
	if r.at != countAt+1 {
		return record
	}
	r.next() // the number of parts
	r.next() // the number of writes
	var pages uint64
	var empty []int // offsets
	for range count {
		start := r.at
		_, more := r.level()
		if pages += more; r.at == start+2 {
			empty = append(empty, start)
		}
	}
	if r.at != len(record) {
		return record
	}
	usual := bits.Len64(pages)/2 + 1
	record = bytes.Clone(record)
	for _, at := range slices.Backward(empty) {
		if int(record[countAt]) > usual {
			record = slices.Delete(record, at, at+2)
			record[countAt]--
		}
	}
	return record
}

// varints reads numbers below 2⁵⁶ in SQLite's encoding. After a read beyond the data, at exceeds its length.
type varints struct {
	data []byte
	at   int
}

func (r *varints) next() (n uint64) {
	for r.at++; r.at <= len(r.data); r.at++ {
		b := r.data[r.at-1]
		if n = n<<7 | uint64(b&0x7f); b < 0x80 {
			break
		}
	}
	return n
}

// level reads one level of the list.
func (r *varints) level() (parts, pages uint64) {
	r.next() // the number of parts in a merge
	for count := r.next(); parts < count && r.at < len(r.data); parts++ {
		_, first, last := r.next(), r.next(), r.next()
		pages += last - first + 1
	}
	return parts, pages
}
