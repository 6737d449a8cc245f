package load

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/server"
)

// start runs a server until the test ends, and returns the address of its chat.
func start(t *testing.T, change func(*server.Options)) string {
	t.Helper()
	opts := server.Defaults()
	opts.Web = server.Off
	opts.Listen, opts.Sum, opts.SpamRate = "127.0.0.1:0", server.Off, 0
	if change != nil {
		change(&opts)
	}
	srv, err := server.Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	srv.Start()
	t.Cleanup(srv.Close)
	return srv.Addrs()[0].Addr.String()
}

// small returns the options of a short run.
func small(scenario, address string) Options {
	o := Defaults(scenario)
	o.Address, o.Clients, o.Timeout = address, 12, 20*time.Second
	o.Senders = min(o.Senders, 3)
	o.Duration, o.Ramp, o.Poll = 300*time.Millisecond, 0, min(o.Poll, 20*time.Millisecond)
	if o.Rate > 0 {
		o.Rate = 50
	}
	return o
}

func mustRun(t *testing.T, o Options) *Report {
	t.Helper()
	rep, err := Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return rep
}

func expectFine(t *testing.T, rep *Report) {
	t.Helper()
	if !rep.OK || rep.Interrupted || len(rep.Findings) > 0 {
		t.Errorf("not fine: %q", rep.Findings)
	}
}

func TestScenarios(t *testing.T) {
	address := start(t, nil)
	for _, scenario := range Scenarios() {
		t.Run(scenario, func(t *testing.T) {
			o := small(scenario, address)
			rep := mustRun(t, o)
			expectFine(t, rep)
			if rep.Seconds < o.total().Seconds() || rep.Times["entry"].Count < int64(o.Clients) && scenario != Connect {
				t.Errorf("measured %v s and %d entries", rep.Seconds, rep.Times["entry"].Count)
			}
		})
	}
}

// TestRoomsCountExactly checks that all clients receive all messages if they have logged
// in before.
func TestRoomsCountExactly(t *testing.T) {
	address := start(t, nil)
	for _, loop := range []string{"closed", "open"} {
		t.Run(loop, func(t *testing.T) {
			o := small(Fanout, address)
			if loop == "open" {
				o.Rate = 200
			}
			n := mustRun(t, o).Lines
			if n.Sent == 0 || n.Delivered != n.Sent*int64(o.Clients-1) {
				t.Errorf("%d clients: %d sent and %d delivered", o.Clients, n.Sent, n.Delivered)
			}
		})
	}
	o := small(Requests, address)
	o.Rate = 100
	rep := mustRun(t, o)
	expectFine(t, rep)
	if rep.Lines.Requests == 0 || rep.Times["answer"].Count != rep.Lines.Requests || rep.Times["lateness"].Count != rep.Lines.Requests {
		t.Errorf("%d requests, %d answers, %d sent", rep.Lines.Requests, rep.Times["answer"].Count, rep.Times["lateness"].Count)
	}
}

// TestLatencyWithPolls lets all clients poll users while a few send messages.
func TestLatencyWithPolls(t *testing.T) {
	o := small(Latency, start(t, nil))
	o.Poll = 5 * time.Millisecond
	rep := mustRun(t, o)
	expectFine(t, rep)
	most := int64(o.Clients) * int64(rep.Seconds/o.Poll.Seconds()+2)
	if n := rep.Lines; n.Sent == 0 || n.Delivered != n.Sent*int64(o.Clients-1) || n.Requests < int64(o.Clients) || n.Requests > most {
		t.Errorf("%+v, want up to %d requests", n, most)
	}
	if answers := rep.Lines.Requests + rep.Lines.Sent; rep.Times["answer"].Count != answers || rep.Times["lateness"].Count != answers {
		t.Errorf("%d answers and %d lines sent, want %d", rep.Times["answer"].Count, rep.Times["lateness"].Count, answers)
	}
}

// How many polls a run sends depends on the machine. When they are due does not.
func TestScheduleOfPolls(t *testing.T) {
	o := small(Latency, "")
	o.Poll = time.Minute
	r := newRun(o, addrPort("127.0.0.1:1"))
	r.clients = []*client{newClient(r, 0), newClient(r, 1)}
	r.equip(r.clients[1])
	if s := r.schedules(r.clients[1])[0]; s.due != o.Poll/2 || s.gap() != o.Poll {
		t.Errorf("the second of two clients polls after %v, then every %v", s.due, s.gap())
	}
}

