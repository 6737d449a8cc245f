package chat_test

import (
	"io"
	"net"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
)

// slowAccepts returns the address of a proxy that pauses between an accept and serving that client.
// A server may do that to look up the client's name.
func slowAccepts(t *testing.T, address string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			time.Sleep(2 * time.Second) //nolint:forbidigo // the server is slow, and the test does not wait here
			server, err := net.Dial("tcp", address)
			if err != nil {
				return
			}
			go func() { io.Copy(server, client); server.Close() }()
			go func() { io.Copy(client, server); client.Close() }()
		}
	}()
	return l.Addr().String()
}

// At steps 14 and 15, no answer shows that the server knows a client. The ten clients of
// others-go-on together wait for longer than two timeouts.
func TestMessageWaitsForSlowAccepts(t *testing.T) {
	t.Parallel()
	opts := conform.Options{
		Address: slowAccepts(t, parley(t, block)), Step: 15, Only: []string{"msg-reaches-others", "others-go-on"}, Once: true, Timeout: 6 * time.Second,
	}
	allPassed(t, run(t, chat.Checks(), opts))
}

// The pause for new members grows with the timeout, but must not use up the time of the run.
func TestLongTimeoutIsNoLongPause(t *testing.T) {
	t.Parallel()
	opts := conform.Options{Address: parley(t, block), Step: 14, Only: []string{"msg-reaches-others"}, Timeout: time.Hour, Limit: 2 * time.Minute}
	allPassed(t, run(t, chat.Checks(), opts))
}
