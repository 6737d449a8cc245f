package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"go.uber.org/goleak"

	"parley/internal/cluster"
	"parley/internal/hub"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// startNATS starts a NATS server in this process, with new files or with those in dir.
// A port of 0 is any free port.
func startNATS(t testing.TB, dir string, port int) *natsserver.Server {
	t.Helper()
	return startGuardedNATS(t, dir, port, "")
}

// startGuardedNATS starts one that lets in nobody but parley, with a password; if
// there is none, everybody.
func startGuardedNATS(t testing.TB, dir string, port int, password string) *natsserver.Server {
	t.Helper()
	user := "parley"
	if password == "" {
		user = ""
	}
	if port == 0 {
		port = natsserver.RANDOM_PORT
	}
	return runNATS(t, &natsserver.Options{Port: port, StoreDir: dir, Username: user, Password: password})
}

func runNATS(t testing.TB, opts *natsserver.Options) *natsserver.Server {
	t.Helper()
	opts.Host, opts.JetStream, opts.NoLog, opts.NoSigs = "127.0.0.1", opts.StoreDir != "", true, true
	s, err := natsserver.NewServer(opts)
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	if !s.ReadyForConnections(10 * time.Second) {
		t.Fatal("the NATS server does not get ready")
	}
	t.Cleanup(func() {
		s.Shutdown()
		s.WaitForShutdown()
	})
	return s
}

// newLoop returns a [cluster.Options.Do].
func newLoop() func(func()) {
	var loop sync.Mutex
	return func(f func()) {
		loop.Lock()
		defer loop.Unlock()
		f()
	}
}

// open opens a node.
func open(t testing.TB, nats *natsserver.Server, opts cluster.Options) *cluster.Room {
	t.Helper()
	if opts.URLs == "" {
		opts.URLs = nats.ClientURL()
	}
	if opts.Name == "" {
		opts.Name = "test"
	}
	if opts.Do == nil {
		opts.Do = newLoop()
	}
	if testing.Verbose() {
		opts.Log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})).With("on", opts.Node)
	}
	r, err := cluster.Open(context.Background(), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

// ear is a member that notes what it hears.
type ear struct {
	t    testing.TB
	room *cluster.Room
	in   *hub.Member
	name string
	busy atomic.Bool

	mu    sync.Mutex
	heard []string
	wires [][]byte // of the blocks
	more  chan struct{}
	lost  bool
}

func join(t testing.TB, r *cluster.Room) *ear {
	t.Helper()
	e := &ear{t: t, room: r, more: make(chan struct{}, 1)}
	ask(r, func(reply func()) {
		r.Join(e, staying, func(m *hub.Member, name string) {
			e.in, e.name = m, name
			reply()
		})
	})
	t.Cleanup(e.leave)
	return e
}

func staying() (leaving bool) { return false }

// ask asks a room as the loop does, and waits for the reply.
func ask(r *cluster.Room, question func(reply func())) {
	replied := make(chan struct{})
	r.Do(func() { question(func() { close(replied) }) })
	<-replied
}

func (e *ear) leave() {
	if e.in != nil {
		ask(e.room, func(reply func()) { e.room.Leave(e.in, reply) })
	}
	e.in = nil
}

func (e *ear) Busy() bool { return e.busy.Load() }

func (e *ear) Deliver(b *hub.Block) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.wires = append(e.wires, b.Wire())
	for _, l := range b.Lines() {
		e.heard = append(e.heard, strings.TrimSuffix(string(l.Bytes), "\n"))
	}
	e.tell()
}

func (e *ear) tell() {
	select {
	case e.more <- struct{}{}:
	default:
	}
}

func (e *ear) NameLost() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lost = true
	e.tell()
}

// until waits until what e has heard fulfils something.
func (e *ear) until(what string, fulfilled func(heard []string) bool) []string {
	e.t.Helper()
	late := time.After(20 * time.Second)
	for {
		e.mu.Lock()
		heard := e.heard
		e.mu.Unlock()
		if fulfilled(heard) {
			return heard
		}
		select {
		case <-e.more:
		case <-late:
			e.t.Fatalf("%s: %s; heard %q", e.name, what, heard)
		}
	}
}

// hears waits for lines, which must be the next ones.
func (e *ear) hears(lines ...string) {
	e.t.Helper()
	e.until(fmt.Sprintf("waits for %q", lines), func(heard []string) bool { return len(heard) >= len(lines) })
	e.mu.Lock()
	defer e.mu.Unlock()
	for i, line := range lines {
		if e.heard[i] != line {
			e.t.Errorf("%s heard %q, not %q", e.name, e.heard, lines)
			break
		}
	}
	e.heard = e.heard[len(lines):]
}

// says says lines as one block and returns how many others they went to.
func (e *ear) says(texts ...string) int {
	e.t.Helper()
	var wire []byte
	for _, text := range texts {
		wire = fmt.Appendf(wire, "msg %s %s\n", e.name, text)
	}
	var to int
	ask(e.room, func(reply func()) {
		e.room.Publish(e.in, hub.NewBlock(wire, len(texts)), func(n int) {
			to = n
			reply()
		})
	})
	return to
}

// fails has a reply that is an error, or nil.
func (e *ear) fails(question func(reply func(error))) (err error) {
	ask(e.room, func(reply func()) {
		question(func(got error) {
			err = got
			reply()
		})
	})
	return err
}

func (e *ear) whispers(to, text string) error {
	b := hub.NewBlock(fmt.Appendf(nil, "privmsg %s %s\n", e.name, text), 1)
	return e.fails(func(reply func(error)) { e.room.Whisper(e.in, to, b, reply) })
}

func (e *ear) login(name string) error {
	err := e.fails(func(reply func(error)) { e.room.Rename(e.in, name, reply) })
	if err == nil {
		e.name = name
	}
	return err
}

// usersOf is the answer to users, as a session gets it.
func usersOf(r *cluster.Room) (line string) {
	ask(r, func(reply func()) {
		r.SettleNames(func() {
			line = string(r.Users())
			reply()
		})
	})
	return line
}

// settle waits until r's members have heard everything.
func settle(r *cluster.Room) { ask(r, func(reply func()) { r.SettleMessages(reply) }) }
