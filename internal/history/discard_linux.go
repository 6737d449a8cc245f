package history

import (
	"context"
	"os"
	"syscall"
)

// discardStep is how many bytes of a deleted file the disk gets back at once. Senders waited
// 0.2 s while it freed 1 GB in one step.
const discardStep = 4 << 20

// discardGently calls remove, which deletes or replaces a file for good. Then it frees the file's space
// in steps, unless another name or a reader is left. After a failure, the system frees the rest at once.
func discardGently(ctx context.Context, name string, remove func() error) error {
	f, err := os.OpenFile(name, os.O_WRONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return remove()
	}
	defer f.Close()
	before, err := f.Stat()
	if err != nil || isUnlinked(before) { // the file system counts no names
		return remove()
	}
	if err := remove(); err != nil || !isAbandoned(f) {
		return err
	}
	for size := before.Size() - discardStep; size > 0; size -= discardStep {
		if ctx.Err() != nil || f.Truncate(size) != nil || syncData(f) != nil {
			break
		}
	}
	return nil
}

// isAbandoned reports whether a file has no name, and nobody else has it open. Only then Linux grants a lease.
func isAbandoned(f *os.File) bool {
	if info, err := f.Stat(); err != nil || !isUnlinked(info) {
		return false
	}
	_, _, errno := syscall.Syscall(syscall.SYS_FCNTL, f.Fd(), syscall.F_SETLEASE, syscall.F_WRLCK)
	return errno == 0
}
