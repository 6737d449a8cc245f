package conform_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/rig"
)

// scripted is a client program in a function, which receives lines and shows text. The
// program ends when the function returns.
type scripted func(p *scriptedProgram)

type scriptedProgram struct {
	address string
	lines   chan string
	show    func(string)
	ended   chan struct{}
	stopped chan struct{}
	once    sync.Once
}

func (s scripted) Listen(ctx context.Context) (net.Listener, error) {
	return new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
}

func (s scripted) Together() bool { return true }

func (s scripted) Start(_ context.Context, address string, shown func(string)) (rig.Program, error) {
	p := &scriptedProgram{address: address, lines: make(chan string, 100), show: shown, ended: make(chan struct{}), stopped: make(chan struct{})}
	go func() {
		defer close(p.ended)
		s(p)
	}()
	return p, nil
}

func (p *scriptedProgram) Type(keys string) error {
	p.lines <- strings.TrimSuffix(keys, "\n")
	return nil
}

func (p *scriptedProgram) Keys(action string, args ...string) (string, bool) {
	return strings.Join(append([]string{action}, args...), "\n") + "\n", action != "unknown" && action != "start"
}

func (p *scriptedProgram) Ended() <-chan struct{} { return p.ended }
func (p *scriptedProgram) Ending() string         { return "exit status 7" }

func (p *scriptedProgram) Stop() {
	p.once.Do(func() { close(p.stopped) })
	<-p.ended
}

// typed waits for a line. ok is false if the program must end.
func (p *scriptedProgram) typed() (line string, ok bool) {
	select {
	case line := <-p.lines:
		return line, true
	case <-p.stopped:
		return "", false
	}
}

// menu shows a menu and runs the chosen actions until one returns false.
func menu(p *scriptedProgram, actions map[string]func() (goOn bool)) {
	for goOn := true; goOn; {
		p.show("menu\r\n> ")
		line, ok := p.typed()
		if !ok {
			return
		}
		if run, known := actions[line]; known {
			goOn = run()
		} else {
			p.show("what?\r\n")
		}
	}
}

// Each kind of failure of a client has its own name: hanging is not silence, and a crash
// is not a closed connection.
func TestKindsOfFailureOfClients(t *testing.T) {
	for name, test := range map[string]struct {
		does func(p *scriptedProgram) bool
		want conform.Kind
		says string
	}{
		"right": {func(p *scriptedProgram) bool { p.show("\x1b[31mhell\x1b[0mo\r\n"); return true }, "", ""},
		"other": {func(p *scriptedProgram) bool { p.show("goodbye\r\n"); return true }, conform.NotShown, `it showed "goodbye"`},
		"mute":  {func(p *scriptedProgram) bool { _, goOn := p.typed(); return goOn }, conform.NotShown, "nothing new"},
		"hangs": {func(p *scriptedProgram) bool { <-p.stopped; return false }, conform.Timeout, `it hangs: since "greet\n" was typed`},
		"dies":  {func(p *scriptedProgram) bool { p.show("oh no"); return false }, conform.Crashed, `(exit status 7); its last output: "menu\n> oh no"`},
	} {
		result := runClient(t, scripted(func(p *scriptedProgram) {
			menu(p, map[string]func() bool{"greet": func() bool { return test.does(p) }})
		}), func(t *conform.ClientT) {
			t.StartProgram()
			from := len(t.Settled(0))
			t.Choose("greet")
			t.Shows(from, "hello")
		})
		if result.Kind != test.want || !strings.Contains(result.Message, test.says) {
			t.Errorf("%s: %s %q: %s", name, result.Status, result.Kind, result.Message)
		}
	}
}

