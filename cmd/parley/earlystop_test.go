package main

import (
	"bytes"
	"context"
	"database/sql"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"parley/internal/history"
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

// No signal abandons a start that has opened the history, so it must not wait long for anything.
//
// Rules: P-73
func TestFailedStartDoesNotWaitForALock(t *testing.T) {
	t.Parallel()
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	file := filepath.Join(t.TempDir(), "messages.db")
	created, err := history.Open(history.Options{File: file})
	if err != nil {
		t.Fatal(err)
	}
	created.Close(t.Context())
	other, err := sql.Open("sqlite", file)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if _, err := other.Exec("BEGIN IMMEDIATE"); err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithTimeout(t.Context(), time.Second)
	defer interrupt()
	began := time.Now()
	args := []string{"serve", "--listen=127.0.0.1:0", "--sum=off", "--web=off", "--history", file, "--admin", taken.Addr().String()}
	run(ctx, args, world{out: io.Discard, err: io.Discard})
	if took := time.Since(began); took > 15*time.Second {
		t.Errorf("the start ended after %v", took)
	}
}
