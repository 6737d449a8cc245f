package server_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
)

// A browser that says nothing is not idle while it answers pings. Afterwards the idle timeout holds,
// here a reloaded one.
//
// Rules: P-70, P-91
func TestWhenABrowserIsIdle(t *testing.T) {
	opts := options()
	opts.Web = "127.0.0.1:0"
	srv, addrs := start(t, opts)
	opts.IdleTimeout = 2 * time.Second
	reload(t, srv, opts)
	const pongs = 3 // they take longer than the timeout
	pings := 0
	c, _, err := websocket.Dial(t.Context(), "ws://"+addrs["web"]+"/ws", &websocket.DialOptions{ //nolint:bodyclose // it has none
		OnPingReceived: func(context.Context, []byte) bool { pings++; return pings <= pongs },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.CloseNow()
	if (browser{c, t}).ends(websocket.StatusPolicyViolation); pings != pongs+1 {
		t.Errorf("it ended after %d pings, want %d", pings, pongs+1)
	}
}

// Nobody waits for the end of a TLS connection whose client does not read.
//
// Rules: P-15, P-71
func TestNobodyWaitsForTheEndOfTLS(t *testing.T) {
	opts := options()
	opts.SpamRate = 0
	overTLS(t, &opts)
	_, addrs := start(t, opts)
	talker := join(t, addrs["chat"])
	silent := tls.Client(dial(t, addrs["tls"]), &tls.Config{InsecureSkipVerify: true}) // what it says is no matter here
	if _, err := io.WriteString(silent, "login silent\n"); err != nil {
		t.Fatal(err)
	}
	talker.until("users", func(a string) bool { return strings.Contains(a, "silent") })
	line := "msg " + strings.Repeat("x", 16_000)
	talker.until(line, func(a string) bool { return a == "msgok 0" })
	// It is cut, and for some seconds the kernel takes nothing for it. A busy machine may
	// delay an answer, but a loop that waits gives next to none.
	answers := 0
	for end := time.Now().Add(3 * time.Second); time.Now().Before(end); answers++ {
		talker.ask("users")
	}
	if answers < 20 {
		t.Errorf("only %d answers", answers)
	}
}

// The server disconnects in the middle of a record, or has skipped one. So no further record may follow.
//
// Rules: P-71
func TestASlowReaderOfTLSSeesAnEnd(t *testing.T) {
	opts := options()
	opts.SpamRate = 0
	overTLS(t, &opts)
	_, addrs := start(t, opts)
	talker := join(t, addrs["chat"])
	var slow []*tls.Conn
	for i := range 3 { // more would be a congestion
		c := tls.Client(dial(t, addrs["tls"]), &tls.Config{InsecureSkipVerify: true}) // any certificate will do
		if _, err := fmt.Fprintf(c, "login slow%d\n", i); err != nil {
			t.Fatal(err)
		}
		slow = append(slow, c)
	}
	talker.until("users", func(a string) bool { return strings.Count(a, "slow") == len(slow) })
	talker.until("msg "+strings.Repeat("x", 1000), func(a string) bool { return a == "msgok 0" })
	for _, c := range slow {
		if _, err := io.Copy(io.Discard, c); err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Error(err)
		}
	}
}
