package wire

import "math/bits"

// fewPieces is about how many writes may wait in the kernel.
const fewPieces = 64

// Pieces limits the number of writes that wait in the kernel for one socket (decision 59). Linux
// copies a thread's writes to all sockets into common pages of 32 KiB. A write that waits holds its
// whole page, but only its bytes count. The zero value is ready.
type Pieces struct {
	bytes    int32 // of the counted writes
	writes   uint8
	halvings uint8 // of unsent
}

// Wrote counts a write of n bytes, and reports whether the caller must call [Pieces.Limit].
func (p *Pieces) Wrote(n int) (changed bool) {
	if n <= 0 {
		return false
	}
	p.bytes += int32(min(n, unsent))
	if p.writes++; p.writes < fewPieces && p.bytes < unsent {
		return false
	}
	was := p.halvings
	*p = Pieces{halvings: uint8(bits.Len32(uint32(unsent/p.bytes) >> 1))}
	return p.halvings != was
}

// Limit lets the kernel accept about as many unsent bytes as the last writes had together.
func (p *Pieces) Limit(fd uintptr) { limitUnsent(fd, unsent>>p.halvings) }
