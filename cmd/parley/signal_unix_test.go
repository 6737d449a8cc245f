//go:build linux || darwin

package main

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"parley/internal/conform/drive"
	"parley/internal/control"
	"parley/internal/history"
)

// TestHangup sends SIGHUP to a server whose log nobody reads any more, and it reloads. Then its
// terminal is closed. It stops in order, so the file has what was acknowledged.
//
// Rules: P-73
func TestHangup(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("NOT RUN: SIGHUP is ignored, as under nohup")
	}
	file := filepath.Join(t.TempDir(), "said.db")
	jokes := filepath.Join(t.TempDir(), "jokes")
	os.WriteFile(jokes, []byte("old"), 0o600)
	terminal, tty, err := drive.OpenTerminal()
	if err != nil {
		t.Fatal(err)
	}
	defer tty.Close()
	reader, log, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	server, address := startServerWith(t, func(server *exec.Cmd) {
		server.Stdin, server.Stderr, server.SysProcAttr = tty, log, &syscall.SysProcAttr{Setsid: true, Setctty: true}
	}, "--jokes", jokes, "--spam-rate", "0", "--history", file)
	_, _ = log.Close(), reader.Close()
	conn, err := net.Dial("tcp", address) // the server logs it
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	const messages = 1000
	answers := bufio.NewScanner(conn)
	conn.SetDeadline(time.Now().Add(3 * patience))
	os.WriteFile(jokes, []byte("new"), 0o600)
	server.Process.Signal(syscall.SIGHUP)
	for answers.Text() != "joke new" {
		if fmt.Fprintln(conn, "joke"); !answers.Scan() {
			t.Fatalf("no reload after SIGHUP: %v", answers.Err())
		}
	}
	for i := range messages {
		fmt.Fprintf(conn, "msg %d\n", i)
	}
	for range messages {
		if !answers.Scan() {
			t.Fatalf("the server is gone: %v", server.Wait())
		}
	}
	if err := terminal.Close(); err != nil {
		t.Fatal(err)
	}
	if answers.Scan() || answers.Err() != nil {
		server.Process.Kill()
		t.Errorf("got %q (%v), want EOF", answers.Text(), answers.Err())
	}
	conn.Close()
	if err := server.Wait(); err != nil {
		t.Errorf("the server ended with %v, want exit code 0", err)
	}
	stored := 0
	if err := history.Export(t.Context(), file, func(history.Message) error { stored++; return nil }); err != nil {
		t.Fatal(err)
	}
	if stored != messages {
		t.Errorf("%d messages are stored, want %d", stored, messages)
	}
}

// A reload may wait for a pipe or a network disk. A stop does not wait with it.
//
// Rules: P-73
func TestStopDuringReload(t *testing.T) {
	jokes := filepath.Join(t.TempDir(), "jokes")
	os.WriteFile(jokes, []byte("old"), 0o600)
	server, _ := startServerWith(t, func(*exec.Cmd) {}, "--jokes", jokes)
	os.Remove(jokes)
	if err := syscall.Mkfifo(jokes, 0o600); err != nil {
		t.Fatal(err)
	}
	server.Process.Signal(syscall.SIGHUP)
	pipe, err := os.OpenFile(jokes, os.O_WRONLY, 0) // returns when the server reads
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	server.Process.Signal(syscall.SIGTERM)
	defer time.AfterFunc(patience, func() { server.Process.Kill() }).Stop()
	if err := server.Wait(); err != nil {
		t.Errorf("the server ended with %v, want exit code 0", err)
	}
}

// A pipe is empty when it is read again. A reload must not take that for settings without a token or lists.
func TestReloadOfAPipe(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	server, _ := startServerWith(t, func(server *exec.Cmd) { server.Stdin = strings.NewReader(`allow = "192.0.2.1"`) },
		"--config", "/dev/stdin", "--control", socket)
	defer server.Wait()
	defer server.Process.Kill()
	reply, err := control.Ask(t.Context(), socket, control.Request{Command: "reload"})
	if err != nil || !strings.Contains(reply.Error, "is a pipe") {
		t.Errorf("got %q and applied %v (%v), want a refusal", reply.Error, reply.Applied, err)
	}
}
