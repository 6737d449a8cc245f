package faults_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"parley/internal/cluster"
)

const impossible = "loginerr not possible at the moment"

// TestKilledNATS kills NATS, so that each node is a separate chat. When NATS is back, the
// nodes form one chat again, without a restart.
//
// Rules: P-20, P-27, P-55, P-82, X-2, X-7
func TestKilledNATS(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	k := begin(c, c.nodes...)
	all := func(n int) bool { return n == k.size()-1 }
	k.lap(30, all)
	last := min(lastID(k.listeners[0]), lastID(k.listeners[1]), lastID(k.listeners[2])) // a node may be behind
	c.nats[0].kill()
	c.awaitAll(1, partitioned)
	k.lap(30, func(n int) bool { return n == 1 }) // to the listener on the same node
	for i := range c.nodes {
		k.checkPartitioned(c.nodes[i], i, last)
	}
	stay := c.nodes[1].connect() // it joins without NATS, and its name is claimed later
	c.nats[0].again()
	c.awaitAll(1, connected)
	want := []string{"Listener1", "Listener2", "Listener3", "Sender1", "Sender2", "Sender3"}
	for _, listener := range k.listeners {
		got := slices.DeleteFunc(listener.users(), isAnonymous)
		if !slices.Equal(got, want) {
			t.Errorf("%s sees %q", listener.name, got)
		}
	}
	lists := []string{k.listeners[0].ask("users"), k.listeners[1].ask("users"), k.listeners[2].ask("users")}
	if lists[0] != lists[1] || lists[0] != lists[2] {
		t.Errorf("the lists differ: %q", lists)
	}
	for _, listener := range k.listeners {
		if got := listener.ask(fmt.Sprintf("history since %d", last)); !gapOf(got) {
			t.Errorf("%s, connected again: %q has no gap", listener.name, head(got))
		}
	}
	stay.must("login stay", "loginok")
	sender := c.nodes[0].join("sender")
	sender.must("privmsg stay hi", "msgok 1")
	sender.leave()
	stay.leave()
	k.lap(30, all)
	k.end("end")
	k.verify(all)
	for _, n := range c.nodes {
		if got := n.log.count(partitioned); got != 1 {
			t.Errorf("%s was partitioned %d times", n.name, got)
		}
		if got := n.log.count("reason=name_lost"); got != 0 {
			t.Errorf("%d on %s have lost their names", got, n.name)
		}
	}
}

// checkPartitioned checks what the listener of a partitioned node sees. last is the ID of
// the last message from all nodes.
func (k *conversation) checkPartitioned(n *node, i int, last int64) {
	k.t.Helper()
	listener := k.listeners[i]
	listener.must("users", fmt.Sprintf("users Sender%d Listener%d", i+1, i+1))
	listener.must("login other", impossible)
	other := k.listeners[(i+1)%len(k.listeners)].name
	listener.must("privmsg "+other+" hi", "msgerr incorrect recipient")
	if got := listener.ask(fmt.Sprintf("history since %d", last)); !gapOf(got) {
		k.t.Errorf("%s, partitioned: %q has no gap", listener.name, head(got))
	}
	visitor := n.connect()
	if got := visitor.users(); len(got) != 3 || !slices.ContainsFunc(got, isAnonymous) {
		k.t.Errorf("a visitor of %s sees %q", n.name, got)
	}
	visitor.leave()
	if got := listener.newest(); !strings.HasPrefix(got, "@0 ") {
		k.t.Errorf("%s, partitioned, receives %q", listener.name, got)
	}
}

func isAnonymous(name string) bool { return strings.HasPrefix(name, "Anonymous") }

func gapOf(answer string) bool { return strings.HasSuffix(head(answer), " gap") }

func head(block string) string {
	first, _, _ := strings.Cut(block, "\n")
	return first
}

// lastID returns the newest ID that p has received.
func lastID(p *peer) int64 {
	p.t.Helper()
	line := p.newest()
	id, _ := unstamp(line)
	if id == 0 {
		p.t.Fatalf("%s received %q, without an ID", p.name, line)
	}
	return id
}

// TestRestartedNATS restarts NATS at once. Clients only wait a little longer.
//
// Rules: P-81, P-82
func TestRestartedNATS(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	k := begin(c, c.nodes...)
	all := func(n int) bool { return n == k.size()-1 }
	for range 3 {
		k.lap(15, all)
		c.nats[0].kill()
		c.nats[0].again()
	}
	k.lap(15, all)
	k.end("end")
	k.verify(all)
	for text, n := range k.accepted {
		if !all(n) {
			t.Errorf("%q went to %d", text, n)
		}
	}
	c.neverPartitioned()
}

