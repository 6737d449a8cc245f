package server_test

import (
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"parley/internal/buffers"
)

// The sockets are real. The cgroup is a folder, because few machines let a test create one.
//
// Rules: P-74
func TestFullContainerResetsConnections(t *testing.T) {
	opts, log, dir := forLateReaders(), new(notes), t.TempDir()
	opts.Cgroup, opts.Log = buffers.Cgroup(dir), slog.New(slog.NewTextHandler(log, nil))
	opts.Web, opts.PeerTimeout = "127.0.0.1:0", time.Hour
	overTLS(t, &opts)
	_, addrs := start(t, opts)
	idle, clients := join(t, addrs["chat"]), map[string]net.Conn{}
	for _, service := range []string{"chat", "tls", "web"} {
		clients[service] = abandon(t, addrs, service)
	}
	clients["member"] = dialNarrow(t, addrs["chat"])
	clients["member"].Write([]byte(strings.Repeat("help\n", 2*manyHelps)))

	full := fstest.MapFS{"memory.max": {Data: []byte("20000\n")}, "memory.stat": {Data: []byte("sock 20000\n")}}
	if err := os.CopyFS(dir, full); err != nil {
		t.Fatal(err)
	}
	leaveKernel(t, clients)
	await(t, "a line in the log", func() bool { return log.has("nearly out of memory") })
	os.RemoveAll(dir)
	idle.until("users", func(a string) bool { return a == "users Anonymous1" })
}
