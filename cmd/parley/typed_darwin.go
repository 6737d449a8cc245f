package main

import (
	"os"

	"golang.org/x/sys/unix"
)

func flushKeys(f *os.File) error {
	return unix.IoctlSetPointerInt(int(f.Fd()), unix.TIOCFLUSH, unix.TCIFLUSH)
}
