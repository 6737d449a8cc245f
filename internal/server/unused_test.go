package server_test

import (
	"bufio"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"parley/internal/access"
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

// The flags for per_address and total do not help if the page has no place, so the log names neither.
func TestLogNamesThePagesLimit(t *testing.T) {
	for name, exempt := range map[string]access.Networks{"one address": nil, "all": {netip.MustParsePrefix("127.0.0.0/8")}} {
		t.Run(name, func(t *testing.T) {
			opts, log := options(), new(notes)
			opts.Log = slog.New(slog.NewTextHandler(log, nil))
			opts.Web, opts.MemoryLimit, opts.Exempt = "127.0.0.1:0", 32<<20, exempt // 64 places
			_, addrs := start(t, opts)
			for range 64 {
				sendHTTP(t, addrs["web"], "GET")
			}
			if answer, _ := io.ReadAll(sendHTTP(t, addrs["web"], "GET")); !strings.Contains(string(answer), " 503 ") {
				t.Fatalf("one too many read %q", answer)
			}
			if !log.has("limit=http") {
				t.Error("the log does not name the limit")
			}
		})
	}
}
