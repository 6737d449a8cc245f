package main

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/pflag"
)

// Many clients flood a real server that has a small limit. They send private messages that
// nobody reads from the inbox, then requests whose answers nobody reads. The memory stays in
// proportion to the limit, and the server accepts the next client. Without a limit, it needs
// 190 MiB.
//
// Rules: P-74
func TestFloodedServerStaysSmall(t *testing.T) {
	const limit, flooders = 32 << 20, 100
	addrs := serveForTest(t, "--memory-limit", "32MiB")
	most := watchMemory(t, addrs["admin"])

	chat := addrs["chat"]
	var crowd sync.WaitGroup
	for i := range flooders {
		conn := dialForTest(t, chat)
		crowd.Go(func() { fillInbox(t, conn, fmt.Sprintf("flooder%d", i)) })
	}
	crowd.Wait()

	talker := dialForTest(t, chat)
	for i := range 70 { // as much as an answer may hold
		talker.ask(t, fmt.Sprintf("msg %d %s", i, strings.Repeat("y", 16_000)), "msgok ")
	}
	for range flooders {
		fmt.Fprint(dialForTest(t, chat), strings.Repeat("history 1000\n", 8))
	}
	for i := range 20 {
		late := dialForTest(t, chat)
		late.ask(t, fmt.Sprintf("login late%d", i), "loginok")
		late.ask(t, fmt.Sprintf("privmsg late%d hi", i), fmt.Sprintf("privmsg late%d hi", i))
	}
	if got := most(); got > 4*limit {
		t.Errorf("%d MiB of memory at the most, with a limit of %d", got>>20, limit>>20)
	} else {
		t.Logf("%d MiB of memory at the most", got>>20)
	}
}

// serveForTest starts a server as a separate process until the test ends.
func serveForTest(t *testing.T, flags ...string) (addrs map[string]string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "addrs")
	flags = append([]string{
		"serve", "--listen", "127.0.0.1:0", "--sum", "off", "--web", "off", "--admin", ":0",
		"--spam-rate", "0", "--log-level", "warn", "--addr-file", file,
	}, flags...)
	server := exec.Command(os.Args[0], flags...)
	server.Args[0] = "parley" // what TestMain looks at
	server.Stderr = t.Output()
	greeting, err := server.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait() // killed
	})
	if _, err := bufio.NewReader(greeting).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	addrs = make(map[string]string)
	for line := range strings.Lines(string(text)) {
		service, address, _ := strings.Cut(strings.TrimSpace(line), " ")
		addrs[service] = address
	}
	return addrs
}

func TestRaisedMemoryLimitIsLogged(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(4 << 30))
	for outbox, warns := range map[int]bool{1 << 20: false, 1 << 30: true} {
		var log strings.Builder
		f := serveFlags{settings: settings{flags: new(pflag.FlagSet)}}
		f.opts.OutboxLimit, f.opts.Log = outbox, slog.New(slog.NewTextHandler(&log, nil))
		if f.limitMemory(true); strings.Contains(log.String(), "--outbox-limit") != warns {
			t.Errorf("outboxes of %d bytes: the log has %q", outbox, &log)
		}
	}
}

func TestMemoryLimitAboveTheMachineIsLogged(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for limit, warns := range map[int64]bool{256 << 20: false, 1 << 50: true} {
		var log strings.Builder
		f := serveFlags{settings: settings{flags: new(pflag.FlagSet)}}
		f.opts.Log = slog.New(slog.NewTextHandler(&log, nil))
		debug.SetMemoryLimit(limit)
		if f.limitMemory(true); strings.Contains(log.String(), "lower --memory-limit") != warns {
			t.Errorf("a limit of %d bytes: the log has %q", limit, &log)
		}
	}
}

var runtimeMemory = regexp.MustCompile(`(?m)^(go_memstats_sys_bytes|go_memstats_heap_released_bytes) (\S+)$`)

// watchMemory polls how much memory the runtime of a server has from the system. This does not
// include the memory of the race detector. The returned function stops polling and returns the
// maximum.
func watchMemory(t *testing.T, admin string) (most func() int) {
	stop, result := make(chan struct{}), make(chan int)
	go func() {
		highest := 0
		for {
			sample, err := memoryOf(admin)
			if err != nil {
				t.Error(err)
			}
			highest = max(highest, sample)
			select {
			case <-stop:
				result <- highest
				return
			case <-time.After(20 * time.Millisecond): // it is a sampling rate
			}
		}
	}()
	return func() int { close(stop); return <-result }
}

func memoryOf(admin string) (int, error) {
	resp, err := http.Get("http://" + admin + "/metrics")
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, err
	}
	value := make(map[string]float64)
	for _, found := range runtimeMemory.FindAllStringSubmatch(string(text), -1) {
		if value[found[1]], err = strconv.ParseFloat(found[2], 64); err != nil {
			return 0, err
		}
	}
	return int(value["go_memstats_sys_bytes"] - value["go_memstats_heap_released_bytes"]), nil
}

// lineConn is a connection that a test reads line by line.
type lineConn struct {
	net.Conn
	lines *bufio.Reader
}

func dialForTest(t *testing.T, address string) *lineConn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &lineConn{conn, bufio.NewReader(conn)}
}

func (c *lineConn) ask(t *testing.T, command, want string) {
	fmt.Fprintln(c, command)
	if got, err := c.lines.ReadString('\n'); err != nil || !strings.HasPrefix(got, want) {
		t.Errorf("%.20s: %q, %v", command, got, err)
	}
}

// fillInbox sends a client in sync mode more than its inbox can hold.
func fillInbox(t *testing.T, c *lineConn, name string) {
	c.ask(t, "login "+name, "loginok")
	c.ask(t, "sync", "modeok")
	text := strings.Repeat("x", 16_000)
	for range 70 {
		c.ask(t, "privmsg "+name+" "+text, "msgok 1")
	}
}

// To Go's runtime, a limit of 0 means to collect garbage all the time.
func TestNoMemoryLimit(t *testing.T) {
	conn := dialForTest(t, serveForTest(t, "--memory-limit", "0")["admin"])
	fmt.Fprint(conn, "GET /metrics HTTP/1.0\r\nHost: localhost\r\n\r\n")
	if metrics, err := io.ReadAll(conn); !regexp.MustCompile(`go_gc_gomemlimit_bytes [1-9]`).Match(metrics) {
		t.Errorf("the runtime's limit is 0 (%v)", err)
	}
}
