//go:build linux || darwin

package drive_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"parley/internal/conform/drive"
)

// asServer is the environment variable that makes this test program a server. It prints
// its address, listens at its argument, and prints what its only client sends.
const asServer = "PARLEY_DRIVE_SERVER"

func serveOnce(address string) {
	fmt.Fprintln(os.Stdout, "at", address)
	l, err := net.Listen("tcp", address)
	if err != nil {
		os.Exit(1)
	}
	conn, err := l.Accept()
	if err != nil {
		os.Exit(1)
	}
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		fmt.Fprintln(os.Stdout, lines.Text())
	}
	conn.Close()
	os.Exit(3)
}

// server returns a server program. It listens at listensAt, which may be a placeholder.
func server(t *testing.T, listensAt string) *drive.Server {
	t.Helper()
	t.Setenv(asServer, "1")
	address, err := drive.FreeAddress(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s := &drive.Server{Command: []string{os.Args[0], listensAt}, Address: address}
	t.Cleanup(s.Stop)
	return s
}

// connect connects to the program as soon as it listens.
func connect(t *testing.T, address string) net.Conn {
	t.Helper()
	for {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			return conn
		}
		select {
		case <-t.Context().Done():
			t.Fatal(err)
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// The last lines of a server are known, and how it has ended. It can be started again at
// the same address.
func TestServer(t *testing.T) {
	s := server(t, "{host}:{port}")
	for range 2 {
		if err := s.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		conn := connect(t, s.Address)
		if _, ending := s.Output(); ending != "" || s.Elsewhere() != "" {
			t.Errorf("%q, listens on %q", ending, s.Elsewhere())
		}
		for i := range 100 {
			fmt.Fprintln(conn, i)
		}
		conn.Close()
		s.Wait()
		last, ending := s.Output()
		if lines := strings.Split(last, "\n"); ending != "exit status 3" || len(lines) != 40 || lines[0] != "60" || lines[39] != "99" {
			t.Errorf("%q, %q", last, ending)
		}
	}
}

// A server must not run in the background: the program seems to end, and is stopped.
func TestInBackground(t *testing.T) {
	s := server(t, "")
	s.Command = []string{"sh", "-c", os.Args[0] + " {host}:{port} &"}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Wait()
	if _, ending := s.Output(); !strings.HasPrefix(ending, "exit status 0, and left a process in the background") {
		t.Errorf("it ended with %q", ending)
	}
}

// cancelling is an output that cancels its command.
type cancelling func()

func (cancel cancelling) Write(b []byte) (int, error) {
	cancel()
	return len(b), nil
}

// A cancelled command takes its children with it at once. Run waits for the output that they hold.
func TestRunIsCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	mark := filepath.Join(t.TempDir(), "survived")
	cmd := exec.CommandContext(ctx, "sh", "-c", `(echo started; sleep 30; touch "$0") & wait`, mark)
	cmd.Stdout = cancelling(cancel)
	if err := drive.Run(cmd); err == nil {
		t.Error("no error")
	}
	if _, err := os.Stat(mark); err == nil {
		t.Error("a child has run to its end")
	}
}

// If another program listens at the address, the error names it.
func TestLeftover(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s := server(t, "{host}:{port}")
	s.Address = l.Addr().String()
	err = s.Start(t.Context())
	want := "in use by process " + strconv.Itoa(os.Getpid())
	if runtime.GOOS != "linux" {
		want = "in use by another program"
	}
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v; want %q", err, want)
	}
}

// Linux tells if a program listens at another address than it should.
func TestElsewhere(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows the sockets of a process")
	}
	other, err := drive.FreeAddress(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s := server(t, other)
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer connect(t, other).Close()
	if got := s.Elsewhere(); got != other {
		t.Errorf("it listens on %q; want %s", got, other)
	}
}
