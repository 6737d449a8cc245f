package server_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"parley/internal/server"
)

// dialFrom connects from one of the addresses of loopback.
func dialFrom(t *testing.T, from, addr string) net.Conn {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	c, err := d.DialContext(t.Context(), "tcp", addr)
	if err != nil {
		t.Skipf("no %s here: %v", from, err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// getFrom fetches a page and returns its status; 0 if the connection was closed.
func getFrom(t *testing.T, from, url string) int {
	t.Helper()
	client := http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(_ context.Context, _, addr string) (net.Conn, error) {
			return dialFrom(t, from, addr), nil
		},
	}}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode
}

// One address that begins requests and does not end them keeps nobody else from
// the page, from health, and not even itself from the chat.
//
// Rules: P-72
func TestWithheldRequests(t *testing.T) {
	const crowd = 100
	opts := options()
	opts.Web, opts.Admin, opts.MaxConns, opts.MaxConnsPerIP = "127.0.0.1:0", "127.0.0.1:0", 20, 10
	_, addrs := start(t, opts)
	for _, service := range []string{"web", "admin"} {
		for range crowd {
			c := dialFrom(t, "127.0.0.2", addrs[service])
			fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 100\r\n\r\n")
		}
	}
	if got, err := io.ReadAll(dialFrom(t, "127.0.0.2", addrs["web"])); !strings.HasPrefix(string(got), "HTTP/1.1 503 ") || err != nil {
		t.Errorf("one more of the crowd got %q, %v", got, err)
	}
	if status := getFrom(t, "127.0.0.1", "http://"+addrs["web"]+"/"); status != http.StatusOK {
		t.Errorf("another's page: status %d", status)
	}
	if status := getFrom(t, "127.0.0.1", "http://"+addrs["admin"]+"/healthz"); status != http.StatusOK {
		t.Errorf("health: status %d", status)
	}
	fmt.Fprint(dialFrom(t, "127.0.0.2", addrs["chat"]), "login mallory\n")
	p := join(t, addrs["chat"])
	p.until("users", func(a string) bool { return strings.Contains(a, "mallory") })
	browse(t, addrs["web"])
}

// Even without a limit for addresses, one of them cannot close the page to the others.
//
// Rules: P-72
func TestOneAddressLeavesRoomOnThePage(t *testing.T) {
	opts := options()
	opts.Web, opts.MemoryLimit = "127.0.0.1:0", 32<<20 // 64 places
	_, addrs := start(t, opts)
	for range 64 {
		dialFrom(t, "127.0.0.2", addrs["web"])
	}
	if status := getFrom(t, "127.0.0.1", "http://"+addrs["web"]+"/"); status != http.StatusOK {
		t.Errorf("another's page: status %d", status)
	}
}

// A WebSocket has a place in the chat and none for HTTP. After its end it has neither.
// If the chat is full, it keeps its HTTP place to the end.
//
// Rules: P-72, P-91
func TestPlacesOfWebSockets(t *testing.T) {
	opts := options()
	opts.Web, opts.MaxConnsPerIP = "127.0.0.1:0", 9
	_, addrs := start(t, opts)
	for range 3 { // what is not given back would be missed in the second round
		var all []browser
		for range 9 {
			b := browse(t, addrs["web"])
			b.say("help")
			if _, _, err := b.Read(t.Context()); err != nil {
				t.Fatal(err)
			}
			all = append(all, b)
		}
		for range 12 {
			full := browse(t, addrs["web"])
			full.hear("cmderr server full\n")
			full.ends(websocket.StatusTryAgainLater)
		}
		if got := dial(t, addrs["chat"]).line(); got != "cmderr server full" {
			t.Errorf("one too many got %q", got)
		}
		for _, b := range all {
			b.Close(websocket.StatusNormalClosure, "")
		}
	}
}

// A foreign host is refused in the whole server as well, and the flag says which.
func TestWebOriginOption(t *testing.T) {
	opts := options()
	opts.Web, opts.WebOrigins = "127.0.0.1:0", []string{"https://chat.example/"}
	if _, err := server.Listen(opts); err == nil || !strings.HasPrefix(err.Error(), "web-origin: ") {
		t.Errorf("%v", err)
	}
}
