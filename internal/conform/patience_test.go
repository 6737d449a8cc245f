package conform_test

import (
	"bufio"
	"context"
	"io"
	"iter"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
)

// ticking connects to a server that sends a line at each interval.
func ticking(interval time.Duration) func(context.Context, string) (net.Conn, error) {
	return func(context.Context, string) (net.Conn, error) {
		here, there := net.Pipe()
		var tick func()
		tick = func() {
			if _, err := io.WriteString(there, "tick\n"); err == nil {
				time.AfterFunc(interval, tick)
			}
		}
		time.AfterFunc(interval, tick)
		return here, nil
	}
}

func TestLongLoops(t *testing.T) {
	serve := func(t *conform.ServerT, clients iter.Seq[int]) {
		for range clients {
			p := t.Dial("alice")
			p.ExpectLine("tick")
			p.Close()
		}
	}
	crowd := func(t *conform.ServerT) { serve(t, t.UpTo(200, "clients")) }
	twice := func(t *conform.ServerT) { crowd(t); crowd(t) }
	flood := func(t *conform.ServerT) { serve(t, t.AllOf(200, "clients")) }
	endless := func(t *conform.ServerT) {
		for line := range t.Dial("alice").Lines(t.Timeout()) {
			t.Note("%s", line)
		}
	}
	for i, tt := range []struct {
		test    func(*conform.ServerT)
		opts    conform.Options
		status  conform.Status
		seconds int
	}{
		{crowd, conform.Options{Dial: ticking(50 * time.Millisecond)}, conform.Passed, 10},
		{crowd, conform.Options{Dial: ticking(time.Second)}, conform.Remark, 6},
		{twice, conform.Options{Dial: ticking(time.Second)}, conform.Remark, 8},
		{flood, conform.Options{Dial: ticking(time.Second)}, conform.Failed, 6},
		{crowd, conform.Options{Dial: ticking(100 * time.Millisecond), Timeout: 6 * time.Second}, conform.Passed, 20},
		{endless, conform.Options{Dial: ticking(time.Second)}, conform.Failed, 16},
	} {
		synctest.Test(t, func(t *testing.T) {
			tt.opts.Step, tt.opts.Limit = 3, time.Minute
			r := runWith(t.Context(), t, tt.opts, check("long", tt.test)).Results[0]
			if r.Status != tt.status || int(r.Took.Seconds()) != tt.seconds {
				t.Errorf("%d: %s after %v, want %s after %d s: %s", i, r.Status, r.Took, tt.status, tt.seconds, r.Message)
			}
		})
	}
}

// A server that sleeps after each accept is not dead because the checks have filled its queue.
func TestSlowToAccept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		accept := time.Tick(time.Second)
		opts := conform.Options{Dial: func(context.Context, string) (net.Conn, error) {
			here, there := net.Pipe()
			go func() {
				_, _ = bufio.NewReader(there).ReadString('\n')
				select {
				case <-accept:
					_, _ = io.WriteString(there, "supported help\n")
				case <-t.Context().Done():
				}
			}()
			return here, nil
		}}
		crowd := check("crowd", func(t *conform.ServerT) {
			t.Connect("alice")
			for range 12 {
				p := t.Dial("bob")
				p.Send("help")
				p.Ignore()
			}
		})
		if report := runWith(t.Context(), t, opts, crowd); report.Died != "" {
			t.Error(report.Died)
		}
	})
}

// unheard has programs that never connect, so its listener needs no socket.
type unheard struct {
	scripted
	closed chan struct{}
}

func (u unheard) Listen(context.Context) (net.Listener, error) { return u, nil }
func (u unheard) Accept() (net.Conn, error)                    { <-u.closed; return nil, net.ErrClosed }
func (u unheard) Close() error                                 { close(u.closed); return nil }
func (unheard) Addr() net.Addr                                 { return new(net.TCPAddr) }

func TestLongLoopOfAClient(t *testing.T) {
	for pause, want := range map[time.Duration]int{time.Second / 2: 32, 2 * time.Second: 6} {
		synctest.Test(t, func(t *testing.T) {
			done := 0
			r := runClient(t, unheard{func(p *scriptedProgram) { menu(p, nil) }, make(chan struct{})}, func(t *conform.ClientT) {
				for range t.UpTo(32, "splits") {
					t.Pause(pause)
					done++
				}
			})
			if done != want || (r.Status == conform.Remark) != (want < 32) {
				t.Errorf("%v: %s after %d splits: %s", pause, r.Status, done, r.Message)
			}
		})
	}
}
