package server_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/server"
	"parley/proto"
)

// So many answers wait for the disk that the server neither reads nor writes. It still notices a
// close, and does not take a half-close for one.
//
// Rules: P-10, P-11, P-71
func TestClientLeavesWhileItsLinesWait(t *testing.T) {
	const helps = 2000
	for service, way := range map[string]string{"chat": "plain", "tls": "over TLS"} {
		t.Run(service, func(t *testing.T) {
			opts := options()
			opts.History = filepath.Join(t.TempDir(), "said.db")
			overTLS(t, &opts)
			_, addrs := start(t, opts)
			other, half := join(t, addrs["chat"]), join(t, addrs["chat"])
			unlock := lockFile(t, opts.History)
			defer unlock()
			lines := "stamp\nmsg one\nsync\n" + strings.Repeat("help\n", helps)
			half.send(lines)
			half.CloseWrite()
			other.line()

			ghost, err := ways[way].dial(t.Context(), addrs[service])
			if err != nil {
				t.Fatal(err)
			}
			io.WriteString(ghost, lines)
			other.line()
			bufio.NewReader(ghost).ReadString('\n') // unread bytes would cause a reset
			ghost.Close()
			other.until("users", func(a string) bool { return a == "users Anonymous1 Anonymous2" })

			unlock()
			all, err := io.ReadAll(half.lines)
			if got := string(all); err != nil || !strings.HasPrefix(got, "modeok\nmsgok 1 ") || strings.Count(got, "supported") != helps {
				t.Errorf("after a half-close: %.60q, %d bytes, %v", got, len(got), err)
			}
		})
	}
}

// manyHelps have more answers than a narrow client takes, and fewer than the server's kernel does.
const manyHelps = 300

// abandon makes the server close a connection whose output the client has not read.
func abandon(t *testing.T, addrs map[string]string, service string) net.Conn {
	t.Helper()
	conn, request := dialNarrow(t, addrs[service]), strings.Repeat("help\n", manyHelps)
	conn.SetDeadline(time.Now().Add(patience))
	if service != "chat" {
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
	}
	if service == "web" {
		request = strings.Repeat("GET /assets/chat.js HTTP/1.1\r\nHost: localhost\r\n\r\n", 2)
	}
	io.WriteString(conn, request)
	conn.(interface{ CloseWrite() error }).CloseWrite()
	return conn
}

// inKernel reports whether the kernel still has the server's end of a connection.
func inKernel(t *testing.T, client net.Conn) bool {
	t.Helper()
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		t.Fatal(err)
	}
	ends := fmt.Sprintf(":%04X 0100007F:%04X", client.RemoteAddr().(*net.TCPAddr).Port, client.LocalAddr().(*net.TCPAddr).Port)
	return strings.Contains(string(table), ends)
}

// leaveKernel waits until the kernel has dropped the server's end of each connection.
func leaveKernel(t *testing.T, clients map[string]net.Conn) {
	t.Helper()
	tick, deadline := time.Tick(patience/100), time.Now().Add(patience)
	for name, client := range clients {
		for inKernel(t, client) {
			if (<-tick).After(deadline) {
				t.Errorf("%s: the kernel still holds the output", name)
				break
			}
		}
	}
}

// Rules: P-15
func TestUnreadOutputLeavesTheKernel(t *testing.T) {
	t.Parallel()
	opts := options()
	opts.Web, opts.PeerTimeout = "127.0.0.1:0", 2*time.Second
	overTLS(t, &opts)
	_, addrs := start(t, opts)
	conns := make(map[string]net.Conn)
	for _, service := range []string{"chat", "tls", "web"} {
		conns[service] = abandon(t, addrs, service)
	}
	leaveKernel(t, conns)
}

// Nothing limits how many connections leave a line in the kernel that they never acknowledge.
//
// Rules: P-74
func TestLastLineLeavesTheKernel(t *testing.T) {
	t.Parallel()
	opts := options()
	opts.PeerTimeout = 2 * time.Second
	_, admits := start(t, opts)
	opts.Web = "127.0.0.1:0"
	opts.Deny.Set("127.0.0.1")
	_, refuses := start(t, opts)
	onlySYN := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 13},
		{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: 2, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: 1 << 16},
		{Code: unix.BPF_RET | unix.BPF_K},
	}
	deaf := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) {
			unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: 4, Filter: &onlySYN[0]})
		})
	}}
	conns, other := make(map[string]net.Conn), join(t, admits["chat"])
	for line, address := range map[string]string{"answer": admits["chat"], "tail": admits["chat"], "refusal": refuses["chat"], "status": refuses["web"]} {
		conn, err := deaf.DialContext(t.Context(), "tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		for i := 0; line == "tail" && i < 8; i++ { // the kernel joins these when it repeats them, which ends the tail
			io.WriteString(conn, "sync\n")
			other.ask("help")
		}
		if conns[line] = conn; address == admits["chat"] {
			io.WriteString(conn, "help\n")
			conn.(*net.TCPConn).CloseWrite()
		}
	}
	leaveKernel(t, conns)
}

