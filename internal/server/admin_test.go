package server_test

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"parley/internal/server"
)

// get fetches a page of the admin address.
func get(t *testing.T, addr, path string) (status int, body string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+addr+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Close = true // or the connection outlives the test
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// Every metric tells what happened, and its name is as Prometheus wants it.
func TestMetrics(t *testing.T) {
	opts := options()
	opts.Admin = "127.0.0.1:0"
	opts.SpamRate = 3
	opts.InboxLimit = 2
	opts.MaxConns = 4
	_, addrs := start(t, opts)
	a, b, c := join(t, addrs["chat"]), join(t, addrs["chat"]), join(t, addrs["chat"])
	a.expect("login amy", "loginok")
	c.expect("login cal", "loginok")
	c.expect("privmsg amy hi", "msgok 1")
	a.line() // c's
	b.expect("login amy", "loginerr username already in use")
	b.expect("login a b", "loginerr incorrect username format")
	b.expect("sync", "modeok")
	a.send(strings.Repeat("msg hi\n", 4) + "privmsg amy hi\n") // at once, so within a second
	for _, want := range []string{"msgok 2", "msgok 2", "msgok 2", "msgerr spam", "msgerr spam"} {
		if got := a.line(); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	b.expect("msg hi", "msgok 2")
	a.line() // b's
	b.expect(strings.Repeat("x", 20_000), "cmderr line too long")
	dial(t, addrs["sum"]).expect("1+1", "2")
	if got := dial(t, addrs["chat"]).line(); got != "cmderr server full" {
		t.Errorf("one too many got %q", got)
	}
	c.CloseWrite()
	if _, err := io.ReadAll(c); err != nil {
		t.Fatal(err)
	}
	b.until("users", func(answer string) bool { return answer == "users amy Anonymous2" })

	_, text := get(t, addrs["admin"], "/metrics")
	for _, want := range []string{
		`parley_connections{service="sum"} 1`,
		`parley_lines_received_total{command="login"} 4`,
		`parley_lines_received_total{command="msg"} 5`,
		`parley_lines_received_total{command="help"} 3`,
		`parley_lines_received_total{command="too_long"} 1`,
		`parley_logins_total{result="ok"} 2`,
		`parley_logins_total{result="taken"} 1`,
		`parley_logins_total{result="bad_name"} 1`,
		`parley_messages_total{kind="public"} 4`,
		`parley_messages_total{kind="private"} 1`,
		`parley_deliveries_total{kind="public"} 8`,
		`parley_fanout_recipients_bucket{le="3"} 2`, // messages that arrive together count once
		`parley_inbox_drops_total 1`,
		`parley_spam_blocks_total 1`,
		`parley_spam_refusals_total 2`,
		`parley_connections_refused_total 1`,
		`parley_queued_bytes 0`,
		`parley_held_bytes `,
		`parley_memory_disconnects_total 0`,
		`parley_memory_drops_total 0`,
		`parley_sessions_ended_total{reason="memory_limit"} 0`,
		`parley_sessions_ended_total{reason="slow_reader"} 0`,
		`go_goroutines `,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %s in:\n%s", want, grep(text, strings.SplitN(want, "{", 2)[0]))
		}
	}
	problems, err := promlint.New(bytes.NewReader([]byte(text))).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("promlint: %v, %v", problems, err)
	}
}

func grep(text, word string) string {
	var found strings.Builder
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, word) {
			found.WriteString(line)
		}
	}
	return found.String()
}

func TestHealth(t *testing.T) {
	opts := options()
	opts.Admin = "127.0.0.1:0"
	_, addrs := start(t, opts)
	for path, want := range map[string]string{"/healthz": "ok\n", "/readyz": "ready\n"} {
		if status, body := get(t, addrs["admin"], path); status != http.StatusOK || body != want {
			t.Errorf("%s: %d %q", path, status, body)
		}
	}
	if status, body := get(t, addrs["admin"], "/debug/pprof/goroutine?debug=1"); status != http.StatusOK || !strings.Contains(body, "goroutine profile") {
		t.Errorf("pprof: %d %.80q", status, body)
	}
	for _, path := range []string{"/", "/debug/pprof/trace"} {
		if status, _ := get(t, addrs["admin"], path); status != http.StatusNotFound {
			t.Errorf("%s: %d", path, status)
		}
	}
}

// A port alone is on loopback. For an address that the machine does not have, the error names the
// cause and the flag.
func TestAdminAddress(t *testing.T) {
	opts := options()
	opts.Admin = ":0"
	if _, addrs := start(t, opts); !strings.HasPrefix(addrs["admin"], "127.0.0.1:") {
		t.Errorf("a port alone listens on %s", addrs["admin"])
	}
	opts.Admin = "192.0.2.1:0" // reserved for documentation (RFC 5737)
	const want = "; this machine does not have this address now; choose another address with --admin"
	if _, err := server.Listen(opts); err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("an address of another machine: %v", err)
	}
}

// Prometheus may use a host name of this machine if the operator allows it. Other names could belong
// to a page that points its own name at this machine.
func TestAdminHost(t *testing.T) {
	opts := options()
	opts.Admin, opts.WebOrigins = ":0", []string{"chat.example"}
	_, addrs := start(t, opts)
	for host, want := range map[string]int{
		"localhost:9130": http.StatusOK, "10.0.0.5:9130": http.StatusOK, "[fe80::1]:9130": http.StatusOK,
		"chat.example:9130": http.StatusOK, "evil.example:9130": http.StatusForbidden,
	} {
		if got := healthStatus(t, addrs["admin"], host, http.Header{}); got != want {
			t.Errorf("host %s: status %d, want %d", host, got, want)
		}
	}
}

