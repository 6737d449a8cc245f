package replay_test

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform/zoo"
	"parley/internal/pcapng"
	"parley/internal/replay"
	"parley/internal/server"
	"parley/internal/tap"
	"parley/proto"
)

func dial(addr string) func(context.Context) (net.Conn, error) {
	return func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", addr) }
}

// start starts a server and returns its address.
func start(t *testing.T) string {
	t.Helper()
	opts := server.Defaults()
	opts.Listen, opts.Sum, opts.Web = "127.0.0.1:0", server.Off, server.Off
	s, err := server.Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(s.Close)
	return s.Addrs()[0].Addr.String()
}

// record returns the capture of a conversation of two clients.
func record(t *testing.T) []byte {
	t.Helper()
	var file bytes.Buffer
	w, err := pcapng.NewWriter(&file)
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	proxy := tap.Proxy{Listener: ln, Dial: dial(start(t)), Watch: func(_ int, at time.Time, route pcapng.Route) pcapng.Conversation {
		return w.Connect(at, route)
	}}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = proxy.Run(ctx) })

	conns := map[string]*bufio.ReadWriter{}
	for step := range strings.Lines(script) {
		name, rest, _ := strings.Cut(strings.TrimSuffix(step, "\n"), " ")
		c := conns[name]
		if c == nil {
			nc, err := dial(ln.Addr().String())(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer nc.Close()
			c = bufio.NewReadWriter(bufio.NewReader(nc), bufio.NewWriter(nc))
			conns[name] = c
		}
		if line, sends := strings.CutPrefix(rest, "> "); sends {
			_, _ = io.WriteString(c, line+"\n")
			_ = c.Flush()
		} else if got, err := c.ReadString('\n'); !strings.HasPrefix(got, rest[2:]) {
			t.Fatalf("%s: got %q, %v", step, got, err)
		}
	}
	stop()
	running.Wait()
	return file.Bytes()
}

const script = `ann > sync
ann < modeok
bob > login bob
bob < loginok
ann > users
ann < users Anonymous1 bob
ann > msg hello
ann < msgok 1
bob < msg Anonymous1 hello
bob > joke
bob < joke
bob > msg hi
bob < msgok 1
ann > inbox
ann < inbox 1
ann < msg bob hi
ann > stamp
ann < modeok
ann > msg again
ann < msgok 1
bob < msg Anonymous1 again
`

