package cluster_test

import (
	"io"
	"net"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	natsserver "github.com/nats-io/nats-server/v2/server"
)

func portOf(s *natsserver.Server) int { return s.Addr().(*net.TCPAddr).Port }

// cable is what a node's connections to NATS run through; it can be cut.
type cable struct {
	listener net.Listener
	to       string
	running  sync.WaitGroup
	frozen   sync.RWMutex // while it is locked, nothing passes
	losing   atomic.Bool  // the next entry from a stream does not arrive
	curt     atomic.Bool  // requests to delete a consumer get no answer

	mu    sync.Mutex // guards all below
	whole bool
	ends  map[net.Conn]struct{}
}

func newCable(t testing.TB, nats *natsserver.Server) *cable {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := &cable{
		listener: ln, whole: true, ends: make(map[net.Conn]struct{}),
		to: net.JoinHostPort("127.0.0.1", strconv.Itoa(portOf(nats))),
	}
	c.running.Go(c.accept)
	t.Cleanup(func() {
		_ = ln.Close()
		c.cut()
		c.running.Wait()
	})
	return c
}

func (c *cable) url() string { return "nats://" + c.listener.Addr().String() }

func (c *cable) accept() {
	for {
		near, err := c.listener.Accept()
		if err != nil {
			return
		}
		far, err := net.Dial("tcp", c.to)
		if err != nil || !c.hold(near, far) {
			_ = near.Close()
			continue
		}
		for _, pair := range [][2]net.Conn{{near, far}, {far, near}} {
			c.running.Go(func() {
				_, _ = io.Copy(plug{pair[0], c}, pair[1])
				_ = near.Close()
				_ = far.Close()
			})
		}
	}
}

// plug is one end of a cable.
type plug struct {
	io.Writer
	of *cable
}

func (e plug) Write(b []byte) (int, error) {
	e.of.frozen.RLock()
	e.of.frozen.RUnlock() //nolint:staticcheck // it only waits
	if at := streamEntry.FindSubmatchIndex(b); at != nil && e.of.losing.Swap(false) {
		copy(b[at[2]:at[3]], "00000") // the library drops what is for an unknown subscription
	}
	if at := deletion.FindIndex(b); at != nil && e.of.curt.Load() {
		b = slices.Concat(b[:at[1]-1], []byte("x"), b[at[1]:])
	}
	return e.Writer.Write(b)
}

// deletion finds a request to delete a consumer, up to the first byte of the subject for its answer.
var deletion = regexp.MustCompile(`PUB \$JS\.API\.CONSUMER\.DELETE\S+ .`)

// streamEntry finds the number of the subscription to which NATS sends an entry.
var streamEntry = regexp.MustCompile(`MSG \S+ (\d+) \$JS\.ACK\.`)

// hold notes the ends of a connection, unless the cable is cut.
func (c *cable) hold(ends ...net.Conn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, end := range ends {
		if !c.whole {
			_ = end.Close()
			continue
		}
		c.ends[end] = struct{}{}
	}
	return c.whole
}

func (c *cable) cut() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.whole = false
	for end := range c.ends {
		_ = end.Close()
	}
	clear(c.ends)
}

func (c *cable) heal() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.whole = true
}