// The duration of a class begins when all have logged in, however long that takes.
func TestClassWaitsForLogins(t *testing.T) {
	o := small(Class, start(t, nil))
	o.Duration = time.Millisecond
	if c := mustRun(t, o).Clients; c.Entered != 12 {
		t.Errorf("clients: %+v", c)
	}
}

// TestClassWithoutPolls has clients that send nothing at all.
func TestClassWithoutPolls(t *testing.T) {
	o := small(Class, start(t, nil))
	o.Poll, o.Senders, o.Ramp = 0, 2, 200*time.Millisecond
	rep := mustRun(t, o)
	expectFine(t, rep)
	if n := rep.Lines; n.Sent == 0 || n.Requests != 0 {
		t.Errorf("lines: %+v", n)
	}
}

func TestIdleSendsNothing(t *testing.T) {
	rep := mustRun(t, small(Idle, start(t, nil)))
	if n := rep.Lines; n != (Lines{}) || rep.Clients.Entered != 12 {
		t.Errorf("%d clients, lines %+v", rep.Clients.Entered, n)
	}
}

// TestClass has clients that vanish, never read or log in late. The report must not
// count that as a fault of the server.
func TestClass(t *testing.T) {
	o := small(Class, start(t, nil))
	o.Clients, o.Drop, o.Deaf, o.Ramp = 20, 25, 10, 200*time.Millisecond
	rep := mustRun(t, o)
	expectFine(t, rep)
	if c := rep.Clients; c.Entered != 20 || c.Deaf != 2 || c.Vanished != 5 {
		t.Errorf("clients: %+v", c)
	}
	if n := rep.Lines; n.Sent == 0 || n.Requests == 0 || n.Delivered == 0 {
		t.Errorf("lines: %+v", n)
	}
}

// TestClassThatVanishes has only clients that vanish, as planned.
func TestClassThatVanishes(t *testing.T) {
	o := small(Class, start(t, nil))
	o.Drop, o.Deaf = 100, 0
	rep := mustRun(t, o)
	expectFine(t, rep)
	if c := rep.Clients; c.Entered != 12 || c.Vanished != 12 {
		t.Errorf("clients: %+v", c)
	}
}

// TestReset checks that a client that vanishes sends a reset, and no EOF.
func TestReset(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	c := newClient(newRun(small(Class, ""), addrPort(ln.Addr().String())), 0)
	if err := c.dial(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	conn, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	c.reset()
	if _, err := conn.Read(make([]byte, 1)); err == nil || errors.Is(err, io.EOF) {
		t.Errorf("the server saw %v", err)
	}
}

func TestConnectCountsLogins(t *testing.T) {
	o := small(Connect, start(t, nil))
	for _, o.Rate = range []float64{0, 20} {
		rep := mustRun(t, o)
		expectFine(t, rep)
		if rep.Clients.Entered == 0 || rep.Clients.Entered != rep.Times["entry"].Count {
			t.Errorf("rate %v: entered %d times, timed %d", o.Rate, rep.Clients.Entered, rep.Times["entry"].Count)
		}
		if late := rep.Times["lateness"].Count; (late > 0) != (o.Rate > 0) {
			t.Errorf("rate %v: %d times late", o.Rate, late)
		}
	}
}

// TestOtherPeople chats during a run, also in texts that look like marks.
func TestOtherPeople(t *testing.T) {
	address := start(t, nil)
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	talking := make(chan struct{})
	go func() {
		defer close(talking)
		text := "msg hello\nmsg x y z\nmsg tag1000000000000\nprivmsg nobody hi\n"
		for {
			if _, err := conn.Write([]byte(text)); err != nil {
				return
			}
			if _, err := conn.Read(make([]byte, 4096)); err != nil {
				return
			}
		}
	}()
	rep := mustRun(t, small(Latency, address))
	conn.Close()
	<-talking
	expectFine(t, rep)
	if rep.Lines.Foreign == 0 || !strings.Contains(strings.Join(rep.Notes, " "), "Other people used the server") {
		t.Errorf("%d lines of others, notes %q", rep.Lines.Foreign, rep.Notes)
	}
}

// watcher is a terminal that calls seen when a text appears.
type watcher struct {
	text string
	seen func()
	all  strings.Builder // everything that was shown
}

func (w *watcher) Write(b []byte) (int, error) {
	w.all.Write(b)
	if strings.Contains(w.all.String(), w.text) {
		w.seen()
	}
	return len(b), nil
}

// TestInterrupt ends runs early: there is a report, and the terminal is clean.
func TestInterrupt(t *testing.T) {
	address := start(t, nil)
	for _, scenario := range Scenarios() {
		t.Run(scenario, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			o := small(scenario, address)
			screen := &watcher{text: scenario + ": 12 of 12 logged in", seen: cancel}
			if scenario == Connect {
				screen.text = scenario
			}
			o.Duration, o.Progress = time.Hour, screen
			rep, err := Run(ctx, o)
			if err != nil {
				t.Fatal(err)
			}
			if !rep.Interrupted || rep.Clients.Entered == 0 || rep.Stopped != "" || !rep.OK {
				t.Errorf("interrupted %v, clients %+v, findings %q", rep.Interrupted, rep.Clients, rep.Findings)
			}
			if !strings.HasSuffix(screen.all.String(), clearLine) {
				t.Errorf("it left %q on the terminal", screen.all.String())
			}
		})
	}
}

