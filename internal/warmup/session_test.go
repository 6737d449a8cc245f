package warmup_test

import (
	"strings"
	"testing"
	"time"

	"parley/internal/session"
	"parley/internal/warmup"
	"parley/proto"
)

// limits are the defaults of a server.
var limits = session.Limits{MaxLine: proto.MaxLine, IdleTimeout: time.Hour, WriteTimeout: 10 * time.Second}

// client is the peer of a session, with a clock that the test controls.
type client struct {
	t *testing.T
	*warmup.Session
	now time.Time
}

func newClient(t *testing.T, limits session.Limits) *client {
	now := time.Unix(0, 0)
	return &client{t, warmup.NewSession(now, &limits), now}
}

func (c *client) send(pieces ...string) {
	for _, piece := range pieces {
		c.Receive(c.now, []byte(piece))
	}
}

// take reads up to n bytes of the answers.
func (c *client) take(n int) (got string) {
	for _, b := range c.Output(make([][]byte, 0, 8)) {
		got += string(b[:min(len(b), n-len(got))])
	}
	c.Wrote(c.now, len(got))
	c.Proceed(c.now)
	return got
}

func (c *client) expect(want string) {
	c.t.Helper()
	got := ""
	for more := c.take(1 << 30); more != ""; more = c.take(1 << 30) {
		got += more
	}
	if got != want {
		c.t.Fatalf("read %.100q, want %.100q", got, want)
	}
}

func (c *client) ends(state session.State, reason session.Reason) {
	c.t.Helper()
	if c.State() != state || c.Reason() != reason {
		c.t.Errorf("state %d for %v, want %d for %v", c.State(), c.Reason(), state, reason)
	}
}

// pass advances the clock and notifies the session.
func (c *client) pass(d time.Duration) {
	c.now = c.now.Add(d)
	c.Timeout(c.now)
}

// A request can arrive in several segments, and a segment can contain several requests. Each
// gets its answer, in order.
//
// Rules: S-4
func TestSegmentsMeanNothing(t *testing.T) {
	for name, pieces := range map[string][]string{
		"one piece":       {"1+1\n2+2\r\n\nbla\n3+4\n"},
		"byte by byte":    strings.Split("1+1\n2+2\r\n\nbla\n3+4\n", ""),
		"line by line":    strings.SplitAfter("1+1\n2+2\r\n\nbla\n3+4\n", "\n"),
		"across the ends": {"1+", "1\n2+2\r", "\n\nb", "la\n3+4", "\n"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClient(t, limits)
			c.send(pieces...)
			c.expect("2\n4\nerror\nerror\n7\n")
			c.EOF(c.now)
			c.ends(session.Gone, session.Left)
			if c.Lines() != 5 {
				t.Errorf("counted %d lines, want 5", c.Lines())
			}
		})
	}
}

// Only one CR is removed from a line.
//
// Rules: S-2, S-4
func TestLinesAreNotTrimmed(t *testing.T) {
	c := newClient(t, limits)
	c.send("1+1\r\r\n 1+1\n1+1 \n1\r+1\ngame over \n game over\nGame over\n1+1\r\n")
	c.expect(strings.Repeat("error\n", 7) + "2\n")
}

// Rules: S-3
func TestGameOver(t *testing.T) {
	for name, pieces := range map[string][]string{
		"plain":              {"1+1\n", "game over\n"},
		"with a CR":          {"1+1\ngame over\r\n"},
		"in pieces":          {"1+1\nga", "me o", "ver\n"},
		"more lines with it": {"1+1\ngame over\n2+2\ngame over\n"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClient(t, limits)
			c.send(pieces...)
			c.expect("2\n")
			c.ends(session.Lingering, session.GameOver)
		})
	}
}

// A line that is too long gets its answer as soon as it exceeds the limit. The session reads
// the next line as usual.
//
// Rules: S-2
func TestOverLongLine(t *testing.T) {
	opts := limits
	opts.MaxLine = 8
	c := newClient(t, opts)
	c.send("1111+111\n111+111\r\n")
	c.expect("1222\n222\n")
	c.send("1111+111\r\n1+1\n") // the CR counts
	c.expect("error\n2\n")
	c.send("1111+1111")
	c.expect("error\n")
	c.send(strings.Repeat("1", 100_000), "+1\n3+4\n")
	c.expect("7\n")
	if c.Lines() != 6 {
		t.Errorf("counted %d lines, want 6", c.Lines())
	}
}

