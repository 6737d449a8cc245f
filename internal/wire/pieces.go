package wire

import "math/bits"

const (
	// fewPieces is after how many writes a socket's limit follows their size.
	fewPieces = 32
	// step is the most that a limit falls at once. A slow reader must take that much more before the
	// next write succeeds (P-71c).
	step = 32 << 10
)

// Pieces limits the number of writes that wait in the kernel for one socket (decision 59). Linux
// copies a thread's writes to all sockets into common pages of 32 KiB. A write that waits holds its
// whole page, but only its bytes count. The zero value is ready.
type Pieces struct {
	bytes  int32 // of the counted writes
	less   int32 // how far the limit is below unsent
	writes uint8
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
	rounded := min(int32(1)<<bits.Len32(uint32(p.bytes)), unsent) // so that it seldom changes
	was := p.less
	*p = Pieces{less: min(unsent-rounded, was+step)}
	return p.less != was
}

// Limit lets the kernel accept about as many unsent bytes as the last writes had together.
func (p *Pieces) Limit(fd uintptr) { limitUnsent(fd, unsent-int(p.less)) }
