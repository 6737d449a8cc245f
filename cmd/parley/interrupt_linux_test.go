package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestInterruptWhileFileIsRead(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"chat --token-file", "menu --tls-ca", "check server --course", "serve --access-token", "cluster status 127.0.0.1:1 --cluster-ca",
	} {
		pipe := filepath.Join(t.TempDir(), "pipe")
		if err := syscall.Mkfifo(pipe, 0o600); err != nil {
			t.Fatal(err)
		}
		ctx, interrupt := context.WithCancel(t.Context())
		limit, end := context.WithTimeout(t.Context(), patience)
		go func() {
			writer, _ := os.OpenFile(pipe, os.O_WRONLY, 0) // waits for the reader
			interrupt()
			<-limit.Done()
			writer.Close()
		}()
		code := run(ctx, append(strings.Fields(line), pipe), world{out: io.Discard, err: io.Discard})
		if code != exitInterrupted || limit.Err() != nil {
			t.Fatalf("%s: exit code %d, %v", line, code, limit.Err())
		}
		end()
	}
}
