//go:build !unix

package loop

import "net"

// hasRoom cannot ask this system, so the loop never waits for a writer.
func hasRoom(net.Conn) bool { return false }
