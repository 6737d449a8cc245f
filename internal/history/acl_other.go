//go:build unix && !linux

package history

import "os"

// copyACL knows access control lists only on Linux.
func copyACL(*os.File, string) (found bool, err error) { return false, nil }
