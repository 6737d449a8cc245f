package conform

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"

	"parley/proto"
)

// Access says whether a check is for servers that require an access token.
type Access int

// The kinds of access. Most checks are for all servers.
const (
	AnyAccess    Access = iota
	WithToken           // only if [Options.Token] is set
	WithoutToken        // the check needs the first line of a connection for itself
)

func (a Access) fits(token string) bool { return a == AnyAccess || (a == WithToken) == (token != "") }

// DialStranger connects to the server without presenting the access token.
func (t *ServerT) DialStranger(who string) *Peer {
	p := newPeer(t.T, who, t.open(who))
	p.Read()
	return p
}

// presentToken sends the access token, if there is one, before the connection is recorded. So
// no report contains it. If the server does not accept it, the run has no verdict.
func (t *ServerT) presentToken(conn net.Conn) {
	if t.opts.Token == "" {
		return
	}
	soon, cancel := t.within(t.opts.Timeout)
	defer cancel()
	defer context.AfterFunc(soon, func() { _ = conn.Close() })()
	fmt.Fprintf(conn, "token %s\n", t.opts.Token) // a failure shows in the answer
	answer := oneLine(conn)
	for strings.HasPrefix(answer, "msg ") {
		answer = oneLine(conn)
	}
	if answer != "tokenok\n" {
		_ = conn.Close()
		t.stopIfInterrupted()
		t.Fail(BrokeOff, Quote("tokenok\n"), "the server answered the token with %s; check --token-file",
			quoteOr("nothing", strings.ReplaceAll(answer, t.opts.Token, "********")))
	}
}

// oneLine reads a line, or as much of it as comes, and no byte behind it.
func oneLine(from io.Reader) string {
	var line strings.Builder
	for !strings.HasSuffix(line.String(), "\n") && line.Len() < proto.MaxServerLine {
		if _, err := io.CopyN(&line, from, 1); err != nil {
			break
		}
	}
	return line.String()
}
