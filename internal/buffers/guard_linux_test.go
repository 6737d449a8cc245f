package buffers

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"testing"
	"testing/fstest"
	"time"
)

func TestCgroupWithTheLowestLimit(t *testing.T) {
	mount := t.TempDir()
	err := os.CopyFS(mount, fstest.MapFS{
		"pod/memory.max":      {Data: []byte("1000\n")},
		"pod/memory.stat":     {Data: []byte("anon_thp 9\nanon 100\nfile 500\nsock 300\nshmem 20\nslab_unreclaimable 3\n")},
		"pod/a/memory.max":    {Data: []byte("2000\n")},
		"pod/b:c/memory.max":  {Data: []byte("500\n")},
		"pod/b:c/memory.high": {Data: []byte("3000\n")},
		"slow/memory.high":    {Data: []byte("500\n")},
		"free/memory.max":     {Data: []byte("max\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	pod := mount + "/pod"
	for own, want := range map[string]string{"0::/pod/a/in\n": pod, "1:cpu:/\n0::/pod/b:c\n": pod + "/b:c", "0::/free\n": "", "1:memory:/pod\n": ""} {
		if got := tightest(mount, own); got != Cgroup(want) {
			t.Errorf("%q: got %q, want %q", own, got, want)
		}
	}
	if got, _ := tightest(mount, "0::/slow\n").Limit(); got != 500 {
		t.Errorf("with memory.high, the limit is %d", got)
	}
	if got, _ := tightest(pod, "0::/\n").usage(); got != (usage{limit: 1000, sockets: 300, other: 123}) {
		t.Errorf("inside a container: %+v", got)
	}
}

func TestBudgetAndPause(t *testing.T) {
	for _, c := range []struct {
		usage
		bytes int64
		wait  time.Duration
	}{
		{usage{limit: 800e6, sockets: 100e6, other: 100e6}, 500e6, 200 * time.Millisecond},
		{usage{limit: 800e6, sockets: 100e6, other: 700e6}, 100e6, shortestPause},
		{usage{limit: 8e9}, 6e9, longestPause},
	} {
		if c.budget() != c.bytes || c.pause() != c.wait {
			t.Errorf("%+v: got %d bytes and %v", c, c.budget(), c.pause())
		}
	}
}

// connection returns both ends of a connection, and our port.
func connection(t *testing.T) (ours, theirs net.Conn, port int) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	theirs, err = net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { theirs.Close() })
	if ours, err = ln.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ours.Close() })
	return ours, theirs, ln.Addr().(*net.TCPAddr).Port
}

// withInput returns our end of a connection with so many unread bytes, and its port.
func withInput(t *testing.T, size int) (ours net.Conn, port int) {
	t.Helper()
	ours, theirs, port := connection(t)
	defer theirs.Close()
	theirs.Write(make([]byte, size+1))
	ours.Read(make([]byte, 1)) // it came as one segment
	return ours, port
}

// Rules: P-74
func TestOnlyTheLargestAreReset(t *testing.T) {
	large, a := withInput(t, 20_000)
	small, b := withInput(t, 10_000)
	drained, c := withInput(t, 30_000)
	foreign, _ := withInput(t, 30_000) // such as that to NATS
	all := sockets()
	io.Copy(io.Discard, drained)
	if n := shed(all, usage{limit: 40_000}, []int{a, b, c}); n != 1 {
		t.Errorf("%d resets among %v", n, all)
	}
	for conn, want := range map[net.Conn]error{large: syscall.ECONNRESET, small: nil, drained: nil, foreign: nil} {
		if n, err := io.Copy(io.Discard, conn); !errors.Is(err, want) {
			t.Errorf("after %d bytes: got %v, want %v", n, err, want)
		}
	}
}

// Rules: P-74
func TestStuckSocketGoesFirst(t *testing.T) {
	_, large := withInput(t, 20_000)
	small, port := withInput(t, 10_000)
	all := sockets()
	for i, s := range all {
		all[i].stuck = portOf(s.fd) == port
	}
	n := shed(all, usage{limit: 40_000}, []int{large, port})
	if _, err := io.Copy(io.Discard, small); n != 1 || err == nil {
		t.Errorf("%d resets among %v; the stuck one has %v", n, all, err)
	}
}

// Rules: P-74
func TestSocketsOfOthersCount(t *testing.T) {
	_, port := withInput(t, 20_000)
	if n := shed(sockets(), usage{limit: 80_000, sockets: 70_000}, []int{port}); n != 1 {
		t.Errorf("%d resets", n)
	}
}

// Rules: P-74
func TestPeerThatTakesNothingIsStuck(t *testing.T) {
	ours, _, port := connection(t)
	stuck := func(s socket) bool { return s.stuck && portOf(s.fd) == port }
	go ours.Write(make([]byte, 32<<20))
	tick, deadline := time.Tick(50*time.Millisecond), time.Now().Add(time.Minute)
	for !slices.ContainsFunc(sockets(), stuck) { // the kernel has no event for it
		if (<-tick).After(deadline) {
			t.Fatal("it never counts as stuck")
		}
	}
	if _, port = withInput(t, 10_000); slices.ContainsFunc(sockets(), stuck) {
		t.Error("unread input counts as stuck")
	}
}
