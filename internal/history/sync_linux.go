package history

import (
	"errors"
	"os"
	"syscall"
)

// syncData waits until the data of a file is on disk, without its times.
func syncData(f *os.File) error {
	for { // a signal can interrupt it on FUSE and CIFS, and a failure is final
		if err := syscall.Fdatasync(int(f.Fd())); !errors.Is(err, syscall.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
