//go:build !linux && !darwin

package drive

// HasTerminals reports whether programs run in a terminal, and not over pipes.
const HasTerminals = false

func openConsole() (*console, error) { return openPipes() }

func (*console) passesCR() bool { return false }
