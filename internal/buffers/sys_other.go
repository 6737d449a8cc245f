//go:build !linux

package buffers

// This system has no cgroups.

func read(string) string        { return "" }
func isStuck(int) bool          { return false }
func heldBy(int) int64          { return 0 }
func (socket) reset([]int) bool { return false }
