package load

import (
	"bufio"
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/server"
)

// faulty is a proxy between the load and a server. It adds faults.
type faulty struct {
	listener net.Listener
	server   string

	mu sync.Mutex // guards all below
	// spoil forwards a line of the server, with its LF, to client number n, or adds a
	// fault. There is one call at a time.
	spoil func(n int, line string, out func(string))
	open  []net.Conn // both sides of each
	ended bool
	all   sync.WaitGroup
}

// relay starts a proxy for a server. The load's first connection only checks that a
// server is there.
func relay(t *testing.T, address string) *faulty {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	f := &faulty{listener: ln, server: address, spoil: func(_ int, line string, out func(string)) { out(line) }}
	f.all.Go(f.run)
	t.Cleanup(func() {
		f.die()
		f.all.Wait()
	})
	return f
}

// does sets spoil for all further lines.
func (f *faulty) does(spoil func(n int, line string, out func(string))) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.spoil = spoil
}

func (f *faulty) address() string { return f.listener.Addr().String() }

func (f *faulty) run() {
	for n := 0; ; n++ {
		client, err := f.listener.Accept()
		if err != nil {
			return
		}
		upstream, err := net.Dial("tcp", f.server)
		if err != nil {
			client.Close()
			continue
		}
		if !f.add(client, upstream) {
			return
		}
		f.all.Go(func() {
			_, _ = io.Copy(upstream, client)
			upstream.Close()
		})
		f.all.Go(func() { f.pass(n, upstream, client) })
	}
}

func (f *faulty) pass(n int, upstream, client net.Conn) {
	defer client.Close()
	lines := bufio.NewReader(upstream)
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return
		}
		f.mu.Lock()
		f.spoil(n, line, func(s string) { _, _ = io.WriteString(client, s) })
		f.mu.Unlock()
	}
}

func (f *faulty) add(conns ...net.Conn) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended {
		for _, c := range conns {
			c.Close()
		}
		return false
	}
	f.open = append(f.open, conns...)
	return true
}

// die ends the proxy and all its connections.
func (f *faulty) die() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dieLocked()
}

func (f *faulty) dieLocked() {
	f.ended = true
	f.listener.Close()
	for _, c := range f.open {
		c.Close()
	}
}

// everyNth calls do for each n-th message.
func everyNth(n int, do func(client int, line string, out func(string))) func(int, string, func(string)) {
	count := 0
	return func(client int, line string, out func(string)) {
		if strings.HasPrefix(line, "msg ") {
			if count++; count%n == 0 {
				do(client, line, out)
				return
			}
		}
		out(line)
	}
}

func isOurs(line string) bool { return strings.HasPrefix(line, "msg ") }

// TestFaultsAreCounted makes one kind of fault at a time, and compares the exact counts.
func TestFaultsAreCounted(t *testing.T) {
	var made int64 // by the proxy; read after the run
	for name, tt := range map[string]struct {
		spoil func(int, string, func(string))
		want  func(Lines) int64
		says  string
	}{
		"loses": {
			everyNth(7, func(int, string, func(string)) { made++ }),
			func(n Lines) int64 { return n.Lost }, "Lost messages: ",
		},
		"duplicates": {
			everyNth(7, func(_ int, line string, out func(string)) { made++; out(line); out(line) }),
			func(n Lines) int64 { return n.Duplicated }, "Duplicated messages: ",
		},
		"reorders": {
			swap(&made),
			func(n Lines) int64 { return n.Reordered }, "Messages out of order: ",
		},
		"changes": {
			everyNth(7, func(_ int, line string, out func(string)) { made++; out(strings.Replace(line, "xxx", "", 1)) }),
			func(n Lines) int64 { return min(n.Unknown, n.Lost) }, "Unknown lines: ",
		},
		"changes senders": {
			everyNth(7, func(_ int, line string, out func(string)) { made++; out(strings.Replace(line, "n0 ", "n1 ", 1)) }),
			func(n Lines) int64 { return min(n.Unknown, n.Lost) }, "Unknown lines: ",
		},
		"invents": {
			everyNth(7, func(_ int, line string, out func(string)) { made++; out(line); out("surprise\n") }),
			func(n Lines) int64 { return n.Unknown }, "Unknown lines: ",
		},
	} {
		t.Run(name, func(t *testing.T) {
			made = 0
			r := relay(t, start(t, nil))
			r.does(tt.spoil)
			o := small(Latency, r.address())
			o.Senders, o.Rate = 1, 200
			rep := mustRun(t, o)
			r.mu.Lock()
			defer r.mu.Unlock()
			if got := tt.want(rep.Lines); got != made || made == 0 {
				t.Errorf("%d counted, %d made: %+v", got, made, rep.Lines)
			}
			if findings := strings.Join(rep.Findings, "\n"); rep.OK || !strings.Contains(findings, tt.says) {
				t.Errorf("the findings are %q", findings)
			}
		})
	}
}

