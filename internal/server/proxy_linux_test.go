package server_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"parley/internal/server"
)

// An answer that only waits in the kernel would hold a place of the page under the proxy's address.
//
// Rules: P-72
func TestUnsentDownloadsCount(t *testing.T) {
	opts, _ := behindProxy(t)
	if n, _ := hoardDownloads(t, opts); n >= 20 {
		t.Errorf("one client has %d downloads that it does not read", n)
	}
}

// Even without a limit for addresses, a client of a proxy cannot close the page to the others.
//
// Rules: P-72
func TestDownloadsLeaveRoomOnThePage(t *testing.T) {
	opts, _ := behindProxy(t)
	opts.MaxConnsPerIP, opts.MemoryLimit = 0, 32<<20 // 64 places
	n, page := hoardDownloads(t, opts)
	if n != 48 {
		t.Errorf("one client has %d downloads, want 48", n)
	}
	// Refused WebSockets wait for a close frame, and would take the other places.
	const banned = "GET /ws HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: 192.0.2.66\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r"
	for i := range 30 {
		c := dial(t, page)
		if status := c.ask(banned); !strings.Contains(status, "101") {
			t.Fatalf("after %d refused WebSockets, the page answers %q", i, status)
		}
		if _, err := c.lines.ReadBytes(0x88); err != nil { // the close frame
			t.Fatal(err)
		}
	}
}

// hoardDownloads begins downloads through a proxy and does not read them. It counts them up to the first refusal.
func hoardDownloads(t *testing.T, opts server.Options) (n int, page string) {
	t.Helper()
	opts.Downloads = t.TempDir()
	// Linux's default window takes about 128 KiB of this, and the server's kernel takes the rest.
	os.WriteFile(filepath.Join(opts.Downloads, "SHA256SUMS"), make([]byte, 200_000), 0o600)
	_, addrs := start(t, opts)
	const request = "GET /get/SHA256SUMS HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: 192.0.2.1\r\n\r"
	for n < 60 && !strings.Contains(dial(t, addrs["web"]).ask(request), "503") {
		n++
	}
	return n, addrs["web"]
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
