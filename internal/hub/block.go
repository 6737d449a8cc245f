package hub

import (
	"bytes"

	"parley/proto"
)

// MaxLines is the maximum number of lines in a block. A cluster numbers lines within
// their block (decision 21).
const MaxLines = 128

// Block holds one or more lines of one sender, encoded once for all recipients. The
// owner of the hub fills it. Once it is published it no longer changes, except for the
// forms below, which are made on demand.
type Block struct {
	wire  []byte
	n     int         // lines in wire
	first proto.Stamp // of the first line; the others have the IDs after it
	alone bool        // one member gets it
	spool *Spool      // for the lines with stamps, once it is published

	// Made on first use, in the goroutine that owns the hub.
	lines   []Line
	stamped []byte
}

// Line is a copy of one line of a block. Storing it does not hold the whole block in
// memory.
type Line struct {
	Bytes []byte // with its LF
	Stamp proto.Stamp
}

// NewBlock returns a block of the n whole lines in wire. The caller must not change
// wire afterwards.
func NewBlock(wire []byte, n int) *Block { return &Block{wire: wire, n: n} }

// Wire returns all lines, each with its LF.
func (b *Block) Wire() []byte { return b.wire }

// Detach copies the lines of a block that nobody has received yet. Then a block that waits
// does not hold the lines of others in the same array.
func (b *Block) Detach() { b.wire = bytes.Clone(b.wire) }

// MoveTo copies the lines of a block that nobody has received yet into a spool.
func (b *Block) MoveTo(s *Spool) { b.wire = s.Store(b.wire) }

// Len returns the number of lines.
func (b *Block) Len() int { return b.n }

// Place sets the block's position in the order of P-81, before anybody receives
// it. A private message has ID 0.
func (b *Block) Place(first proto.Stamp) { b.first = first }

// Private reports whether the block goes to a single member (P-51).
func (b *Block) Private() bool { return b.alone }

// Stamp returns the stamp of line i.
func (b *Block) Stamp(i int) proto.Stamp {
	s := b.first
	if s.ID > 0 {
		s.ID += int64(i)
	}
	return s
}

// Lines returns a separate copy of each line.
func (b *Block) Lines() []Line {
	if b.lines != nil {
		return b.lines
	}
	b.lines = make([]Line, 0, b.n)
	for line := range bytes.Lines(b.wire) {
		if b.alone {
			line = b.wire // with its capacity, which the recipient's inbox counts
		} else {
			line = bytes.Clone(line) // other lines follow it in the same array
		}
		b.lines = append(b.lines, Line{line, b.Stamp(len(b.lines))})
	}
	return b.lines
}

// Stamped returns all lines with their stamps.
func (b *Block) Stamped() []byte {
	if b.stamped == nil {
		i := 0
		for line := range bytes.Lines(b.wire) {
			b.stamped = append(proto.AppendStamp(b.stamped, b.Stamp(i)), line...)
			i++
		}
		if b.spool != nil {
			b.stamped = b.spool.Store(b.stamped)
		}
	}
	return b.stamped
}
