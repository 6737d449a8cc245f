package server_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"parley/internal/buffers"
)

// fillCgroup makes a folder look like a full cgroup, because few machines let a test create one.
func fillCgroup(t *testing.T, dir string) {
	t.Helper()
	full := fstest.MapFS{"memory.max": {Data: []byte("20000\n")}, "memory.stat": {Data: []byte("sock 20000\n")}}
	if err := os.CopyFS(dir, full); err != nil {
		t.Fatal(err)
	}
}

// Rules: P-74
func TestFullContainerResetsConnections(t *testing.T) {
	opts, log, dir := forLateReaders(), new(notes), t.TempDir()
	opts.Cgroup, opts.Log = buffers.Cgroup(dir), slog.New(slog.NewTextHandler(log, nil))
	opts.Web, opts.Admin = "127.0.0.1:0", "127.0.0.1:0"
	overTLS(t, &opts)
	_, addrs := start(t, opts)
	idle, clients := join(t, addrs["chat"]), map[string]net.Conn{}
	for _, service := range []string{"chat", "tls", "web"} {
		clients[service] = abandon(t, addrs, service)
	}
	clients["member"] = dialNarrow(t, addrs["chat"])
	clients["member"].Write([]byte(strings.Repeat("help\n", 2*manyHelps)))

	fillCgroup(t, dir)
	leaveKernel(t, clients)
	await(t, "a line in the log", func() bool { return log.has("nearly out of memory") })
	os.RemoveAll(dir)
	idle.until("users", func(a string) bool { return a == "users Anonymous1" })
	if _, text := get(t, addrs["admin"], "/metrics"); !regexp.MustCompile(`parley_memory_resets_total [1-9]`).MatchString(text) {
		t.Error("the metrics count no reset")
	}
}

// Rules: P-73, P-74
func TestFullContainerDuringAStop(t *testing.T) {
	opts, log, dir := forLateReaders(), new(notes), t.TempDir()
	opts.Cgroup, opts.Log = buffers.Cgroup(dir), slog.New(slog.NewTextHandler(log, nil))
	srv, addrs := start(t, opts)
	stalled := dialNarrow(t, addrs["chat"])
	io.WriteString(stalled, "help\n")
	stalled.Read(make([]byte, 1))
	talker := join(t, addrs["chat"])
	for range 100 {
		talker.expect("msg "+strings.Repeat("x", 16_000), "msgok 1")
	}
	idle, stopped := dial(t, addrs["chat"]), make(chan error)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	go func() { stopped <- srv.Shutdown(ctx) }()
	io.Copy(io.Discard, idle) // the stop has begun
	fillCgroup(t, dir)
	if err := <-stopped; err != nil || !log.has("nearly out of memory") {
		t.Errorf("the stop ended with %v, and without a reset", err)
	}
}
