package main

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"parley/internal/history"
	"parley/proto"
)

// ledger records the messages that clients have received in all rounds: their texts by ID, and
// which of them were acknowledged.
type ledger struct {
	mu    sync.Mutex
	t     *testing.T
	texts map[int64]string
	acked map[int64]bool
}

func (l *ledger) saw(id int64, text string, acked bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if was, ok := l.texts[id]; ok && was != text {
		l.t.Errorf("ID %d is used twice: for %q and %q", id, was, text)
	}
	l.texts[id] = text
	l.acked[id] = l.acked[id] || acked
}

// A server with a history file is killed under load many times. Every acknowledged message is
// in the file, once and in order. No ID is used twice.
//
// Rules
func TestKilledServerForgetsNothing(t *testing.T) {
	rounds := 50
	if raceDetector() { // it makes SQLite ten times slower
		rounds = 5
	}
	file := filepath.Join(t.TempDir(), "said.db")
	l := &ledger{t: t, texts: make(map[int64]string), acked: make(map[int64]bool)}
	rng := rand.New(rand.NewPCG(1, 2))
	for round := range rounds {
		l.round(file, round, 20+rng.IntN(200))
	}
	last, found := int64(0), make(map[int64]bool)
	err := history.Export(t.Context(), file, func(m history.Message) error {
		if m.Stamp.ID <= last {
			t.Errorf("ID %d after %d", m.Stamp.ID, last)
		}
		last, found[m.Stamp.ID] = m.Stamp.ID, true
		_, kept := m.Parts()
		if text, ok := l.texts[m.Stamp.ID]; ok && text != kept {
			t.Errorf("ID %d was %q and is kept as %q", m.Stamp.ID, text, kept)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	acked := 0
	for id, ok := range l.acked {
		if ok {
			acked++
		}
		if ok && !found[id] {
			t.Errorf("%q was acknowledged with ID %d and is not kept", l.texts[id], id)
		}
	}
	if acked < rounds*10 {
		t.Errorf("only %d messages were acknowledged in %d rounds", acked, rounds)
	}
	t.Logf("%d rounds, %d messages acknowledged, %d kept", rounds, acked, len(found))
}

// round starts a server on the file, with three clients that send and one that listens. It
// kills the server after this number of acknowledgements.
func (l *ledger) round(file string, round, acks int) {
	t := l.t
	server, address := startServer(t, t.Output(), "--spam-rate", "0", "--log-level", "error", "--history", file)
	var peers sync.WaitGroup
	left := make(chan struct{}, acks)
	for i := range 4 {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		fmt.Fprint(conn, "stamp\n")
		if i == 0 {
			peers.Go(func() { l.listen(conn) })
			continue
		}
		peers.Go(func() { l.talk(conn, fmt.Sprintf("%d %d", round, i), left) })
	}
	for range acks {
		<-left
	}
	if err := server.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = server.Wait() // killed
	peers.Wait()
}

// startServer starts a server as a process, and returns it and the address of its chat.
func startServer(t *testing.T, log io.Writer, args ...string) (server *exec.Cmd, address string) {
	t.Helper()
	return startServerWith(t, func(server *exec.Cmd) { server.Stderr = log }, args...)
}

// startServerWith lets prepare change the process before it starts.
func startServerWith(t *testing.T, prepare func(*exec.Cmd), args ...string) (server *exec.Cmd, address string) {
	t.Helper()
	addrs := filepath.Join(t.TempDir(), "addrs")
	server = exec.Command(os.Args[0], append([]string{"serve", "--listen", "127.0.0.1:0", "--sum", "off", "--web", "off", "--addr-file", addrs}, args...)...)
	server.Args[0] = "parley" // what TestMain looks at
	prepare(server)
	greeting, err := server.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	// The server writes its addresses when it listens. By then, the history file exists.
	if _, err := bufio.NewReader(greeting).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return server, chatAddress(t, addrs)
}

// talk sends messages until the end, some of them together.
func (l *ledger) talk(conn net.Conn, who string, acked chan<- struct{}) {
	lines := bufio.NewScanner(conn)
	for n := 0; ; n += 2 {
		texts := []string{fmt.Sprintf("%s %d", who, n), fmt.Sprintf("%s %d", who, n+1)}
		fmt.Fprintf(conn, "msg %s\nmsg %s\n", texts[0], texts[1])
		for len(texts) > 0 {
			if !lines.Scan() {
				return
			}
			switch line := l.parse(lines.Bytes()); line.Kind {
			case proto.MsgAccepted:
				l.saw(line.Stamp.ID, texts[0], true)
				texts = texts[1:]
				select {
				case acked <- struct{}{}:
				default:
				}
			case proto.PublicMessage, proto.ModeSwitched:
				l.heard(line)
			default:
				l.t.Errorf("unexpected line %q", lines.Text())
				return
			}
		}
	}
}

// heard records what arrived. Before the answer to stamp, messages have no ID.
func (l *ledger) heard(line proto.ServerLine) {
	if line.Stamp.Time != "" {
		l.saw(line.Stamp.ID, string(line.Text), false)
	}
}

func (l *ledger) listen(conn net.Conn) {
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		l.heard(l.parse(lines.Bytes()))
	}
}

func (l *ledger) parse(line []byte) proto.ServerLine {
	parsed, err := proto.ParseServerLine(line)
	if err != nil {
		l.t.Errorf("%q: %v", line, err)
	}
	return parsed
}

// chatAddress returns the address of the chat from an address file.
func chatAddress(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if address, ok := strings.CutPrefix(strings.TrimSpace(line), "chat "); ok {
			return address
		}
	}
	t.Fatalf("no chat in %q", text)
	return ""
}

// raceDetector reports whether this program was built with it.
func raceDetector() bool {
	build, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(build.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
