package web_test

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/web"
)

// raw is a browser without a library: it can break the rules.
type raw struct {
	net.Conn
	t *testing.T
	r *bufio.Reader
}

// rawly starts a server and connects to it once over a pipe, with the handshake
// done. If between is not nil, the connection goes through it. The function that
// it returns waits until nothing of the session is left.
func rawly(t *testing.T, session func(net.Conn) web.Ending, between func(net.Conn) net.Conn) (*raw, func()) {
	t.Helper()
	var sessions sync.WaitGroup
	begun := make(chan struct{}, 1)
	ln := make(pipes)
	s := http.Server{Handler: web.New(web.Options{
		Serve: closing(session),
		Go:    func(f func()) bool { sessions.Go(f); begun <- struct{}{}; return true },
	})}
	served := make(chan error, 1)
	go func() { served <- s.Serve(ln) }()
	near, far := net.Pipe()
	ln <- far
	if between != nil {
		near = between(near)
	}
	c := &raw{near, t, bufio.NewReader(near)}
	c.send("GET /ws HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n" +
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
	resp, err := http.ReadResponse(c.r, nil)
	if err != nil || resp.StatusCode != http.StatusSwitchingProtocols {
		t.Fatalf("%v, %v", resp, err)
	}
	resp.Body.Close()
	<-begun
	return c, func() {
		sessions.Wait()
		c.Close()
		close(ln)
		s.Close()
		<-served
	}
}

func (c *raw) send(text string) {
	c.t.Helper()
	if _, err := io.WriteString(c, text); err != nil {
		c.t.Fatalf("sending %.40q: %v", text, err)
	}
}

// frame returns a client's frame with a mask of zero. first has the opcode and the flag
// bits.
func frame(first byte, payload string) string {
	if len(payload) > 125 {
		panic("too long for a test")
	}
	return string([]byte{first, 0x80 | byte(len(payload)), 0, 0, 0, 0}) + payload
}

func closeFrame(code uint16, reason string) string {
	return frame(0x88, string(binary.BigEndian.AppendUint16(nil, code))+reason)
}

// next reads a frame of the server.
func (c *raw) next() (first byte, payload string, err error) {
	var head [2]byte
	if _, err := io.ReadFull(c.r, head[:]); err != nil {
		return 0, "", err
	}
	length := uint64(head[1])
	if length == 126 {
		var more [2]byte
		if _, err := io.ReadFull(c.r, more[:]); err != nil {
			return 0, "", err
		}
		length = uint64(binary.BigEndian.Uint16(more[:]))
	}
	b := make([]byte, length)
	_, err = io.ReadFull(c.r, b)
	return head[0], string(b), err
}

// closes reads up to the close frame and returns its code, or 0 if it has none.
func (c *raw) closes() (code int) {
	c.t.Helper()
	for {
		first, payload, err := c.next()
		switch {
		case err != nil:
			c.t.Errorf("no close frame: %v", err)
			return -1
		case first != 0x88:
			continue
		case len(payload) < 2:
			return 0
		}
		return int(binary.BigEndian.Uint16([]byte(payload)))
	}
}

// listen is a session that reads to the end and reports the error there.
func listen(ended chan<- error) func(net.Conn) web.Ending {
	return func(nc net.Conn) web.Ending {
		_, err := io.Copy(io.Discard, nc)
		ended <- err
		_ = nc.Close()
		return web.Done
	}
}

// A frame that breaks the rules is answered with the code that says why; a close
// frame with its own code.
//
// Rules: P-91
func TestViolations(t *testing.T) {
	for name, c := range map[string]struct {
		sent string
		code int
	}{
		"no mask":                  {"\x81\x03one", 1002},
		"a frame of 2 GiB":         {"\x81\xff\x00\x00\x00\x00\x80\x00\x00\x00", 1002},
		"absurd length":            {"\x81\xff\xff\xff\xff\xff\xff\xff\xff\xff", 1002},
		"long form of 1":           {"\x81\xfe\x00\x01\x00\x00\x00\x00x", 1002},
		"longest form of 1":        {"\x81\xff\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00x", 1002},
		"reserved bit":             {frame(0xC1, "one"), 1002},
		"unknown opcode":           {frame(0x83, "one"), 1002},
		"unknown control":          {frame(0x8B, "one"), 1002},
		"ping in parts":            {frame(0x09, "one"), 1002},
		"long ping":                {"\x89\xfe\x00\x7e", 1002},
		"continues nothing":        {frame(0x80, "one"), 1002},
		"message within a message": {frame(0x01, "one") + frame(0x81, "two"), 1002},
		"half a code":              {frame(0x88, "x"), 1002},
		"no code for the wire":     {closeFrame(1006, ""), 1002},
		"reason is not UTF-8":      {closeFrame(1000, "\xff"), 1007},
		"binary":                   {frame(0x82, "one"), 1003},
		"binary within a message":  {frame(0x01, "one") + frame(0x82, "one"), 1003},
		"not UTF-8":                {frame(0x81, "\xff"), 1007},
		"not UTF-8 over two parts": {frame(0x01, "\xc3") + frame(0x80, "\xff"), 1007},
		"half a character":         {frame(0x01, "one") + frame(0x80, "\xc3"), 1007},
		"closed":                   {closeFrame(1000, "bye"), 1000},
		"closed, going away":       {closeFrame(1001, ""), 1001},
		"closed, of its own":       {closeFrame(3001, ""), 3001},
		"closed without a word":    {frame(0x88, ""), 0},
	} {
		t.Run(name, func(t *testing.T) {
			ended := make(chan error, 1)
			b, wait := rawly(t, listen(ended), nil)
			b.send(c.sent)
			if got := b.closes(); got != c.code {
				t.Errorf("closed with %d, want %d", got, c.code)
			}
			b.Close()
			if err := <-ended; (err == nil) != strings.HasPrefix(name, "closed") {
				t.Errorf("the session ended with %v", err)
			}
			wait()
		})
	}
}

// A message may come in parts, with a ping between them.
//
// Rules: P-90
func TestParts(t *testing.T) {
	b, wait := rawly(t, echo, nil)
	sent := frame(0x01, "a\xc3") + frame(0x89, "are you there?") + frame(0x00, "") + frame(0x80, "\xa4b") + frame(0x81, "c")
	go func() { _, _ = io.WriteString(b, sent) }()
	var got []string
	for len(got) < 3 {
		first, payload, err := b.next()
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%x %s", first, payload))
	}
	all := strings.Join(got, "|")
	for _, want := range []string{"8a are you there?", "81 [aäb]\n", "81 [c]\n"} {
		if !strings.Contains(all, want) {
			t.Errorf("got %q, want %q", all, want)
		}
	}
	b.Close()
	wait()
}

// A line that is longer than a frame arrives in parts. The lines before and after it
// are separate messages.
//
// Rules: P-90
func TestLongLineInParts(t *testing.T) {
	long := strings.Repeat("æ", 50_000) + "\n"
	b, wait := rawly(t, func(nc net.Conn) web.Ending {
		_, _ = io.WriteString(nc, "short\n"+long+"short\n")
		_ = nc.Close()
		return web.Done
	}, nil)
	got, kinds := "", ""
	for {
		first, payload, err := b.next()
		if err != nil {
			t.Fatal(err)
		}
		if first == 0x88 {
			break
		}
		kinds += fmt.Sprintf("%02x ", first)
		got += payload
	}
	if want := "short\n" + long + "short\n"; got != want {
		t.Errorf("%d bytes, want %d", len(got), len(want))
	}
	if !strings.HasPrefix(kinds, "81 01 00 00") || strings.Count(kinds, "8") != 2 {
		t.Errorf("frames %s", kinds)
	}
	b.Close()
	wait()
}

// Lines that wait together go out in one frame.
func TestFramesAreJoined(t *testing.T) {
	const lines = 500
	b, wait := rawly(t, func(nc net.Conn) web.Ending {
		if _, err := io.WriteString(nc, strings.Repeat("a line of which many wait\n", lines)); err != nil {
			t.Error(err)
		}
		_ = nc.Close()
		return web.Done
	}, nil)
	first, payload, err := b.next()
	if first != 0x81 || strings.Count(payload, "\n") != lines || err != nil {
		t.Errorf("%x, %d lines, %v", first, strings.Count(payload, "\n"), err)
	}
	b.Close()
	wait()
}

// A browser that closes with much unread is gone at once. The session sees it even
// while it is writing, and still reads the lines that came before.
//
// Rules: P-11, P-90
func TestCloseWithMuchUnread(t *testing.T) {
	for name, end := range map[string]func(*raw){
		"close frame": func(b *raw) { b.send(closeFrame(1001, "")) },
		"close":       func(b *raw) { b.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				b, wait := rawly(t, func(nc net.Conn) web.Ending {
					if _, err := io.WriteString(nc, strings.Repeat("line\n", 100_000)); errors.Is(err, os.ErrDeadlineExceeded) || err == nil {
						t.Errorf("writing ended with %v", err)
					}
					if took := time.Since(began); took > 0 {
						t.Errorf("it took %v to see that the browser has gone", took)
					}
					read, err := io.ReadAll(nc)
					if want := strings.Repeat("question\n", 100); string(read) != want || err != nil {
						t.Errorf("read %d bytes, %v, want %d", len(read), err, len(want))
					}
					_ = nc.Close()
					return web.Done
				}, nil)
				for range 100 {
					b.send(frame(0x81, "question"))
				}
				end(b)
				wait()
				if took := time.Since(began); took > time.Second {
					t.Errorf("the connection was there for %v", took)
				}
			})
		})
	}
}

