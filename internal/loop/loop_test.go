package loop_test

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"parley/internal/hub"
	"parley/internal/loop"
	"parley/internal/session"
	"parley/internal/wire"
	"parley/proto"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// house is a hub whose sessions live in a loop.
type house struct {
	t     *testing.T
	loop  *loop.Loop
	hub   *hub.Hub
	opts  session.Options
	stats session.Stats
	addr  string
	open  atomic.Int32
	mute  bool    // requests for a page get no reply; owned by the loop
	last  *member // the newest member; owned by the loop
	disk  *disk   // stamped senders wait for it; nil if they need not. Owned by the loop
	asked func()  // runs when a member asks for the users, unless nil. Owned by the loop
	ended chan session.Reason
}

// ways are the ways for connections to enter a loop.
var ways = map[string]func(h *house, ln *net.TCPListener){
	"polled": func(h *house, ln *net.TCPListener) {
		serve := func(c *loop.Conn, _ netip.AddrPort) loop.Peer { return h.serve(c) }
		if err := h.loop.Listen(ln, serve, func(err error) time.Duration { h.t.Error(err); return time.Second }); err != nil {
			h.t.Fatal(err)
		}
		h.t.Cleanup(func() { h.loop.Unlisten(ln) })
	},
	"as guests": func(h *house, ln *net.TCPListener) {
		var running sync.WaitGroup
		running.Go(func() {
			for {
				nc, err := ln.Accept()
				if err != nil {
					return
				}
				running.Go(func() { h.loop.Serve(nc, h.serve) })
			}
		})
		h.t.Cleanup(func() { ln.Close(); running.Wait() })
	},
}

// inEach runs a test once for each way.
func inEach(t *testing.T, test func(t *testing.T, h *house)) {
	for name := range ways {
		t.Run(name, func(t *testing.T) { test(t, open(t, name)) })
	}
}

// open starts a loop with one way to enter.
func open(t *testing.T, way string) *house {
	h := &house{t: t, hub: hub.New(), ended: make(chan session.Reason, 1000), opts: session.Options{
		Limits: session.Limits{
			MaxLine: proto.MaxLine, IdleTimeout: time.Hour, WriteTimeout: time.Hour, OutboxLimit: 1 << 20,
		},
		InboxLimit: 1000, InboxBytes: 1 << 20, Jokes: []string{"ha"},
	}}
	var err error
	if h.loop, err = loop.New(time.Minute); err != nil {
		t.Fatal(err)
	}
	go h.loop.Run()
	t.Cleanup(h.loop.Stop)
	t.Cleanup(func() {
		for h.open.Load() > 0 {
			<-h.ended
		}
	})
	ln, err := wire.Listen(t.Context(), "127.0.0.1:0", time.Minute) // with the server's small buffers
	if err != nil {
		t.Fatal(err)
	}
	h.addr = ln.Addr().String()
	ways[way](h, ln.TCPListener)
	return h
}

// disk is a stuck disk.
type disk struct{ waiting []func() }

type member struct {
	session.Session
	h    *house
	conn *loop.Conn
	in   *hub.Member
	at   time.Time // when the loop learned of it
}

func (h *house) serve(c *loop.Conn) loop.Peer {
	h.open.Add(1)
	m := &member{h: h, conn: c, at: h.loop.Now()}
	h.last = m
	m.Init(h.loop.Now(), m, &h.opts, &h.stats)
	return m
}

func (m *member) Deliver(b *hub.Block) {
	if m.Session.Deliver(m.h.loop.Now(), b); b.Private() {
		m.conn.Urge()
	} else {
		m.conn.Touch()
	}
}

func (m *member) NameLost() {}
func (m *member) Closing()  {}

func (m *member) Closed() {
	m.h.open.Add(-1)
	m.h.ended <- m.Reason()
}

