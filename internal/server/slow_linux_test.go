package server_test

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A slow but steady reader is not disconnected. It takes a little now and then, long
// before the kernel reports room again.
//
// Rules: P-71
func TestSlowButSteadyReader(t *testing.T) {
	t.Parallel()
	const timeout, lines, steps = 3 * time.Second, 50, 80 // a busy machine makes the reader pause
	opts := options()
	opts.SpamRate, opts.WriteTimeout = 0, timeout
	_, addrs := start(t, opts)
	slow, talker := dialNarrow(t, addrs["chat"]), join(t, addrs["chat"])
	for range lines {
		talker.expect("msg "+strings.Repeat("x", 16_000), "msgok 1")
	}
	// At this rate, making the room that the kernel reports takes longer than the
	// timeout.
	tick := time.NewTicker(timeout / 20)
	defer tick.Stop()
	for range steps {
		<-tick.C
		if n, err := io.CopyN(io.Discard, slow, 2048); err != nil {
			t.Fatalf("after %d bytes: %v", n, err)
		}
	}
	talker.until("users", func(a string) bool { return a == "users Anonymous1 Anonymous2" })
}

// After a wide window, the kernel takes output in large steps. A slow link needs longer than the
// timeout to make room for the next one, but acknowledges bytes all the time.
//
// Rules: P-71
func TestSteadyReaderMakesNoRoom(t *testing.T) {
	t.Parallel()
	const timeout, lines = 3 * time.Second, 50
	opts := options()
	overTLS(t, &opts)
	opts.SpamRate, opts.WriteTimeout = 0, timeout
	_, addrs := start(t, opts)
	plain, below := dialWith(t, addrs["chat"], unix.IPPROTO_TCP, unix.TCP_MAXSEG, 500), dialWith(t, addrs["tls"], unix.IPPROTO_TCP, unix.TCP_MAXSEG, 500)
	if err := tls.Client(below, &tls.Config{InsecureSkipVerify: true}).HandshakeContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	talker := join(t, addrs["chat"])
	talker.until("users", func(a string) bool { return len(strings.Fields(a)) == 4 })
	read := func(n int64) {
		for _, c := range []net.Conn{plain, below} {
			_ = c.(*net.TCPConn).SetReadBuffer(2048)
			if _, err := io.CopyN(io.Discard, c, n); err != nil {
				t.Fatal(err)
			}
		}
	}
	for range lines {
		talker.expect("msg "+strings.Repeat("x", 16_000), "msgok 2")
	}
	read(200_000) // more than the wide window has let in
	tick := time.NewTicker(timeout / 20)
	defer tick.Stop()
	for range 60 {
		<-tick.C
		read(512)
	}
	if got := talker.ask("users"); len(strings.Fields(got)) != 4 {
		t.Errorf("a reader is missing in %q", got)
	}
}

// dialNarrow is a connection whose client's kernel takes little at a time.
func dialNarrow(t *testing.T, addr string) net.Conn {
	t.Helper()
	return dialWith(t, addr, unix.SOL_SOCKET, unix.SO_RCVBUF, 4096)
}

// dialWith sets an option before it connects.
func dialWith(t *testing.T, addr string, level, option, value int) net.Conn {
	t.Helper()
	d := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), level, option, value) })
	}}
	conn, err := d.DialContext(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}
