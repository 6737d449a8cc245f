package main

import (
	"os"

	"golang.org/x/sys/windows"
)

func flushKeys(f *os.File) error {
	return windows.FlushConsoleInputBuffer(windows.Handle(f.Fd()))
}

func inBackground(*os.File) bool { return false }

// columns returns the width of a terminal, or 0 if the system does not say.
func columns(f *os.File) int {
	var info windows.ConsoleScreenBufferInfo
	if windows.GetConsoleScreenBufferInfo(windows.Handle(f.Fd()), &info) != nil {
		return 0
	}
	return int(info.Window.Right-info.Window.Left) + 1
}