// A foreign page cannot read a profile, but it could start some, which hold their places for minutes.
func TestAdminForeignPage(t *testing.T) {
	opts := options()
	opts.Admin = ":0"
	_, addrs := start(t, opts)
	for from, want := range map[[2]string]int{
		{"cross-site", "empty"}: http.StatusForbidden, {"same-site", "iframe"}: http.StatusForbidden,
		{"cross-site", "document"}: http.StatusOK, {"same-origin", "empty"}: http.StatusOK,
	} {
		header := http.Header{"Sec-Fetch-Site": {from[0]}, "Sec-Fetch-Dest": {from[1]}}
		if got := healthStatus(t, addrs["admin"], "localhost", header); got != want {
			t.Errorf("%v: status %d, want %d", header, got, want)
		}
	}
}

// A foreign page can make a browser open connections that it does not use, or no longer uses.
// Health checks from the same address still get a place.
func TestAdminUnusedConnections(t *testing.T) {
	for name, request := range map[string]string{
		"silent":   "",
		"refused":  "GET / HTTP/1.1\r\nHost: evil.example\r\n\r\n",
		"answered": "GET /healthz HTTP/1.1\r\nHost: 10.0.0.5\r\n\r\n",
		"no body":  "GET /healthz HTTP/1.1\r\nHost: 10.0.0.5\r\nContent-Length: 99\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			opts := options()
			opts.Admin = ":0"
			_, addrs := start(t, opts)
			for range 40 {
				if conn := sendHTTP(t, addrs["admin"], request); request != "" {
					_ = conn.SetReadDeadline(time.Now().Add(9 * time.Second)) // a request may take 10 s
					if _, err := bufio.NewReader(conn).ReadString('\n'); os.IsTimeout(err) {
						t.Fatal("the request holds its place")
					}
				}
			}
			if status, _ := get(t, addrs["admin"], "/healthz"); status != http.StatusOK {
				t.Errorf("status %d", status)
			}
		})
	}
}

// Browsers do not mark all requests of foreign pages. So profiles get only a few of the places.
func TestAdminManyProfiles(t *testing.T) {
	const requests, running = 12, 4
	opts := options()
	opts.Admin = ":0"
	_, addrs := start(t, opts)
	answers := make(chan string, requests)
	for range requests {
		conn := sendHTTP(t, addrs["admin"], "GET /debug/pprof/mutex?seconds=100 HTTP/1.1\r\nHost: 10.0.0.5\r\n\r\n")
		go func() {
			line, _ := bufio.NewReader(conn).ReadString('\n')
			answers <- line
		}()
	}
	for range requests - running {
		if line := <-answers; !strings.HasPrefix(line, "HTTP/1.1 429") {
			t.Fatalf("the answer is %q", line)
		}
	}
	if status, _ := get(t, addrs["admin"], "/healthz"); status != http.StatusOK {
		t.Errorf("status %d", status)
	}
}

// Behind an unread body, the profile would go on after its client has left.
func TestAdminProfileWithABody(t *testing.T) {
	opts := options()
	opts.Admin = ":0"
	_, addrs := start(t, opts)
	for _, header := range []string{"Content-Length: 1", "Transfer-Encoding: chunked"} {
		conn := sendHTTP(t, addrs["admin"], "GET /debug/pprof/mutex?seconds=1 HTTP/1.1\r\nHost: 10.0.0.5\r\n"+header+"\r\n\r\n")
		if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.HasPrefix(line, "HTTP/1.1 400") {
			t.Errorf("%s: the answer is %q, %v", header, line, err)
		}
	}
}

// A request that Go does not read to its end makes room for the next one.
func TestAdminOversizedRequests(t *testing.T) {
	for header, want := range map[string]string{"Content-Length: 999999": "200", "X: " + strings.Repeat("x", 9000): "431"} {
		opts := options()
		opts.Admin = ":0"
		_, addrs := start(t, opts)
		for i := range 40 {
			conn := sendHTTP(t, addrs["admin"], "GET /healthz HTTP/1.1\r\nHost: localhost\r\n"+header+"\r\n\r\n")
			if answer, _ := io.ReadAll(conn); !strings.HasPrefix(string(answer), "HTTP/1.1 "+want) {
				t.Fatalf("request %d: %.40q, want %s", i, answer, want)
			}
		}
	}
}

// HAProxy's health checks use HTTP/1.0 and name no host. That opens no WebSocket.
//
// Rules: P-91
func TestHealthCheckWithoutHost(t *testing.T) {
	opts := options()
	opts.Admin, opts.Web = ":0", "127.0.0.1:0"
	_, addrs := start(t, opts)
	const upgrade = "\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=="
	for _, c := range []struct{ service, request, want string }{
		{"admin", "GET /readyz HTTP/1.0", " 200 "},
		{"web", "GET / HTTP/1.0", " 200 "},
		{"web", "GET / HTTP/1.0\r\nHost: evil.example", " 403 "},
		{"web", "GET /ws HTTP/1.0" + upgrade, " 426 "},
		{"web", "GET /ws HTTP/1.1\r\nHost:" + upgrade, " 403 "},
	} {
		conn := sendHTTP(t, addrs[c.service], c.request+"\r\n\r\n")
		if status, _ := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(status, c.want) {
			t.Errorf("%q gets %q, want%s", c.request, status, c.want)
		}
	}
}

// sendHTTP sends a request on a new connection, which stays open until the test ends.
func sendHTTP(t *testing.T, address, request string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(30 * time.Second))
	_, _ = io.WriteString(conn, request)
	return conn
}

func healthStatus(t *testing.T, address, host string, header http.Header) int {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/healthz", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Host, req.Header, req.Close = host, header, true // or the connection outlives the test
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	return resp.StatusCode
}
