//go:build !linux

package drive

// listensBeside returns "": only Linux shows the sockets of a process.
func (*family) listensBeside(string) string { return "" }

// works knows nothing, for the same reason.
func (*family) works() (works, known bool) { return false, false }

func holder(string) string { return unknownHolder }
