package history

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// tryLock takes the lock that a handle carries, or reports [ErrInUse].
func tryLock(f *os.File) error {
	const how = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	err := windows.LockFileEx(windows.Handle(f.Fd()), how, 0, 1, 0, &windows.Overlapped{})
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return ErrInUse
	}
	return err
}

func isLockedByOther(*os.File) bool { return false } // see lockByName
