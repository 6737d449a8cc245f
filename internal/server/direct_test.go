package server_test

import (
	"context"
	"io"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"parley/internal/history"
	"parley/internal/room"
	"parley/internal/server"
	"parley/internal/session"
	"parley/internal/transcript"
	"parley/internal/transcript/play"
	"parley/internal/warmup"
)

// Every conversation gives the same bytes if sessions are called directly, without a
// loop or sockets.
//
// Rules: X-1
func TestTranscriptsWithoutSockets(t *testing.T) {
	for _, c := range transcript.All() {
		if c.Settings["max-conns"] != "" || c.Settings["max-conns-per-ip"] != "" {
			continue // the server counts connections, not the sessions
		}
		t.Run(c.ID, func(t *testing.T) {
			if err := play.Play(t.Context(), newDirect(t, c).dial, c); err != nil {
				t.Error(err)
			}
		})
	}
}

// direct owns the sessions of one conversation under a lock, in place of a loop.
type direct struct {
	opts  session.Options
	stats session.Stats
	room  *room.Alone
	join  func(d *direct) driven

	mail sync.Mutex // guards posted
	post []func()

	mu      sync.Mutex // guards the sessions and the room
	changed *sync.Cond
}

// driven is what of a session is called here.
type driven interface {
	Receive(now time.Time, b []byte)
	EOF(now time.Time)
	Lost(now time.Time)
	Output(iov [][]byte) [][]byte
	Wrote(now time.Time, n int)
	Proceed(now time.Time)
	State() session.State
}

func newDirect(t *testing.T, c transcript.Conversation) *direct {
	t.Helper()
	o := server.Defaults()
	for name, value := range c.Settings {
		if err := set(&o, name, value); err != nil {
			t.Fatal(err)
		}
	}
	said, err := history.Open(history.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { said.Close(context.Background()) })
	d := &direct{opts: session.Options{
		Limits: session.Limits{
			MaxLine: o.MaxLine, IdleTimeout: o.IdleTimeout, WriteTimeout: o.WriteTimeout, OutboxLimit: o.OutboxLimit,
		},
		SpamRate: o.SpamRate, SpamBlock: o.SpamBlock, InboxLimit: o.InboxLimit, InboxBytes: o.InboxBytes, Jokes: []string{"ha"},
		Tokens: o.Tokens,
	}}
	d.changed = sync.NewCond(&d.mu)
	outside := room.Outside{Now: time.Now, Post: d.takeMail, Go: func(f func()) { go f() }}
	d.room = room.NewAlone(outside, said)
	d.join = func(d *direct) driven {
		m := new(room.Member)
		m.Join(d.room, d, &d.opts, &d.stats)
		return m
	}
	if c.Service == transcript.Sum {
		d.join = func(d *direct) driven { return warmup.NewSession(time.Now(), &d.opts.Limits) }
	}
	return d
}

// takeMail calls f, and what was posted before, when nobody else is called.
func (d *direct) takeMail(f func()) {
	d.mail.Lock()
	d.post = append(d.post, f)
	d.mail.Unlock()
	go d.do(func() {
		d.mail.Lock()
		posted := d.post
		d.post = nil
		d.mail.Unlock()
		for _, f := range posted {
			f()
		}
	})
}

// Touch has nothing to do: after each call all look whether something has come.
func (*direct) Touch() {}
func (*direct) Urge()  {}
func (*direct) Hear()  {}

func (d *direct) InTurn(answer func()) { d.takeMail(answer) }

func (d *direct) do(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
	d.changed.Broadcast()
}

// seat is a connection without a network. Only what [play] uses of a [net.Conn] is
// there.
type seat struct {
	net.Conn
	table   *direct
	session driven
	closed  bool
	until   time.Time // reading ends
}

func (d *direct) dial(context.Context) (net.Conn, error) {
	s := &seat{table: d}
	d.do(func() { s.session = d.join(d) })
	return s, nil
}

func (s *seat) Write(b []byte) (int, error) {
	s.table.do(func() { s.session.Receive(time.Now(), b) })
	return len(b), nil
}

func (s *seat) Read(b []byte) (n int, err error) {
	s.table.mu.Lock()
	defer s.table.mu.Unlock()
	defer s.table.changed.Broadcast()
	for {
		s.session.Proceed(time.Now())
		for _, piece := range s.session.Output(make([][]byte, 0, 8)) {
			n += copy(b[n:], piece)
		}
		switch {
		case s.closed:
			return 0, net.ErrClosed
		case n > 0:
			s.session.Wrote(time.Now(), n)
			return n, nil
		case s.session.State() >= session.Lingering:
			return 0, io.EOF
		case !time.Now().Before(s.until):
			return 0, os.ErrDeadlineExceeded
		}
		wake := time.AfterFunc(time.Until(s.until), s.table.changed.Broadcast)
		s.table.changed.Wait()
		wake.Stop()
	}
}

// CloseWrite ends our side.
func (s *seat) CloseWrite() error {
	s.table.do(func() { s.session.EOF(time.Now()) })
	return nil
}

// SetLinger is called before a reset.
func (s *seat) SetLinger(int) error {
	s.table.do(func() { s.session.Lost(time.Now()) })
	return nil
}

func (s *seat) Close() error {
	s.table.do(func() {
		if s.closed = true; s.session.State() < session.Gone {
			s.session.Lost(time.Now())
		}
	})
	return nil
}

func (s *seat) SetReadDeadline(t time.Time) error {
	s.table.do(func() { s.until = t })
	return nil
}

func (*seat) SetWriteDeadline(time.Time) error { return nil }