// The longest allowed request gets its answer.
//
// Rules: S-1
func TestLongestRequest(t *testing.T) {
	c := newClient(t, limits)
	a, b := strings.Repeat("7", proto.MaxLine/2), strings.Repeat("8", proto.MaxLine/2-1)
	c.send(a + "+" + b + "\n" + "1" + a + "+" + b + "\n" + "1+1\n")
	c.expect(answerTo(a+"+"+b) + "error\n2\n")
}

// Every byte restarts the idle timeout. After an hour without one, the session ends without a
// line.
//
// Rules: S-4
func TestIdle(t *testing.T) {
	c := newClient(t, limits)
	c.pass(59 * time.Minute)
	c.send("1")
	c.pass(time.Hour - time.Nanosecond)
	c.ends(session.Open, session.Running)
	c.pass(time.Nanosecond)
	c.expect("")
	c.ends(session.Lingering, session.Idle)
}

// A client that reads nothing for the write timeout is disconnected. A client that reads a
// byte now and then is not.
//
// Rules: S-4
func TestReaders(t *testing.T) {
	c := newClient(t, limits)
	c.send("bla+bla\n20+22\n1+1\n")
	c.take(0)
	for i := range len("error\n42\n") {
		c.pass(9 * time.Second)
		if got := c.take(1); got != "error\n42\n"[i:i+1] {
			t.Fatalf("read %q", got)
		}
	}
	c.pass(10*time.Second - time.Nanosecond)
	c.ends(session.Open, session.Running)
	c.pass(time.Nanosecond)
	c.expect("")
	c.ends(session.Lingering, session.SlowReader)
}

// At a stop, the answers so far are sent. An incomplete line is not a request.
//
// Rules: S-4
func TestStop(t *testing.T) {
	for _, rest := range []string{"", "2+2", "2+2\r", "game over", strings.Repeat("1", proto.MaxLine)} {
		c := newClient(t, limits)
		c.send("1+1\n" + rest)
		c.Stop(c.now, session.Stopping)
		c.expect("2\n")
		c.ends(session.Lingering, session.Stopping)
	}
}

// Requests wait while the peer does not read, and all get their answers.
//
// Rules: S-4
func TestBackpressure(t *testing.T) {
	c := newClient(t, limits)
	c.send(strings.Repeat("\n", 40_000) + "1+1\n")
	if c.Reads() || c.Queued() > 100<<10 {
		t.Errorf("reads on while %d bytes of answers wait", c.Queued())
	}
	c.expect(strings.Repeat("error\n", 40_000) + "2\n")
}

func TestKill(t *testing.T) {
	c := newClient(t, limits)
	c.send("1+1\n")
	c.Kill(session.Stopping)
	c.expect("")
	c.ends(session.Gone, session.Stopping)
}

// Unsent answers of this service count against the limit on memory. The clients with the most
// are disconnected.
//
// Rules: P-74
func TestMemoryLimit(t *testing.T) {
	full := false
	limits := limits
	limits.Memory = session.NewMemory(1<<20, func() { full = true })
	var all []session.Holder
	for range 40 {
		c := newClient(t, limits)
		c.send(strings.Repeat("1 2\n", 30_000)) // 60 KB of answers that it does not read
		all = append(all, c.Session)
	}
	if !full {
		t.Fatalf("only %d bytes are held", limits.Memory.Held())
	}
	relief := limits.Memory.Relieve(time.Unix(0, 0), all)
	if held := limits.Memory.Held(); relief.Disconnected == 0 || relief.Disconnected == len(all) || held > limits.Memory.Limit() {
		t.Errorf("%d were disconnected, %d bytes are held", relief.Disconnected, held)
	}
}

// A request has no effect except its answer, so none runs for a client that has gone.
func TestNoSumsForNobody(t *testing.T) {
	c := newClient(t, session.Limits{MaxLine: 100})
	c.Broken(c.now)
	c.ends(session.Gone, session.Lost)
}