func (m *member) Ask(a session.Ask) (r session.Reply, ok bool) {
	switch a.Kind {
	case session.Join:
		m.in, r.Name = m.h.hub.Join(m)
	case session.Leave:
		m.h.hub.Leave(m.in)
	case session.Publish:
		r.N = m.h.hub.Publish(m.in, a.Block)
		if r.Wait = a.Stamped && m.h.disk != nil; r.Wait {
			m.h.disk.waiting = append(m.h.disk.waiting, func() {
				m.Committed(m.h.loop.Now(), a.Block.Stamp(0).ID, true)
				m.conn.Touch()
			})
		}
	case session.Rename:
		r.Err = m.h.hub.Rename(m.in, a.Name)
	case session.Whisper:
		r.Err = m.h.hub.Whisper(a.Name, a.Block)
	case session.Users:
		if m.h.asked != nil {
			m.h.asked()
		}
		r.Lines = m.h.hub.Users()
	case session.Page:
		if m.h.mute {
			return r, false
		}
		m.h.loop.Post(func() {
			m.Replied(m.h.loop.Now(), session.Reply{Lines: []byte("history 0\n")})
			m.conn.Touch()
		})
		return r, false
	default:
	}
	return r, true
}

// client is the far end of a connection.
type client struct {
	t *testing.T
	*net.TCPConn
	lines *bufio.Reader
}

// dial returns a client that has become a member.
func (h *house) dial(t *testing.T) *client {
	t.Helper()
	c := h.connect(t)
	c.expect("help\n", strings.TrimSpace(proto.HelpAnswer))
	return c
}

func (h *house) connect(t *testing.T) *client {
	t.Helper()
	nc, err := net.Dial("tcp", h.addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	_ = nc.SetDeadline(time.Now().Add(time.Minute))
	return &client{t, nc.(*net.TCPConn), bufio.NewReader(nc)}
}

func (c *client) send(lines string) {
	c.t.Helper()
	if lines == "" {
		return
	}
	if _, err := io.WriteString(c, lines); err != nil {
		c.t.Fatal(err)
	}
}

func (c *client) expect(send string, lines ...string) {
	c.t.Helper()
	c.send(send)
	for _, want := range lines {
		got, err := c.lines.ReadString('\n')
		if got != want+"\n" {
			c.t.Fatalf("%q: got %.200q, %v, want %q", send, got, err, want)
		}
	}
}

func (c *client) ends(err error) {
	c.t.Helper()
	if b, got := c.lines.ReadByte(); !errors.Is(got, err) {
		c.t.Errorf("got %q, %v, want %v", b, got, err)
	}
}

// One member sends and all others receive. Half-closes and resets end a connection.
//
// Rules: P-10, P-11
func TestTalk(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		a, b, c := h.dial(t), h.dial(t), h.dial(t)
		a.expect("msg one\nmsg two\n", "msgok 2", "msgok 2")
		b.expect("", "msg Anonymous1 one", "msg Anonymous1 two")
		c.expect("history\nmsg three\n", "msg Anonymous1 one", "msg Anonymous1 two", "history 0", "msgok 2")
		b.send("msg four\nunfinished")
		b.CloseWrite()
		b.expect("", "msg Anonymous3 three", "msgok 2")
		b.ends(io.EOF)
		if r := <-h.ended; r != session.Left {
			t.Error(r)
		}
		c.SetLinger(0)
		c.Close()
		if r := <-h.ended; r != session.Lost {
			t.Error(r)
		}
		a.expect("users\n", "msg Anonymous3 three", "msg Anonymous2 four", "users Anonymous1")
	})
}

// A peer that does not read is disconnected, sees EOF, and delays nobody.
//
// Rules: P-71
func TestSilentReader(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		silent, talker := h.dial(t), h.dial(t)
		text := strings.Repeat("x", 10_000)
		for cut := false; !cut; {
			talker.send("msg " + text + "\n")
			line, err := talker.lines.ReadString('\n')
			if err != nil {
				t.Fatal(err)
			}
			cut = line == "msgok 0\n"
		}
		if n, err := io.Copy(io.Discard, silent.lines); err != nil || n%10_016 > 10_015 {
			t.Errorf("%d bytes, %v", n, err)
		}
		if r := <-h.ended; r != session.SlowReader {
			t.Error(r)
		}
	})
}

// Answers of any size reach a slow reader that continues to send commands.
//
// Rules: P-43, P-71
func TestMuchIsAsked(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		c := h.dial(t)
		const asked = 100_000
		go io.WriteString(c, strings.Repeat("help\n", asked))
		for i := range asked {
			if line, err := c.lines.ReadString('\n'); line != proto.HelpAnswer {
				t.Fatalf("%d: %q, %v", i, line, err)
			}
		}
		c.expect("users\n", "users Anonymous1")
	})
}

