package history

import (
	"os"
	"runtime/debug"
	"syscall"
)

// mark shows whether a file was ever emptied, whatever it has contained since. It is a private
// copy of the file's first page in memory, with a text that the file never gets. The kernel
// discards such a copy if the file is truncated to nothing, and keeps it through all writes.
type mark []byte

const markText = "parley's mark"

// newMark marks a file that is not empty.
func newMark(file *os.File) (mark, error) {
	m, err := syscall.Mmap(int(file.Fd()), 0, len(markText), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE)
	copy(m, markText)
	return m, os.NewSyscallError("mmap", err)
}

// isIntact reports whether the mark is still there.
func (m mark) isIntact() bool {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { _ = recover() }() // while the file is empty, the page does not exist
	return string(m) == markText
}

func (m mark) remove() { _ = syscall.Munmap(m) } // fails only without a mark
