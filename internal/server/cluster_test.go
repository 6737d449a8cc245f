package server_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"parley/internal/cluster"
	"parley/internal/server"
	"parley/proto"
)

// startNATS starts a NATS server in this process and returns its address.
func startNATS(t *testing.T) (url string) {
	t.Helper()
	return runNATS(t).ClientURL()
}

func runNATS(t *testing.T) *natsserver.Server {
	t.Helper()
	s, err := natsserver.NewServer(&natsserver.Options{
		Host: "127.0.0.1", Port: natsserver.RANDOM_PORT, JetStream: true, StoreDir: t.TempDir(), NoLog: true, NoSigs: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	if !s.ReadyForConnections(10 * time.Second) {
		t.Fatal("the NATS server does not get ready")
	}
	t.Cleanup(func() {
		s.Shutdown()
		s.WaitForShutdown()
	})
	return s
}

// startNode starts a node of a cluster.
func startNode(t *testing.T, nats, cluster, node string, opts server.Options) (addrs map[string]string) {
	t.Helper()
	opts.Cluster.URLs, opts.Cluster.Name, opts.Cluster.Node = nats, cluster, node
	_, addrs = start(t, opts)
	return addrs
}

// An answer can be relied on at other nodes too: every command there sees its effect.
//
// Rules: P-26, P-80, P-81, P-84
func TestAnswersHoldOnOtherNodes(t *testing.T) {
	nats := startNATS(t)
	opts := options()
	opts.SpamRate = 0
	a := join(t, startNode(t, nats, "test", "one", opts)["chat"])
	b := join(t, startNode(t, nats, "test", "two", opts)["chat"])
	b.expect("login bob", "loginok")
	b.expect("sync", "modeok")
	for i := range 50 {
		name := fmt.Sprintf("amy%d", i)
		a.expect("login "+name, "loginok")
		b.expect("login "+name, proto.LoginTaken[:len(proto.LoginTaken)-1])
		b.expect("users", "users "+name+" bob")
		a.expect("msg hello", "msgok 1")
		a.expect("privmsg bob psst", "msgok 1")
		b.expect("inbox", "inbox 2")
		for _, want := range []string{"msg " + name + " hello", "privmsg " + name + " psst"} {
			if got := b.line(); got != want {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
		b.expect("privmsg "+name+" you too", "msgok 1")
		if got, want := a.line(), "privmsg bob you too"; got != want {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
}

// A node's admin address shows the state of the cluster.
func TestClusterMetrics(t *testing.T) {
	nats := startNATS(t)
	opts := options()
	opts.Admin = "127.0.0.1:0"
	one := startNode(t, nats, "test", "one", opts)
	two := startNode(t, nats, "test", "two", options())
	a, b := join(t, one["chat"]), join(t, two["chat"])
	a.expect("login amy", "loginok")
	b.expect("users", "users amy Anonymous1000001")
	a.expect("users", "users amy Anonymous1000001")
	a.expect("msg hi", "msgok 1")
	b.line()
	b.expect("msg hi", "msgok 1")
	a.line()
	a.expect("privmsg Anonymous1000001 psst", "msgok 1")

	_, text := get(t, one["admin"], "/metrics")
	for _, want := range []string{
		`parley_cluster_partitioned 0`,
		`parley_cluster_other_nodes 1`,
		`parley_cluster_other_users 1`,
		`parley_cluster_lag_blocks 0`,
		`parley_cluster_publish_seconds_count 1`,
		`parley_cluster_received_blocks_total 2`,
		`parley_cluster_local_blocks_total 0`,
		`parley_cluster_partitions_total 0`,
		`parley_cluster_private_total 1`,
		`parley_cluster_private_unanswered_total 0`,
		`parley_cluster_invalid_total 0`,
		`parley_sessions_ended_total{reason="name_lost"} 0`,
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s in:\n%s", want, grep(text, strings.SplitN(want, " ", 2)[0]))
		}
	}
	if problems, err := promlint.New(strings.NewReader(text)).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("%v, %v", problems, err)
	}
	if status, text := get(t, one["admin"], "/healthz"); status != 200 || text != "ok\n" {
		t.Errorf("%d %q", status, text)
	}
}

// A client leaves while its command waits for NATS. Its node must not acknowledge private
// messages to it until that wait ends.
//
// Rules: P-11, P-52
func TestWhoWaitsForNATSMayLeave(t *testing.T) {
	for _, command := range []string{"msg hello", "login spirit", "users"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			nats, opts := runNATS(t), options()
			opts.SpamRate, opts.Cluster.Grace = 0, time.Hour
			addr := startNode(t, nats.ClientURL(), "test", "one", opts)["chat"]
			other, ghost := join(t, addr), join(t, addr)
			other.expect("login other", "loginok")
			ghost.expect("login ghost", "loginok")
			began := time.Now()
			nats.Shutdown()
			ghost.expect("async\n"+command, "modeok")
			ghost.Close()
			other.until("privmsg ghost hello", func(a string) bool { return a == "msgerr incorrect recipient" })
			if took := time.Since(began); took >= cluster.Patience {
				t.Errorf("it was a recipient for %v", took)
			}
		})
	}
}

// Clients that have reset their connections take memory while they wait for NATS, so they still count.
//
// Rules: P-72, P-74
func TestWhoWaitsForNATSCounts(t *testing.T) {
	const places, closing = 40, 32
	nats, opts := runNATS(t), options()
	opts.MaxConns, opts.Admin, opts.Cluster.Grace = places, "127.0.0.1:0", time.Hour
	addrs := startNode(t, nats.ClientURL(), "test", "one", opts)
	reset := func(p *peer) {
		p.SetLinger(0)
		p.Close()
	}
	for range 2 * places { // each place comes back
		reset(join(t, addrs["chat"]))
	}
	var ghosts []*peer
	for range places {
		ghosts = append(ghosts, join(t, addrs["chat"]))
	}
	nats.Shutdown()
	for _, ghost := range ghosts {
		ghost.expect("async\nmsg hello", "modeok")
		reset(ghost)
	}
	await(t, "the end of all sessions", func() bool {
		_, text := get(t, addrs["admin"], "/metrics")
		return strings.Contains(text, `parley_connections{service="chat"} 0`)
	})
	for range closing {
		dial(t, addrs["chat"])
	}
	if line := dial(t, addrs["chat"]).line(); line != "cmderr server full" {
		t.Errorf("got %q", line)
	}
}

// Like a single server, a node has only a share of its memory limit for the newest messages. It
// reads older ones from NATS.
//
// Rules: P-74
func TestHistoryOfANodeWithLittleMemory(t *testing.T) {
	nats, opts := runNATS(t), options()
	opts.SpamRate, opts.MemoryLimit = 0, 32<<20
	p := join(t, startNode(t, nats.ClientURL(), "test", "one", opts)["chat"])
	p.expect("stamp", "modeok")
	first := strings.Fields(p.ask("msg first"))[2]
	for range 100 { // 4.8 MB after cleaning
		p.ask("msg " + strings.Repeat("\xff", 16_000))
	}
	before, _ := nats.Varz(nil)
	p.expect("history since "+first+" 10", "history 10")
	if after, _ := nats.Varz(nil); after.OutBytes-before.OutBytes < 200_000 {
		t.Error("the node has all messages in memory")
	}
}
