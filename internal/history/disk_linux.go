package history

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// syncData waits until the data of a file is on disk, without its times.
func syncData(f *os.File) error {
	for { // a signal can interrupt it on FUSE and CIFS, and a failure is final
		if err := syscall.Fdatasync(int(f.Fd())); !errors.Is(err, syscall.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}

// writeError returns why the system has failed to write a part of a file, once for each descriptor. It
// does not wait for the disk. An overlay reports nothing this way, and a sandbox may forbid the call.
func writeError(f *os.File) error {
	const behindTheEnd = 1 << 43 // no page is there to wait for, and the error belongs to the whole file
	err := unix.SyncFileRange(int(f.Fd()), behindTheEnd, 1, unix.SYNC_FILE_RANGE_WAIT_AFTER)
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EINTR) {
		return nil
	}
	return os.NewSyscallError("sync_file_range", err)
}

// rewriteRefused writes those parts of a file again that differ between the system's cache and the disk. It
// does nothing if the file system cannot read past the cache.
func rewriteRefused(f *os.File) error {
	const part = 1 << 20 // the system does not read ahead
	disk, err := os.OpenFile(f.Name(), os.O_RDONLY|syscall.O_DIRECT, 0)
	if err != nil {
		return nil
	}
	defer disk.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	onDisk, err := unix.Mmap(-1, 0, part, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON) // O_DIRECT wants whole pages
	if err != nil {
		return os.NewSyscallError("mmap", err)
	}
	defer func() { _ = unix.Munmap(onDisk) }()
	cached := make([]byte, part)
	for offset := int64(0); offset < info.Size(); offset += part {
		n, _ := f.ReadAt(cached, offset) // what cannot be read cannot be saved
		got, err := unix.Pread(int(disk.Fd()), onDisk, offset)
		if errors.Is(err, syscall.EINVAL) || got >= n && bytes.Equal(cached[:n], onDisk[:n]) {
			continue
		}
		if _, err := f.WriteAt(cached[:n], offset); err != nil {
			return err
		}
	}
	return nil
}

// announce takes the lock of some news until log is closed.
func (n news) announce(log *os.File) {
	lock := unix.Flock_t{Type: unix.F_RDLCK, Start: int64(n), Len: 1}
	_ = unix.FcntlFlock(log.Fd(), unix.F_OFD_SETLK, &lock) // a failed disk is reported anyway, and a check is repeated
}

// isAnnounced reports whether another descriptor of log has that lock.
func (n news) isAnnounced(log *os.File) bool {
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: int64(n), Len: 1}
	err := unix.FcntlFlock(log.Fd(), unix.F_OFD_GETLK, &lock)
	return err == nil && lock.Type == unix.F_RDLCK && lock.Start == int64(n) // not a lock of the whole file
}

// allocate reserves room for n bytes of a file from an offset, and keeps its size. Only a lack of room
// is an error, because some file systems cannot reserve any.
func allocate(f *os.File, offset, n int64) error {
	const keepSize = 1 // FALLOC_FL_KEEP_SIZE
	for {
		switch err := syscall.Fallocate(int(f.Fd()), keepSize, offset, n); {
		case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
			return fmt.Errorf("%w: %w", errNoRoom, err)
		case !errors.Is(err, syscall.EINTR):
			return nil
		}
	}
}

// hasRoom reports whether the owner of a file has n free bytes on its disk, or whether that is unknown.
func hasRoom(name string, n uint64) bool {
	var file syscall.Stat_t
	var disk syscall.Statfs_t
	if syscall.Stat(name, &file) != nil || syscall.Statfs(name, &disk) != nil || disk.Blocks == 0 {
		return true
	}
	free := disk.Bavail
	if file.Uid == 0 {
		free = blocksOfRoot(&disk)
	}
	return free*uint64(disk.Frsize) >= n
}

// blocksOfRoot returns how many blocks root can fill. ext4 has a reserve for root, but Bfree
// also counts blocks that a file system keeps for itself.
func blocksOfRoot(disk *syscall.Statfs_t) uint64 {
	const ext4, kept = 0xef53, 4096 // EXT4_SUPER_MAGIC, and the largest default of reserved_clusters
	if disk.Type == ext4 && disk.Bfree > disk.Bavail+kept {
		return disk.Bfree - kept
	}
	return disk.Bavail
}

// shareRoom reports whether two files seem to use the same free blocks. Subvolumes of Btrfs
// and overlays have their own device numbers, but report the figures of their disk.
func shareRoom(name string, f *os.File) bool {
	const meanwhile = 256 // blocks that others may write between the two calls
	var a, b syscall.Statfs_t
	return syscall.Statfs(name, &a) == nil && syscall.Fstatfs(int(f.Fd()), &b) == nil &&
		a.Blocks > 0 && a.Blocks == b.Blocks && max(a.Bfree, b.Bfree)-min(a.Bfree, b.Bfree) <= meanwhile
}

// hasMount reports whether a mount matches. match gets the fields of proc_pid_mountinfo(5).
func hasMount(match func(fields []string) bool) bool {
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Split(strings.TrimSuffix(line, "\n"), " "); len(fields) > mountPoint && match(fields) {
			return true
		}
	}
	return false
}

// mountPoint is the index of that field, and asInMounts writes a name as the fields have it.
const mountPoint = 4

var asInMounts = strings.NewReplacer(" ", `\040`, `\`, `\134`).Replace

// isMounted reports whether a file is mounted without its folder.
func isMounted(name string) bool {
	name, _ = realName(name)
	return hasMount(func(fields []string) bool { return fields[mountPoint] == asInMounts(name) })
}

// isBelowOverlay reports whether a name leads into the upper folder of an overlay, past its mount.
func isBelowOverlay(name string) bool {
	const overlay = 0x794c7630
	target, err := realName(name)
	if err != nil { // the file is new
		target, _ = realName(filepath.Dir(name))
	}
	return !isOn(name, overlay) && hasMount(func(fields []string) bool {
		return slices.ContainsFunc(strings.Split(fields[len(fields)-1], ","), func(option string) bool {
			upper, ok := strings.CutPrefix(option, "upperdir=")
			return ok && strings.HasPrefix(asInMounts(target)+"/", filepath.Clean(upper)+"/")
		})
	})
}

// mountRisk returns how its mount endangers a file, or "".
func mountRisk(name string) string {
	if isMounted(name) {
		return "a crash leaves the newest messages in a -wal file outside this mount: mount its folder instead"
	}
	if isOnFUSE(name) {
		return "FUSE may hide the lock from other programs: open the file only through this mount"
	}
	return ""
}

func isOnFUSE(name string) bool {
	const fuse = 0x65735546
	return isOn(name, fuse)
}

func isOnNetwork(name string) bool {
	const nfs, cifs, smb2 = 0x6969, 0xff534d42, 0xfe534d42
	return isOn(name, nfs, cifs, smb2)
}

// isOn reports whether a file, or the folder for a missing one, has one of these types of statfs(2).
func isOn(name string, types ...uint32) bool {
	var disk syscall.Statfs_t
	known := syscall.Statfs(name, &disk) == nil || syscall.Statfs(filepath.Dir(name), &disk) == nil
	return known && slices.Contains(types, uint32(disk.Type))
}
