package web

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// stingy is a network that takes the beginning and then nothing until the time is over.
type stingy struct {
	net.Conn
	writes int
}

func (s *stingy) Write([]byte) (int, error) {
	s.writes++
	return 3, os.ErrDeadlineExceeded
}

func (*stingy) SetWriteDeadline(time.Time) error { return nil }

// A browser that has taken a part of a frame has no more time than others.
//
// Rules: P-71
func TestTimeoutInAFrame(t *testing.T) {
	nc := new(stingy)
	if _, err := newConn(nc, nil, Options{}).Write([]byte("a line\n")); !errors.Is(err, os.ErrDeadlineExceeded) || nc.writes != 1 {
		t.Errorf("%v, after %d times the time", err, nc.writes)
	}
}

// A browser that does not take a pong is gone, although no line waits for it.
//
// Rules: P-71
func TestTimeoutInAPong(t *testing.T) {
	c, ended := newConn(new(stingy), nil, Options{}), false
	c.OnEnd(func() { ended = true })
	c.answer(opPong, []byte("hello"))
	if c.flush.Wait(); !ended {
		t.Fatal("the session does not learn of it")
	}
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("it reads %v", err)
	}
}

// hijackable answers a request over a connection.
type hijackable struct {
	http.ResponseWriter
	nc net.Conn
}

func (h hijackable) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return h.nc, bufio.NewReadWriter(bufio.NewReader(h.nc), nil), nil
}

// A browser cannot hold its place by leaving the answer to its request unread.
func TestUnreadAccept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		browser, nc := net.Pipe()
		defer time.AfterFunc(time.Hour, func() { _ = browser.Close() }).Stop()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ws", nil)
		r.Header = http.Header{
			"Connection": {"Upgrade"}, "Upgrade": {"websocket"}, "Sec-Websocket-Version": {"13"}, "Sec-Websocket-Key": {"AAAAAAAAAAAAAAAAAAAAAA=="},
		}
		began := time.Now()
		if _, _, ok := upgrade(hijackable{httptest.NewRecorder(), nc}, r); ok || time.Since(began) != 30*time.Second {
			t.Errorf("upgraded: %v, after %v", ok, time.Since(began))
		}
	})
}

// A proxy takes all output at once, so only time and pongs show how much a browser has read.
//
// Rules: P-11, P-70, P-91
func TestTimeForAPong(t *testing.T) {
	const output = 100 * slowest
	idleAfter := func(d time.Duration) Options { return Options{IdleTimeout: func() time.Duration { return d }} }
	for name, tc := range map[string]struct {
		opts   Options
		output int64
		op     byte // of the browser's last frame, which follows the first ping
		want   time.Duration
	}{
		"a line proves nothing":        {Options{}, output, opText, 110 * time.Second},
		"a pong proves all":            {Options{}, output, opPong, 30 * time.Second},
		"little output is read soon":   {Options{}, slowest, opText, 30 * time.Second},
		"the time has a limit":         {Options{}, 100 * output, opText, 138 * time.Second},
		"a longer peer timeout":        {Options{PeerTimeout: time.Minute}, 0, opPong, 70 * time.Second},
		"a short idle timeout":         {idleAfter(4 * time.Second), 0, opPong, 4 * time.Second},
		"its ping waits behind output": {idleAfter(4 * time.Second), output, opText, 102 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			browser, nc := net.Pipe()
			c := newConn(nc, nil, tc.opts)
			defer c.Close()
			c.sent.Store(tc.output)
			go c.receive()
			ping := make([]byte, maxControl)
			n, _ := browser.Read(ping)
			_, _ = browser.Write(append([]byte{0x80 | tc.op, 0x80 | ping[1], 0, 0, 0, 0}, ping[2:n]...))
			go func() { _, _ = io.Copy(io.Discard, browser) }()
			last := time.Now()
			<-c.received
			if got := time.Since(last).Round(time.Second); got != tc.want {
				t.Errorf("%s: the browser had %v, want %v", name, got, tc.want)
			}
		})
	}
}

