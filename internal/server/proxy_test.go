package server_test

import (
	"bufio"
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"parley/internal/server"
	"parley/proto"
)

// behindProxy returns options that trust 127.0.0.1, but do not allow it as a client. Each address of
// 192.0.2.0/24 may connect once, except for 192.0.2.66, which is banned.
func behindProxy(t *testing.T) (opts server.Options, log *notes) {
	t.Helper()
	opts, log = options(), new(notes)
	opts.Log = slog.New(slog.NewTextHandler(log, nil))
	opts.Web, opts.MaxConnsPerIP, opts.Bans = "127.0.0.1:0", 1, filepath.Join(t.TempDir(), "bans")
	opts.Proxies.TCP.Set("127.0.0.1")
	opts.Proxies.HTTP.Set("127.0.0.1")
	opts.Allow.Set("192.0.2.0/24")
	os.WriteFile(opts.Bans, []byte(`[{"target": "192.0.2.66"}]`), 0o600)
	return opts, log
}

func proxyLine(client string) string { return "PROXY TCP4 " + client + " 127.0.0.1 4711 1300\r\n" }

func browseFor(t *testing.T, address, client, scheme string) browser {
	t.Helper()
	header := http.Header{"X-Forwarded-For": {client}, "X-Forwarded-Proto": {scheme}}
	c, _, err := websocket.Dial(t.Context(), "ws://"+address+"/ws", &websocket.DialOptions{HTTPHeader: header}) //nolint:bodyclose // the library does
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.CloseNow() })
	return browser{c, t}
}

// Rules: P-72, P-75
func TestProxyProtocol(t *testing.T) {
	opts, log := behindProxy(t)
	_, addrs := start(t, opts)
	for _, test := range []struct{ header, want string }{
		{proxyLine("192.0.2.1"), "modeok\n"},
		{proxyLine("192.0.2.2"), "modeok\n"},
		{proxyLine("192.0.2.1"), proto.CmdServerFull},
		{proxyLine("192.0.2.66"), proto.CmdBanned},
		{proxyLine("198.51.100.1"), proto.CmdNotAllowed},
		{"PROXY UNKNOWN\r\n", proto.CmdNotAllowed},
	} {
		dial(t, addrs["chat"]).expect(test.header+"async", strings.TrimSpace(test.want))
	}
	dial(t, addrs["sum"]).expect(proxyLine("192.0.2.3")+"1+1", "2")
	if !log.has("remote=192.0.2.1:4711") {
		t.Error("the log lacks the client's address")
	}
}

func TestProxyHeaderIsRequired(t *testing.T) {
	t.Parallel()
	opts, log := behindProxy(t)
	_, addrs := start(t, opts)
	healthCheck := dial(t, addrs["chat"])
	healthCheck.CloseWrite()
	if io.ReadAll(healthCheck); log.has("no PROXY header") {
		t.Error("the log warns of a health check")
	}
	member := dial(t, addrs["chat"])
	member.expect(proxyLine("192.0.2.1")+"async", "modeok")
	// There are more of these than can wait at once. The silent one meets the timeout.
	for sends := range strings.SplitSeq(strings.Repeat("help\n,PROXY nonsense\r\n,", 40), ",") {
		p := dial(t, addrs["chat"])
		p.send(sends)
		if got, err := io.ReadAll(p); len(got) > 0 || os.IsTimeout(err) || !log.has("no PROXY header") {
			t.Fatalf("%q gets %q, %v", sends, got, err)
		}
	}
	member.expect("async", "modeok")
}

func TestOthersCannotNameAClient(t *testing.T) {
	opts, log := behindProxy(t)
	opts.Admission, opts.Proxies = server.Admission{}, server.Proxies{TCP: opts.Allow, HTTP: opts.Allow}
	_, addrs := start(t, opts)
	dial(t, addrs["chat"]).expect(proxyLine("192.0.2.66")+"async", "cmderr command not supported")
	b := browseFor(t, addrs["web"], "192.0.2.66", "https")
	b.say("async")
	b.hear("modeok\n")
	if log.has("192.0.2.66") || !log.has("set --trusted-proxy") {
		t.Error("the log has the claimed address, or no advice")
	}
}

