package rig_test

import (
	"net"
	"os"
	"testing"

	"parley/internal/conform/rig"
)

// The second descriptor stands for that of a process that is being started.
func TestReleasedAddressRefuses(t *testing.T) {
	l, err := rig.ListenFixed(t.Context(), &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	inherited, err := l.(interface{ File() (*os.File, error) }).File()
	if err != nil {
		t.Fatal(err)
	}
	defer inherited.Close()
	rig.Release(l)
	if conn, err := net.Dial("tcp", l.Addr().String()); err == nil {
		conn.Close()
		t.Error("the address still accepts connections")
	}
}
