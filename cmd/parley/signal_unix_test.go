//go:build linux || darwin

package main

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/creack/pty"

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
	terminal, tty, err := pty.Open()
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

// timeout(1) sends its signal to the server, and then to its group.
//
// Rules: P-73
func TestDoubledSignalIsOne(t *testing.T) {
	server, address := startServerWith(t, func(*exec.Cmd) {})
	conn, err := net.Dial("tcp", address) // the stop waits for it (P-15)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintln(conn, "help")
	answers := bufio.NewScanner(conn)
	answers.Scan()
	began := time.Now()
	server.Process.Signal(syscall.SIGTERM)
	answers.Scan() // EOF
	server.Process.Signal(syscall.SIGTERM)
	isSoon := time.Since(began) < echoTime/2
	if err := server.Wait(); err != nil && isSoon {
		t.Errorf("the server ended with %v, want exit code 0", err)
	}
}

// After `parley serve &` and `exit`, the terminal is gone without a SIGHUP.
//
// Rules: P-73
func TestServerThatOutlivesItsTerminalReloads(t *testing.T) {
	for wait, stops := range map[time.Duration]bool{closingTime: true, time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			h := hangups{make(chan os.Signal), true, func() bool { return false }}
			running := h.watch(t.Context(), func() {})
			<-time.After(wait)
			h.signals <- syscall.SIGHUP
			<-time.After(time.Minute)
			if (running.Err() != nil) != stops {
				t.Errorf("SIGHUP after %v: %v", wait, running.Err())
			}
		})
	}
}

// The system follows a link before it goes up, so the files of a server must lie there too.
func TestPathsThroughALink(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.MkdirAll("releases/v1/bin", 0o700), os.Mkdir("releases/state", 0o700), os.Symlink("releases/v1", "current")); err != nil {
		t.Fatal(err)
	}
	path := "current/bin/../files" // the link may point elsewhere later
	if resolveParents(&path); path != "current/bin/../files" {
		t.Errorf("got %s", path)
	}
	server, _ := startServerWith(t, func(*exec.Cmd) {}, "--control", "current/../state/s", "--history", "current/../state/h.db")
	defer server.Wait()
	defer server.Process.Kill()
	if _, err := control.Ask(t.Context(), "releases/state/s", control.Request{Command: "reload"}); err != nil {
		t.Error(err)
	}
}