// Rules: P-72, P-75
func TestTrustedProxy(t *testing.T) {
	opts, _ := behindProxy(t)
	srv, addrs := start(t, opts)
	if _, err := srv.Reload(t.Context(), opts); err != nil {
		t.Fatal(err)
	}
	for range 10 { // more than one address may have
		dial(t, addrs["web"])
	}
	for _, client := range []string{"192.0.2.1", "192.0.2.1, 192.0.2.2"} {
		b := browseFor(t, addrs["web"], client, "http")
		b.say("async")
		b.hear("modeok\n")
	}
	browseFor(t, addrs["web"], "192.0.2.2", "http").hear(proto.CmdServerFull)
	browseFor(t, addrs["web"], "192.0.2.66", "http").hear(proto.CmdBanned)

	shared := dial(t, addrs["web"])
	for _, test := range []struct{ header, want string }{
		{"Forwarded: for=198.51.100.1", "403"},
		{"Forwarded: for=unknown", "400"},
		{"Forwarded: for=192.0.2.3", "200"},
		{"User-Agent: the proxy itself", "403"},
	} {
		if got := shared.ask("HEAD / HTTP/1.1\r\nHost: localhost\r\n" + test.header + "\r\n\r"); !strings.Contains(got, test.want) {
			t.Errorf("%s: %s, want %s", test.header, got, test.want)
		}
		for strings.TrimSpace(shared.line()) != "" {
			continue
		}
	}
}

// The proxy's own connection is on loopback, but the client's is not.
//
// Rules: X-13
func TestTokenBehindProxy(t *testing.T) {
	const token = "0123456789abcdef"
	opts, _ := behindProxy(t)
	opts.Tokens, opts.MaxConnsPerIP = []string{token}, 0
	_, addrs := start(t, opts)
	dial(t, addrs["chat"]).expect(proxyLine("192.0.2.1")+"token "+token, strings.TrimSpace(proto.CmdTokenNeedsTLS))
	browseFor(t, addrs["web"], "192.0.2.1", "http").hear(proto.CmdTokenNeedsTLS)
	b := browseFor(t, addrs["web"], "192.0.2.1", "https")
	b.say("token " + token)
	b.hear("tokenok\n")

	// Version 2 has a field for a proxy that ends TLS.
	const signature, addresses, ssl = "\r\n\r\n\x00\r\nQUIT\n", "\xc0\x00\x02\x01\x7f\x00\x00\x01\x12\x67\x05\x14", "\x20\x00\x0f\x01\x00\x00\x00\x00\x21\x00\x07TLSv1.3"
	dial(t, addrs["chat"]).expect(signature+"\x21\x11\x00\x1e"+addresses+ssl+"token "+token, "tokenok")

	// Another proxy passes TLS on.
	overTLS(t, &opts)
	_, addrs = start(t, opts)
	p := dial(t, addrs["tls"])
	p.send(proxyLine("192.0.2.1"))
	secure := tls.Client(p, &tls.Config{InsecureSkipVerify: true})
	io.WriteString(secure, "token "+token+"\n")
	if got, err := bufio.NewReader(secure).ReadString('\n'); got != "tokenok\n" {
		t.Errorf("over TLS: %q, %v", got, err)
	}
}

// A proxy may open any number of connections, so its clients must not hold them for long.
//
// Rules: P-72
func TestSlowRequestsBehindProxy(t *testing.T) {
	opts, _ := behindProxy(t)
	opts.Downloads, opts.WriteTimeout = t.TempDir(), time.Hour
	os.WriteFile(filepath.Join(opts.Downloads, "SHA256SUMS"), make([]byte, 16<<20), 0o600)
	_, addrs := start(t, opts)
	get := func(path, client, want string) *peer {
		t.Helper()
		p := dial(t, addrs["web"])
		if got := p.ask("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: " + client + "\r\n\r"); !strings.Contains(got, want) {
			t.Errorf("%s for %q: %s, want %s", path, client, got, want)
		}
		return p
	}
	for range 8 {
		get("/get/SHA256SUMS", "192.0.2.1", "200")
		io.Copy(io.Discard, get("/get/none", "192.0.2.2\r\nConnection: close", "404"))
	}
	get("/get/SHA256SUMS", "192.0.2.1", "503")
	get("/get/SHA256SUMS", "192.0.2.2", "200")
	get("/", "192.0.2.1", "200")

	began := time.Now()
	io.Copy(io.Discard, get("/", "192.0.2.1\r\nContent-Length: 1", "200"))
	io.Copy(io.Discard, get("/", "192.0.2.1\r\nExpect: x\r\nContent-Length: 1", "417"))
	options := dial(t, addrs["web"])
	options.ask("OPTIONS * HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: 192.0.2.1\r\nContent-Length: 1\r\n\r")
	io.Copy(io.Discard, options)
	if took := time.Since(began); took > 9*time.Second {
		t.Errorf("the server has waited %v for a body", took)
	}
}
