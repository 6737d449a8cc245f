package server_test

import (
	"bufio"
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"parley/internal/server"
)

// writeCertificate puts a certificate of this number for loopback, and its key,
// where a server looks for them.
func writeCertificate(t *testing.T, dir string, number int64) (certFile, keyFile string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(number), Subject: pkix.Name{CommonName: "test"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	certFile, keyFile = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	for file, block := range map[string]*pem.Block{
		certFile: {Type: "CERTIFICATE", Bytes: der}, keyFile: {Type: "PRIVATE KEY", Bytes: keyDER},
	} {
		if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return certFile, keyFile
}

// number is that of the certificate that a new connection gets.
func number(t *testing.T, address string) int64 {
	t.Helper()
	c, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0].SerialNumber.Int64()
}

// notes is a log that tests look into.
type notes struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (n *notes) Write(b []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.text.Write(b)
}

func (n *notes) has(text string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return strings.Contains(n.text.String(), text)
}

// await asks again and again until it is so.
func await(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); !is(); {
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within 20 s", what)
		}
		time.Sleep(10 * time.Millisecond) //nolint:forbidigo // a file is looked at now and then: there is no event
	}
}

// Over TLS it is the same chat. A new certificate is taken while people talk, a
// broken one is not.
//
// Rules: P-1, P-15
func TestTLS(t *testing.T) {
	dir, log := t.TempDir(), new(notes)
	opts := options()
	opts.TLSListen, opts.Web, opts.Admin = "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0"
	opts.TLSCert, opts.TLSKey = writeCertificate(t, dir, 1)
	opts.Log = slog.New(slog.NewTextHandler(log, nil))
	_, addrs := start(t, opts)
	if _, text := get(t, addrs["admin"], "/metrics"); strings.Contains(text, "parley_certificate_expiry_timestamp_seconds 0") {
		t.Error("the metrics do not say when the certificate expires")
	}
	plain := join(t, addrs["chat"])
	plain.expect("login alice", "loginok")
	c, err := tls.Dial("tcp", addrs["tls"], &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fmt.Fprint(c, "login bob\nmsg hi\n")
	if got := plain.line(); got != "msg bob hi" {
		t.Errorf("alice got %q", got)
	}
	for _, address := range []string{addrs["tls"], addrs["web"]} {
		if n := number(t, address); n != 1 {
			t.Errorf("certificate %d", n)
		}
	}
	writeCertificate(t, dir, 2)
	await(t, "the new certificate", func() bool { return number(t, addrs["tls"]) == 2 && number(t, addrs["web"]) == 2 })
	if err := os.WriteFile(opts.TLSCert, []byte("nonsense"), 0o600); err != nil {
		t.Fatal(err)
	}
	await(t, "a word on the broken one", func() bool { return log.has("the old one stays") })
	if n := number(t, addrs["tls"]); n != 2 {
		t.Errorf("certificate %d after a broken one", n)
	}
	fmt.Fprint(c, "msg still here\n")
	if got := plain.line(); got != "msg bob still here" {
		t.Errorf("alice got %q", got)
	}
	c.CloseWrite()
	if rest, err := io.ReadAll(c); err != nil || !strings.HasPrefix(string(rest), "loginok\nmsgok 1\nmsgok ") {
		t.Errorf("bob got %q, %v", rest, err)
	}
}

// An HTTP request to the page's TLS port gets an explanation, and a line in the log.
func TestHTTPWhereTLSIs(t *testing.T) {
	log := new(notes)
	opts := options()
	opts.Web = "127.0.0.1:0"
	opts.TLSCert, opts.TLSKey = writeCertificate(t, t.TempDir(), 1)
	opts.Log = slog.New(slog.NewTextHandler(log, nil))
	opts.TLSListen = "127.0.0.1:0"
	_, addrs := start(t, opts)
	c, err := net.Dial("tcp", addrs["web"])
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
	if got, err := io.ReadAll(c); !strings.HasPrefix(string(got), "HTTP/1.0 400 ") {
		t.Errorf("got %q, %v", got, err)
	}
	await(t, "a line in the log", func() bool { return log.has(`msg="HTTP reports" error="http: TLS handshake error from 127.0.0.1:`) })
}

// A certificate may also be changed by what its name points to, whatever the time
// of the new file is, and by a rename.
func TestCertificateBehindALink(t *testing.T) {
	dir, at := t.TempDir(), time.Now().Add(-time.Minute)
	link := func(version int64) {
		folder := filepath.Join(dir, fmt.Sprint(version))
		if err := os.MkdirAll(folder, 0o700); err != nil {
			t.Fatal(err)
		}
		cert, key := writeCertificate(t, folder, version)
		next := filepath.Join(dir, "next")
		for _, err := range []error{
			os.Chtimes(cert, at, at), os.Chtimes(key, at, at),
			os.Symlink(folder, next), os.Rename(next, filepath.Join(dir, "now")),
		} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	opts := options()
	opts.TLSListen = "127.0.0.1:0"
	opts.TLSCert, opts.TLSKey = filepath.Join(dir, "now", "cert.pem"), filepath.Join(dir, "now", "key.pem")
	link(1)
	_, addrs := start(t, opts)
	for version := int64(1); version <= 3; version++ {
		link(version)
		await(t, fmt.Sprint("certificate ", version), func() bool { return number(t, addrs["tls"]) == version })
	}
}

// A peer with an unfinished handshake is not a member, and delays nobody.
//
// Rules: P-12
func TestUnfinishedHandshake(t *testing.T) {
	opts := options()
	opts.TLSListen = "127.0.0.1:0"
	opts.TLSCert, opts.TLSKey = writeCertificate(t, t.TempDir(), 1)
	srv, addrs := start(t, opts)
	silent, err := net.Dial("tcp", addrs["tls"])
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	if n := number(t, addrs["tls"]); n != 1 {
		t.Errorf("certificate %d", n)
	}
	p := join(t, addrs["chat"])
	p.until("users", func(a string) bool { return len(strings.Fields(a)) == 2 })
	begin := time.Now()
	if err := srv.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if took := time.Since(begin); took > 5*time.Second {
		t.Errorf("the stop took %v", took)
	}
}

// Over TLS, too, a peer that reads nothing is cut, and nobody waits for it.
//
// Rules: P-71
func TestSlowReaderOverTLS(t *testing.T) {
	opts := options()
	opts.TLSListen, opts.SpamRate, opts.WriteTimeout = "127.0.0.1:0", 0, 300*time.Millisecond
	opts.TLSCert, opts.TLSKey = writeCertificate(t, t.TempDir(), 1)
	_, addrs := start(t, opts)
	c, err := tls.Dial("tcp", addrs["tls"], &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	// It is a member when it has an answer: the first of the two.
	fmt.Fprint(c, "users\n")
	if first, err := bufio.NewReader(c).ReadString('\n'); err != nil || first != "users Anonymous1\n" {
		t.Fatalf("%q, %v", first, err)
	}
	talker := join(t, addrs["chat"])
	line := "msg " + strings.Repeat("x", 16_000) + "\n"
	for talker.ask("users") != "users Anonymous2" {
		talker.send(line)
		talker.line()
	}
}

// The server reports a bad certificate at its start.
func TestBadCertificate(t *testing.T) {
	opts := options()
	opts.TLSCert, opts.TLSKey = filepath.Join(t.TempDir(), "none"), "none"
	if _, err := server.Listen(opts); err == nil || !strings.Contains(err.Error(), "none") {
		t.Errorf("%v", err)
	}
	opts.TLSKey = ""
	if _, err := server.Listen(opts); err == nil || !strings.Contains(err.Error(), "--tls-key") {
		t.Errorf("%v", err)
	}
}

// TestIdleGuestsLeaveMemory has more idle clients over TLS than the memory limit allows. Others
// can still join over plain TCP.
//
// Rules: P-72
func TestIdleGuestsLeaveMemory(t *testing.T) {
	opts := options()
	overTLS(t, &opts)
	opts.MemoryLimit = 32 << 20
	const most = 256 // a quarter of the limit, with 32 KiB each
	_, addrs := start(t, opts)
	for n := range most + 1 {
		c := tls.Client(dial(t, addrs["tls"]), &tls.Config{InsecureSkipVerify: true})
		if err := c.HandshakeContext(t.Context()); (err != nil) != (n == most) {
			t.Fatalf("client %d: %v", n+1, err)
		}
	}
	join(t, addrs["chat"]).expect("login alice", "loginok")
}

// Go's TLS collects up to 256 KiB for a message of the handshake, far more than a connection's
// share of the memory. The limit on that does not limit the chat's lines.
//
// Rules: P-74
func TestLongHandshake(t *testing.T) {
	opts := options()
	opts.TLSListen, opts.Web = "127.0.0.1:0", "127.0.0.1:0"
	opts.TLSCert, opts.TLSKey = writeCertificate(t, t.TempDir(), 1)
	log := new(notes)
	opts.Log = slog.New(slog.NewTextHandler(log, nil))
	_, addrs := start(t, opts)
	for _, names := range []int{2000, 20_000} {
		long := &tls.Config{InsecureSkipVerify: true, NextProtos: slices.Repeat([]string{"x"}, names)}
		for _, service := range []string{"tls", "web"} {
			if c, err := tls.Dial("tcp", addrs[service], long); err == nil {
				c.Close()
				t.Errorf("%s takes a hello with %d protocols", service, names)
			}
		}
	}
	await(t, "a line in the log", func() bool { return log.has(`msg="no TLS handshake"`) })
	costly := &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.CurveP521, tls.CurveP384}}
	if c, err := tls.Dial("tcp", addrs["tls"], costly); err == nil {
		c.Close()
		t.Error("a client can demand a costly key exchange")
	}
	usual := &tls.Config{InsecureSkipVerify: true, DynamicRecordSizingDisabled: true}
	secure, err := tls.Dial("tcp", addrs["tls"], usual)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Transport: &http.Transport{TLSClientConfig: usual}}
	ws, _, err := websocket.Dial(t.Context(), "wss://"+addrs["web"]+"/ws", &websocket.DialOptions{HTTPClient: browser}) //nolint:bodyclose // the library does
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []net.Conn{secure, websocket.NetConn(t.Context(), ws, websocket.MessageText)} {
		fmt.Fprint(c, strings.Repeat("x", 500_000)+"\nsync\n")
		const want = "cmderr line too long\nmodeok\n"
		if got, err := io.ReadAll(io.LimitReader(c, int64(len(want)))); string(got) != want {
			t.Errorf("%T: got %q, %v", c, got, err)
		}
		c.Close()
	}
}

