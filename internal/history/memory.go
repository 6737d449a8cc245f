package history

import (
	"bytes"
	"math"
	"slices"
	"sort"
	"time"

	"parley/proto"
)

// batch is messages that were published together. Their lines are those that were
// delivered, so they are in memory once.
type batch struct {
	first int64 // the ID of the first message
	n     int
	wire  []byte
	at    int64 // ms since 1970
	time  string
	place place
	since time.Time // when it was queued
}

// place is where a batch is, apart from memory.
type place uint8

const (
	nowhere  place = iota
	queued         // it waits for the disk
	archived       // it can be read in the archive
)

func (b *batch) last() int64 { return b.first + int64(b.n) - 1 }

func (b *batch) messages() []Message {
	messages := make([]Message, 0, b.n)
	for line := range bytes.Lines(b.wire) {
		messages = append(messages, Message{proto.Stamp{ID: b.first + int64(len(messages)), Time: b.time}, line})
	}
	return messages
}

// memory has the newest messages, within its limits. IDs ascend.
type memory struct {
	maxLines, maxBytes int

	batches []*batch
	lines   int
	bytes   int
	lost    int64 // a client that has seen no later ID may have missed messages
	dropped int64 // the newest ID that drop has removed
}

// add appends a batch. Then it drops the oldest ones that exceed the limits, but none that
// is queued. If a queued one is in the way, it drops b instead, unless that is queued too.
func (m *memory) add(b *batch) {
	m.push(b)
	for m.batches[0].place != queued && m.isFull(m.batches[0].n) {
		m.drop()
	}
	if b.place == nowhere && m.batches[0].place == queued && m.isFull(b.n) {
		m.release(b)
		m.batches = slices.Delete(m.batches, len(m.batches)-1, len(m.batches))
	}
}

func (m *memory) push(b *batch) {
	m.batches = append(m.batches, b)
	m.lines += b.n
	m.bytes += len(b.wire)
}

// isFull reports whether memory exceeds its limits, and still would keep to its least
// without the n oldest lines.
func (m *memory) isFull(n int) bool {
	return m.lines-n >= m.maxLines || m.bytes > m.maxBytes && m.lines > n
}

// drop drops the oldest batch.
func (m *memory) drop() {
	m.dropped = m.batches[0].last()
	m.release(m.batches[0])
	m.batches[0] = nil // else its lines stay in memory
	m.batches = m.batches[1:]
}

// dropBefore drops the oldest batches up to one that is queued, or not older than t.
func (m *memory) dropBefore(t time.Time) {
	old := formatTime(t.UnixMilli())
	for len(m.batches) > 0 && m.batches[0].place != queued && m.batches[0].time < old {
		m.drop()
	}
}

// keepNewest drops the oldest batches up to one that is queued, or has one of the n newest lines.
func (m *memory) keepNewest(n int) {
	for m.lines > n && m.batches[0].place != queued && m.lines-m.batches[0].n >= n {
		m.drop()
	}
}

// release accounts for a batch that is dropped.
func (m *memory) release(b *batch) {
	if b.place == nowhere {
		m.lost = max(m.lost, b.last())
	}
	m.lines -= b.n
	m.bytes -= len(b.wire)
}

// forget drops all batches but those that are queued.
func (m *memory) forget() {
	for range m.batches {
		b := m.batches[0]
		m.drop()
		if b.place == queued {
			m.push(b)
		}
	}
}

// oldest returns the smallest ID in memory, or one greater than all.
func (m *memory) oldest() int64 {
	if len(m.batches) == 0 {
		return math.MaxInt64
	}
	return m.batches[0].first
}

// find returns batches with n messages between two IDs, or with all if there are fewer,
// from the newest or the oldest on. They may contain others too. Only the place of a
// batch changes, so the caller may read the rest without the lock.
func (m *memory) find(after, before int64, n int, newest bool) []*batch {
	from := sort.Search(len(m.batches), func(i int) bool { return m.batches[i].last() > after })
	to := sort.Search(len(m.batches), func(i int) bool { return m.batches[i].first >= before })
	if newest {
		from = max(from, to-n)
	} else {
		to = min(to, from+n)
	}
	return slices.Clone(m.batches[min(from, to):to])
}

// between returns the messages of batches between two IDs.
func between(batches []*batch, after, before int64) []Message {
	var found []Message
	for _, b := range batches {
		found = append(found, b.messages()...)
	}
	return slices.DeleteFunc(found, func(m Message) bool { return m.Stamp.ID <= after || m.Stamp.ID >= before })
}
