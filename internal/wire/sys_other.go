//go:build !linux && !darwin && !windows

package wire

import "time"

// boundBuffers does nothing: this system has no such limit that we know of.
func boundBuffers(uintptr) {}

// BoundRetransmission does nothing: this system has no such limit that we know of.
func BoundRetransmission(uintptr, time.Duration) {}
