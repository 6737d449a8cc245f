package sim_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/proto"
)

// store is the history on a slow disk that can fail.
type store struct {
	world   *world
	disk    bool // else all is in memory, and kept at once
	full    bool // there is no room in its queue
	newest  int64
	all     []entry // in memory or on disk
	pending []int64
	turns   int   // of those who look
	durable int64 // all with IDs up to here are on disk, or never will be
}

type entry struct {
	stamp proto.Stamp
	line  string
	lost  bool
}

// Append notes who gets what.
func (s *store) Append(wire []byte, _ int) (first proto.Stamp, kept, waits bool) {
	w := s.world
	first = proto.Stamp{ID: s.newest + 1, Time: s.clock()}
	for line := range strings.Lines(string(wire)) {
		s.newest++
		u := w.utter(strings.TrimSuffix(line, "\n"), s.newest)
		w.said = append(w.said, u)
		s.all = append(s.all, entry{proto.Stamp{ID: s.newest, Time: first.Time}, line, s.disk && s.full})
	}
	switch {
	case !s.disk:
		return first, true, false
	case s.full:
		return first, false, false
	}
	s.pending = append(s.pending, s.newest)
	return first, false, true
}

// utter is a message that is being said, to all who are there now.
func (w *world) utter(line string, id int64) *utterance {
	_, text, _ := strings.Cut(strings.TrimPrefix(line, "msg "), " ")
	u := &utterance{text: text, id: id}
	var number int
	if _, err := fmt.Sscanf(text, "p%d", &number); err != nil {
		w.fail("P-50", "somebody said %q", line)
	}
	for _, p := range w.peers {
		switch {
		case p.number == number:
			u.from = p
		case !p.Leaving():
			u.to++
			p.due = append(p.due, u)
		}
	}
	if u.from == nil {
		w.fail("P-10", "%q was said by somebody who is not there", line)
	}
	if want := "msg " + u.from.Name() + " "; !strings.HasPrefix(line, want) {
		w.fail("P-50", "%q was said by %s", line, u.from.Name())
	}
	u.from.spoken = append(u.from.spoken, u)
	return u
}

func (s *store) clock() string { return s.world.now.UTC().Format(proto.TimeLayout) }

// Time is the stamp of a private message.
func (s *store) Time() proto.Stamp { return proto.Stamp{Time: s.clock()} }

// Newest is the newest ID.
func (s *store) Newest() int64 { return s.newest }

// Turn is at once.
func (s *store) Turn(ctx context.Context, _ proto.Verb) (func(), error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	s.turns++
	return func() { s.turns-- }, nil
}

// Page is a page of all.
func (s *store) Page(ctx context.Context, _ int, p proto.Page, newest int64) ([]byte, error) {
	var found []entry
	for _, k := range s.all {
		if k.stamp.ID <= newest && (p.Range != proto.Since || k.stamp.ID > p.ID) && (p.Range != proto.Before || k.stamp.ID < p.ID) {
			found = append(found, k)
		}
	}
	if cut := len(found) - p.N; cut > 0 && p.Range == proto.Since {
		found = found[:p.N]
	} else if cut > 0 {
		found = found[cut:]
	}
	dst := proto.AppendHistory(nil, len(found), false)
	for _, k := range found {
		dst = append(proto.AppendStamp(dst, k.stamp), k.line...)
	}
	return dst, ctx.Err()
}

// Search finds nothing.
func (s *store) Search(ctx context.Context, _ []byte, _ int64, _ func()) ([]byte, error) {
	return proto.AppendSearch(nil, 0), ctx.Err()
}

// commit puts a group on disk, or fails to.
func (s *store) commit(well bool) {
	if len(s.pending) == 0 {
		return
	}
	upTo := s.pending[len(s.pending)-1]
	if len(s.pending) > 1 {
		upTo = s.pending[s.world.choose(len(s.pending))]
	}
	s.world.tell("the disk has all up to %d: %v", upTo, well)
	for i := range s.all {
		if k := &s.all[i]; !well && k.stamp.ID > s.durable && k.stamp.ID <= upTo {
			k.lost = true
		}
	}
	s.durable = upTo
	s.pending = slices.DeleteFunc(s.pending, func(id int64) bool { return id <= upTo })
	s.world.room.Settled(upTo, well)
}

// lose forgets what is not on disk. IDs go on from the clock.
func (s *store) lose() {
	s.all = slices.DeleteFunc(s.all, func(k entry) bool { return !s.disk || k.lost || k.stamp.ID > s.durable })
	s.pending, s.full, s.turns = nil, false, 0
	s.world.now = s.world.now.Add(time.Second)
	s.newest = max(s.newest+1, s.world.now.UnixMicro())
}

// keeps reports whether a message is where it survives.
func (s *store) keeps(id int64) bool {
	return slices.ContainsFunc(s.all, func(k entry) bool { return k.stamp.ID == id && !k.lost && (!s.disk || id <= s.durable) })
}
