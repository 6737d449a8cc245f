package history

import "os"

// ownLike does nothing: a file inherits the permissions of its folder.
func ownLike(*os.File, string) error { return nil }

// syncFolder does nothing: Go cannot flush a folder on Windows.
func syncFolder(string) error { return nil }
