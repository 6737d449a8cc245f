package main

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"parley/client"
)

// manager does the work of systemd: it owns a listening socket and receives notifications.
type manager struct {
	t       *testing.T
	socket  *os.File
	address *net.TCPAddr
	states  net.PacketConn
}

func newManager(t *testing.T) *manager {
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	m := &manager{t: t, address: ln.Addr().(*net.TCPAddr)}
	if m.socket, err = ln.File(); err != nil {
		t.Fatal(err)
	}
	if m.states, err = net.ListenPacket("unixgram", "@parley-"+m.address.String()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = m.socket.Close(), m.states.Close() })
	return m
}

// command returns a server that inherits the socket. Only a shell knows its process ID in time.
func (m *manager) command(args ...string) *exec.Cmd {
	const script = `LISTEN_PID=$$ exec parley serve --sum off --web off --log-level warn "$@"`
	cmd := exec.CommandContext(m.t.Context(), "sh", append([]string{"-c", script, "sh"}, args...)...)
	cmd.Env = append(os.Environ(), "LISTEN_FDS=1", "WATCHDOG_USEC=300000", "NOTIFY_SOCKET="+m.states.LocalAddr().String())
	cmd.ExtraFiles = []*os.File{m.socket}
	return cmd
}

func (m *manager) next() string {
	m.t.Helper()
	state := make([]byte, 100)
	m.states.SetReadDeadline(time.Now().Add(time.Minute))
	n, _, err := m.states.ReadFrom(state)
	if err != nil {
		m.t.Fatal(err)
	}
	return string(state[:n])
}

func (m *manager) expect(states ...string) {
	m.t.Helper()
	for _, want := range states {
		if got := m.next(); got != want {
			m.t.Fatalf("the server reports %q, want %q", got, want)
		}
	}
}

// resumer is a client that talks, and connects again at once if its connection ends.
type resumer struct {
	last        int64 // the newest ID that it has received
	acked, seen []int64
}

func (r *resumer) see(m client.Message) { r.last, r.seen = m.Stamp.ID, append(r.seen, m.Stamp.ID) }

// visit uses one connection while more is true. It returns an error if it cannot connect.
func (r *resumer) visit(ctx context.Context, address string, more func() bool) error {
	c, err := client.Dial(ctx, address, &client.Options{MaxMessages: 1 << 20})
	if err != nil {
		return err
	}
	defer c.Close()
	for _, ended := c.CatchUp(ctx, r.last, r.see); ended == nil && more(); {
		var receipt client.Receipt
		if receipt, ended = c.SayStamped(ctx, "hello"); ended == nil {
			r.acked = append(r.acked, receipt.Stamp.ID)
		}
		for _, m := range c.Take() {
			r.see(m)
		}
	}
	return nil
}

// While systemd restarts the server, no connection is refused and no message is lost.
//
// Rules: P-73, X-8
func TestRestartWithInheritedSocket(t *testing.T) {
	m, file := newManager(t), filepath.Join(t.TempDir(), "messages.db")
	start := func() *exec.Cmd {
		server := m.command("--listen", m.address.String(), "--spam-rate", "0", "--history", file)
		server.Stderr = os.Stderr
		if err := server.Start(); err != nil {
			t.Fatal(err)
		}
		m.expect("READY=1", "WATCHDOG=1", "WATCHDOG=1")
		return server
	}
	stop := func(server *exec.Cmd) {
		server.Process.Signal(syscall.SIGTERM)
		for m.next() != "STOPPING=1" {
			continue
		}
		if err := server.Wait(); err != nil {
			t.Fatal(err)
		}
	}
	talking, silence := context.WithCancel(t.Context())
	defer silence()
	clients := make([]resumer, 5)
	var group sync.WaitGroup
	t.Cleanup(group.Wait)
	for i := range clients {
		r := &clients[i]
		more := func() bool { return talking.Err() == nil || len(r.acked) == 0 }
		group.Go(func() {
			for more() {
				if err := r.visit(t.Context(), m.address.String(), more); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for range 3 {
		stop(start())
	}
	defer stop(start())
	silence()
	group.Wait()
	for i, r := range clients {
		if err := r.visit(t.Context(), m.address.String(), func() bool { return false }); err != nil {
			t.Fatal(err)
		}
		for j, sender := range clients {
			for _, id := range sender.acked {
				if _, found := slices.BinarySearch(r.seen, id); !found && i != j {
					t.Fatalf("client %d has not received message %d", i, id)
				}
			}
		}
	}
}

func TestInheritedSocketNeedsItsService(t *testing.T) {
	m := newManager(t)
	for _, address := range []string{"127.0.0.1:0", fmt.Sprint("127.0.0.2:", m.address.Port), fmt.Sprint(":", m.address.Port)} {
		out, err := m.command("--listen", address).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "systemd listens on "+m.address.String()) {
			t.Errorf("--listen %s: %v, %s", address, err, out)
		}
	}
}

func TestWatchdogWaitsForTheServer(t *testing.T) {
	m := newManager(t)
	t.Setenv("NOTIFY_SOCKET", m.states.LocalAddr().String())
	t.Setenv("WATCHDOG_USEC", "3000")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ping := func() { m.states.WriteTo([]byte("ping"), m.states.LocalAddr()) }
	var group sync.WaitGroup
	group.Go(func() { supervised(ctx, ping, slog.New(slog.DiscardHandler)) })
	m.expect("READY=1", "ping", "WATCHDOG=1", "ping", "WATCHDOG=1")
	cancel()
	m.states.Close()
	group.Wait()
}
