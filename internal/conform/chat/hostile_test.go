package chat_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/server"
)

// through returns options that wrap each connection to a correct server.
func through(address string, wrap func(net.Conn) net.Conn) conform.Options {
	return conform.Options{
		Address: address, Dialect: conform.DialectParley, Once: true,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			return wrap(conn), err
		},
	}
}

// obedientConn makes a correct server seem to run lines after it has refused a connection.
type obedientConn struct {
	net.Conn
	opening string // only a connection that begins so
	sent    string
}

func (c *obedientConn) Write(p []byte) (int, error) {
	if c.sent += string(p); !strings.HasPrefix(c.sent, c.opening) || !strings.Contains(string(p), "forged later") {
		return c.Conn.Write(p)
	}
	other, err := net.Dial("tcp", c.RemoteAddr().String())
	if err != nil {
		return 0, err
	}
	defer other.Close()
	_, _ = io.WriteString(other, strings.TrimSpace(string(p))+"\n")
	_, err = bufio.NewReader(other).ReadString('\n')
	return len(p), err
}

func TestLineAfterARefusalIsChecked(t *testing.T) {
	address := parley(t, block)
	for _, opening := range []string{"POST", "\x16\x03"} {
		r := runAlone(t, "browser-refused", through(address, func(c net.Conn) net.Conn { return &obedientConn{Conn: c, opening: opening} }))
		if r.Status != conform.Failed || !strings.Contains(r.Message, "forged later") {
			t.Errorf("%q: %s: %s", opening, r.Status, r.Message)
		}
	}
}

// blindConn makes a correct server seem to miss a browser, if a write has this beginning.
type blindConn struct {
	net.Conn
	missed string
}

func (c blindConn) Write(p []byte) (int, error) {
	if bytes.HasPrefix(p, []byte(c.missed)) {
		p = slices.Concat([]byte("x"), p[1:])
	}
	return c.Conn.Write(p)
}

// A server may know only one version of TLS, or look for HTTP only in its first read.
func TestEachOpeningOfABrowserIsChecked(t *testing.T) {
	t.Parallel()
	for _, missed := range []string{"\x16\x03\x03", "TP/1."} {
		r := runAlone(t, "browser-refused", through(parley(t, block), func(c net.Conn) net.Conn { return blindConn{c, missed} }))
		if r.Status != conform.Failed {
			t.Errorf("%q: %s: %s", missed, r.Status, r.Message)
		}
	}
}

// hauntingConn makes a correct server seem to keep a browser in its list after it has refused it.
type hauntingConn struct {
	net.Conn
	refused atomic.Bool
}

