package web

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"testing"
	"time"
)

// lateConn returns its first bytes together with a timeout, as TLS does if a warning follows them.
type lateConn struct {
	net.Conn
	first sync.Once
}

func (c *lateConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.first.Do(func() { err = os.ErrDeadlineExceeded })
	return n, err
}

// oneConn is a listener with one connection.
type oneConn struct{ conn net.Conn }

func (l *oneConn) Accept() (nc net.Conn, err error) {
	if nc, l.conn = l.conn, nil; nc == nil {
		return nil, net.ErrClosed
	}
	return nc, nil
}
func (*oneConn) Close() error   { return nil }
func (*oneConn) Addr() net.Addr { return new(net.TCPAddr) }

func TestUpgradeAfterAFailedReadEndsItsConnection(t *testing.T) {
	client, ours := net.Pipe()
	defer client.Close()
	_ = client.SetDeadline(time.Now().Add(10 * time.Second))
	page := New(Options{})
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.TLS = new(tls.ConnectionState)
		page.ServeHTTP(w, r)
	})}
	defer server.Close()
	_ = server.Serve(&oneConn{&lateConn{Conn: ours}}) // it returns after that connection is accepted

	for _, text := range []string{
		"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n" +
			"GET /ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
			"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n",
		"x", // the server reads it while its first answer waits
	} {
		if _, err := io.WriteString(client, text); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := io.Copy(io.Discard, client); err != nil {
		t.Errorf("nobody has closed the connection: %v", err)
	}
}