func play(t *testing.T, file []byte, opts replay.Options) *replay.Difference {
	t.Helper()
	recording, err := replay.Read(bytes.NewReader(file))
	if err != nil || recording.Connections() == 0 {
		t.Fatal("nothing to play:", err)
	}
	opts.Timeout = 10 * time.Second
	different, err := recording.Play(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	return different
}

func TestAgainstServers(t *testing.T) {
	file := record(t)
	if different := play(t, file, replay.Options{Connect: dial(start(t))}); different != nil {
		t.Error("a fresh server of the same kind differs:", different)
	}
	for name, want := range map[string]string{
		"counts-the-sender": `connection 1, after "msg hello": expected "msgok 1", got "msgok 2"`,
	} {
		mistake, err := zoo.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		wrong, err := mistake.Start(t.Context(), "127.0.0.1:0", zoo.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := play(t, file, replay.Options{Connect: dial(wrong.Address)}).String(); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

// capture returns an empty capture and a function that adds a connection at a time in ms.
func capture(t *testing.T) (file *bytes.Buffer, connect func(ms int) pcapng.Conversation) {
	t.Helper()
	file = new(bytes.Buffer)
	w, err := pcapng.NewWriter(file)
	if err != nil {
		t.Fatal(err)
	}
	host, port := netip.MustParseAddr("127.0.0.1"), uint16(50000)
	return file, func(ms int) pcapng.Conversation {
		port++
		return w.Connect(at(ms), pcapng.Route{Client: netip.AddrPortFrom(host, port), Server: netip.AddrPortFrom(host, 1300)})
	}
}

func at(ms int) time.Time { return time.UnixMilli(int64(ms)) }

// The packets of two connections may be in the file in another order than they were on the
// wire: their times count.
func TestOrderOfConnections(t *testing.T) {
	file, connect := capture(t)
	ann, bob := connect(0), connect(1)
	bob.Send(at(2), proto.Client, []byte("help\n"))
	bob.Send(at(3), proto.Server, []byte(proto.HelpAnswer))
	bob.Send(at(5), proto.Server, []byte("msg Anonymous1 hi\n"))
	ann.Send(at(4), proto.Client, []byte("msg hi\n"))
	ann.Send(at(6), proto.Server, []byte("msgok 1\n"))
	if different := play(t, file.Bytes(), replay.Options{Connect: dial(start(t))}); different != nil {
		t.Error(different)
	}
}

// Somebody may set the clock back while a capture runs.
func TestClockSetBack(t *testing.T) {
	file, connect := capture(t)
	ann := connect(5000)
	ann.Send(at(1000), proto.Client, []byte("help\n"))
	ann.Send(at(1001), proto.Server, []byte(proto.HelpAnswer))
	if different := play(t, file.Bytes(), replay.Options{Connect: dial(start(t))}); different != nil {
		t.Error(different)
	}
}

func TestHostilePeers(t *testing.T) {
	file, connect := capture(t)
	ann := connect(0)
	for range 100 {
		ann.Send(at(1), proto.Client, []byte("sync\n"))
		ann.Send(at(1), proto.Server, []byte("modeok\n"))
	}
	recording, _ := replay.Read(file)
	for name, test := range map[string]struct {
		peer func(*testing.T, net.Conn)
		want string
	}{
		"deaf":   {func(*testing.T, net.Conn) {}, "does not read"},
		"silent": {func(_ *testing.T, c net.Conn) { _, _ = io.Copy(io.Discard, c) }, "were missing"},
		"flood": {func(t *testing.T, c net.Conn) {
			if _, err := c.Write(bytes.Repeat([]byte("\n"), 1<<20)); err == nil {
				t.Error("a million lines were stored")
			}
		}, "does not read"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ours, theirs := net.Pipe()
				go test.peer(t, theirs)
				_, err := recording.Play(t.Context(), replay.Options{
					Connect: func(context.Context) (net.Conn, error) { return ours, nil }, Timeout: time.Second, Ignore: true,
				})
				if err == nil || !strings.Contains(err.Error(), test.want) {
					t.Errorf("got %v, want %q", err, test.want)
				}
			})
		})
	}
}

func TestLineOfManySegments(t *testing.T) {
	file, connect := capture(t)
	ann := connect(0)
	for range 2000 {
		ann.Send(at(1), proto.Server, make([]byte, 500))
	}
	opts := replay.Options{Connect: dial(start(t))}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	play(t, file.Bytes(), opts)
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; n > 100<<20 {
		t.Errorf("a line of 1 MB has allocated %d bytes", n)
	}
}

// If the player hurried on after an ignored difference, two equal servers would seem to differ.
func TestWaitsAfterIgnoredDifference(t *testing.T) {
	file, connect := capture(t)
	connect(0).Send(at(1), proto.Server, []byte("one\ntwo\n"))
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		go io.WriteString(theirs, "other\n")
		time.AfterFunc(time.Second, func() { _, _ = io.WriteString(theirs, "two\n") })
		began := time.Now()
		play(t, file.Bytes(), replay.Options{Connect: func(context.Context) (net.Conn, error) { return ours, nil }, Ignore: true})
		if took := time.Since(began); took.Round(time.Second) != time.Second {
			t.Errorf("it ended after %v", took)
		}
	})
}

// A correct server needs some of the recorded pauses: these messages are no spam (P-60).
func TestKeepsShortPauses(t *testing.T) {
	file, connect := capture(t)
	ann := connect(0)
	for _, ms := range []int{1, 3_600_000} {
		ann.Send(at(ms), proto.Client, bytes.Repeat([]byte("msg hi\n"), 10))
		ann.Send(at(ms+1), proto.Server, bytes.Repeat([]byte("msgok 0\n"), 10))
	}
	if different := play(t, file.Bytes(), replay.Options{Connect: dial(start(t))}); different != nil {
		t.Error(different)
	}
}

