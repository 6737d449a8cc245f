package e2e

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// proxy says how to run a block of the how-to without the files of the machine.
type proxy struct {
	language string // of the block
	around   string // the rest of the configuration
	command  string
	settings int // how many of the how-to's blocks for parley it needs
}

var proxies = map[string]proxy{
	"nginx": {
		"nginx", `daemon off; master_process off; pid pid; error_log stderr; events {}
		http { access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t; %s }`,
		"-e stderr -p . -c config", 1,
	},
	"caddy":   {"caddyfile", "%s", "run --adapter caddyfile --config config", 1},
	"haproxy": {"haproxy", "global\nmaxconn 100\n%s", "-db -f config", 2},
}

// blocks returns the how-to's blocks of code in one language.
func blocks(t *testing.T, language string) (all []string) {
	t.Helper()
	page, err := os.ReadFile("../docs/how-to/reverse-proxy.md")
	must(t, err)
	for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		all = append(all, match[1])
	}
	return all
}

// site is a server behind a proxy.
type site struct {
	*server
	certificate          string
	https, plain, secure string // the ports for 443, 1300 and 1380
}

// behind starts a server and a proxy as the how-to shows. changes are pairs of old and new text.
func behind(t *testing.T, name string, changes ...string) site {
	t.Helper()
	p, dir := proxies[name], withCertificate(t)
	settings := write(t, dir, "parley.toml", strings.Join(blocks(t, "toml")[:p.settings], ""))
	s := site{serve(t, "--config", settings, "--log-level", "info"), filepath.Join(dir, "chat.pem"), freePort(t), freePort(t), freePort(t)}
	here := strings.NewReplacer(append(changes, "/etc/ssl/parley", dir, "127.0.0.1:8080", s.pages, "127.0.0.1:1310", s.chat,
		"servers {", "admin off\nauto_https disable_redirects\ndefault_bind 127.0.0.1\nservers {",
		"listen 443", "listen 127.0.0.1:"+s.https, "bind :", "bind 127.0.0.1:", "443", s.https, "1300", s.plain, "1380", s.secure)...)
	write(t, dir, "config", fmt.Sprintf(p.around, here.Replace(blocks(t, p.language)[0])))
	daemon(t, dir, s.https, name, strings.Fields(p.command)...)
	s.dialFrom("127.0.0.1", s.https).conn.Close() // a proxy answers only after it has opened all its ports
	return s
}

// open opens the page. Its address lacks the last slash, as users type it.
func (s site) open() *tab {
	tb := blank(s.t, 1280, 800)
	tb.do(chromedp.Navigate("https://" + publicName + ":" + s.https + "/chat"))
	return tb
}

// dialFrom connects to the proxy over TLS, from another address than the proxy's own.
func (s site) dialFrom(ip, port string) *client {
	conn, err := tls.DialWithDialer(&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(ip)}}, "tcp", "127.0.0.1:"+port,
		&tls.Config{ServerName: publicName, InsecureSkipVerify: true})
	must(s.t, err)
	s.t.Cleanup(func() { conn.Close() })
	return &client{s.t, conn, bufio.NewReader(conn)}
}

// forged asks for a WebSocket as a page on port 443 does, but claims another address.
const forged = "GET /chat/ws HTTP/1.1\r\nHost: " + publicName + "\r\nOrigin: https://" + publicName + "\r\n" +
	"Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n" +
	"X-Forwarded-For: 192.0.2.1\r\nForwarded: for=192.0.2.2\r\n\r"

// The proxy ends TLS, on another port than the server's, and the page is under a path.
func TestBehindProxy(t *testing.T) {
	for name := range proxies {
		t.Run(name, func(t *testing.T) {
			s := behind(t, name)
			listener := s.open()
			listener.waitState("anonymous")
			speaker := s.open()
			speaker.waitState("anonymous")
			speaker.send("through " + name)
			listener.waitText("through " + name)

			s.dialFrom("127.0.0.7", s.https).request(forged, "HTTP/1.1 101")
			s.log.await(t, "remote=127.0.0.7:")
		})
	}
}

// Many configurations pass Host without the public port. The
// page and the log then name the setting that helps.
//
// Rules: P-91
func TestProxyChangesHost(t *testing.T) {
	for name, change := range map[string][]string{
		"nginx":   {"$http_host", "$host"},
		"caddy":   {"header_up -Forwarded", "header_up Host {host}"},
		"haproxy": {"del-header Forwarded", "set-header Host " + publicName},
	} {
		t.Run(name, func(t *testing.T) {
			s := behind(t, name, change...)
			tb, setting := s.open(), "--web-origin https://"+publicName+":"+s.https
			tb.wait(`document.querySelector("#status-text").innerText.endsWith(` + quote(setting) + `)`)
			s.log.await(t, setting)
			s.stop()
			s.flags = append(s.flags, strings.Fields(setting)...)
			s.start()
			s.open().waitState("anonymous")
		})
	}
}

func TestProxyProtocol(t *testing.T) {
	s := behind(t, "haproxy")
	for name, args := range map[string][]string{
		"alice": {"127.0.0.1:" + s.plain},
		"bob":   {"127.0.0.1:" + s.secure, "--tls-ca", s.certificate},
	} {
		if screen := menuLogin(name, args...); !strings.Contains(screen, "loginok") {
			t.Errorf("parley menu %v:\n%s", args, screen)
		}
	}
	s.dialFrom("127.0.0.7", s.secure) // a client that says nothing is a member too
	s.log.await(t, "remote=127.0.0.7:")
}

// HAProxy pretends that its clients are on another machine, so they need TLS for the token.
//
// Rules: X-13
func TestTokenThroughProxy(t *testing.T) {
	const token = "0123456789abcdef"
	file := write(t, t.TempDir(), "token", token)
	t.Setenv("PARLEY_ACCESS_TOKEN", file)
	s := behind(t, "haproxy", "server parley", "tcp-request connection set-src ipv4(192.0.2.7)\nserver parley")
	s.dialFrom("127.0.0.1", s.secure).request("token "+token, "tokenok")
	s.open()
	s.log.await(t, `"session began" service=web`)
	s.chat = "127.0.0.1:" + s.plain
	s.dial().expect("cmderr token")
	s.log.await(t, "token_needs_tls")
}

// An unfinished request never reaches parley's limits, and Caddy has none by default.
func TestCaddyEndsUnfinishedRequests(t *testing.T) {
	s := behind(t, "caddy", "30s", "3s")
	var clients []*client
	for _, rest := range []string{"", "\nContent-Length: 9\r\n\r"} {
		c := s.dialFrom("127.0.0.7", s.https)
		c.send("GET /chat/ HTTP/1.1\r\nHost: " + publicName + "\r" + rest)
		must(t, c.conn.SetReadDeadline(time.Now().Add(25*time.Second)))
		clients = append(clients, c)
	}
	for i, c := range clients {
		if _, err := io.ReadAll(c.conn); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("connection %d is still open", i+1)
		}
	}
}

// Its timeout for headers holds only for HTTP/1.1.
func TestCaddyOffersOnlyHTTP1(t *testing.T) {
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: publicName, InsecureSkipVerify: true}}
	defer transport.CloseIdleConnections()
	answer, err := (&http.Client{Transport: transport}).Get("https://127.0.0.1:" + behind(t, "caddy").https)
	must(t, err)
	defer answer.Body.Close()
	if others := answer.Header.Get("Alt-Svc"); answer.ProtoMajor != 1 || others != "" {
		t.Errorf("it uses %s, and offers %q", answer.Proto, others)
	}
}
