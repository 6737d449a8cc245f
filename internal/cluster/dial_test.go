package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"parley/internal/cluster"
	"parley/internal/hub"
	"parley/proto"
)

// TestNATSTakesNothing sends more than the kernel buffers to a NATS that has stopped reading. The
// library holds its lock during a write, so all requests and a stop wait for that.
//
// Rules: P-11, P-73
func TestNATSTakesNothing(t *testing.T) {
	wire := newCable(t, startNATS(t, t.TempDir(), 0))
	r := open(t, nil, cluster.Options{URLs: wire.url(), Grace: 100 * time.Millisecond})
	a := join(t, r)
	wire.frozen.Lock()
	defer wire.frozen.Unlock()
	line := []byte("msg a " + strings.Repeat("x", 500<<10) + "\n")
	r.Do(func() {
		for range 32 {
			r.Publish(a.in, hub.NewBlock(line, 1), func(int) {})
		}
	})
	replied := make(chan struct{})
	r.Do(func() { r.SettleMessages(func() { close(replied) }) })
	select {
	case <-replied:
	case <-time.After(40 * time.Second):
		t.Error("the node still waits for NATS")
	}
}

// TestNameServerDoesNotAnswer stops a node while it looks up the host of NATS.
//
// Rules: P-73
func TestNameServerDoesNotAnswer(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	usual := net.DefaultResolver
	defer func() { net.DefaultResolver = usual }()
	late, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		stop()
		<-late.Done()
		return nil, errors.New("no answer")
	}}
	if _, err := cluster.Dial(ctx, &cluster.Options{URLs: "nats://nats.example:4222"}, 1); err == nil || late.Err() != nil {
		t.Errorf("it has waited for the name server: %v", err)
	}
}

// TestConnectionEndsWithItsLink never closes the connection in order. Over a slow network, that
// would wait until all earlier requests are written.
//
// Rules: P-73
func TestConnectionEndsWithItsLink(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	conn, err := cluster.Dial(ctx, &cluster.Options{URLs: startNATS(t, t.TempDir(), 0).ClientURL(), Name: "test", Replicas: 1}, 1)
	if stop(); err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	eventually(t, "the connection has ended", func() bool { return !conn.Connected() })
}

// After an orderly close, the kernel would deliver old messages when the network returns.
//
// Rules: P-80
func TestAbandonedConnectionIsReset(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	go cluster.Dial(t.Context(), &cluster.Options{URLs: silent.Addr().String()}, 1)
	conn, err := silent.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.ReadAll(conn); err == nil {
		t.Error("it was closed in order")
	}
}

// NATS counts what it has sent into a broken connection as delivered, and only a later entry would
// show the gap. So the reader must begin again.
//
// Rules: P-84
func TestFollowEndsWithItsConnection(t *testing.T) {
	wire := newCable(t, startNATS(t, t.TempDir(), 0))
	r := open(t, nil, cluster.Options{URLs: wire.url(), Grace: time.Minute})
	entries, err := r.FollowMessages(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	join(t, r).says("hello")
	<-entries
	wire.cut()
	wire.heal()
	select {
	case <-entries:
	case <-time.After(20 * time.Second):
		t.Error("it goes on as if nothing were lost")
	}
}

// All senders of the node would wait until that replica has caught up.
func TestReplicaThatIsBehindIsNotFollowed(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1}
	var dials atomic.Int32
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		if err == nil && dials.Add(1) == 2 {
			cluster.FallBehind(conn)
		}
		return conn, err
	}
	one := open(t, nats, opts)
	a := join(t, one)
	a.says("before")
	one.Interrupt()
	eventually(t, "the node has joined again", func() bool { return dials.Load() > 1 && one.Partitioned() == nil })
	a.says("after")
	if got := history(t, one, proto.Page{N: 10}); dials.Load() != 2 || strings.Count(got, "before") != 1 || !strings.Contains(got, "after") {
		t.Errorf("after %d connections, got %q", dials.Load(), got)
	}
}