// A connection is gone one second after its session, whatever the browser does.
//
// Rules: P-73, P-91
func TestHangUpIsBounded(t *testing.T) {
	for name, browser := range map[string]func(*raw){
		"reads nothing":  func(*raw) {},
		"never answers":  func(b *raw) { _, _ = io.Copy(io.Discard, b) },
		"speaks on":      func(b *raw) { go io.Copy(io.Discard, b); speakOn(b) },
		"in a long line": func(b *raw) { _, _ = io.ReadFull(b, make([]byte, 20_000)) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ended := make(chan time.Time, 1)
				b, wait := rawly(t, func(nc net.Conn) web.Ending {
					stop := time.AfterFunc(time.Minute, func() { ended <- time.Now(); _ = nc.Close() })
					if _, err := io.WriteString(nc, strings.Repeat("x", 100_000)+"\n"); err == nil && stop.Stop() {
						ended <- time.Now()
					}
					_ = nc.Close()
					return web.Stopping
				}, nil)
				var browsing sync.WaitGroup
				browsing.Go(func() { browser(b) })
				wait()
				if took := time.Since(<-ended); took > time.Second {
					t.Errorf("it took %v", took)
				}
				browsing.Wait()
			})
		})
	}
}

func speakOn(b *raw) {
	for {
		if _, err := io.WriteString(b, frame(0x81, "and another thing")); err != nil {
			return
		}
		time.Sleep(time.Millisecond) //nolint:forbidigo // the clock of the bubble
	}
}