// swap swaps two consecutive messages of the first sender.
func swap(made *int64) func(int, string, func(string)) {
	held := map[int]string{}
	return func(client int, line string, out func(string)) {
		switch before := held[client]; {
		case isOurs(line) && before != "":
			*made++
			out(line)
			out(before)
			held[client] = ""
		case isOurs(line) && strings.Contains(line, "n0 "):
			held[client] = line
		default:
			out(before)
			out(line)
			held[client] = ""
		}
	}
}

// TestLossDoesNotStopAClosedLoop loses lines that the senders wait for.
func TestLossDoesNotStopAClosedLoop(t *testing.T) {
	var lost atomic.Int64
	r := relay(t, start(t, nil))
	r.does(everyNth(5, func(int, string, func(string)) { lost.Add(1) }))
	o := small(Fanout, r.address())
	o.Window, o.Duration = 2, 3*patience/2
	rep := mustRun(t, o)
	if rep.Lines.Lost != lost.Load() || lost.Load() == 0 {
		t.Errorf("%d lost, want %d", rep.Lines.Lost, lost.Load())
	}
	if notes := strings.Join(rep.Notes, "\n"); !strings.Contains(notes, "a sender continued although") {
		t.Errorf("the notes are %q", notes)
	}
}

// TestLastLineDuplicated repeats a line right before the answer that ends the run.
func TestLastLineDuplicated(t *testing.T) {
	r := relay(t, start(t, nil))
	last, made := map[int]string{}, int64(0)
	r.does(func(client int, line string, out func(string)) {
		if isOurs(line) {
			last[client] = line
		} else if strings.HasPrefix(line, "supported") && last[client] != "" {
			out(last[client])
			delete(last, client)
			made++
		}
		out(line)
	})
	o := small(Latency, r.address())
	o.Senders = 1
	n := mustRun(t, o).Lines
	r.mu.Lock()
	defer r.mu.Unlock()
	if n.Duplicated != made || made < int64(o.Clients-1) {
		t.Errorf("%d duplicated, want %d", n.Duplicated, made)
	}
}

// TestSpam checks that a run stops at the first refusal, and that refused lines do not
// count as lost.
func TestSpam(t *testing.T) {
	address := start(t, func(o *server.Options) { o.SpamRate = 10 })
	for _, loop := range []string{"closed", "open"} {
		o := small(Fanout, address)
		o.Duration = time.Minute
		if loop == "open" {
			o.Rate = 100
		}
		began := time.Now()
		rep := mustRun(t, o)
		if time.Since(began) > 30*time.Second || rep.OK || rep.Lines.Refused == 0 || rep.Lines.Lost > 0 {
			t.Errorf("%s: after %v: %+v", loop, time.Since(began), rep.Lines)
		}
		if want := "--spam-rate"; !strings.Contains(rep.Stopped, want) || !strings.Contains(strings.Join(rep.Findings, "\n"), want) {
			t.Errorf("%s: stopped because of %q, findings %q", loop, rep.Stopped, rep.Findings)
		}
	}
}

func TestServerThatRefusesLines(t *testing.T) {
	r := relay(t, start(t, nil))
	r.does(func(_ int, line string, out func(string)) {
		out(strings.Replace(line, "msgok", "msgerr no thanks", 1))
	})
	o := small(Latency, r.address())
	o.Duration = time.Minute
	if rep := mustRun(t, o); !strings.Contains(rep.Stopped, `refused a line: "msgerr no thanks`) || rep.Lines.Refused == 0 {
		t.Errorf("stopped because of %q: %+v", rep.Stopped, rep.Lines)
	}
}

func TestServerThatDies(t *testing.T) {
	r := relay(t, start(t, nil))
	r.does(everyNth(100, func(int, string, func(string)) { r.dieLocked() }))
	o := small(Latency, r.address())
	o.Duration = time.Minute
	rep := mustRun(t, o)
	if !strings.Contains(rep.Stopped, "closed every connection") || sum(rep.Clients.Disconnected) != o.Clients || rep.OK {
		t.Errorf("stopped because of %q, clients %+v", rep.Stopped, rep.Clients)
	}
}

func TestServerThatDisconnectsOne(t *testing.T) {
	r := relay(t, start(t, nil))
	done := false
	r.does(everyNth(20, func(n int, line string, out func(string)) {
		if done {
			out(line)
			return
		}
		done = true
		r.open[2*n].Close()
	}))
	rep := mustRun(t, small(Fanout, r.address()))
	if findings := strings.Join(rep.Findings, "\n"); sum(rep.Clients.Disconnected) != 1 || !strings.Contains(findings, "Disconnected clients: 1 ") {
		t.Errorf("clients %+v, findings %q", rep.Clients, findings)
	}
}