// A reset could destroy the close code, so the server reads the rest of a refused message.
//
// Rules: P-91
func TestRefusedMessageOverTLS(t *testing.T) {
	opts := options()
	opts.Web, opts.TLSListen, opts.TLSSelf = "127.0.0.1:0", "127.0.0.1:0", true
	_, addrs := start(t, opts)
	secure, err := tls.Dial("tcp", addrs["web"], &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer secure.Close()
	fmt.Fprint(secure, "GET /ws HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"+
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
	in := bufio.NewReader(secure)
	if _, err := http.ReadResponse(in, nil); err != nil { //nolint:bodyclose // it has none
		t.Fatal(err)
	}
	const binary = "\x82\xfe\xff\xff" + "mask" // of 65,535 bytes
	fmt.Fprint(secure, binary+strings.Repeat("x", 65_535))
	if rest, err := io.ReadAll(in); err != nil || !strings.Contains(string(rest), "\x03\xeb") { // 1003
		t.Errorf("got %q, %v", rest, err)
	}
	if _, err := secure.NetConn().Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the connection ends with %v", err)
	}
}

// A client that only sends would close with an unread ticket. Its system then sends a reset instead of
// the last lines.
//
// Rules: P-10, P-14
func TestNothingFollowsTheHandshake(t *testing.T) {
	opts := options()
	opts.TLSListen, opts.TLSSelf = "127.0.0.1:0", true
	_, addrs := start(t, opts)
	tickets := tls.NewLRUClientSessionCache(1)
	c, err := tls.Dial("tcp", addrs["tls"], &tls.Config{InsecureSkipVerify: true, ServerName: "chat", ClientSessionCache: tickets})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fmt.Fprint(c, "help\n")
	if _, err := c.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	if _, came := tickets.Get("chat"); came {
		t.Error("the server has sent a session ticket")
	}
}