// paused is a network whose server stands still after its ping. A deadline that has passed wins over
// the bytes that have arrived meanwhile.
type paused struct {
	net.Conn
	reads int
}

func (p *paused) Read(b []byte) (int, error) {
	if p.reads++; p.reads <= 2 {
		return 0, os.ErrDeadlineExceeded
	}
	return len(b), nil
}

// Rules: P-70, P-91
func TestPongDuringAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		browser, nc := net.Pipe()
		defer nc.Close()
		go func() { _, _ = io.Copy(io.Discard, browser) }()
		if _, err := (lifeline{newConn(&paused{Conn: nc}, nil, Options{})}).Read(make([]byte, 1)); err != nil {
			t.Error(err)
		}
	})
}

// A flood of refused browsers that never answer must not hold the page's places for a second each.
func TestCrowdedEndsAtOnce(t *testing.T) {
	for ending, want := range map[Ending]time.Duration{Full: closeWithin, Crowded: 0} {
		synctest.Test(t, func(t *testing.T) {
			browser, nc := net.Pipe()
			c, began := newConn(nc, nil, Options{}), time.Now()
			go c.receive()
			go func() { _, _ = io.Copy(io.Discard, browser) }()
			c.endsWith(ending)
			if c.Close(); time.Since(began) != want {
				t.Errorf("ending %d took %v", ending, time.Since(began))
			}
		})
	}
}

// deadlocked is a network that reports its end. Its writes ignore deadlines, so only that ends them.
type deadlocked struct {
	net.Conn
	closed chan struct{}
}

func (deadlocked) SetWriteDeadline(time.Time) error { return nil }

func (d deadlocked) Close() error {
	defer close(d.closed)
	return d.Conn.Close()
}

// TLS can wait for seconds in its Close, while a read of it answers the peer. The end does not wait
// for that.
//
// Rules: P-73
func TestEndWhileTLSWrites(t *testing.T) {
	near, far := net.Pipe()
	defer far.Close()
	below := deadlocked{near, make(chan struct{})}
	secure := tls.Server(below, &tls.Config{Certificates: certificates(), SessionTicketsDisabled: true})
	go secure.Read(make([]byte, 1))
	if err := tls.Client(far, &tls.Config{InsecureSkipVerify: true}).Handshake(); err != nil {
		t.Fatal(err)
	}
	_, _ = io.WriteString(far, "\x17\x03\x03\xff\xff")
	if _, err := far.Read(make([]byte, 1)); err != nil { // the rest of the alert waits
		t.Fatal(err)
	}
	_ = newConn(secure, nil, Options{}).SetWriteDeadline(past)
	select {
	case <-below.closed:
	case <-time.After(20 * time.Second):
		t.Error("the connection is still open")
	}
}

// TLS cannot write again after a timeout, so the browser's end must not interrupt a frame.
//
// Rules: P-91
func TestCloseFrameBehindAWriteOfTLS(t *testing.T) {
	config := &tls.Config{Certificates: certificates(), SessionTicketsDisabled: true}
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer far.Close()
		c, browser := newConn(tls.Server(near, config), nil, Options{}), tls.Client(far, &tls.Config{InsecureSkipVerify: true})
		go c.receive()
		if err := browser.Handshake(); err != nil {
			t.Fatal(err)
		}
		go c.Write([]byte("a line\n"))
		synctest.Wait()
		_, _ = io.WriteString(browser, "\x88\x82\x00\x00\x00\x00\x0f\xa0")
		synctest.Wait()
		go c.Close()
		time.Sleep(closeWithin * 3 / 4) //nolint:forbidigo // a slow link, in a synctest bubble
		if got, err := io.ReadAll(browser); string(got) != "\x81\x07a line\n\x88\x02\x0f\xa0" {
			t.Errorf("got %q, %v; want the line and the code 4000", got, err)
		}
	})
}

func certificates() []tls.Certificate {
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	return s.TLS.Certificates
}