// An interruption kills the program. That is not its crash.
func TestInterruptedClient(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	c := &conform.Check{ID: "client", Rule: "P-1", Target: conform.Client, Step: 1, Title: "client", TestClient: func(t *conform.ClientT) {
		t.StartProgram()
		t.Await(time.Minute, func() bool { cancel(); return true })
		t.Fail(conform.Crashed, "to continue", "it has ended")
	}}
	programs := scripted(func(p *scriptedProgram) { menu(p, nil) })
	report, err := conform.Run(ctx, conform.Client, []*conform.Check{c}, conform.Options{Programs: programs})
	if err != nil {
		t.Fatal(err)
	}
	if r := report.Results[0]; r.Status != conform.Skipped {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

func runClient(t *testing.T, programs rig.Programs, check func(*conform.ClientT)) conform.Result {
	t.Helper()
	c := &conform.Check{ID: "client", Rule: "P-1", Target: conform.Client, Step: 1, Title: "client", TestClient: check}
	report, err := conform.Run(t.Context(), conform.Client, []*conform.Check{c}, conform.Options{Programs: programs, Timeout: 300 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	return report.Results[0]
}

// Each line is typed only when the program has asked for it. A program that reopens its
// input would lose lines typed earlier.
func TestNothingIsTypedAhead(t *testing.T) {
	result := runClient(t, scripted(func(p *scriptedProgram) {
		menu(p, map[string]func() bool{"login": func() bool {
			alone := len(p.lines) == 0
			p.show("name: ")
			name, _ := p.typed()
			if alone {
				p.show("hello " + name + "\r\n")
			}
			return true
		}})
	}), func(t *conform.ClientT) {
		t.StartProgram()
		t.Choose("login", "alice")
		t.Shows(0, "hello alice")
	})
	if result.Status != conform.Passed {
		t.Error(result.Message)
	}
}

// The program cannot connect while no server is running, and can do so later.
func TestConnections(t *testing.T) {
	result := runClient(t, scripted(func(p *scriptedProgram) {
		menu(p, map[string]func() bool{"connect": func() bool {
			conn, err := net.Dial("tcp", p.address)
			if err != nil {
				p.show("refused\r\n")
				return true
			}
			defer conn.Close()
			conn.Write([]byte("sync\n"))
			line, _ := bufio.NewReader(conn).ReadString('\n')
			p.show(line)
			return true
		}})
	}), func(t *conform.ClientT) {
		t.StartProgramFixed()
		t.StopListening()
		t.Choose("connect")
		t.Shows(0, "refused")
		t.ListenAgain()
		t.Choose("connect")
		p := t.Accept("server")
		p.ExpectLine("sync")
		p.Send("modeok")
		t.Shows(0, "modeok")
		p.Ended()
		t.StartProgram()
		t.Choose("unknown")
	})
	if result.Status != conform.Skipped || !strings.Contains(result.Message, `no "unknown"`) {
		t.Errorf("%s: %s", result.Status, result.Message)
	}
}

// deaf is a program that does not read its input.
type deaf struct{ scripted }

type deafProgram struct{ rig.Program }

func (d deaf) Start(ctx context.Context, address string, shown func(string)) (rig.Program, error) {
	p, err := d.scripted.Start(ctx, address, shown)
	return deafProgram{p}, err
}

func (deafProgram) Type(string) error { return os.ErrDeadlineExceeded }

// If a program does not read its input, only the check fails, and not the whole run.
func TestDeafProgram(t *testing.T) {
	result := runClient(t, deaf{func(p *scriptedProgram) { menu(p, nil) }}, func(t *conform.ClientT) {
		t.StartProgram()
		t.Choose("greet")
	})
	if result.Kind != conform.Timeout {
		t.Errorf("%s %s: %s", result.Status, result.Kind, result.Message)
	}
}

// If a program ends without connecting, the check does not wait any longer.
func TestEndsWithoutConnecting(t *testing.T) {
	began := time.Now()
	result := runClient(t, scripted(func(p *scriptedProgram) { p.show("no server") }), func(t *conform.ClientT) {
		t.StartProgram()
		t.Accept("server")
	})
	if result.Kind != conform.Crashed || time.Since(began) > conform.StartTime/2 {
		t.Errorf("%s: %s", result.Kind, result.Message)
	}
}

// A program may take longer to start than to answer.
func TestSlowStart(t *testing.T) {
	result := runClient(t, scripted(func(p *scriptedProgram) {
		<-time.After(500 * time.Millisecond) // more than the timeout
		menu(p, nil)
	}), func(t *conform.ClientT) {
		t.StartProgram()
		if shown := t.Settled(0); shown == "" {
			t.Fail(conform.NotShown, "its menu", "%q", shown)
		}
	})
	if result.Status != conform.Passed {
		t.Error(result.Message)
	}
}

// A wait for the screen ends, even if the next poll is always there before the answer to the last.
func TestPollsWithoutAPause(t *testing.T) {
	conns := make(chan net.Conn, 1)
	result := runClient(t, scripted(func(p *scriptedProgram) {
		if conn, err := net.Dial("tcp", p.address); err == nil {
			defer conn.Close()
			conns <- conn
			<-p.stopped
		}
	}), func(t *conform.ClientT) {
		t.StartProgram()
		p, conn := t.Accept("server"), <-conns
		_, _ = conn.Write([]byte(strings.Repeat("inbox\n", 1000)))
		p.ExpectWithin(time.Minute, conform.Exactly("inbox"))
		p.Answer(func(string) (string, bool) { return "inbox 0", true })
		t.Await(time.Minute, func() bool { return true })
		if _, more := p.Peek(); !more {
			t.Remark("it answered all polls before it looked at the screen")
		}
		p.Ignore()
	})
	if result.Status != conform.Passed {
		t.Error(result.Message)
	}
}

// A program that pauses in the middle of its output has not settled before its menu is back.
func TestPauseInOutput(t *testing.T) {
	result := runClient(t, scripted(func(p *scriptedProgram) {
		menu(p, map[string]func() bool{"greet": func() bool {
			p.show("wait\r\n")
			<-time.After(3 * conform.Silence)
			p.show("hello\r\n")
			return true
		}})
	}), func(t *conform.ClientT) {
		t.StartProgram()
		from := len(t.Settled(0))
		t.Choose("greet")
		if shown := t.Settled(from); !strings.Contains(shown, "hello") {
			t.Fail(conform.NotShown, "hello", "%q", shown)
		}
	})
	if result.Status != conform.Passed {
		t.Error(result.Message)
	}
}

// Copies of a client share the limits of a sandbox, so their number must not depend on the machine.
func TestFourCopiesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Int32
		var checks []*conform.Check
		end := make(chan struct{})
		for i := range 9 {
			checks = append(checks, &conform.Check{
				ID: fmt.Sprint("client-", i), Rule: "P-1", Target: conform.Client, Step: 1, Title: "client",
				TestClient: func(*conform.ClientT) { running.Add(1); <-end },
			})
		}
		go func() {
			defer close(end)
			if synctest.Wait(); running.Load() != 4 {
				t.Errorf("%d run at once", running.Load())
			}
		}()
		if _, err := conform.Run(t.Context(), conform.Client, checks, conform.Options{Programs: scripted(nil), Workers: 64}); err != nil {
			t.Fatal(err)
		}
	})
}

// A NUL shows only in front of the next line, so many checks can meet it. Their speed must not decide which fails.
func TestFirstCheckPaysForANUL(t *testing.T) {
	program := scripted(func(p *scriptedProgram) {
		if conn, err := net.Dial("tcp", p.address); err == nil {
			defer conn.Close()
			fmt.Fprint(conn, "\x00hello\n")
			<-p.stopped
		}
	})
	for slow := range 3 {
		var others sync.WaitGroup
		others.Add(2)
		var checks []*conform.Check
		for i := range 3 {
			done := sync.OnceFunc(others.Done)
			checks = append(checks, &conform.Check{
				ID: fmt.Sprint("client-", i), Rule: "P-1", Target: conform.Client, Step: 1, Title: "client",
				TestClient: func(t *conform.ClientT) {
					if i == slow {
						others.Wait()
					} else {
						defer done()
					}
					t.StartProgram()
					t.Accept("client").ExpectLine("hello")
				},
			})
		}
		report, err := conform.Run(t.Context(), conform.Client, checks, conform.Options{Programs: program})
		if err != nil {
			t.Fatal(err)
		}
		for i, r := range report.Results {
			if (r.Status == conform.Passed) != (i > 0) {
				t.Errorf("with client-%d last, %s has %s: %s", slow, r.Check.ID, r.Status, r.Message)
			}
		}
	}
}

// A client may send a query by itself, and wait for the answer.
func TestQueryBehindANUL(t *testing.T) {
	program := scripted(func(p *scriptedProgram) {
		if conn, err := net.Dial("tcp", p.address); err == nil {
			defer conn.Close()
			fmt.Fprint(conn, "\x00users\n")
			answer, _ := bufio.NewReader(conn).ReadString('\n')
			p.show(answer)
			<-p.stopped
		}
	})
	check := func(id string, needs []string, judge func(*conform.ClientT, *conform.Peer)) *conform.Check {
		return &conform.Check{ID: id, Rule: "P-1", Target: conform.Client, Step: 1, Title: id, Needs: needs, TestClient: func(t *conform.ClientT) {
			t.StartProgram()
			judge(t, t.Accept("client"))
		}}
	}
	report, err := conform.Run(t.Context(), conform.Client, []*conform.Check{
		check("silent", nil, func(t *conform.ClientT, p *conform.Peer) { p.Silent(t.Timeout()) }),
		check("shows", []string{"silent"}, func(t *conform.ClientT, p *conform.Peer) {
			p.Answer(func(line string) (string, bool) { return "alice", line == "users" })
			t.Shows(0, "alice")
		}),
	}, conform.Options{Programs: program})
	if err != nil {
		t.Fatal(err)
	}
	if r := report.Results[1]; r.Status != conform.Passed {
		t.Error(r.Status, r.Message)
	}
}

// That is not the client's fault, so the run has no verdict.
func TestCheckerLosesItsPort(t *testing.T) {
	address := make(chan string, 1)
	result := runClient(t, scripted(func(p *scriptedProgram) {
		address <- p.address
		menu(p, nil)
	}), func(t *conform.ClientT) {
		t.StartProgramFixed()
		t.StopListening()
		if other, err := net.Listen("tcp", <-address); err == nil {
			defer other.Close()
		}
		t.ListenAgain()
	})
	if result.Kind != conform.BrokeOff {
		t.Errorf("%s: %s", result.Status, result.Message)
	}
}

// A program that has connected and blocks is not slow to start. It gets the time for a start only once.
func TestBlockedBeforeItsMenu(t *testing.T) {
	if testing.Short() {
		t.Skip("NOT RUN: it waits for 20 s; go test without -short does it")
	}
	t.Parallel()
	result := runClient(t, scripted(func(p *scriptedProgram) {
		if conn, err := net.Dial("tcp", p.address); err == nil {
			defer conn.Close()
			<-p.stopped
		}
	}), func(t *conform.ClientT) {
		for range 2 {
			t.StartProgram()
			t.Accept("server")
			t.Settled(0)
			t.Choose("greet")
		}
		if t.Clock() > 2*conform.StartTime {
			t.Fail(conform.WrongLine, "one wait", "it took %v", t.Clock())
		}
		t.Shows(0, "hello")
	})
	if !strings.Contains(result.Message, "it hangs") || result.StartedLate() {
		t.Errorf("%s: %s; late: %v", result.Kind, result.Message, result.StartedLate())
	}
}