// The loop notices a reset behind more input than it reads ahead, whatever the peer
// waits for.
//
// Rules: P-11
func TestResetWhileAsking(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		h.loop.Do(func() { h.mute = true })
		for _, size := range []int{100, 64 << 10, 200 << 10} {
			c := h.dial(t)
			c.send(strings.Repeat("history\n", size/8))
			c.SetLinger(0)
			c.Close()
			select {
			case r := <-h.ended:
				if r != session.Lost {
					t.Error(r)
				}
			case <-time.After(10 * time.Second):
				t.Fatalf("%d bytes: not noticed", size)
			}
		}
	})
}

// Timeouts expire, also on connections without any event.
//
// Rules: P-15, P-70
func TestTimes(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		h.loop.Do(func() { h.opts.IdleTimeout = 50 * time.Millisecond })
		c := h.connect(t)
		c.ends(io.EOF) // the client does not close; the loop does, after a second
		if r := <-h.ended; r != session.Idle {
			t.Error(r)
		}
	})
}

// The timeouts of a connection start when it is accepted, however long the loop has
// waited before. On a busy machine, a few come in a round that has just begun, and get its time.
//
// Rules: P-70
func TestTimeOfAConnection(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		const all = 40
		early := 0
		for range all {
			before := time.Now()
			h.dial(t)
			h.loop.Do(func() {
				if h.last.at.Before(before) {
					early++
				}
			})
		}
		if early > all/2 {
			t.Errorf("%d of %d connections began before they came", early, all)
		}
	})
}

// A guest that measures the silence of its peer itself reports it by its deadline.
//
// Rules: P-70, P-91
func TestSilenceOfAGuest(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		var running sync.WaitGroup
		defer running.Wait()
		running.Go(func() { h.loop.Serve(ours, h.serve) })
		go io.WriteString(theirs, "help\n")
		if line, err := bufio.NewReader(theirs).ReadString('\n'); line != proto.HelpAnswer {
			t.Errorf("%q, %v", line, err)
		}
		h.loop.Do(func() {}) // by the end of this round, the next read has cleared the deadline
		h.loop.Do(func() { _ = ours.SetReadDeadline(time.Unix(1, 0)) })
		if r := <-h.ended; r != session.Idle {
			t.Error(r)
		}
	})
}

// halfClosed is a connection whose peer has sent EOF and reads nothing.
type halfClosed struct {
	net.Conn
	said io.Reader
}

func (c halfClosed) Read(b []byte) (int, error) { return c.said.Read(b) }

// A guest can be ended at once, even while its last answer is being written.
//
// Rules: P-71, P-73
func TestKillDuringTheLastWrite(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		var running sync.WaitGroup
		defer running.Wait()
		var m *member
		running.Go(func() {
			h.loop.Serve(halfClosed{ours, strings.NewReader("help\n")}, func(c *loop.Conn) loop.Peer {
				m = h.serve(c).(*member)
				return m
			})
		})
		if _, err := theirs.Read(make([]byte, 1)); err != nil { // the rest waits
			t.Fatal(err)
		}
		for left := false; !left; {
			h.loop.Do(func() { left = m.Leaving() })
		}
		h.loop.Do(func() {
			m.Kill(session.Stopping)
			m.conn.Touch()
		})
		select {
		case <-h.ended:
		case <-time.After(10 * time.Second):
			t.Error("it is still there")
			theirs.Close()
		}
	})
}

// Posted functions run in order, also after the end of the loop.
func TestDo(t *testing.T) {
	l, err := loop.New(time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	go l.Run()
	var ran []int
	for i := range 100 {
		l.Post(func() { ran = append(ran, i) })
	}
	l.Do(func() { ran = append(ran, 100) })
	l.Stop()
	l.Do(func() { ran = append(ran, 101) })
	if len(ran) != 102 {
		t.Fatalf("%d ran", len(ran))
	}
	for i, n := range ran {
		if i != n {
			t.Fatalf("%d ran as number %d", n, i)
		}
	}
}