// TestFrozenNATS freezes NATS for 8 s.
//
// Rules: P-27, P-81, P-82
func TestFrozenNATS(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	k := begin(c, c.nodes...)
	all := func(n int) bool { return n == k.size()-1 }
	k.lap(30, all)
	c.nats[0].freeze()
	frozen := time.After(8 * time.Second)
	c.awaitAll(1, partitioned)
	k.listeners[0].must("login other", impossible)
	<-frozen
	c.nats[0].thaw()
	c.awaitAll(1, connected)
	k.lap(30, all)
	k.end("end")
	k.verify(all)
}

// TestHiccups freezes NATS several times, too briefly for a partition.
//
// Rules: P-81, P-82
func TestHiccups(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	k := begin(c, c.nodes...)
	all := func(n int) bool { return n == k.size()-1 }
	for _, still := range []time.Duration{1500, 2500, 3500, 4000} {
		k.lap(15, all)
		c.nats[0].freeze()
		<-time.After(still * time.Millisecond)
		c.nats[0].thaw()
		began := time.Now()
		k.lap(15, all)
		t.Logf("after a freeze of %d ms it took %v", still, time.Since(began))
	}
	k.end("end")
	k.verify(all)
	c.neverPartitioned()
}

// TestKilledLeader kills the NATS server that leads the stream. Messages wait until the
// others have elected a new leader.
//
// Rules: P-81, P-82
func TestKilledLeader(t *testing.T) {
	t.Parallel()
	c := newLab(t, 3, 3, "--cluster-replicas", "3")
	k := begin(c, c.nodes...)
	all := func(n int) bool { return n == k.size()-1 }
	k.lap(15, all)
	leader := c.leader()
	leader.kill()
	k.lap(15, all)
	leader.again()
	k.lap(15, all)
	k.end("end")
	k.verify(all)
	if k.slowest > cluster.Patience-time.Second {
		t.Logf("the election took nearly as long as nodes wait: %v", k.slowest)
		return
	}
	for text, n := range k.accepted {
		if !all(n) {
			t.Errorf("%q went to %d", text, n)
		}
	}
	c.neverPartitioned()
}

// ask connects to NATS itself, until the caller calls done.
func (c *lab) ask() (js jetstream.JetStream, ctx context.Context, done func()) {
	c.t.Helper()
	conn, err := nats.Connect(c.nats[0].url)
	if err != nil {
		c.t.Fatal(err)
	}
	if js, err = jetstream.New(conn); err != nil {
		c.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	return js, ctx, func() { cancel(); conn.Close() }
}

// leader returns the NATS server that leads the stream.
func (c *lab) leader() *natsServer {
	c.t.Helper()
	js, ctx, done := c.ask()
	defer done()
	stream, err := js.Stream(ctx, "parley-lab")
	if err != nil {
		c.t.Fatal(err)
	}
	info := stream.CachedInfo()
	if info.Cluster == nil {
		c.t.Fatalf("the stream has no leader: %+v", info)
	}
	name := info.Cluster.Leader
	i := slices.IndexFunc(c.nats, func(s *natsServer) bool { return s.name == name })
	if i < 0 {
		c.t.Fatalf("%q leads the stream", name)
	}
	return c.nats[i]
}

// TestStopWithoutNATS stops a node while NATS is frozen or killed. The node stops in time,
// and delivers all acknowledged messages.
//
// Rules: P-73
func TestStopWithoutNATS(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		do   func(s *natsServer)
	}{
		{"frozen", func(s *natsServer) { s.freeze() }},
		{"killed", func(s *natsServer) { s.kill() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for _, longer := range []bool{false, true} {
				l := newLab(t, 1, 1)
				amy, bob := l.nodes[0].join("amy"), l.nodes[0].join("bob")
				amy.must("msg hi", "msgok 1")
				c.do(l.nats[0])
				if longer {
					l.nodes[0].await(1, partitioned)
					amy.must("msg alone", "msgok 1")
				} else {
					amy.send("msg alone\n") // without waiting for the answer
				}
				began := time.Now()
				if code := l.nodes[0].stop(); code != 0 {
					t.Errorf("exit code %d", code)
				}
				if took := time.Since(began); took > 6*time.Second {
					t.Errorf("partitioned: %v; it took %v to stop", longer, took)
				}
				got := amy.answer()
				if end := bob.answer(); end != theEnd {
					t.Errorf("bob receives %q", end)
				}
				lines, _ := bob.received()
				if (got == "msgok 1" || longer) && len(lines) != 2 {
					t.Errorf("amy got %q, and bob received %q", got, lines)
				}
			}
		})
	}
}

