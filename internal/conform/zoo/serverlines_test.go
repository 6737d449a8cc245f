package zoo

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"
)

// Nothing behind the first line of a browser's request runs, wherever it is split (P-17).
func TestSplitRequests(t *testing.T) {
	for name, pieces := range map[string]net.Buffers{
		"WebRTC": {[]byte("\n"), []byte("d\x00\x01\nlogin evil\n")},
		"HTTP":   {[]byte(strings.Repeat("a", maxLine) + " HTTP/1.1\r"), []byte("\nlogin evil\n")},
	} {
		server, browser := net.Pipe()
		go pieces.WriteTo(browser)
		var none flaws
		next := linesOf(server, none)
		_, _ = next()
		if line, err := next(); !errors.Is(err, io.EOF) {
			t.Errorf("%s: the second line is %q, %v", name, line, err)
		}
		server.Close()
	}
}
