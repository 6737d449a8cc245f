package faults_test

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// Log messages of a node.
const (
	partitioned = "partitioned from the cluster"
	connected   = "connected to the cluster again"
)

// lab is a cluster under test.
type lab struct {
	t     *testing.T
	nats  []*natsServer
	nodes []*node
}

// natsServer is a NATS server. After a restart, it has the same address and files.
type natsServer struct {
	*program
	url  string
	argv []string
}

// startNATS starts NATS servers. If there are several, they form a cluster.
func startNATS(t *testing.T, servers int) []*natsServer {
	t.Helper()
	all := planNATS(t, servers)
	for _, s := range all {
		s.start()
	}
	for _, s := range all {
		s.await(1, "Server is ready")
	}
	if servers > 1 { // on a busy machine, an election may take longer than a node waits
		eventually(t, "NATS servers that follow a leader", func() (string, bool) {
			following := 0
			for _, s := range all {
				following += s.log.count("JetStream cluster new metadata leader")
			}
			return strconv.Itoa(following), following > 0
		})
	}
	return all
}

// planNATS gives NATS servers their addresses and files, but starts none.
func planNATS(t *testing.T, servers int) []*natsServer {
	t.Helper()
	var all []*natsServer
	var routes []string
	for range servers {
		routes = append(routes, "nats://"+freeAddress(t))
	}
	for i := range servers {
		name, address := fmt.Sprintf("nats-%d", i+1), freeAddress(t)
		host, port, _ := net.SplitHostPort(address)
		s := &natsServer{program: &program{t: t, name: name}, url: "nats://" + address}
		s.argv = []string{
			binary("nats-server"), "--name", name, "--addr", host, "--port", port, "-js", "-sd", t.TempDir(),
		}
		if servers > 1 {
			s.argv = append(s.argv, "--cluster_name", "lab", "--cluster", routes[i], "--routes", strings.Join(routes, ","))
		}
		all = append(all, s)
	}
	return all
}

func (s *natsServer) start() {
	s.t.Helper()
	s.program = run(s.t, s.name, s.argv...)
}

// again starts the server again, with the same address and files.
func (s *natsServer) again() {
	s.t.Helper()
	s.start()
	s.await(1, "Server is ready")
}

// Ports follow each other, because one that a test has got looks free until its program listens.
var (
	firstPort  = 10_000 + rand.Int32N(10_000)
	portsTried atomic.Int32
)

// freeAddress returns an unused address for a program that may restart. The kernel gives
// higher ports to other programs at any time, so the port is below those.
func freeAddress(t *testing.T) string {
	t.Helper()
	for range 100 {
		address := fmt.Sprintf("127.0.0.1:%d", firstPort+portsTried.Add(1)%10_000)
		if l, err := net.Listen("tcp", address); err == nil {
			l.Close()
			return address
		}
	}
	t.Fatal("no port is free")
	return ""
}

// node is a parley server.
type node struct {
	*program
	address string
	argv    []string
	file    string // where it writes its address
	dial    func(address string) (net.Conn, error)
}

// newLab starts NATS servers and nodes.
func newLab(t *testing.T, servers, nodes int, flags ...string) *lab {
	t.Helper()
	c := &lab{t: t, nats: startNATS(t, servers)}
	var urls []string
	for _, s := range c.nats {
		urls = append(urls, s.url)
	}
	for i := range nodes {
		c.nodes = append(c.nodes, startNode(t, fmt.Sprintf("node-%d", i+1), strings.Join(urls, ","), flags...))
	}
	return c
}

// startNode starts a node with additional flags.
func startNode(t *testing.T, name, urls string, flags ...string) *node {
	t.Helper()
	n := &node{file: filepath.Join(t.TempDir(), "addresses"), dial: dialTCP}
	n.argv = slices.Concat(nodeArgs(name, urls), []string{"--addr-file", n.file}, flags)
	n.start(t, name)
	return n
}

func nodeArgs(name, urls string) []string {
	return []string{
		binary("parley"), "serve", "--listen", "127.0.0.1:0", "--sum", "off", "--web", "off", "--spam-rate", "0",
		"--cluster", urls, "--cluster-name", "lab", "--cluster-node", name,
	}
}

func dialTCP(address string) (net.Conn, error) { return net.Dial("tcp", address) }

// start starts the node, and waits until it listens.
func (n *node) start(t *testing.T, name string) {
	t.Helper()
	n.program = run(t, name, n.argv...)
	n.await(1, "parley is listening")
	text, err := os.ReadFile(n.file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if address, ok := strings.CutPrefix(strings.TrimSpace(line), "chat "); ok {
			n.address = address
		}
	}
}

// again starts the node again, on another port.
func (n *node) again() {
	n.t.Helper()
	n.start(n.t.(*testing.T), n.name)
}

// neverPartitioned checks that no node has been partitioned.
func (c *lab) neverPartitioned() {
	c.t.Helper()
	for _, n := range c.nodes {
		if n.log.count(partitioned) > 0 {
			c.t.Errorf("%s was partitioned", n.name)
		}
	}
}

// awaitAll waits until all nodes have logged a text so many times.
func (c *lab) awaitAll(times int, text string) {
	c.t.Helper()
	for _, n := range c.nodes {
		n.await(times, text)
	}
}

// eventually calls ask until the answer is right. It pauses between two calls, so that
// other processes get the CPU.
func eventually(t *testing.T, what string, ask func() (got string, right bool)) {
	t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	late := time.After(patience)
	for {
		got, right := ask()
		if right {
			return
		}
		select {
		case <-tick.C:
		case <-late:
			t.Fatalf("%s: still %s", what, got)
		}
	}
}