// An entry that is longer than a pull still arrives, live and from the past.
func TestLongestEntry(t *testing.T) {
	one := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{})
	a, b := join(t, one), join(t, one)
	one.Inject(make([]byte, 1<<20-10))
	a.says("behind it")
	b.hears("msg " + a.name + " behind it")
	if entries, err := one.ReadMessages(t.Context(), 2); len(entries) != 1 {
		t.Errorf("%d entries: %v", len(entries), err)
	}
}

// A node that knew a failed server under two addresses could try it again instead of another one.
func TestListedServersAreKnownOnce(t *testing.T) {
	routes := natsserver.ClusterOpts{Name: "test", Host: "127.0.0.1", Port: natsserver.RANDOM_PORT}
	one := runNATS(t, &natsserver.Options{Port: natsserver.RANDOM_PORT, Cluster: routes})
	two := runNATS(t, &natsserver.Options{
		Port: natsserver.RANDOM_PORT, Cluster: routes, Routes: natsserver.RoutesFromStr("nats://" + one.ClusterAddr().String()),
	})
	for _, s := range []*natsserver.Server{one, two} {
		eventually(t, "a single address leads to the other", func() bool {
			known, _ := cluster.Servers(t.Context(), s.ClientURL())
			return len(known) == 2
		})
	}
	if known, err := cluster.Servers(t.Context(), fmt.Sprintf("localhost:%d,localhost:%d", portOf(one), portOf(two))); len(known) != 2 {
		t.Errorf("it knows %v: %v", known, err)
	}
	for urls, warns := range map[string]bool{one.ClientURL(): true, one.ClientURL() + "," + two.ClientURL(): false} {
		var log strings.Builder
		_, _ = cluster.Dial(t.Context(), &cluster.Options{URLs: urls, Name: "test", Log: slog.New(slog.NewTextHandler(&log, nil))}, 1) // it has no JetStream
		if strings.Contains(log.String(), two.ClientURL()) != warns {
			t.Errorf("the log for %s: %q", urls, &log)
		}
	}
}

func TestLogSaysWhyAPartitionLasts(t *testing.T) {
	log, out := io.Pipe()
	opts := cluster.Options{URLs: startNATS(t, t.TempDir(), 0).ClientURL(), Name: "test", Replicas: 1, Do: newLoop()}
	opts.Log = slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: slog.LevelWarn}))
	dials := 0
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		switch dials++; dials {
		case 1:
			return cluster.Dial(ctx, &opts, firstID)
		case 4:
			out.Close()
		}
		return new(jam), errors.New("unknown authority") // as other tests do, which wrap any result
	}
	r, err := cluster.Open(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	r.Interrupt()
	if text, _ := io.ReadAll(log); strings.Count(string(text), "unknown authority") != 1 || !strings.Contains(string(text), "nats="+opts.URLs) {
		t.Errorf("after two attempts:\n%s", text)
	}
}

// NATS announces the limit of an account only after the handshake. A longer message would partition the node.
func TestPayloadOfTheAccount(t *testing.T) {
	config := &natsserver.Options{Port: natsserver.RANDOM_PORT, StoreDir: t.TempDir()}
	if err := config.ProcessConfigString(`accounts {chat {jetstream: true, limits {max_payload: 8192}, users: [{user: a, password: b}]}}`); err != nil {
		t.Fatal(err)
	}
	opts := cluster.Options{URLs: fmt.Sprint("a:b@127.0.0.1:", portOf(runNATS(t, config))), Name: "test", Replicas: 1, MaxBlock: 16 << 10}
	for range 20 {
		n, err := cluster.Dial(t.Context(), &opts, 1)
		if err == nil {
			n.Close()
		}
		if !strings.Contains(fmt.Sprint(err), "max_payload is 8192") {
			t.Fatalf("got %v", err)
		}
	}
}

