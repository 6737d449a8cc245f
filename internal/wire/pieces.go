package wire

import "math/bits"

const (
	// fewPieces is after how many writes a socket's limit follows their size.
	fewPieces = 32
	// Of maxRetries, one in retryEvery passes a low limit. Linux lets up to 16 more writes follow it.
	maxRetries, retryEvery = 128, 4
)

// Pieces limits the number of writes that wait in the kernel for one socket (decision 59). Linux
// copies a thread's writes to all sockets into common pages of 32 KiB. A write that waits holds its
// whole page, but only its bytes count. The zero value is ready.
type Pieces struct {
	bytes    int32 // of the counted writes
	writes   uint8
	halvings uint8 // of unsent
	retries  uint8 // since the kernel was seen empty
	retrying bool  // the next write sets the limit
}

// Wrote counts a write of n bytes, and reports whether the caller must call [Pieces.Limit].
func (p *Pieces) Wrote(n int) (changed bool) {
	if n <= 0 {
		return false
	}
	p.bytes += int32(min(n, unsent))
	if p.writes++; p.writes < fewPieces && p.bytes < unsent && !p.retrying {
		return false
	}
	was := p.halvings
	*p = Pieces{halvings: uint8(bits.Len32(uint32(unsent/p.bytes) >> 1)), retries: p.retries}
	return p.halvings != was || p.retries > 0
}

// Retry counts another second in which output has waited, with a result like that of [Pieces.Wrote].
// It may lift a low limit for one write, so that only a full kernel causes a write timeout (P-71c).
func (p *Pieces) Retry() (changed bool) {
	if p.halvings == 0 || p.retries == maxRetries {
		return false
	}
	if p.retries++; p.retries%retryEvery != 1 {
		return false
	}
	p.halvings, p.retrying = 0, true
	return true
}

// Limit lets the kernel accept about as many unsent bytes as the last writes had together.
func (p *Pieces) Limit(fd uintptr) {
	limitUnsent(fd, unsent>>p.halvings)
	if p.retries > 0 && notSent(int(fd)) == 0 {
		p.retries = 0
	}
}
