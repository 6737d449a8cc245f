//go:build unix

package history

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// tryLock takes the lock that a descriptor carries, or reports [ErrInUse].
func tryLock(f *os.File) error {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	switch {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return ErrInUse
	case err != nil:
		return fmt.Errorf("it cannot be locked, keep it on a local file system: %w", err)
	}
	return nil
}

// isLockedByOther asks with a shared lock, so that two programs that ask do not see each other.
func isLockedByOther(f *os.File) bool {
	return errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
