package server_test

import (
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
)

// A browser that stops reading looks as if it had vanished. If it reads again, it learns that it
// was too slow.
//
// Rules: P-91
func TestPausedBrowser(t *testing.T) {
	t.Parallel()
	opts := options()
	opts.Web, opts.SpamRate, opts.PeerTimeout, opts.WriteTimeout = "127.0.0.1:0", 0, 4*time.Second, time.Minute
	_, addrs := start(t, opts)
	talker, paused := join(t, addrs["chat"]), browse(t, addrs["web"])
	paused.say("login paused")
	paused.hear("loginok\n")
	for range 12 { // more than its kernel takes, and less than both
		talker.ask("msg " + strings.Repeat("x", 16_000))
	}
	// The kernel's probes must become seldom first, which takes longer than one connection's patience.
	for tick, end := time.Tick(200*time.Millisecond), time.Now().Add(opts.WriteTimeout); strings.Contains(join(t, addrs["chat"]).ask("users"), "paused"); {
		if (<-tick).After(end) {
			t.Fatal("it is still a member")
		}
	}
	paused.ends(websocket.StatusPolicyViolation)
}
