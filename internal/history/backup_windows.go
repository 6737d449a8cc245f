package history

import "os"

// shareLike does nothing, like ownLike.
func shareLike(*os.File, string, os.FileInfo) error { return nil }

// ownLike does nothing: a file inherits the permissions of its folder.
func ownLike(*os.File, string) error { return nil }

// isUnlinked reports false: Windows does not mount single files.
func isUnlinked(os.FileInfo) bool { return false }

// isSameMapped reports true: nobody can replace a file that SQLite has mapped. [os.SameFile] would
// open it without sharing, which can fail.
func isSameMapped(_, _ os.FileInfo) bool { return true }

// shareDisk reports true, because Go does not tell.
func shareDisk(_, _ os.FileInfo) bool { return true }

// syncFolder does nothing: Go cannot flush a folder on Windows.
func syncFolder(string) error { return nil }
