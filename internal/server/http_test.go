package server

import (
	"bufio"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/pprof"
	"net/netip"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// pipes is a listener without a network, whose connections a bubble can wait for.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	conn, ok := <-p
	if !ok {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (p pipes) Close() error   { return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

// Every phase of an HTTP connection has an end, whatever the client does not do,
// and its place is free then.
//
// Rules: P-72
func TestEveryPhaseEnds(t *testing.T) {
	const answer = 30 * time.Second
	get := "GET / HTTP/1.1\r\nHost: localhost\r\n"
	for name, c := range map[string]struct {
		sent  string
		reads bool
		limit time.Duration
	}{
		"nothing":          {"", true, requestTimeout},
		"half a header":    {get, true, requestTimeout},
		"no body":          {get + "Content-Length: 100\r\n\r\n", true, requestTimeout + idleTimeout},
		"no chunks":        {get + "Transfer-Encoding: chunked\r\n\r\n", true, requestTimeout + idleTimeout},
		"no next request":  {get + "\r\n", true, idleTimeout},
		"an unread answer": {get + "\r\n", false, answer},
		"a long header":    {get + "X: " + strings.Repeat("x", 1<<20), true, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := silent()
				s.sessions.WriteTimeout = time.Hour // the least of it ends
				ln := make(pipes)
				v := &visits{ln, &service{server: s}, newGate(1, Admission{})}
				srv := s.newHTTP(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					_, _ = w.Write(make([]byte, 1<<20))
				}), answer, s.ignoreBodies)
				served := make(chan error, 1)
				go func() { served <- srv.Serve(v) }()
				near, far := net.Pipe()
				began := time.Now()
				ln <- far
				go func() { _, _ = io.WriteString(near, c.sent) }()
				if c.reads {
					if _, err := io.Copy(io.Discard, bufio.NewReader(near)); err != nil {
						t.Error(err)
					}
				}
				for taken(v.gate) > 0 && time.Since(began) < time.Minute {
					time.Sleep(100 * time.Millisecond) //nolint:forbidigo // the clock of the bubble
				}
				if took := time.Since(began); took > c.limit+time.Second {
					t.Errorf("it was there for %v, want %v at the most", took, c.limit)
				}
				near.Close()
				close(ln)
				srv.Close()
				<-served
			})
		})
	}
}

// A profile extends the deadline of its answer by any time that its request names.
func TestProfilesEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, began := new(Server), time.Now()
		s.administration("admin", "", pprof.Handler("heap"), nil).http.Handler.ServeHTTP(httptest.NewRecorder(),
			httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/?seconds=1000000", nil))
		if took := time.Since(began); took != adminAnswerTimeout {
			t.Errorf("it had its place for %v", took)
		}
	})
}

func taken(g *gate) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.open
}

// HTTP and the chat share the descriptors so that neither gets those of the other.
func TestShareFiles(t *testing.T) {
	s := silent()
	files := fileLimit()
	if files == 0 {
		t.Skip("no limit on open files")
	}
	if places := s.maxConns(0); places+visitFiles()+reservedFiles != files || visitFiles() < 1 {
		t.Errorf("%d for the chat, %d for HTTP, of %d", places, visitFiles(), files)
	}
	if places := s.maxConns(10); places != 10 {
		t.Errorf("%d places, want 10", places)
	}
	if err := s.openGate(Options{Downloads: "dist"}); err != nil || 2*s.maxVisits > visitFiles() {
		t.Errorf("%d downloads, each with a socket and a file, share %d descriptors (%v)", s.maxVisits, visitFiles(), err)
	}
}

// However many there is no place for, few of them take up a descriptor.
//
// Rules: P-72
func TestFewAreClosing(t *testing.T) {
	g := newGate(1, Admission{})
	first := g.enter(netip.Addr{}, false)
	var refused []place
	for range 10 * maxClosing {
		at := g.enter(netip.Addr{}, false)
		if at.taken {
			t.Fatal("there was room")
		}
		if at.part() {
			refused = append(refused, at)
		}
	}
	if len(refused) != maxClosing {
		t.Errorf("%d are closing, want %d", len(refused), maxClosing)
	}
	if first.part() {
		t.Error("one with a place was let close without it")
	}
	for i := range refused {
		refused[i].leave()
		refused[i].leave() // which does nothing
	}
	if !first.part() || taken(g) != 0 {
		t.Error("the place was not given back")
	}
	first.leave()
	if g.closing != 0 || len(g.byIP) != 0 {
		t.Errorf("at the end there is %d closing, %v", g.closing, g.byIP)
	}
}

// silent returns a server that has only a log, which discards all lines.
func silent() *Server {
	log := slog.New(slog.DiscardHandler)
	return &Server{log: log, seldom: newSeldom(log)}
}

// A client chooses its Host, and the cipher suites that a failed handshake lists.
func TestLogQuotesLittle(t *testing.T) {
	var log strings.Builder
	s, long := &Server{seldom: newSeldom(slog.New(slog.NewTextHandler(&log, nil)))}, strings.Repeat("x", 8000)
	s.logForeign("Host", long, long)
	io.WriteString(httpReports{s.seldom}, long)
	if log.Len() > 2000 {
		t.Errorf("the log has %d bytes", log.Len())
	}
}

// pipelined is a connection that has brought many requests at once, and takes every answer.
type pipelined struct {
	net.Conn
	requests io.Reader
	answered func()
}

func (p pipelined) Read(b []byte) (int, error)  { return p.requests.Read(b) }
func (p pipelined) Write(b []byte) (int, error) { p.answered(); return len(b), nil }

// Other goroutines, such as the loop, run between requests that came with one read. Go's server
// answers these by itself.
//
// Rules: P-71
func TestRequestsTakeTurns(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const requests = 40
	s, ln := silent(), make(pipes, 1)
	s.sessions.WriteTimeout = time.Hour
	var answers atomic.Int64
	answered := func() {
		for began := time.Now(); time.Since(began) < 2*time.Millisecond; {
			continue // a costly answer
		}
		answers.Add(1)
	}
	_, far := net.Pipe()
	ln <- pipelined{far, strings.NewReader(strings.Repeat("OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n", requests)), answered}
	close(ln)
	_ = s.newHTTP(nil, time.Hour, s.ignoreBodies).Serve(&visits{ln, &service{server: s}, newGate(1, Admission{})}) // ends with ln
	turns := 0
	for ; answers.Load() < requests; turns++ {
		runtime.Gosched()
	}
	if turns < requests/4 {
		t.Errorf("we ran %d times during %d requests", turns, requests)
	}
}

// flaky is a listener that fails with each of its errors in turn.
type flaky struct {
	pipes
	errs []error
}

func (f *flaky) Accept() (_ net.Conn, err error) {
	err, f.errs = f.errs[0], f.errs[1:]
	return nil, err
}

// Go's HTTP server ends for good after most errors of accept, such as a lack of memory.
func TestPageOutlivesFailedAccept(t *testing.T) {
	s := silent()
	v := &visits{&flaky{errs: []error{syscall.ENOMEM, net.ErrClosed}}, &service{server: s}, newGate(1, Admission{})}
	if err := s.newHTTP(nil, time.Hour, s.ignoreBodies).Serve(v); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the page has ended with %v", err)
	}
}