// An interrupt also ends the wait for the last answers of a server that hangs.
func TestInterruptAtTheEnd(t *testing.T) {
	r := relay(t, start(t, nil))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	greeted := make(map[int]bool)
	r.does(func(n int, line string, out func(string)) {
		if greeted[n] && strings.HasPrefix(line, "supported ") {
			cancel()
			return
		}
		greeted[n] = true
		out(line)
	})
	o, began := small(Idle, r.address()), time.Now()
	rep, err := Run(ctx, o)
	if took := time.Since(began); err != nil || !rep.Interrupted || len(rep.Clients.Disconnected) > 0 || took > o.Timeout {
		t.Errorf("after %v: %+v, %v", took, rep, err)
	}
}

// The run has not waited for the last messages, so it cannot say that the server has lost them.
func TestInterruptBlamesNobody(t *testing.T) {
	rep := &Report{Interrupted: true, Lines: Lines{Lost: 3}}
	rep.judge()
	if len(rep.Findings) != 1 || !strings.Contains(rep.Findings[0], "on their way") {
		t.Errorf("got %q", rep.Findings)
	}
}

func TestInterruptBeforeTheFirstLogin(t *testing.T) {
	r := relay(t, start(t, nil))
	ctx, cancel := context.WithCancel(t.Context())
	r.does(func(int, string, func(string)) { cancel() })
	if _, err := Run(ctx, small(Idle, r.address())); err == nil || !strings.Contains(err.Error(), "before any client had logged in") {
		t.Errorf("got %v", err)
	}
}

// TestListeningDoesNotAllocate receives lines one by one.
func TestListeningDoesNotAllocate(t *testing.T) {
	c, block := listener()
	if n := testing.AllocsPerRun(100, func() { c.takeBlock(block) }); n != 0 {
		t.Errorf("%v allocations for %d lines, want none", n, blockLines)
	}
	if c.unknown+c.foreign+c.ledger.duplicated+c.ledger.reordered > 0 || c.ledger.received == 0 {
		t.Errorf("the lines were not counted: %+v", c.ledger)
	}
}

func BenchmarkListen(b *testing.B) {
	c, block := listener()
	b.SetBytes(int64(len(block[0])))
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		c.take(block[i%blockLines], int64(i))
		if i%blockLines == blockLines-1 {
			c.batch.flush(int64(i), c.run.slotWidth)
			c.ledger.next[0] = 0
		}
	}
}

const blockLines = 64

// listener returns a client without a connection, and a block of lines for it.
func listener() (c *client, block [][]byte) {
	r := newRun(Defaults(Fanout), addrPort("127.0.0.1:1300"))
	r.senders = []*client{newClient(r, 0)}
	r.senders[0].messages = newFlow(1, r.message(0))
	for n := range int64(blockLines) {
		line := r.message(0)(nil, n, n/8)
		line = slices.Concat([]byte("msg "+r.senders[0].name+" "), line[len("msg "):len(line)-1])
		block = append(block, line)
	}
	return newClient(r, 1), block
}

func (c *client) takeBlock(block [][]byte) {
	c.ledger.next[0] = 0
	for _, line := range block {
		c.take(line, 100)
	}
	c.batch.flush(100, c.run.slotWidth)
}

func TestProgressInAPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := listener()
		shown := make(chan struct{})
		pipe := &watcher{text: "0 of 300 logged in", seen: sync.OnceFunc(func() { close(shown) })}
		c.run.opts.Progress, c.run.opts.Plain = pipe, true
		bar := c.run.showProgress()
		<-shown
		bar.stop()
		if got := pipe.all.String(); strings.Contains(got, clearLine) || !strings.HasSuffix(got, "\n") {
			t.Errorf("got %q", got)
		}
	})
}
