package main

import (
	"bufio"
	"io"
	"os"
	"time"

	"parley/internal/terminal"
)

// discardTyped returns a function that discards unread keys of a terminal, also those of
// an incomplete line. It returns nil if in is not a terminal.
func discardTyped(in io.Reader) func() {
	file, ok := in.(*os.File)
	if !ok || !isTerminal(file) {
		return nil
	}
	return func() { _ = flushKeys(file) } // if it fails, the keys stay visible
}

// discardPaste reads a terminal until it pauses, and returns the number of lines. Otherwise the
// shell would run the rest of a paste. The last read ends with the program.
func discardPaste(keyboard *os.File) (count int) {
	lines := make(chan struct{})
	go func() {
		defer close(lines)
		for in := bufio.NewScanner(keyboard); in.Scan(); {
			lines <- struct{}{}
		}
	}()
	for {
		select {
		case _, more := <-lines:
			if more {
				count++
				continue
			}
		case <-time.After(terminal.PasteStall):
		}
		_ = flushKeys(keyboard) // a last line without its line break
		return count
	}
}

// isTerminal reports whether a file can be a terminal.
func isTerminal(file *os.File) bool {
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
