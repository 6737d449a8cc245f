package history

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// copyACL gives a file the access control list of another. If that has none, the file loses the list
// that it may have inherited from its folder.
func copyACL(to *os.File, from string) (found bool, err error) {
	const attribute, largest = "system.posix_acl_access", 64 << 10 // see xattr(7)
	list := make([]byte, largest)
	n, err := unix.Getxattr(from, attribute, list)
	if err == nil {
		return true, unix.Fsetxattr(int(to.Fd()), attribute, list[:n], 0)
	}
	if errors.Is(err, unix.ENODATA) {
		err = unix.Fremovexattr(int(to.Fd()), attribute)
	}
	if errors.Is(err, unix.ENODATA) || errors.Is(err, errors.ErrUnsupported) {
		return false, nil
	}
	return false, err
}
