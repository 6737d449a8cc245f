package server_test

import (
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

// dialNarrow is a connection whose client's kernel takes little at a time.
func dialNarrow(t *testing.T, addr string) net.Conn {
	t.Helper()
	d := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 4096) })
	}}
	conn, err := d.DialContext(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}
