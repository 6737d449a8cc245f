//go:build !linux

package wire

// hungUp cannot tell on this system.
func hungUp(uintptr) bool { return false }

// isBroken cannot tell on this system.
func isBroken(uintptr) bool { return false }
