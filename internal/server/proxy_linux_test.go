package server_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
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

// On a link that a class shares, TCP can pause for longer than the chat's write timeout.
func TestDownloadOutlastsWriteTimeout(t *testing.T) {
	const size = 2 << 20
	opts := options()
	opts.Web, opts.Downloads, opts.WriteTimeout = "127.0.0.1:0", t.TempDir(), 20*time.Millisecond
	os.WriteFile(filepath.Join(opts.Downloads, "SHA256SUMS"), make([]byte, size), 0o600)
	_, addrs := start(t, opts)
	c := dial(t, addrs["web"])
	c.ask("GET /get/SHA256SUMS HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r")
	time.Sleep(25 * opts.WriteTimeout) //nolint:forbidigo // the pause is what the test is about
	if n, err := io.Copy(io.Discard, c.lines); n < size {
		t.Errorf("got %d of %d bytes: %v", n, size, err)
	}
}
