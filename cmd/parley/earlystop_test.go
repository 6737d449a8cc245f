package main

import (
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
)

// interrupting is a log that interrupts a server when it waits for another one.
type interrupting context.CancelFunc

func (interrupt interrupting) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("waiting in case")) {
		interrupt()
	}
	return len(line), nil
}

// A log of changes that stays would destroy the next file of this name.
//
// Rules: P-73
func TestInterruptedStartClosesTheHistory(t *testing.T) {
	t.Parallel()
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	file := filepath.Join(t.TempDir(), "messages.db")
	args := []string{"serve", "--listen=127.0.0.1:0", "--sum=off", "--web=off", "--history", file, "--admin", taken.Addr().String()}
	code := run(ctx, args, world{out: io.Discard, err: interrupting(interrupt)})
	if _, err := os.Stat(file + "-wal"); err == nil || code != exitInterrupted {
		t.Errorf("exit code %d; the -wal file: %v", code, err)
	}
}
