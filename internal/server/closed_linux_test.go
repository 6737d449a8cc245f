package server_test

import (
	"bufio"
	"io"
	"path/filepath"
	"strings"
	"testing"
)

// So many answers wait for the disk that the server neither reads nor writes. It still notices a
// close, and does not take a half-close for one.
//
// Rules: P-10, P-11, P-71
func TestClientLeavesWhileItsLinesWait(t *testing.T) {
	const helps = 2000
	for service, way := range map[string]string{"chat": "plain", "tls": "over TLS"} {
		t.Run(service, func(t *testing.T) {
			opts := options()
			opts.History = filepath.Join(t.TempDir(), "said.db")
			overTLS(t, &opts)
			_, addrs := start(t, opts)
			other, half := join(t, addrs["chat"]), join(t, addrs["chat"])
			unlock := lockFile(t, opts.History)
			defer unlock()
			lines := "stamp\nmsg one\nsync\n" + strings.Repeat("help\n", helps)
			half.send(lines)
			half.CloseWrite()
			other.line()

			ghost, err := ways[way].dial(t.Context(), addrs[service])
			if err != nil {
				t.Fatal(err)
			}
			io.WriteString(ghost, lines)
			other.line()
			bufio.NewReader(ghost).ReadString('\n') // unread bytes would cause a reset
			ghost.Close()
			other.until("users", func(a string) bool { return a == "users Anonymous1 Anonymous2" })

			unlock()
			all, err := io.ReadAll(half.lines)
			if got := string(all); err != nil || !strings.HasPrefix(got, "modeok\nmsgok 1 ") || strings.Count(got, "supported") != helps {
				t.Errorf("after a half-close: %.60q, %d bytes, %v", got, len(got), err)
			}
		})
	}
}
