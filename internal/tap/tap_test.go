package tap_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/pcapng"
	"parley/internal/tap"
	"parley/proto"
)

// notes records the events of a connection as text, one on a line.
type notes struct {
	mu   sync.Mutex
	text strings.Builder
	wake chan struct{}
}

func (n *notes) add(format string, args ...any) {
	n.mu.Lock()
	fmt.Fprintf(&n.text, format+"\n", args...)
	n.mu.Unlock()
	select {
	case n.wake <- struct{}{}:
	default:
	}
}
func (n *notes) Send(_ time.Time, from proto.Side, b []byte) { n.add("%s %q", from, b) }
func (n *notes) Lose(_ time.Time, from proto.Side, l int)    { n.add("%s lost %d", from, l) }
func (n *notes) End(_ time.Time, from proto.Side, reset bool) {
	n.add("%s ends %v", from, reset)
}

// wait waits until the text is this.
func (n *notes) wait(t *testing.T, want string) {
	t.Helper()
	for {
		n.mu.Lock()
		got := n.text.String()
		n.mu.Unlock()
		if got == want {
			return
		}
		select {
		case <-n.wake:
		case <-time.After(time.Minute):
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	}
}

// connect returns both ends of a connection through a tap.
func connect(t *testing.T, watch pcapng.Conversation) (client, server *net.TCPConn) {
	t.Helper()
	listen := func() net.Listener {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { ln.Close() })
		return ln
	}
	behind := listen()
	proxy := &tap.Proxy{
		Listener: &full{Listener: listen()},
		Dial: func(ctx context.Context) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", behind.Addr().String())
		},
		Watch:  func(int, time.Time, pcapng.Route) pcapng.Conversation { return watch },
		Failed: func(_ int, err error) { t.Error(err) },
	}
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = proxy.Run(ctx) })
	t.Cleanup(func() { stop(); running.Wait() })

	c, err := net.Dial("tcp", proxy.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	s, err := behind.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(); s.Close() })
	return c.(*net.TCPConn), s.(*net.TCPConn)
}

func expect(t *testing.T, r io.Reader, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(r, got); err != nil || string(got) != want {
		t.Fatalf("got %q, %v, want %q", got, err, want)
	}
}

// Segments, half-closes and their order pass unchanged.
func TestPasses(t *testing.T) {
	seen := &notes{wake: make(chan struct{}, 1)}
	client, server := connect(t, seen)
	for _, part := range []string{"he", "lp\n"} {
		_, _ = io.WriteString(client, part)
		expect(t, server, part)
	}
	_, _ = io.WriteString(server, "supported\n")
	expect(t, client, "supported\n")
	_ = client.CloseWrite()
	if _, err := server.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Fatalf("after a half-close: %v", err)
	}
	_, _ = io.WriteString(server, "last\n")
	expect(t, client, "last\n")
	_ = server.Close()
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Fatalf("after a close: %v", err)
	}
	seen.wait(t, "client \"he\"\nclient \"lp\\n\"\nserver \"supported\\n\"\nclient ends false\nserver \"last\\n\"\nserver ends false\n")
}

func TestPassesResets(t *testing.T) {
	seen := &notes{wake: make(chan struct{}, 1)}
	client, server := connect(t, seen)
	_, _ = io.WriteString(client, "x")
	expect(t, server, "x")
	_ = client.SetLinger(0)
	_ = client.Close()
	if _, err := server.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("after a reset: %v", err)
	}
	seen.wait(t, "client \"x\"\nclient ends true\n")
}

// A server resets a client that does not read (P-71). The tap is then blocked in a write.
func TestPassesResetsToSilentReaders(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows a reset behind unread input")
	}
	seen := &notes{wake: make(chan struct{}, 1)}
	client, server := connect(t, endings{seen})
	for block, err := make([]byte, 64<<10), error(nil); err == nil; _, err = server.Write(block) {
		_ = server.SetWriteDeadline(time.Now().Add(200 * time.Millisecond)) // until all buffers are full
	}
	_ = server.SetLinger(0)
	_ = server.Close()
	seen.wait(t, "server ends true\n")
	if _, err := io.Copy(io.Discard, client); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("after a reset: %v", err)
	}
}

// endings notes only how a connection ends.
type endings struct{ *notes }

func (endings) Send(time.Time, proto.Side, []byte) {}
func (endings) Lose(time.Time, proto.Side, int)    {}

// A read times out if the kernel's probes find that the peer has vanished.
func TestPassesTimeouts(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	client, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	vanished, _ := net.Pipe()
	proxy := tap.Proxy{
		Listener: ln,
		Dial:     func(context.Context) (net.Conn, error) { return vanished, vanished.SetReadDeadline(time.Now()) },
		Watch:    func(int, time.Time, pcapng.Route) pcapng.Conversation { return new(notes) },
	}
	var running sync.WaitGroup
	running.Go(func() { _ = proxy.Run(t.Context()) })
	t.Cleanup(running.Wait)
	_ = client.SetReadDeadline(time.Now().Add(30 * time.Second))
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the other side got %v", err)
	}
}