// TestServerThatFallsSilent drops all answers and messages of the load. If one answer
// had arrived, its message would count as lost.
func TestServerThatFallsSilent(t *testing.T) {
	r := relay(t, start(t, nil))
	silent := false
	r.does(func(_ int, line string, out func(string)) {
		if silent = silent || isOurs(line) || strings.HasPrefix(line, "msgok "); !silent {
			out(line)
		}
	})
	o := small(Fanout, r.address())
	o.Timeout, o.Senders, o.Window = 3*time.Second, 1, 4 // the timeout also limits the logins
	rep := mustRun(t, o)
	if n := rep.Lines; n.Unanswered == 0 || n.Unanswered > 4 || n.Lost > 0 || rep.OK {
		t.Errorf("lines %+v, findings %q", n, rep.Findings)
	}
}

// TestNobodyGetsIn has servers that refuse all clients.
func TestNobodyGetsIn(t *testing.T) {
	answer := func(with string) func(int, string, func(string)) {
		return func(_ int, _ string, out func(string)) { out(with) }
	}
	for name, tt := range map[string]struct {
		spoil func(int, string, func(string))
		want  string
	}{
		"full":    {answer("cmderr server full\n"), `12 × the answer to help was "cmderr server full"`},
		"strange": {answer("\x1b[2Jhello\n"), `12 × the answer to help was "\x1b[2Jhello"`},
		"taken": {
			func(_ int, line string, out func(string)) {
				out(strings.Replace(line, "loginok", "loginerr username already in use", 1))
			},
			`12 × the answer to login was "loginerr username already in use"`,
		},
	} {
		for _, scenario := range []string{Idle, Class} {
			t.Run(name+"/"+scenario, func(t *testing.T) {
				r := relay(t, start(t, nil))
				r.does(tt.spoil)
				want := tt.want
				if scenario == Class { // it may end before all of its clients have tried
					want = strings.TrimPrefix(want, "12")
				}
				if _, err := Run(t.Context(), small(scenario, r.address())); err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("got %v, want %q", err, want)
				}
			})
		}
	}
}

// TestSilentServer checks the timeout with a fake clock.
func TestSilentServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer ours.Close()
		go func() { _, _ = io.Copy(io.Discard, theirs) }()
		c := &client{run: &run{opts: Options{Timeout: time.Minute}}, nc: ours, lines: newLines(ours)}
		began := time.Now()
		err := c.greet(t.Context())
		if want := "no answer to help: the server was silent for 1m0s"; err == nil || err.Error() != want || time.Since(began) != time.Minute {
			t.Errorf("got %v after %v, want %q", err, time.Since(began), want)
		}
	})
}

// TestFullServer refuses some clients: the report lists them, and the others continue.
func TestFullServer(t *testing.T) {
	rep := mustRun(t, small(Latency, start(t, func(o *server.Options) { o.MaxConns = 8 })))
	// The first connection, which checks that a server is there, may still have a place.
	entered := rep.Clients.Entered
	if rep.OK || entered < 7 || entered > 8 || int64(sum(rep.Clients.Failed)) != 12-entered || rep.Lines.Lost > 0 {
		t.Errorf("clients %+v, findings %q", rep.Clients, rep.Findings)
	}
}

func TestNoServer(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ln.Close()
	if _, err := Run(t.Context(), small(Idle, ln.Addr().String())); err == nil || !strings.Contains(err.Error(), "cannot connect to 127.0.0.1") {
		t.Errorf("got %v", err)
	}
}

// A class does not wait for its end if nobody gets in.
func TestClassGivesUp(t *testing.T) {
	r := relay(t, start(t, nil))
	r.does(func(_ int, _ string, out func(string)) { out("nonsense\n") })
	o := small(Class, r.address())
	o.Duration = time.Hour
	ctx, cancel := context.WithTimeout(t.Context(), o.Timeout)
	defer cancel()
	if _, err := Run(ctx, o); err == nil || ctx.Err() != nil {
		t.Errorf("got %v", err)
	}
}

func TestServerThatStopsReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := listener()
		c.nc, _ = net.Pipe()
		c.run.opts.Timeout = time.Minute
		if err := c.write([]byte("help\n")); err == nil {
			t.Error("nobody has read it")
		}
	})
}

// The number of a line comes from the server, so it must not decide how long a loop runs.
func TestInventedNumber(t *testing.T) {
	c, _ := listener()
	f := c.run.senders[0].messages
	f.awaitReceivers()
	f.receivedBy(0, 1<<23, &c.run.receivers)
	if n := f.received.Load(); n > 0 {
		t.Errorf("%d lines count as received, but none was sent", n)
	}
}