// buffered puts as much as a kernel holds between a server and its client.
func buffered(client net.Conn) net.Conn {
	near, far := net.Pipe()
	queue := make(chan []byte, 512) // of 1 KiB each
	go func() {
		defer close(queue)
		for {
			b := make([]byte, 1<<10)
			n, err := client.Read(b)
			if err != nil {
				return
			}
			queue <- b[:n]
		}
	}()
	go func() {
		defer far.Close()
		for b := range queue {
			if _, err := far.Write(b); err != nil {
				break
			}
		}
		for range queue { // the server may still write
		}
	}()
	go func() {
		_, _ = io.Copy(client, far)
		client.Close()
	}()
	return near
}

// A browser that reads slowly but steadily stays connected, although it sees a
// ping, and answers it, only after everything that was sent before.
//
// Rules: P-70, P-71
func TestSlowButSteady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size, rate, hour = 1 << 20, 10_000, time.Hour
		began := time.Now()
		b, wait := rawly(t, func(nc net.Conn) web.Ending {
			if _, err := io.WriteString(nc, strings.Repeat(strings.Repeat("x", 99)+"\n", size/100)); err != nil {
				t.Error(err)
			}
			_, err := io.Copy(io.Discard, nc)
			if took := time.Since(began); took < hour {
				t.Errorf("ended after %v with %v", took, err)
			}
			_ = nc.Close()
			return web.Done
		}, buffered)
		for time.Since(began) < hour {
			first, payload, err := b.next()
			if err != nil {
				t.Errorf("after %v: %v", time.Since(began), err)
				break
			}
			time.Sleep(time.Duration(len(payload)) * time.Second / rate) //nolint:forbidigo // the clock of the bubble
			if first == 0x89 {
				b.send(frame(0x8A, payload))
			}
		}
		b.Close()
		wait()
	})
}

// A flood of pings is answered, and the newest always is.
func TestPingFlood(t *testing.T) {
	ended := make(chan error, 1)
	b, wait := rawly(t, listen(ended), nil)
	for range 10_000 {
		b.send(frame(0x89, "there?"))
	}
	b.send(frame(0x89, "the last"))
	for {
		first, payload, err := b.next()
		if first != 0x8A || err != nil {
			t.Fatalf("%x, %v", first, err)
		}
		if payload == "the last" {
			break
		}
	}
	b.Close()
	<-ended
	wait()
}

// An idle connection holds little memory, however much it was sent.
func TestIdleIsSmall(t *testing.T) {
	const conns, size, most = 20, 1 << 20, 64 << 10
	line := []byte(strings.Repeat("x", size-1) + "\n")
	sent := make(chan struct{})
	var ends []func()
	before := heap()
	for range conns {
		b, wait := rawly(t, func(nc net.Conn) web.Ending {
			if _, err := nc.Write(line); err != nil {
				t.Error(err)
			}
			sent <- struct{}{}
			_, _ = io.Copy(io.Discard, nc)
			_ = nc.Close()
			return web.Done
		}, nil)
		for got := 0; got < size; {
			_, payload, err := b.next()
			if err != nil {
				t.Fatal(err)
			}
			got += len(payload)
		}
		<-sent
		ends = append(ends, func() { b.Close(); wait() })
	}
	if each := (heap() - before) / conns; each > most {
		t.Errorf("an idle connection holds %d bytes, want no more than %d", each, most)
	}
	for _, end := range ends {
		end()
	}
}

// heap is how many bytes are in use.
func heap() int64 {
	runtime.GC()
	runtime.GC() // what pools keep is gone after the second
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc) //nolint:gosec // no heap is as large
}