func (c *hauntingConn) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(" HTTP/1.1")) {
		c.refused.Store(true)
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (c *hauntingConn) Close() error {
	if c.refused.Load() {
		return c.SetDeadline(time.Now())
	}
	return c.Conn.Close()
}

func TestRefusedBrowserMustLeaveTheList(t *testing.T) {
	t.Parallel()
	r := runAlone(t, "users-gone-without-a-line", through(parley(t, block), func(c net.Conn) net.Conn {
		t.Cleanup(func() { _ = c.Close() })
		return &hauntingConn{Conn: c}
	}))
	if r.Status != conform.Failed || !strings.Contains(r.Message, "still there") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// endlessConn makes a correct server seem never to close a connection.
type endlessConn struct {
	net.Conn
	closed context.Context
	close  func()
}

func (c endlessConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		<-c.closed.Done()
	}
	return n, err
}

func (c endlessConn) Close() error {
	c.close()
	return c.Conn.Close()
}

func TestSlowReaderMustLoseItsConnection(t *testing.T) {
	t.Parallel()
	r := runAlone(t, "outbox-limit", through(parley(t, block), func(c net.Conn) net.Conn {
		closed, cancel := context.WithCancel(t.Context())
		return endlessConn{c, closed, cancel}
	}))
	if r.Status != conform.Failed || !strings.Contains(r.Message, "still open") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// endingConn ends with a certain error, whatever the server does.
type endingConn struct {
	net.Conn
	end error
}

func (c endingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil && !errors.Is(err, net.ErrClosed) {
		err = c.end
	}
	return n, err
}

// From outside, a larger outbox looks like a kernel's buffer that a reset has discarded.
func TestResetHidesTheSizeOfAnOutbox(t *testing.T) {
	t.Parallel()
	for end, want := range map[error]conform.Status{syscall.ECONNRESET: conform.Remark, io.EOF: conform.Failed} {
		address := parley(t, block, func(o *server.Options) { o.OutboxLimit *= 2 })
		r := runAlone(t, "outbox-limit", through(address, func(c net.Conn) net.Conn { return endingConn{c, end} }))
		if r.Status != want {
			t.Errorf("%v: %s: %s", end, r.Status, r.Message)
		}
	}
}

// pardonedConn makes a correct server seem to accept messages again after a change of mode.
type pardonedConn struct {
	net.Conn
	pardoned bool
}

func (c *pardonedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.pardoned = c.pardoned || bytes.Contains(p[:n], []byte("modeok"))
	if c.pardoned && bytes.HasPrefix(p[:n], []byte("msgerr spam")) {
		n = copy(p, "msgok 0\n")
	}
	return n, err
}

func TestModeMustNotEndABlock(t *testing.T) {
	opts := through(parley(t, time.Minute), func(c net.Conn) net.Conn { return &pardonedConn{Conn: c} })
	opts.SpamBlock = time.Minute
	if r := runAlone(t, "spam-login-lifts-nothing", opts); r.Status != conform.Failed || !strings.Contains(r.Message, "msgok") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// torrentConn makes a correct server seem to send nonsense without end after the first message.
type torrentConn struct {
	net.Conn
	chosen *atomic.Bool // only one connection gets it
	begun  bool
}

func (c *torrentConn) Read(p []byte) (int, error) {
	if !c.begun {
		n, err := c.Conn.Read(p)
		c.begun = strings.Contains(string(p[:n]), " of speaker") && c.chosen.CompareAndSwap(false, true)
		return n, err
	}
	if _, err := c.Write(nil); err != nil { // the checker has closed it
		return 0, err
	}
	<-time.After(time.Millisecond)
	return copy(p, strings.Repeat("x", 30_000)+"\n"), nil
}

// The check would otherwise keep all lines until its time is over.
func TestCrowdKeepsFewTornLines(t *testing.T) {
	var chosen atomic.Bool
	r := runAlone(t, "crowd-sender-order", through(parley(t, block), func(c net.Conn) net.Conn { return &torrentConn{Conn: c, chosen: &chosen} }))
	if r.Kind != conform.Unmet || !strings.Contains(r.Message, "whole lines") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// smallConn makes a correct server seem to take each ten bytes for a line.
type smallConn struct{ net.Conn }

func (c smallConn) Write(p []byte) (int, error) {
	for part := range slices.Chunk(bytes.TrimSpace(p), 10) {
		if _, err := io.WriteString(c.Conn, string(part)+"\n"); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// With a habit, the checks that need login would run, and name false causes.
func TestRestOfALineIsNoTrailer(t *testing.T) {
	r := runAlone(t, "login", through(parley(t, block), func(c net.Conn) net.Conn { return smallConn{c} }))
	if r.Status != conform.Failed || r.Habit != nil || r.Cause != "" {
		t.Errorf("%s: %s; cause: %q", r.Status, r.Message, r.Cause)
	}
}

// losingConn makes a correct server seem to lose an accepted private message. The machine also stands
// still for five seconds when the recipient is busy.
type losingConn struct {
	net.Conn
	lost bool
}

func (c *losingConn) Write(p []byte) (int, error) {
	if bytes.HasPrefix(p, []byte("login ")) && bytes.Contains(p, []byte("other")) {
		defer func() { <-time.After(5 * time.Second) }()
	}
	return c.Conn.Write(p)
}

func (c *losingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if i := bytes.Index(p[:n], []byte("\nprivmsg ")); i >= 0 && !c.lost {
		c.lost = true
		copy(p[i:], "\nmsg from")
	}
	return n, err
}

// After such a pause, the server may have disconnected the recipient. That is no excuse if it has not.
func TestPauseExcusesNoLostMessage(t *testing.T) {
	t.Parallel()
	address := parley(t, block, func(o *server.Options) { o.WriteTimeout, o.PeerTimeout = time.Hour, time.Hour })
	r := runAlone(t, "outbox-limit", through(address, func(c net.Conn) net.Conn { return &losingConn{Conn: c} }))
	if r.Status != conform.Failed || !strings.Contains(r.Expected, "each private message") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// rewordingConn makes a correct server seem to answer unknown commands with another text.
type rewordingConn struct {
	net.Conn
	answer string
	unread strings.Reader
}

func (c *rewordingConn) Read(p []byte) (int, error) {
	if c.unread.Len() == 0 {
		n, err := c.Conn.Read(p)
		if err != nil {
			return 0, err
		}
		c.unread.Reset(strings.ReplaceAll(string(p[:n]), "cmderr command not supported\n", c.answer))
	}
	return c.unread.Read(p)
}

// Other checks overlook a missing newline with a regular expression. That must be UTF-8, and short.
func TestOddAnswerWithoutNewline(t *testing.T) {
	t.Parallel()
	for answer, overlooked := range map[string]bool{"cmderr st\xf8ttes ikke": true, "cmderr " + strings.Repeat("x", 1000): false} {
		r := runAlone(t, "unknown-command", through(parley(t, block), func(c net.Conn) net.Conn { return &rewordingConn{Conn: c, answer: answer} }))
		if r.Status != conform.Failed || r.Kind == conform.BrokeOff || (r.Habit != nil) != overlooked {
			t.Errorf("%.20q: %s, %v: %.200s", answer, r.Status, r.Habit != nil, r.Message)
		}
	}
}

// slowConn makes a server seem to need more than a second for eleven messages.
type slowConn struct{ net.Conn }

func (c slowConn) Write(p []byte) (int, error) {
	for line := range bytes.Lines(p) {
		if _, err := c.Conn.Write(line); err != nil {
			return 0, err
		}
		if bytes.HasPrefix(line, []byte("msg ")) {
			<-time.After(120 * time.Millisecond)
		}
	}
	return len(p), nil
}

// A slow server has no spam. That is not an unmet need, which would fail the run.
func TestTooSlowForABlock(t *testing.T) {
	t.Parallel()
	opts := through(parley(t, block), func(c net.Conn) net.Conn { return slowConn{c} })
	opts.Dialect = conform.DialectParley
	if r := runAlone(t, "spam-block-ends", opts); r.Status != conform.Skipped {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// narrowConn makes a server seem to refuse a long message.
type narrowConn struct{ net.Conn }

func (c narrowConn) Write(p []byte) (int, error) {
	if bytes.IndexByte(p, '\n') <= 4096 {
		return c.Conn.Write(p)
	}
	_, err := io.WriteString(c.Conn, "unknown\n")
	return len(p), err
}

// A lower limit of lines is allowed (P-8). It must neither cost points nor hide a mistake.
func TestFloodWithShorterLines(t *testing.T) {
	t.Parallel()
	opts := conform.Options{Address: parley(t, block, func(o *server.Options) { o.MaxLine = 4096 })}
	if r := runAlone(t, "silent-reader-stalls-nobody", opts); r.Status != conform.Passed {
		t.Errorf("a correct server: %s: %s", r.Status, r.Message)
	}
	opts = through(startMistake(t, "waits-for-the-slow"), func(c net.Conn) net.Conn { return narrowConn{c} })
	if r := runAlone(t, "silent-reader-stalls-nobody", opts); !strings.Contains(r.Cause, "does not read") {
		t.Errorf("a server that stalls: %s: %s", r.Status, r.Message)
	}
}
