package hub

import (
	"bytes"
	"slices"
)

// SpoolSize is the size of one array of a [Spool], in bytes.
const SpoolSize = 64 << 10

// Spool puts public messages one behind the other in memory. An outbox then holds many of them as
// one entry. Otherwise each short message would cost each member an entry, which is larger than the
// message (P-74). The zero value is ready for use.
type Spool struct{ array []byte }

// Store returns a copy of lines, behind the earlier ones if there is room. Long ones do not replace
// an array, because its unused rest counts nowhere.
func (s *Spool) Store(lines []byte) []byte {
	if len(lines) >= cap(s.array)-len(s.array) { // the last byte stays free for Holds
		if len(lines) > SpoolSize/8 {
			return slices.Clip(bytes.Clone(lines))
		}
		s.array = make([]byte, 0, SpoolSize)
	}
	start := len(s.array)
	s.array = append(s.array, lines...)
	return s.array[start:]
}

// Holds returns about how many bytes of memory a result of [Spool.Store] keeps alive.
func Holds(lines []byte) int {
	if cap(lines) == len(lines) { // a separate copy
		return len(lines)
	}
	return SpoolSize
}
