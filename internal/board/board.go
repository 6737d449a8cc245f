// Package board shows a class how its programs do. For each connection it has the steps of
// the assignment that the program has shown, and the rules that it has broken. It never shows
// the text of a message.
package board

import (
	"cmp"
	"fmt"
	"math/bits"
	"net/http"
	"slices"
	"sync"
	"time"

	"parley/proto"
)

const (
	// remembered is how long a tile stays after the end of its connection, and maxEnded how
	// many of these tiles there are.
	remembered = 10 * time.Minute
	maxEnded   = 1000
	// maxStudents limits the rows of the table. The first safeStudents are never replaced.
	maxStudents, safeStudents = 1000, 500
	// A board's room is one of memoryShare of the memory limit, but at most maxRoom bytes.
	memoryShare, maxRoom = 32, 32 << 20
)

// Board has a tile for each connection of a server. Make it with [New].
type Board struct {
	Path string // of the page; it contains a secret

	room  int // bytes for the queue, and as many for lines without an answer
	queue queue
	pages http.Handler

	mu       sync.Mutex // guards the fields below; the server never waits for it
	tiles    []*tile    // in the order of connecting
	students []*student // in the order of their first login
	numbers  []int      // of their pseudonyms; random, because the order would tell who they are
}

// student is a row of the table: what all connections with this login have shown.
type student struct {
	Name  string `json:"name"`
	Alias string `json:"alias"` // a pseudonym
	Steps steps  `json:"steps"`
	open  int    // connections with this login
}

// look explains what has passed so far, removes old tiles, and calls f before anything
// changes.
func (b *Board) look(now time.Time, f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, event := range b.queue.take() {
		event()
	}
	b.relieve()
	ended := 0
	for _, t := range slices.Backward(b.tiles) {
		if t.Ended != "" {
			ended++
			t.old = ended > maxEnded || now.Sub(t.heard) > remembered
		}
	}
	b.tiles = slices.DeleteFunc(b.tiles, func(t *tile) bool { return t.old })
	f()
}

// relieve stops following connections whose unanswered lines do not fit into the room.
func (b *Board) relieve() {
	left := b.room
	for _, t := range b.tiles {
		if t.lines == nil {
			continue
		}
		if held := t.lines.Held(); held > max(left, minShare) {
			t.lose()
		} else {
			left -= held
		}
	}
}

// follow explains bytes. A connection with a login shares its steps with the student.
func (b *Board) follow(t *tile, at time.Time, from proto.Side, p []byte) {
	t.receive(at, from, p)
	if t.student.Name != t.Name {
		t.student.open--
		t.student = b.student(t.Name)
		t.student.open++
		t.Alias = cmp.Or(t.student.Alias, t.Alias)
	}
	t.student.Steps |= t.Steps
}

// student returns the row of a student, or a new one.
func (b *Board) student(name string) *student {
	i := slices.IndexFunc(b.students, func(s *student) bool { return s.Name == name })
	if i >= 0 {
		return b.students[i]
	}
	s := &student{Name: name}
	if n := len(b.students); n < maxStudents {
		s.Alias = fmt.Sprintf("Student %d", b.numbers[n]+1)
		b.students = append(b.students, s)
	} else if i := b.leastStudent(); i >= 0 {
		s.Alias = b.students[i].Alias
		b.students[i] = s
	}
	return s
}

// leastStudent returns the row that a new one replaces if the table is full. It has the fewest
// steps, and is the newest of these. A client can give its steps to a thousand names, so the first
// rows stay whatever they have. If all other rows have connections, leastStudent returns -1.
func (b *Board) leastStudent() int {
	count := func(s steps) int { return bits.OnesCount8(uint8(s)) }
	least := -1
	for i, s := range b.students {
		if i >= safeStudents && s.open == 0 && (least < 0 || count(s.Steps) <= count(b.students[least].Steps)) {
			least = i
		}
	}
	return least
}
