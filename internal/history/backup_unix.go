//go:build unix

package history

import (
	"os"
	"syscall"
)

// ownLike gives a file the owner and group of another, if root runs the program. Otherwise a
// server could not open what root has restored.
func ownLike(f *os.File, other string) error {
	info, err := os.Stat(other)
	if err != nil || os.Geteuid() != 0 {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	return f.Chown(int(owner.Uid), int(owner.Gid))
}

// syncFolder waits until the names in a folder are on disk.
func syncFolder(name string) error {
	folder, err := os.Open(name)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}
