package server_test

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
)

// After one byte of a next request, Go no longer looks whether the client is still there.
func TestAdminProfileEndsWithItsClient(t *testing.T) {
	opts := options()
	opts.Admin = ":0"
	_, addrs := start(t, opts)
	var clients []net.Conn
	refused := make(chan struct{}, 5)
	for range cap(refused) {
		conn := sendHTTP(t, addrs["admin"], "GET /debug/pprof/mutex?seconds=100 HTTP/1.1\r\nHost: 10.0.0.5\r\n\r\n")
		clients = append(clients, conn)
		go func() {
			_, _ = bufio.NewReader(conn).ReadString('\n')
			refused <- struct{}{}
		}()
	}
	<-refused // so the other four run
	for _, conn := range clients {
		_, _ = io.WriteString(conn, "\r\n")
		_ = conn.Close()
	}
	await(t, "the end of the profiles", func() bool {
		status, stacks := get(t, addrs["admin"], "/debug/pprof/goroutine?debug=1")
		return status == http.StatusOK && !strings.Contains(stacks, "serveDeltaProfile")
	})
}
