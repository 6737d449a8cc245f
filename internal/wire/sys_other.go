//go:build !linux && !darwin && !windows

package wire

import "time"

// tune does nothing: this system has no such options that we know of.
func tune(uintptr) {}

// BoundRetransmission does nothing: this system has no such limit that we know of.
func BoundRetransmission(uintptr, time.Duration) {}
