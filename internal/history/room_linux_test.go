package history

import (
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// Full disks still report free blocks.
func TestRoomOfRoot(t *testing.T) {
	for name, c := range map[string]struct {
		disk syscall.Statfs_t
		want uint64
	}{
		"full ext4":       {syscall.Statfs_t{Type: unix.EXT4_SUPER_MAGIC, Blocks: 500_000, Bfree: 4096}, 0},
		"overdrawn ext4":  {syscall.Statfs_t{Type: unix.EXT4_SUPER_MAGIC, Blocks: 500_000, Bfree: 4000}, 0},
		"reserve of ext4": {syscall.Statfs_t{Type: unix.EXT4_SUPER_MAGIC, Blocks: 500_000, Bfree: 5096}, 1000},
		"small ext4":      {syscall.Statfs_t{Type: unix.EXT4_SUPER_MAGIC, Blocks: 5000, Bfree: 4000, Bavail: 3650}, 3650},
		"full Btrfs":      {syscall.Statfs_t{Type: unix.BTRFS_SUPER_MAGIC, Blocks: 500_000, Bfree: 55_000}, 0},
	} {
		if got := blocksOfRoot(&c.disk); got != c.want {
			t.Errorf("%s: %d blocks, want %d", name, got, c.want)
		}
	}
}
