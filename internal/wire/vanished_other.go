//go:build !linux

package wire

// hungUp cannot tell on this system.
func hungUp(uintptr) bool { return false }
