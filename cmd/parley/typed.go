package main

import (
	"io"
	"os"

	"golang.org/x/term"
)

// asTerminal returns a stream's file if it is a terminal, and not just any device.
func asTerminal(stream any) *os.File {
	if file, ok := stream.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		return file
	}
	return nil
}

// columns returns the width of a terminal, or 0 if the system does not say.
func columns(file *os.File) int {
	width, _, _ := term.GetSize(int(file.Fd()))
	return width
}

// discardTyped returns a function that discards unread keys of a terminal, also those of
// an incomplete line. It returns nil if in is not a terminal.
func discardTyped(in io.Reader) func() {
	keyboard := asTerminal(in)
	if keyboard == nil {
		return nil
	}
	return func() { _ = flushKeys(keyboard) } // if it fails, the keys stay visible
}
