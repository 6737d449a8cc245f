package main

import (
	"io"
	"strings"
)

// getenv returns the value of an environment variable, empty if there is none.
func (w world) getenv(name string) string {
	for _, entry := range w.environ {
		if value, found := strings.CutPrefix(entry, name+"="); found {
			return value
		}
	}
	return ""
}

// terminal returns out if it is a terminal that understands control sequences, else
// nil. Only Windows Terminal sets WT_SESSION, and no TERM.
func (w world) terminal(out io.Writer) io.Writer {
	file := asTerminal(out)
	term := w.getenv("TERM") + w.getenv("WT_SESSION")
	if file == nil || term == "" || term == "dumb" {
		return nil
	}
	return file
}
