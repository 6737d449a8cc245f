package wire_test

import (
	"net"
	"testing"

	"parley/internal/wire"
)

// TLS gets little at a time, because other goroutines run only between two reads.
//
// Rules: P-71
func TestShortReadsBelowTLS(t *testing.T) {
	near, far := net.Pipe()
	defer near.Close()
	go func() { _, _ = far.Write(make([]byte, 8<<10)) }() // ends with the pipe
	if n, err := (&wire.Patient{Conn: near, MaxRead: 20 << 10}).Read(make([]byte, 8<<10)); n > 1<<10 || err != nil {
		t.Errorf("read %d bytes: %v", n, err)
	}
}