// A closed connection counts until its client has read the rest. A stop does not discard that.
//
// Rules: P-10, P-72, P-73
func TestUnreadOutputKeepsAPlace(t *testing.T) {
	const closing = 16
	opts := options()
	opts.Admission, opts.PeerTimeout = server.Admission{MaxConnsPerIP: 2}, time.Hour
	srv, addrs := start(t, opts)
	other := join(t, addrs["chat"])
	var conns []net.Conn
	for len(conns) <= closing+1 {
		conn, first := abandon(t, addrs, "chat"), make([]byte, 1)
		if conn.Read(first); first[0] != proto.HelpAnswer[0] {
			break
		}
		conns = append(conns, conn)
		other.until("users", func(a string) bool { return a == "users Anonymous1" })
	}
	if len(conns) < closing || len(conns) > closing+1 {
		t.Fatalf("%d connections have left their output in the kernel", len(conns))
	}
	rest := strings.Repeat(proto.HelpAnswer, manyHelps)[1:]
	lastWords(t, conns[len(conns)-1], rest)
	for tick := time.Tick(patience / 1000); ; <-tick {
		p := dial(t, addrs["chat"])
		io.WriteString(p, "help\n")
		if line, _ := p.lines.ReadString('\n'); line == proto.HelpAnswer {
			break
		}
		other.ask("help") // fails when the test has no patience left
	}
	srv.Close()
	lastWords(t, conns[0], rest)
}

// A container loses its network when the program exits, so a stop cannot leave output to the kernel.
//
// Rules: P-73
func TestStopWaitsForTheKernel(t *testing.T) {
	for service, resumes := range map[string]bool{"chat": true, "tls": false} {
		t.Run(service, func(t *testing.T) {
			t.Parallel()
			opts := options()
			opts.Admin, opts.PeerTimeout = "127.0.0.1:0", time.Hour
			overTLS(t, &opts)
			srv, addrs := start(t, opts)
			slow, text := dialNarrow(t, addrs[service]), strings.Repeat("x", 16000)
			if service == "tls" {
				slow = tls.Client(slow, &tls.Config{InsecureSkipVerify: true})
			}
			io.WriteString(slow, "help\n")
			bufio.NewReader(slow).ReadString('\n')
			began := time.Now()
			join(t, addrs["chat"]).expect("msg "+text, "msgok 1")

			admin := dial(t, addrs["admin"])
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			stopped := make(chan error, 1)
			go func() { stopped <- srv.Shutdown(ctx) }()
			io.Copy(io.Discard, admin) // it ends after all sessions, and another server can start
			if took := time.Since(began); took > 2500*time.Millisecond {
				<-stopped
				t.Skipf("NOT RUN: this machine took %v, so the server may give up on the client", took)
			}

			var want error
			if resumes {
				io.WriteString(slow, "help\n") // a closed socket would answer with a reset
				lastWords(t, slow, "msg Anonymous2 "+text+"\n")
			} else {
				cancel()
				want = context.Canceled
			}
			if err := <-stopped; !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}

// A banned address still gets the page and a WebSocket. Its unread output must not keep others out.
//
// Rules: P-72, P-75
func TestBannedOutputHasNoPlace(t *testing.T) {
	const closing = 16
	opts := options()
	opts.Web, opts.MaxConns, opts.PeerTimeout = "127.0.0.1:0", 1, time.Hour
	srv, addrs := start(t, opts)
	srv.Operate(t.Context(), order(t, "ban", "127.0.0.1"))
	var conns []net.Conn
	for range 2 * closing {
		conn := dialNarrow(t, addrs["web"])
		io.WriteString(conn, "GET /assets/chat.js HTTP/1.1\r\nHost: localhost\r\n\r\n"+
			"GET /ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"+
			"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
		conns = append(conns, conn)
	}
	for tick, deadline := time.Tick(patience/100), time.Now().Add(patience); len(conns) > closing; {
		if (<-tick).After(deadline) {
			t.Fatalf("%d connections still count", len(conns))
		}
		conns = slices.DeleteFunc(conns, func(c net.Conn) bool { return !inKernel(t, c) })
	}
	srv.Operate(t.Context(), order(t, "unban", "127.0.0.1"))
	dial(t, addrs["chat"]).expect("login alice", "loginok")
}
