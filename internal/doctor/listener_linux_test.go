package doctor

import (
	"net"
	"os"
	"strings"
	"testing"
)

// A program chooses its own name.
func TestNameOfListener(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := os.WriteFile("/proc/self/comm", []byte("a\x1b[m"), 0); err != nil {
		t.Fatal(err)
	}
	if got := listener(l.Addr().(*net.TCPAddr).AddrPort()); !strings.HasPrefix(got, `a\x1b[m,`) {
		t.Errorf("got %q", got)
	}
}
