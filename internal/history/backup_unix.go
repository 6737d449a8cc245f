//go:build unix

package history

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// shareLike gives a file the group, access control list and mode of another, which info describes. Without
// the first two, that mode would admit other people.
func shareLike(f *os.File, other string, info os.FileInfo) error {
	owner, mode := info.Sys().(*syscall.Stat_t), info.Mode()
	keepsOwner := os.Geteuid() == 0 || os.Geteuid() == int(owner.Uid)
	keepsGroup := f.Chown(-1, int(owner.Gid)) == nil || mode>>3&7 == mode&7 // or it has the rights of everybody
	hasList, err := copyACL(f, other)
	if err != nil || !keepsGroup || hasList && !keepsOwner {
		return errors.Join(fmt.Errorf("that would change who may use %s: restore as root, or under a new name", other), err)
	}
	return f.Chmod(mode)
}

// ownLike gives a file the owner and group of another, if root runs the program. Otherwise a
// server could not open what root has restored. An empty file of root, such as a lock creates, stands
// for its folder.
func ownLike(f *os.File, other string) error {
	info, err := os.Stat(other)
	if err != nil || os.Geteuid() != 0 {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	if info.Mode().IsRegular() && info.Size() == 0 && owner.Uid == 0 {
		return ownLike(f, filepath.Dir(other))
	}
	return f.Chown(int(owner.Uid), int(owner.Gid))
}

// isUnlinked reports whether a file has no name in any folder. A mount of the file still shows it.
// Some file systems count no names at all.
func isUnlinked(info os.FileInfo) bool { return info.Sys().(*syscall.Stat_t).Nlink == 0 }

// isSameMapped is [os.SameFile] for a file that SQLite has mapped.
func isSameMapped(a, b os.FileInfo) bool { return os.SameFile(a, b) }

// shareDisk reports whether two files are in one file system.
func shareDisk(a, b os.FileInfo) bool {
	return a.Sys().(*syscall.Stat_t).Dev == b.Sys().(*syscall.Stat_t).Dev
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