// TestStopWithoutLeader stops a node while NATS is reachable, but has no leader and so
// answers nothing.
//
// Rules: P-73
func TestStopWithoutLeader(t *testing.T) {
	t.Parallel()
	c := newLab(t, 3, 1, "--cluster-replicas", "3")
	n := c.nodes[0]
	amy, bob := n.join("amy"), n.join("bob")
	amy.must("msg hi", "msgok 1")
	c.nats[1].kill()
	c.nats[2].kill()
	amy.send("msg waits\n")
	bob.send("login ben\n")
	began := time.Now()
	if code := n.stop(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	if took := time.Since(began); took > 6*time.Second {
		t.Errorf("it took %v to stop", took)
	}
}

// TestNATSForgets restarts NATS without its files. The nodes create everything again, and
// IDs continue above the old ones.
//
// Rules: P-82, X-2
func TestNATSForgets(t *testing.T) {
	t.Parallel()
	c := newLab(t, 1, 3)
	crowd := c.crowd(60)
	k := begin(c, c.nodes...)
	all := func(n int) bool { return n == k.size()+len(crowd)-1 }
	// NATS's files may have messages that some nodes have not received yet.
	k.lap(30, all)
	k.end("half-time")
	c.nats[0].kill()
	c.awaitAll(1, partitioned)
	k.goOn(1000)
	k.lap(30, func(n int) bool { return n == 21 })
	c.nats[0].argv[len(c.nats[0].argv)-1] = t.TempDir()
	c.nats[0].again()
	c.awaitAll(1, connected)
	k.lap(30, all)
	k.end("end")
	k.verify(all)
	// Positions in the list start again. Nodes must not confuse them with old ones.
	for i := range 100 {
		c.nodes[i%3].join(fmt.Sprintf("late%d", i))
	}
	for _, p := range crowd {
		p.leave()
	}
	for _, listener := range k.listeners {
		if got := listener.users(); len(got) != k.size()+100 {
			t.Errorf("%s sees %d users: %q", listener.name, len(got), got)
		}
	}
}

// TestNamesAreGivenWithoutNATS connects clients while NATS is down. They get names, and
// still have them later.
//
// Rules: P-20
func TestNamesAreGivenWithoutNATS(t *testing.T) {
	t.Parallel()
	const joined = 200
	c := newLab(t, 1, 1)
	n := c.nodes[0]
	c.nats[0].kill()
	n.await(1, partitioned)
	for range joined {
		n.connect()
	}
	c.nats[0].again()
	n.await(1, connected)
	late := n.connect()
	got := late.users()
	if len(got) != joined+1 || !slices.Contains(got, fmt.Sprintf("Anonymous%d", joined+1)) {
		t.Errorf("%d users, not %d and the next one", len(got), joined)
	}
	late.must("msg hi", fmt.Sprintf("msgok %d", joined))
}

// TestUnusableNATS starts nodes with different faults of NATS. Each node ends within
// seconds, and names the fault.
func TestUnusableNATS(t *testing.T) {
	t.Parallel()
	nobody := "nats://" + freeAddress(t)
	address := freeAddress(t)
	host, port, _ := net.SplitHostPort(address)
	plain := run(t, "nats", binary("nats-server"), "--addr", host, "--port", port)
	plain.await(1, "Server is ready")
	for _, c := range []struct{ name, url, want string }{
		{"nobody", nobody, "no servers available for connection"},
		{"no JetStream", "nats://" + address, "it has no JetStream: start nats-server with -js"},
		{"no majority", minority(t).url, "do its servers have a majority, and JetStream?"},
		{"old", oldNATS(t), "nats-server is 2.10.29, and 2.11 is the oldest that will do"},
	} {
		t.Run(c.name, func(t *testing.T) {
			began := time.Now()
			p := run(t, "node", nodeArgs("node", c.url)...)
			if code := p.exit(); code != 2 {
				t.Errorf("exit code %d", code)
			}
			if got := p.log.all(); !strings.Contains(got, c.want) || !strings.Contains(got, c.url) {
				t.Errorf("it logs %q", got)
			}
			if took := time.Since(began); took > 15*time.Second {
				t.Errorf("it took %v", took)
			}
		})
	}
	t.Run("cluster status", func(t *testing.T) {
		p := run(t, "status", binary("parley"), "cluster", "status", address)
		if code := p.exit(); code != 2 {
			t.Errorf("exit code %d", code)
		}
		if got := p.log.all(); !strings.Contains(got, "it has no JetStream: start nats-server with -js") {
			t.Errorf("it logs %q", got)
		}
	})
}

// minority starts one NATS server of three. The others have never run, because a former
// leader may continue alone for a while.
func minority(t *testing.T) *natsServer {
	t.Helper()
	one := planNATS(t, 3)[0]
	one.start()
	one.await(1, "Server is ready")
	return one
}

// oldNATS is a fake NATS server with an old version. It answers only the first lines of
// its clients.
func oldNATS(t *testing.T) (url string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			fmt.Fprint(conn, `INFO {"server_id":"OLD","version":"2.10.29","proto":1,"headers":true,"jetstream":true,"max_payload":1048576}`+"\r\n")
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				if lines.Text() == "PING" {
					fmt.Fprint(conn, "PONG\r\n")
				}
			}
			conn.Close()
		}
	}()
	return "nats://" + l.Addr().String()
}
