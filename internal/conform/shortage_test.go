package conform_test

import (
	"context"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"parley/internal/conform"
)

// endless is a connection to a server that writes without end.
type endless struct {
	net.Conn
	read *atomic.Int64
}

func (e endless) Read(p []byte) (int, error) {
	clear(p)
	e.read.Add(int64(len(p)))
	return len(p), nil
}

// The unread bytes of all connections together are limited. A connection that holds few
// of them continues.
func TestEndlessServer(t *testing.T) {
	const floods = 24 // each alone is read for 4 MiB, the limit of a line
	var read, dialed atomic.Int64
	address := serve(t, polite(nil))
	dial := func(ctx context.Context, _ string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if n := dialed.Add(1); err == nil && 1 < n && n <= 1+floods {
			conn = endless{conn, &read}
		}
		return conn, err
	}
	report := runWith(t.Context(), t, conform.Options{Address: address, Dial: dial}, check("reads", func(t *conform.ServerT) {
		quiet := t.Dial("quiet")
		for who := range floods {
			t.Dial(string(rune('a' + who))).Line(t.Timeout())
		}
		quiet.Send("help")
		quiet.ExpectLine("cmderr command not supported")
	}))
	if result := report.Results[0]; result.Status != conform.Passed {
		t.Errorf("%s: %s", result.Status, result.Message)
	}
	if got := read.Load() >> 20; got < 60 || got > 80 {
		t.Errorf("%d MiB were read", got)
	}
}

// A shortage on the checker's machine is not a fault of the server, and gives no verdict.
func TestNoDescriptors(t *testing.T) {
	dial := func(context.Context, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Err: os.NewSyscallError("socket", syscall.EMFILE)}
	}
	report := runWith(t.Context(), t, conform.Options{Address: "127.0.0.1:1300", Dial: dial}, check("connects", func(t *conform.ServerT) { t.Connect("alice") }))
	if !strings.Contains(report.Broken, "ulimit -n") || report.Died != "" {
		t.Errorf("broken %q, died %q", report.Broken, report.Died)
	}
}

// Checks quote lists and names, whose length the program chooses.
func TestTextsOfAResultAreShort(t *testing.T) {
	long := strings.Repeat("語 ", 100_000)
	r := run(t, serve(t, polite(nil)), check("users", func(t *conform.ServerT) {
		t.Remark("%s", long)
		t.FailBecause(long, conform.WrongLine, long, "%s", long)
	})).Results[0]
	if n := len(r.Message + r.Expected + r.Cause + r.Remarks[0]); n > 10_000 {
		t.Errorf("the texts have %d bytes", n)
	}
}
