//go:build !linux

package drive

// listensBeside returns "": only Linux shows the sockets of a process.
func (*family) listensBeside(string) string { return "" }

func holder(string) string { return unknownHolder }
