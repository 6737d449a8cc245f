package server_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// An answer that only waits in the kernel would hold a place of the page under the proxy's address.
//
// Rules: P-72
func TestUnsentDownloadsCount(t *testing.T) {
	opts, _ := behindProxy(t)
	opts.Downloads = t.TempDir()
	// Linux's default window takes about 128 KiB of this, and the server's kernel takes the rest.
	os.WriteFile(filepath.Join(opts.Downloads, "SHA256SUMS"), make([]byte, 200_000), 0o600)
	_, addrs := start(t, opts)
	for range 20 {
		answer := dial(t, addrs["web"]).ask("GET /get/SHA256SUMS HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: 192.0.2.1\r\n\r")
		if strings.Contains(answer, "503") {
			return
		}
	}
	t.Error("one client has 20 downloads that it does not read")
}
