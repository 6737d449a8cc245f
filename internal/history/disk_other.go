//go:build !linux

package history

import "os"

// syncData waits until a file is on disk.
func syncData(f *os.File) error { return f.Sync() }

// writeError knows failed writes only on Linux.
func writeError(*os.File) error { return nil }

// rewriteRefused works only on Linux.
func rewriteRefused(*os.File) error { return nil }

// announce tells other programs only on Linux.
func (news) announce(*os.File) {}

func (news) isAnnounced(*os.File) bool { return false }

// allocate reserves room only on Linux.
func allocate(*os.File, int64, int64) error { return nil }

// hasRoom knows the free room only on Linux.
func hasRoom(string, uint64) bool { return true }

// shareRoom knows the free room only on Linux.
func shareRoom(string, *os.File) bool { return false }

// mountRisk knows mounts only on Linux.
func mountRisk(string) string { return "" }

// isMounted knows mounts only on Linux.
func isMounted(string) bool { return false }

func isBelowOverlay(string) bool { return false }
func isOnFUSE(string) bool       { return false }
func isOnNetwork(string) bool    { return false }
