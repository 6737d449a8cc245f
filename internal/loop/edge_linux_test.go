package loop_test

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/hub"
	"parley/internal/loop"
	"parley/internal/session"
	"parley/proto"
)

// A peer may send an urgent byte, as telnet does after Ctrl-C. A read ends before that
// byte, even if more input follows.
//
// Rules: P-6
func TestUrgentByte(t *testing.T) {
	inEach(t, func(t *testing.T, h *house) {
		c := h.dial(t)
		raw, err := c.SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		urgent := func() {
			_ = raw.Control(func(fd uintptr) {
				if err := unix.Send(int(fd), []byte{0xF2}, unix.MSG_OOB); err != nil {
					t.Error(err)
				}
			})
		}
		for range 20 {
			h.loop.Do(func() { // all input has arrived when the loop looks
				c.send("help\n")
				urgent()
				c.send("users\n")
				arrived(t, c)
			})
			c.expect("", strings.TrimSpace(proto.HelpAnswer), "users Anonymous1")
		}
	})
}

// Everybody sends at once, and more than may wait for one peer. The loop writes in
// between, so no reader is disconnected.
//
// Rules: P-71
func TestManySpeakAtOnce(t *testing.T) {
	for name, c := range map[string]struct{ speakers, messages, size, limit, before int }{
		"long messages":          {30, 1, 16_000, 240_000, 0},
		"long messages in parts": {30, 1, 16_000, 240_000, 16_000}, // these bytes have come earlier
		"short messages":         {3, 10_000, 1, 1 << 20, 0},       // each is six times as long with its sender's name
	} {
		t.Run(name, func(t *testing.T) {
			h := open(t, "polled")
			h.loop.Do(func() { h.opts.OutboxLimit = c.limit })
			reader := h.dialFast(t)
			var all []*client
			for i := range c.speakers {
				p := h.dial(t) // in sync mode it can send without reading the others' messages
				p.expect(fmt.Sprintf("sync\nlogin %032d\n", i), "modeok", "loginok")
				all = append(all, p)
			}
			text := strings.Repeat("msg "+strings.Repeat("x", c.size)+"\n", c.messages)
			for _, p := range all {
				p.send(text[:c.before])
				arrived(t, p)
				h.loop.Do(func() {}) // the loop reads after this
			}
			h.loop.Do(func() {
				for _, p := range all {
					p.send(text[c.before:])
					arrived(t, p)
				}
			})
			for i := range c.speakers * c.messages {
				if line, err := reader.lines.ReadString('\n'); err != nil {
					t.Fatalf("%d messages, then %.20q, %v", i, line, err)
				}
			}
		})
	}
}

// Much comes from elsewhere at once. The loop writes in between, so no reader is disconnected.
//
// Rules: P-71
func TestMuchFromElsewhere(t *testing.T) {
	h := open(t, "polled")
	h.loop.Do(func() { h.opts.OutboxLimit = 200_000 })
	for range 100 { // the loop writes to these first
		h.dial(t)
	}
	reader := h.dialFast(t)
	line := "msg amy " + strings.Repeat("x", 16<<10) + "\n" // four of them fill a sweep
	for range 6 {
		h.loop.DoInTurn("", func() (size int) {
			for ; size < 64_000; size += len(line) {
				h.hub.Publish(nil, hub.NewBlock([]byte(line), 1))
			}
			return size
		})
	}
	for range 6 * 4 {
		reader.expect("", strings.TrimSpace(line))
	}
}

// While the disk is stuck, many peers send more than they may, so their lines wait.
// When the disk continues, all lines take effect, and no reader is disconnected for it.
//
// Rules: P-71
func TestManyGoOnAtOnce(t *testing.T) {
	const speakers, short = 30, 2500
	h := open(t, "polled")
	h.loop.Do(func() { h.disk, h.opts.OutboxLimit = new(disk), 250_000 })
	reader := h.dialFast(t)
	var clients []*client
	var all []*member
	for i := range speakers {
		p := h.dial(t)
		p.expect(fmt.Sprintf("sync\nstamp\nlogin %032d\n", i), "modeok", "modeok", "loginok")
		clients = append(clients, p)
		h.loop.Do(func() { all = append(all, h.last) })
	}
	for _, p := range clients {
		p.send(strings.Repeat("msg x\n", short) + strings.Repeat("msg "+strings.Repeat("x", 16_000)+"\n", 2))
	}
	for waiting := 0; waiting < speakers; runtime.Gosched() {
		waiting = 0
		h.loop.Do(func() {
			for _, m := range all {
				if m.State() == session.Full {
					waiting++
				}
			}
		})
	}
	h.loop.Do(func() {
		stuck := h.disk
		h.disk = nil
		for _, committed := range stuck.waiting {
			committed()
		}
	})
	for i := range speakers * (short + 2) {
		if line, err := reader.lines.ReadString('\n'); err != nil {
			t.Fatalf("%d messages, then %.20q, %v", i, line, err)
		}
	}
}

