package client_test

import (
	"errors"
	"net"
	"strings"
	"testing"

	"parley/client"
	"parley/proto"
)

func TestToken(t *testing.T) {
	for answer, want := range map[string]error{
		"tokenok": nil, "cmderr command not supported": nil, "cmderr wrong token": client.ErrWrongToken,
	} {
		addr := listen(t, func(conn net.Conn) { play(t, conn, []string{"> token sesame", "< " + answer}) })
		c, err := client.Dial(t.Context(), addr, &client.Options{Token: "sesame", Trace: func(s client.Segment) {
			if strings.Contains(string(s.Bytes), "sesame") {
				t.Errorf("the trace has the secret: %q", s.Bytes)
			}
		}})
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", answer, err, want)
		}
		if err == nil {
			c.Close()
		}
	}
}

// A pipe is neither TLS nor loopback.
func TestTokenIsNotSentInTheClear(t *testing.T) {
	c := dialogue(t, &client.Options{Token: "sesame"})
	if err := client.SendToken(c, t.Context()); !errors.Is(err, client.ErrTokenNeedsTLS) {
		t.Errorf("got %v, want %v", err, client.ErrTokenNeedsTLS)
	}
}

// The server's last line may come by itself, or cross a command.
func TestUnwelcome(t *testing.T) {
	for line, want := range map[string]error{
		proto.CmdKicked: client.ErrKicked,
		proto.WithDetails(proto.CmdKicked, "", "wait until noon"):            client.ErrKicked,
		proto.WithDetails(proto.CmdBanned, "2027-01-01T10:00:00Z", "a: why"): client.ErrBanned,
		proto.CmdNotAllowed: client.ErrNotAllowed,
		proto.CmdServerFull: client.ErrServerFull,
	} {
		idle := dialogue(t, nil, "<|"+line, "close")
		busy := dialogue(t, nil, "> sync", "<|"+line, "close")
		crossed := busy.Sync(t.Context())
		<-idle.Done()
		<-busy.Done()
		for _, err := range []error{idle.Err(), crossed, busy.Err()} {
			if !errors.Is(err, want) || client.Unwelcome(err) == (line == proto.CmdServerFull) {
				t.Errorf("%q: got %v, unwelcome: %v", line, err, client.Unwelcome(err))
			}
		}
	}
}
