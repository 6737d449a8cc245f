package server_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"parley/internal/access"
)

// The file of bans may be on a disk that does not answer for a while. Commands do not wait for
// it, and the file ends up with all bans.
//
// Rules: P-73, P-75
func TestBansThatBlock(t *testing.T) {
	opts := options()
	opts.Bans = filepath.Join(t.TempDir(), "bans.json")
	srv, _ := start(t, opts)
	draft := opts.Bans + ".new"
	if err := syscall.Mkfifo(draft, 0o600); err != nil {
		t.Fatal(err)
	}
	release := func() { _, _ = os.ReadFile(draft) }
	late := time.AfterFunc(patience, release)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if r := srv.Operate(ctx, order(t, "ban", "eve")); !late.Stop() || !strings.Contains(r.Warning, "does not answer") {
		t.Fatalf("the command has waited for the file: %+v", r)
	}
	release()
	r := srv.Operate(t.Context(), order(t, "ban", "mallory"))
	if bans, err := access.OpenBans(opts.Bans); len(bans) != 2 || r.Warning != "" {
		t.Errorf("the file has %v, %v; warning %q", bans, err, r.Warning)
	}
}

// A client that reads slowly cannot outlast a ban, even if its session has ended before. The short
// answer fits into the kernel.
//
// Rules: P-75
func TestBanEndsATrickle(t *testing.T) {
	const size = 16_000
	for name, messages := range map[string]int{"in the kernel": 6, "in the outbox": 60, "not polled": 60} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			opts := options()
			opts.SpamRate, opts.WriteTimeout, opts.PeerTimeout = 0, 2*time.Second, 2*time.Second
			if name == "not polled" { // like TLS and WebSocket
				opts.Proxies.TCP.Set("192.0.2.1")
			}
			srv, addrs := start(t, opts)
			other := join(t, addrs["chat"])
			for range messages {
				other.expect("msg "+strings.Repeat("x", size), "msgok 0")
			}
			conn := dialNarrow(t, addrs["chat"])
			io.WriteString(conn, "history 100\n")
			conn.(*net.TCPConn).CloseWrite()
			const reads = 100
			part := make([]byte, messages*size/reads)
			for i, tick := 0, time.Tick(100*time.Millisecond); i < reads; i++ {
				if _, err := io.ReadFull(conn, part); err != nil {
					if i <= 5 || errors.Is(err, os.ErrDeadlineExceeded) {
						t.Errorf("the ban has not caused the end of read %d: %v", i, err)
					}
					return
				}
				if <-tick; i == 5 {
					srv.Operate(t.Context(), order(t, "ban", "127.0.0.1"))
				}
			}
			t.Error("it has kept its place to the end")
		})
	}
}