// NATS removes a subscription for good, even if the permission returns a second later.
func TestPermissionIsLostForAWhile(t *testing.T) {
	allowing := func(subjects string) []*natsserver.User {
		subscribe := &natsserver.SubjectPermission{Allow: []string{subjects}}
		return []*natsserver.User{{Username: "a", Password: "b", Permissions: &natsserver.Permissions{Subscribe: subscribe}}}
	}
	config := &natsserver.Options{Port: natsserver.RANDOM_PORT, StoreDir: t.TempDir(), Users: allowing(">")}
	nats := runNATS(t, config)
	allow := func(subjects string) {
		next := config.Clone()
		next.Users = allowing(subjects)
		if err := nats.ReloadOptions(next); err != nil {
			t.Fatal(err)
		}
	}
	opts := cluster.Options{URLs: fmt.Sprint("a:b@127.0.0.1:", portOf(nats)), Name: "test", Replicas: 1, Grace: 100 * time.Millisecond}
	a, b := join(t, open(t, nil, opts)), join(t, open(t, nil, opts))
	if err := errors.Join(a.login("a"), b.login("b")); err != nil {
		t.Fatal(err)
	}
	allow("_INBOX.>")
	n, err := cluster.Dial(t.Context(), &opts, 1)
	if err == nil {
		n.Close()
	}
	if !strings.Contains(fmt.Sprint(err), "parley.test.>") {
		t.Errorf("a node that joins meanwhile gets %v", err)
	}
	allow(">")
	eventually(t, "private messages arrive again", func() bool { return a.whispers("b", "hello") == nil })
}

// A node may get its claim from a replica, and release the name before the leader has finished that claim.
//
// Rules: P-11
func TestReleaseOvertakesTheLeader(t *testing.T) {
	r := open(t, nil, new(cluster.BusyLeader).Node(startNATS(t, t.TempDir(), 0).ClientURL()))
	a := join(t, r)
	if a.leave(); r.Stores(a.name) {
		t.Errorf("%s is still taken", a.name)
	}
}

// Other nodes ask the leader for the newest message. So it must have each one whose sender has an answer.
//
// Rules: P-84
func TestAnswerWaitsForTheLeader(t *testing.T) {
	var leader cluster.BusyLeader
	r := open(t, nil, leader.Node(startNATS(t, t.TempDir(), 0).ClientURL()))
	if join(t, r).says("hello"); !leader.Acknowledged.Load() {
		t.Error("the sender has an answer before the leader has the message")
	}
}

// All later messages wait behind a held one, and its answer cannot come over another connection.
func TestHoldEndsWithItsConnection(t *testing.T) {
	wire := newCable(t, startNATS(t, t.TempDir(), 0))
	conn, err := cluster.Dial(t.Context(), &cluster.Options{URLs: wire.url(), Name: "test", Replicas: 1, Log: slog.New(slog.DiscardHandler)}, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	wire.frozen.Lock() // the library gives up after two pings
	defer wire.frozen.Unlock()
	late, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if _, err := conn.Append(late, cluster.Messages, cluster.Entry{ID: "a", Held: true}); err == nil || late.Err() != nil {
		t.Errorf("got %v", err)
	}
}

// A node must notice in time that a short outage is over.
func TestGraceHasSeveralAttempts(t *testing.T) {
	if pause := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{}).ReconnectPause(); pause > cluster.DefaultGrace/4 {
		t.Errorf("attempts are up to %v apart", pause)
	}
}

// The library leaves a connection open if its handshake fails, as at a proxy in front of an absent NATS.
func TestDialerClosesItsLastConnection(t *testing.T) {
	address, dialer := startNATS(t, "", 0).Addr().String(), cluster.NewDialer(t.Context())
	first, err := dialer.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	second, err := dialer.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	if first.Close() == nil {
		t.Error("the first one was still open")
	}
}