// A tap whose server is the tap itself would connect until nothing is left.
func TestOwnAddress(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	dial := func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", ln.Addr().String())
	}
	client, err := dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	proxy := tap.Proxy{Listener: ln, Dial: dial, Failed: func(int, error) {}}
	if err := proxy.Run(t.Context()); !errors.Is(err, tap.ErrOurselves) {
		t.Error(err)
	}
}

// full is a listener without a free descriptor at first.
type full struct {
	net.Listener
	failures int
}

func (f *full) Accept() (net.Conn, error) {
	if f.failures++; f.failures < 3 {
		return nil, syscall.EMFILE
	}
	return f.Listener.Accept()
}

// stuck is a watcher that never returns.
type stuck struct {
	notes
	release chan struct{}
}

func (s *stuck) Send(time.Time, proto.Side, []byte) { <-s.release }

// A watcher that stands still delays nobody, and its memory is bounded.
func TestStuckWatcher(t *testing.T) {
	watch := &stuck{release: make(chan struct{})}
	client, server := connect(t, watch)
	t.Cleanup(func() { close(watch.release) }) // before the proxy ends
	go func() {
		_, _ = client.Write(bytes.Repeat([]byte("x"), 64<<20))
		_ = client.CloseWrite()
	}()
	if n, err := io.Copy(io.Discard, server); n != 64<<20 || err != nil {
		t.Errorf("%d bytes passed: %v", n, err)
	}
}

func TestPrinter(t *testing.T) {
	var out bytes.Buffer
	p := tap.NewPrinter(&out, tap.Show{NoRoutes: true, Hide: []string{"users"}})
	noon := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	c := p.Watch(1, noon, pcapng.Route{})
	c.Send(noon, proto.Client, []byte("log"))
	c.Send(noon, proto.Client, []byte("in ann\nusers\n"))
	c.Send(noon.Add(time.Millisecond), proto.Server, []byte("loginok\nusers ann\n"))
	c.Send(noon.Add(time.Second), proto.Client, []byte("msg \x1b[2J\r\n"))
	c.End(noon.Add(time.Second), proto.Client, false)
	p.Close(time.Minute)
	want := `#1                 +0.000 → log│in ann⏎                                   take the name ann (P-22)
#1   ann           +0.001 ← loginok⏎                                      the name is yours (P-22), after 1.0 ms
#1   ann           +0.999 → msg \x1b[2J\r⏎                                send this to everybody (P-50)
               ! client: the line ends in CR LF; servers drop the CR, but LF alone is right (P-3)
#1   ann           +0.000 →                                               ends its stream (P-10)
`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", out.String(), want)
	}
}

// A pager reads slowly, but a capture can wait for it. A live connection cannot: there, the
// missing lines are counted.
func TestSlowOutput(t *testing.T) {
	const lines = 30_000
	for _, all := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			out := new(slow)
			p := tap.NewPrinter(out, tap.Show{NoRoutes: true, Raw: true, All: all})
			c := p.Watch(1, time.Now(), pcapng.Route{})
			for range lines {
				c.Send(time.Now(), proto.Client, []byte("joke\n"))
			}
			p.Close(time.Minute)
			printed, counted := strings.Count(out.text.String(), "joke"), strings.Contains(out.text.String(), " lines were left out")
			if all != (printed == lines) || all == counted {
				t.Errorf("all %v: %d lines, others counted: %v", all, printed, counted)
			}
		})
	}
}

// slow is an output that takes a millisecond for each line.
type slow struct{ text strings.Builder }

func (s *slow) Write(b []byte) (int, error) {
	time.Sleep(time.Millisecond) //nolint:forbidigo // in a bubble
	return s.text.Write(b)
}

func TestSlowOutputOfLongLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := new(slow)
		p := tap.NewPrinter(out, tap.Show{Raw: true})
		c := p.Watch(1, time.Now(), pcapng.Route{})
		for range 100 {
			c.Send(time.Now(), proto.Server, []byte(strings.Repeat("\xff", 16<<10)+"\n"))
		}
		p.Close(time.Minute)
		if n := out.text.Len(); n > 5<<20 {
			t.Errorf("%d bytes have waited for the output", n)
		}
	})
}

func TestJSONIsSafeForTerminals(t *testing.T) {
	var out bytes.Buffer
	p := tap.NewPrinter(&out, tap.Show{JSON: true})
	c := p.Watch(1, time.Now(), pcapng.Route{})
	c.Send(time.Now(), proto.Client, []byte("login \u009b2J\n"))
	c.Send(time.Now(), proto.Server, []byte("loginok\n"))
	p.Close(time.Minute)
	if strings.Contains(out.String(), "\u009b") {
		t.Errorf("got %q", &out)
	}
}
