package chat_test

import (
	"net"
	"strings"
	"testing"

	"parley/internal/conform"
)

// A client that polls its inbox must neither cause a block nor suffer from one.
func TestOnlyMessagesAreSpam(t *testing.T) {
	address := parley(t, block)
	for _, command := range []string{"inbox", "joke"} {
		asMessage := func(line string) string {
			if line == command {
				return "msg hi"
			}
			return line
		}
		opts := through(address, func(conn net.Conn) net.Conn { return cutConn{conn, asMessage} })
		for _, check := range []string{"spam-commands-during-block", "spam-counts-messages"} {
			if r := runAlone(t, check, opts); r.Status != conform.Failed || !strings.Contains(r.Message, "msgerr spam") {
				t.Errorf("%s: %s %s: %s", command, check, r.Status, r.Message)
			}
		}
	}
}
