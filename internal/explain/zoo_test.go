package explain_test

import (
	"context"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/zoo"
	"parley/internal/explain"
	"parley/internal/pcapng"
	"parley/internal/tap"
	"parley/proto"
)

// rulesBroken collects the rules that one side breaks, on all connections.
type rulesBroken struct {
	by    proto.Side
	mu    sync.Mutex
	rules []proto.Rule
	ends  chan struct{} // a value for each client that has ended its stream
}

func (r *rulesBroken) watch(int, time.Time, pcapng.Route) pcapng.Conversation {
	return &explained{r, explain.New(explain.Options{})}
}

type explained struct {
	to *rulesBroken
	c  *explain.Conversation
}

func (e *explained) Send(at time.Time, from proto.Side, b []byte) { e.add(e.c.Receive(at, from, b)) }

func (e *explained) End(at time.Time, from proto.Side, reset bool) {
	e.add(e.c.End(at, from, reset))
	if from == proto.Client && e.to.ends != nil {
		e.to.ends <- struct{}{}
	}
}
func (e *explained) Lose(time.Time, proto.Side, int) {}

func (e *explained) add(events []explain.Event) {
	e.to.mu.Lock()
	defer e.to.mu.Unlock()
	for _, event := range events {
		for _, f := range event.Findings {
			if f.By == e.to.by && !slices.Contains(e.to.rules, f.Rule) {
				e.to.rules = append(e.to.rules, f.Rule)
			}
		}
	}
}

// through starts a tap in front of a server and returns its address.
func through(t *testing.T, server string, watch *rulesBroken) (address string, stop func()) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	proxy := tap.Proxy{Listener: ln, Watch: watch.watch, Failed: func(int, error) {}, Dial: func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", server)
	}}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = proxy.Run(ctx) })
	return ln.Addr().String(), func() { cancel(); running.Wait() }
}

func start(t *testing.T, m *zoo.Mistake) *zoo.Running {
	t.Helper()
	server, err := m.Start(t.Context(), "127.0.0.1:0", zoo.Options{SpamBlock: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	return server
}

// patience returns how long to wait for a program. It is short only if the program may never
// answer or end. So no verdict depends on the speed of the machine.
func patience(m *zoo.Mistake) time.Duration {
	if m.Rule != "" && shown[m.Name] == "" {
		return time.Second / 2
	}
	return time.Minute
}

// messages matches what a client receives without asking.
var messages = regexp.MustCompile(`^((priv)?msg .*\n)+$`)

// converse has two clients use every command, each after the answer to the one before.
func converse(t *testing.T, m *zoo.Mistake, address string) {
	t.Helper()
	conns := map[string]net.Conn{}
	for _, name := range []string{"ann", "bob"} {
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
		if err != nil {
			return
		}
		defer c.Close()
		conns[name] = c
		if m.Name == "greets" { // behind a command, the greeting would look like its answer
			_ = c.SetReadDeadline(time.Now().Add(patience(m)))
			_, _ = c.Read(make([]byte, 1024))
		}
	}
	buf, wait := make([]byte, 64<<10), patience(m)
	if shown[m.Name] == proto.P43 || shown[m.Name] == proto.P7 { // some answers are missing
		wait = time.Second / 2
	}
	for step := range strings.SplitSeq(conversation, "\n") {
		name, line, _ := strings.Cut(step, " ")
		c := conns[name]
		_ = c.SetReadDeadline(time.Now().Add(wait))
		_, _ = io.WriteString(c, strings.ReplaceAll(line, `\e`, "\x1b")+"\n")
		for n, _ := c.Read(buf); messages.Match(buf[:n]); {
			n, _ = c.Read(buf)
		}
	}
	for _, c := range conns {
		_ = c.(*net.TCPConn).CloseWrite()
		_ = c.SetDeadline(time.Now().Add(patience(m)))
		_, _ = io.Copy(io.Discard, c)
	}
}

// conversation begins with a fence: before its first answer, bob may not be a member (P-12).
const conversation = `bob help
ann privmsg Anonymous2 psst
ann msg hi
ann login ann
bob login bob
ann help
ann dance
bob sync
ann msg æ \e[2J hi
ann users
ann joke
ann privmsg bob psst
ann privmsg nobody psst
ann privmsg bob
bob inbox
bob async
bob login x y
bob msg`

// shown has the mistakes that one connection shows, and the rule that is named. The others
// need more: time, many clients, or knowledge of what should have come.
var shown = map[string]proto.Rule{
	"adds-words-to-msgok":    proto.P50,
	"anyone-sends-private":   proto.P52,
	"buffer-of-10":           proto.P43,
	"capital-help":           proto.P56,
	"echoes":                 proto.P50,
	"forgets-the-newline":    proto.P7,
	"forwards-control-bytes": proto.P9,
	"greets":                 proto.P14,
	"help-in-two-lines":      proto.P14,
	"joke-in-two-lines":      proto.P14,
	"login-before-speaking":  proto.P20,
	"repeats-the-name":       proto.P22,
	"rewords-the-error":      proto.P30,
	"silent-at-the-unknown":  proto.P43,
	"silent-without-text":    proto.P43,
	"sync-changes-nothing":   proto.P41,
	"users-of-yesterday":     proto.P55,
	"writes-a-space":         proto.P41,
	"writes-crlf":            proto.P2,
	"writes-two-newlines":    proto.P14,

	"client-adds-a-space":        proto.P13,
	"client-logs-in-twice":       proto.P22,
	"client-says-quit":           proto.P30,
	"client-writes-crlf":         proto.P3,
	"client-writes-latin1":       proto.P9,
	"client-writes-two-newlines": proto.P5,
}

// check compares the rules that a program broke with those that it must show. A correct
// program breaks none.
func check(t *testing.T, m *zoo.Mistake, broken *rulesBroken) {
	t.Helper()
	want := shown[m.Name]
	switch {
	case m.Rule == "" && len(broken.rules) > 0:
		t.Errorf("a correct program breaks %v", broken.rules)
	case want != "" && !slices.Contains(broken.rules, want):
		t.Errorf("breaks %v, want %s", broken.rules, want)
	}
}

func TestZooServers(t *testing.T) {
	for _, m := range append(zoo.All(), zoo.Correct(conform.Server)) {
		if m.Target != conform.Server {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			broken := &rulesBroken{by: proto.Server}
			address, stop := through(t, start(t, m).Address, broken)
			converse(t, m, address)
			stop()
			check(t, m, broken)
		})
	}
}

// keys are typed into the menu of a client: connect, log in, speak, list, read, quit.
const keys = "1\n3\nann\n4\nhello all\n4\næøå\n7\n5\nann\npsst\n6\n8\n2\n9\n"

func TestZooClients(t *testing.T) {
	for _, m := range append(zoo.All(), zoo.Correct(conform.Client)) {
		if m.Target != conform.Client {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			// On a common server, the last client could still have the name.
			server := start(t, zoo.Correct(conform.Server)).Address
			broken := &rulesBroken{by: proto.Client, ends: make(chan struct{}, 10)}
			address, stop := through(t, server, broken)
			ctx, cancel := context.WithTimeout(t.Context(), patience(m)) // some never end
			_ = m.Run(ctx, strings.NewReader(keys), io.Discard, address)
			cancel()
			select {
			case <-broken.ends:
			case <-time.After(patience(m)): // some keep the socket, or never connect
			}
			stop()
			check(t, m, broken)
		})
	}
}