// The time between two answers was the client's. It must not delay the second one.
func TestServerAnswersAtOnce(t *testing.T) {
	file, connect := capture(t)
	ann := connect(0)
	ann.Send(at(3000), proto.Client, []byte("sync\n"))
	ann.Send(at(3001), proto.Server, []byte("modeok\n"))
	ann.End(at(3002), proto.Client, false) // nor does the player wait for this, or for further lines
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		go func() {
			_, _ = io.WriteString(theirs, "sync\n")
			_, _ = io.Copy(io.Discard, theirs)
		}()
		began := time.Now()
		play(t, file.Bytes(), replay.Options{Side: proto.Server, Connect: func(context.Context) (net.Conn, error) { return ours, nil }})
		if took := time.Since(began); took > 0 {
			t.Errorf("it ended after %v", took)
		}
	})
}

// halfOpen is a pipe whose other end ignores a half-close.
type halfOpen struct{ net.Conn }

func (halfOpen) CloseWrite() error { return nil }

// against plays a capture for a server that reads lines, and returns the difference as text.
func against(t *testing.T, file *bytes.Buffer, answer func(c net.Conn)) (different string) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		go func() {
			for lines := bufio.NewScanner(theirs); lines.Scan(); {
				answer(theirs)
			}
		}()
		if d := play(t, file.Bytes(), replay.Options{Connect: func(context.Context) (net.Conn, error) { return halfOpen{ours}, nil }}); d != nil {
			different = d.String()
		}
	})
	return different
}

func TestLineAfterTheLastOne(t *testing.T) {
	file, connect := capture(t)
	ann := connect(0)
	ann.Send(at(1), proto.Client, []byte("sync\n"))
	ann.Send(at(2), proto.Server, []byte("modeok\n"))
	got := against(t, file, func(c net.Conn) {
		_, _ = io.WriteString(c, "modeok\n")
		time.AfterFunc(50*time.Millisecond, func() { _, _ = io.WriteString(c, "more\n") })
	})
	if !strings.HasSuffix(got, `expected nothing, got "more"`) {
		t.Errorf("got %q", got)
	}
}

// A late end has another cause, such as a timeout or a stop.
func TestEndAsAnAnswer(t *testing.T) {
	for ms, want := range map[int]string{2: `connection 1, after "game over": expected its end, got nothing`, 5000: ""} {
		file, connect := capture(t)
		ann := connect(0)
		ann.Send(at(1), proto.Client, []byte("game over\n"))
		ann.End(at(ms), proto.Server, false)
		if got := against(t, file, func(net.Conn) {}); got != want {
			t.Errorf("an end after %d ms is missing: got %q", ms, got)
		}
		if got := against(t, file, func(c net.Conn) { c.Close() }); got != "" {
			t.Error(got)
		}
	}
}

func TestEndThatAnswersNothing(t *testing.T) {
	for answer, before := range map[string]func(pcapng.Conversation){
		"modeok\n": func(c pcapng.Conversation) { c.Send(at(2), proto.Server, []byte("modeok\n")) },
		"":         func(c pcapng.Conversation) { c.End(at(2), proto.Client, false) },
	} {
		file, connect := capture(t)
		ann := connect(0)
		ann.Send(at(1), proto.Client, []byte("sync\n"))
		before(ann)
		ann.End(at(3), proto.Server, false)
		if got := against(t, file, func(c net.Conn) { _, _ = io.WriteString(c, answer) }); got != "" {
			t.Error(got)
		}
	}
}

// Rules: P-61
func TestWaitsForTheEndOfABlock(t *testing.T) {
	const blocked = "msgerr spam, blocked for 10 s\n"
	file, connect := capture(t)
	ann := connect(0)
	ann.Send(at(1), proto.Client, []byte("msg hi\n"))
	ann.Send(at(2), proto.Server, []byte(blocked))
	ann.Send(at(3_600_000), proto.Client, []byte("msg hi\n"))
	var times []time.Time
	against(t, file, func(c net.Conn) {
		times = append(times, time.Now())
		_, _ = io.WriteString(c, blocked)
	})
	if pause := times[1].Sub(times[0]); pause <= 10*time.Second || pause > 12*time.Second {
		t.Errorf("it paused for %v", pause)
	}
}