// Many clients send a lot at once. Somebody else has a turn before all of it is handled.
//
// Rules: P-71
func TestManySendMuch(t *testing.T) {
	const crowd, each = 200, 2000
	h := open(t, "polled")
	h.askBehind(crowd, strings.Repeat("sync\n", each), func() {
		if before := h.stats.Lines[proto.Sync].Load(); before > crowd*each/10 {
			t.Errorf("%d lines of others came first", before)
		}
	})
}

// askBehind has a crowd of clients send input while the loop stands still, and then another ask for
// the users. The loop calls asked in that client's turn, because it continues while the answer
// travels. askBehind returns the number of writes to the last of the crowd until then.
func (h *house) askBehind(crowd int, input string, asked func()) (writes int) {
	t := h.t
	c := h.dial(t)
	var all []*client
	for i := range crowd {
		all = append(all, h.dial(t))
		all[i].expect(fmt.Sprintf("login %032d\n", i), "loginok")
	}
	var sent counter
	h.loop.Do(func() {
		h.last.conn.Observer = &sent
		h.asked = func() { writes = int(sent); asked() }
		for _, p := range all {
			p.send(input)
		}
		for _, p := range all {
			arrived(t, p)
		}
		c.send("users\n")
		arrived(t, c)
	})
	for line := ""; !strings.HasPrefix(line, "users "); {
		var err error
		if line, err = c.lines.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	h.loop.Do(func() {}) // orders the loop's assignment before our return
	return writes
}

// Many clients send messages between lines that bring nobody anything. Only the messages make the loop
// stop reading and write to everybody. Otherwise the wait would grow with the square of their number.
//
// Rules: P-71
func TestManySendPaddedMessages(t *testing.T) {
	const crowd = 300
	for _, padding := range []string{strings.Repeat("\n", 500), "privmsg nobody " + strings.Repeat("\xff", 4000) + "\n"} {
		if writes := open(t, "polled").askBehind(crowd, padding+"msg a\n", func() {}); writes > 10 {
			t.Errorf("%.20q: a client got %d writes for %d short messages", padding, writes, crowd)
		}
	}
}

// Many clients send private messages to one, more than may wait for it. The loop writes in between.
//
// Rules: P-71
func TestManyWhisperAtOnce(t *testing.T) {
	const crowd, each = 100, 40
	h := open(t, "polled")
	h.loop.Do(func() { h.opts.OutboxLimit = 120_000 })
	reader := h.dialFast(t)
	reader.expect("login a\n", "loginok")
	h.askBehind(crowd, strings.Repeat("privmsg a x\n", each), func() {})
	for i := range crowd * each {
		if line, err := reader.lines.ReadString('\n'); err != nil {
			t.Fatalf("%d messages, then %.20q, %v", i, line, err)
		}
	}
}

// Many clients send a short command during a fan-out. Each of their reads earns it a write, which the
// answers do not use up. So does each write of a private message.
//
// Rules: P-71
func TestCommandsHardlyDelayAFanOut(t *testing.T) {
	const crowd = 100
	for command, others := range map[string]int{"x%d\n": crowd, "privmsg to%d x\n": 3 * crowd / 2} {
		h := open(t, "polled")
		var askers []*client
		for i := range crowd {
			askers = append(askers, h.dial(t))
			askers[i].expect(fmt.Sprintf("login to%d\n", i), "loginok")
		}
		for range others {
			h.dial(t)
		}
		waiting := make(chan int)
		h.loop.Do(func() {
			for i, p := range askers {
				p.send(fmt.Sprintf(command, (i+1)%crowd))
			}
			for _, p := range askers {
				arrived(t, p)
			}
			h.loop.Post(func() { // in the round that reads them
				h.hub.Publish(nil, hub.NewBlock([]byte("msg amy hi\n"), 1))
				h.loop.Post(func() { waiting <- h.last.Queued() })
			})
		})
		if <-waiting > 0 {
			t.Errorf("%q: the message still waits after a round with %d commands and %d other recipients", command, crowd, others)
		}
	}
}

// A client sends much during a fan-out. The loop makes up for each long read with many writes.
//
// Rules: P-71
func TestAFloodHardlyDelaysAFanOut(t *testing.T) {
	const crowd = 100
	h := open(t, "polled")
	speaker := h.dial(t)
	var all []*member
	for range crowd {
		h.dial(t)
		h.loop.Do(func() { all = append(all, h.last) })
	}
	flooder, reads := h.dial(t), 0
	h.loop.Do(func() {
		h.last.conn.Observer = onRead(func() {
			if slices.ContainsFunc(all, func(m *member) bool { return m.Queued() > 0 }) {
				reads++
			}
		})
		speaker.send("msg a\n")
		arrived(t, speaker)
		flooder.send(strings.Repeat("x", 40_000) + "\nsync\n") // two reads
		arrived(t, flooder)
	})
	flooder.expect("", "msg Anonymous1 a", "cmderr line too long", "modeok")
	h.loop.Do(func() {
		if reads > 1 {
			t.Errorf("the fan-out lasted for %d reads of the flood", reads)
		}
	})
}

// onRead is called after each read from a connection.
type onRead func()

func (f onRead) Received(time.Time, []byte) { f() }
func (onRead) Sent(time.Time, []byte, bool) {}

// counter counts the writes to a connection.
type counter int

func (*counter) Received(time.Time, []byte)     {}
func (n *counter) Sent(time.Time, []byte, bool) { *n++ }

// Many clients have each sent a long line. The loop finishes one before it begins the next.
//
// Rules: P-74
func TestManySendALongLine(t *testing.T) {
	const crowd = 100
	h := open(t, "polled")
	h.askBehind(crowd, "sync"+strings.Repeat(" ", 8000)+"\n", func() {
		if n := h.stats.Lines[proto.Sync].Load(); n < crowd {
			t.Errorf("only %d lines were complete after a turn for each", n)
		}
	})
}

// Many clients connect, send a lot and leave at once. The loop handles the lines of some before it
// accepts more, so that others have their turns soon.
//
// Rules: P-71
func TestManySendAndLeave(t *testing.T) {
	const crowd, questions = 600, 14
	h := open(t, "polled")
	c, asked := h.dial(t), 0
	ask := func() { // in the loop, which would accept more while an answer travels
		if others := h.open.Load() - 1; others > crowd/2 {
			t.Errorf("%d others have their turns first", others)
		}
		if asked++; asked <= questions {
			c.send("help\n")
			arrived(t, c)
		}
	}
	h.loop.Do(func() { // meanwhile they wait for the loop
		for range crowd {
			nc, err := net.Dial("tcp", h.addr)
			if err != nil {
				t.Error(err)
				return
			}
			_, _ = io.WriteString(nc, strings.Repeat("\n", 32_000))
			_ = nc.Close()
		}
		h.last.conn.Observer = onRead(ask)
		ask()
	})
	for range questions {
		c.expect("", strings.TrimSpace(proto.HelpAnswer))
	}
}

// A refused connection has no place, so it must not keep its descriptor until a fan-out has ended.
//
// Rules: P-72
func TestManyAreRefusedDuringAFanOut(t *testing.T) {
	const members, crowd, few = 200, 200, 32
	h, most := open(t, "polled"), int32(0)
	for range members {
		h.dial(t)
	}
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer h.loop.Unlisten(ln)
	refuse := func(c *loop.Conn, _ netip.AddrPort) loop.Peer {
		p := h.serve(c)
		p.EOF(h.loop.Now())
		most = max(most, h.open.Load()-members)
		return p
	}
	if err := h.loop.Listen(ln, refuse, func(error) time.Duration { return time.Second }); err != nil {
		t.Fatal(err)
	}
	h.loop.Do(func() {
		for range crowd {
			if nc, err := net.Dial("tcp", ln.Addr().String()); err == nil {
				t.Cleanup(func() { nc.Close() })
			}
		}
		h.hub.Publish(nil, hub.NewBlock([]byte("msg a b\n"), 1))
	})
	for range crowd {
		<-h.ended
	}
	if most > few {
		t.Errorf("%d refused connections were open at once", most)
	}
}

// A client that has sent something is not idle, even if the loop reads it only after
// the deadline.
//
// Rules: P-70
func TestBusyLoop(t *testing.T) {
	h := open(t, "polled")
	c := h.dial(t)
	h.loop.Do(func() {
		silent := h.loop.Now().Sub(h.last.Deadline().Add(-h.opts.IdleTimeout))
		h.opts.IdleTimeout = silent + time.Millisecond
		h.last.conn.Touch()
		c.send("help\n")
		arrived(t, c)
		for !time.Now().After(h.last.Deadline()) { // the loop is busy
			runtime.Gosched()
		}
	})
	c.expect("", strings.TrimSpace(proto.HelpAnswer))
}

// arrived waits until the far end has acknowledged the data.
func arrived(t *testing.T, c *client) {
	t.Helper()
	raw, _ := c.SyscallConn()
	for tick, end := time.Tick(time.Millisecond), time.Now().Add(10*time.Second); time.Now().Before(end); <-tick {
		waits := 0
		_ = raw.Control(func(fd uintptr) { waits, _ = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) })
		if waits == 0 {
			return
		}
	}
	t.Error("it has not arrived")
}

// Many clients ask for long answers at once. The limit on memory is a posted function, which must
// run before all of them are made.
//
// Rules: P-74
func TestManyAskForMuch(t *testing.T) {
	h := open(t, "polled")
	var all []*client
	for range 20 {
		all = append(all, h.dial(t))
	}
	asked, before := 0, make(chan int, 1)
	h.loop.Do(func() {
		h.hub.Enter(h.last, strings.Repeat("n", 300_000))
		h.asked = func() {
			if asked++; asked == 1 {
				h.loop.Post(func() { before <- asked })
			}
		}
		for _, p := range all {
			p.send("users\n")
			arrived(t, p)
		}
	})
	if n := <-before; n > 4 {
		t.Errorf("%d answers of 300 KB came first", n)
	}
}
