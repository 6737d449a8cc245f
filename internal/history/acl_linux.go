package history

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// copyACL gives a file the access control list of another. If that has none, the file loses the list
// that it may have inherited from its folder.
func copyACL(to *os.File, from string) error {
	const attribute, largest = "system.posix_acl_access", 64 << 10 // see xattr(7)
	descriptor := fmt.Sprint("/proc/self/fd/", to.Fd())
	list := make([]byte, largest)
	n, err := syscall.Getxattr(from, attribute, list)
	if err == nil {
		return syscall.Setxattr(descriptor, attribute, list[:n], 0)
	}
	if errors.Is(err, syscall.ENODATA) {
		err = syscall.Removexattr(descriptor, attribute)
	}
	if errors.Is(err, syscall.ENODATA) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}
