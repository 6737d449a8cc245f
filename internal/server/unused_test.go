package server_test

import (
	"bufio"
	"net/http"
	"testing"
)

// Each browser leaves six connections open. A class that opens the page at once still gets it.
//
// Rules: P-72
func TestIdleBrowsersMakeRoom(t *testing.T) {
	opts := options()
	opts.Web, opts.MemoryLimit = "127.0.0.1:0", 32<<20 // 64 places
	_, addrs := start(t, opts)
	for i := range 200 {
		conn := sendHTTP(t, addrs["web"], "GET /assets/icon.svg HTTP/1.1\r\nHost: localhost\r\n\r\n")
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatal(err)
		}
		if answer.Body.Close(); answer.StatusCode != http.StatusOK {
			t.Fatalf("connection %d: status %d", i+1, answer.StatusCode)
		}
	}
}
