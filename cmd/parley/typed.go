package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"parley/internal/terminal"
)

// asTerminal returns a stream's file if it is a terminal, and not just any device.
func asTerminal(stream any) *os.File {
	if file, ok := stream.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		return file
	}
	return nil
}

// warnOfSSH warns a user whose terminal ssh hides behind a pipe. We cannot tell that user from a script.
func warnOfSSH(w world) {
	if asTerminal(w.in) == nil && w.getenv("SSH_CONNECTION") != "" && w.getenv("SSH_TTY") == "" {
		fmt.Fprintln(w.err, "Without a terminal, each pasted line counts as typed. To type here, connect with ssh -t.")
	}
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

// discardPaste takes the lines of a terminal until it pauses, and returns their number. Otherwise
// the shell would run the rest of a paste. It waits this long for the first line.
func discardPaste(from io.Reader, lines func() <-chan inputLine, first time.Duration) (count int) {
	if keyboard := asTerminal(from); keyboard != nil && !terminal.InBackground(keyboard) {
		if terminal.HasInput(keyboard) { // on a busy machine, the reader may start late
			first = terminal.PasteStall
		}
		count = terminal.DiscardBurst(lines(), first)
		_ = flushKeys(keyboard) // a last line without its line break
	}
	return count
}

// leaveNoPaste is discardPaste for a command that has stopped reading in. After a signal, it does nothing.
func leaveNoPaste(ctx context.Context, in io.Reader) {
	if ctx.Err() == nil {
		discardPaste(in, func() <-chan inputLine { return readLines(in) }, terminal.PasteGap)
	}
}
