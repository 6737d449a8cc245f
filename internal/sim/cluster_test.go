package sim_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/cluster"
	"parley/internal/room"
	"parley/internal/session"
)

// chat is a cluster of three nodes, its users and its NATS. Its goroutines run in a bubble
// of time.
type chat struct {
	tape
	nats  *fakeNATS
	nodes []*server
	began time.Time
	lossy bool // private messages and their answers may get lost

	mu     sync.Mutex // guards all below
	broke  *violation // what was broken first
	story  []string
	clock  int // counts what users send and see
	joined int
	users  []*user
	names  []*ownership
	said   []*message
	// trouble is when the nodes were last not all together: rules that hold between nodes
	// hold for what was begun after that.
	trouble  int
	troubled bool
	settled  int // how many users there are, once nothing changes any more
}

// server is a node and the loop that owns its members.
type server struct {
	chat    *chat
	name    string
	cluster *cluster.Room
	room    *room.Together
	opts    session.Options
	stats   session.Stats

	// Of the loop.
	users   []*user
	crashed bool // nobody gets anything any more

	mu      sync.Mutex
	mailbox []func()
	mail    chan struct{} // there is something in the mailbox
	over    chan struct{}
}

func (s *server) post(f func()) {
	s.mu.Lock()
	s.mailbox = append(s.mailbox, f)
	s.mu.Unlock()
	select {
	case s.mail <- struct{}{}:
	default:
	}
}

func (s *server) do(f func()) {
	done := make(chan struct{})
	s.post(func() {
		f()
		close(done)
	})
	<-done
}

// loop runs what is posted, and after each of it gives all users what waits for them.
func (s *server) loop() {
	for {
		select {
		case <-s.mail:
		case <-s.over:
			return
		}
		s.mu.Lock()
		posted := s.mailbox
		s.mailbox = nil
		s.mu.Unlock()
		for _, f := range posted {
			f()
			for _, u := range slices.Clone(s.users) {
				if !s.crashed {
					u.take()
				}
			}
		}
	}
}

// Write tells what a node logs.
func (s *server) Write(line []byte) (int, error) {
	_, text, _ := strings.Cut(string(line), "msg=")
	s.chat.tell("%s: %s", s.name, strings.TrimSpace(text))
	return len(line), nil
}

func (c *chat) start(name string) *server {
	s := &server{chat: c, name: name, mail: make(chan struct{}, 1), over: make(chan struct{})}
	s.opts = session.Options{
		MaxLine: 200, OutboxLimit: 1 << 20,
		InboxLimit: 1000, InboxBytes: 1 << 20, Jokes: []string{"ha"},
	}
	go s.loop()
	err := errNoAnswer
	for try := 0; err != nil; try++ {
		if try == 10 {
			panic(fmt.Sprintf("%s cannot join: %v\n%s", name, err, strings.Join(c.story, "\n")))
		}
		s.cluster, err = cluster.Open(context.Background(), cluster.Options{
			URLs: "fake", Name: "sim", Node: name, Remember: 5, Do: s.do, Dial: c.nats.dial(s), Log: slog.New(slog.NewTextHandler(s, nil)),
		})
	}
	s.room = room.NewTogether(s.outside(), s.cluster, s.cluster.History())
	return s
}

func (s *server) outside() room.Outside {
	return room.Outside{Now: time.Now, Post: s.post, Go: func(f func()) { go f() }}
}

// runCluster plays a tape and returns what it broke, and the story of it.
func runCluster(t *testing.T, choices []byte) (broke *violation, story []string) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		c := newChat(choices)
		lose := []int{0, 0, 100, 20}[c.choose(4)]
		c.lossy = lose > 0
		c.nats.change(func() { c.nats.lose = lose })
		for !c.over() && c.broken() == nil {
			c.act()
			c.look()
		}
		c.rest()
		broke, story = c.broke, c.story
	})
	return broke, story
}

func newChat(choices []byte) *chat {
	c := &chat{bytes: choices, began: time.Now()}
	c.nats = newFakeNATS(byte(c.choose(256)), []string{"", "one", "two", "three"}[c.choose(4)], c.took)
	for _, name := range []string{"one", "two", "three"} {
		c.nodes = append(c.nodes, c.start(name))
	}
	return c
}

// A name in the answer to users can receive messages, even if its node is slow and does
// not know the name yet.
//
// Rules: P-51, P-84
func TestPrivateMessageToANewName(t *testing.T) {
	for seed := range byte(20) {
		synctest.Test(t, func(t *testing.T) {
			c := newChat([]byte{seed, 2}) // node two is slow
			c.connect(c.nodes[0])
			c.connect(c.nodes[1])
			amy, bob := c.users[0], c.users[1]
			amy.send("login amy")
			pass(time.Second)
			bob.send("login bob")
			listed := func(line string) bool { return strings.Contains(line, "> users") && strings.Contains(line, "bob") }
			for range 100 {
				amy.send("users")
				if pass(10 * time.Millisecond); slices.ContainsFunc(c.story, listed) {
					break
				}
			}
			amy.send("privmsg bob hi")
			pass(time.Second)
			if !bob.got["hi"] {
				t.Errorf("seed %d:\n%s", seed, strings.Join(c.story, "\n"))
			}
			c.rest()
		})
	}
}

// A node may need longer for its backlog than it waits for NATS, as long as it makes progress.
//
// Rules: P-71
func TestLongBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newChat(nil)
		c.troubled = true
		c.nats.change(func() { c.nats.cut["two"] = true })
		for i := range 10_000 { // each takes 2.5 ms on its way to a node
			c.nats.change(func() { _, _ = c.nats.add(cluster.Messages, cluster.Entry{ID: strconv.Itoa(i)}) })
			pass(5 * time.Millisecond)
		}
		c.nats.change(func() { c.nats.cut["two"], c.nats.asked["follow two"] = false, 0 })
		pass(time.Minute)
		if n, err := c.nats.asked["follow two"], c.nodes[1].cluster.Partitioned(); n != 2 || err != nil {
			t.Errorf("it has begun to follow a log %d times, want once for each; partitioned: %v", n, err)
		}
		c.rest()
	})
}

// A node whose first lease was stored just before an outage must not come back with that old lease.
//
// Rules: P-22
func TestOutageWhileJoining(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newChat([]byte{0, 1}) // node one is slow: it gets the answer, but not the entry
		c.troubled = true
		c.connect(c.nodes[0])
		c.users[0].send("login amy")
		pass(time.Second)
		cut := func(is bool) func() { return func() { c.nats.change(func() { c.nats.cut["one"] = is }) } }
		cut(true)()
		pass(2 * cluster.DefaultGrace)
		outage := sync.OnceFunc(func() {
			time.AfterFunc(5*time.Millisecond, cut(true))
			time.AfterFunc(cluster.DefaultLease-time.Second/2, cut(false))
		})
		c.nats.change(func() {
			c.nats.took = func(e cluster.Entry) {
				if strings.HasPrefix(e.Key, "lease.one.") {
					outage()
				}
				if e.Deleted && e.Key == "amy" {
					t.Error("NATS forgets amy")
				}
			}
		})
		cut(false)()
		pass(2 * cluster.DefaultLease)
		c.nats.change(func() { c.nats.took = c.took })
		c.rest()
	})
}

// fail notes the first rule that is broken. The lock is held.
func (c *chat) fail(rule, format string, args ...any) {
	if c.broke == nil {
		c.broke = &violation{rule, fmt.Sprintf(format, args...)}
	}
}

func (c *chat) broken() *violation {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.broke
}

func (c *chat) tell(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.note(format, args...)
}

// note is tell with the lock held.
func (c *chat) note(format string, args ...any) {
	if c.broke == nil {
		c.story = append(c.story, fmt.Sprintf("%9.4f  ", time.Since(c.began).Seconds())+fmt.Sprintf(format, args...))
	}
}

// took looks whether NATS forgets a name that somebody has.
func (c *chat) took(e cluster.Entry) {
	if strings.Contains(e.Key, ".") {
		return // it is no name
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.note("NATS takes %d, %s: %s", e.Sequence, e.Key, e.Value)
	if e.Deleted && c.surely(e.Key, c.tick()) {
		c.fail("P-22", "somebody is %s, and NATS forgets it", e.Key)
	}
}

// act is one thing that happens.
func (c *chat) act() {
	switch k := c.choose(32); {
	case k < 3 || len(c.present()) == 0:
		c.connect(c.nodes[c.choose(len(c.nodes))])
	case k < 26:
		c.anyone().speak()
	case k < 28:
		c.anyone().hangUp(c.choose(3) == 2)
	case k < 30:
		c.disturb()
	case k == 30 && !c.nats.disturbed():
		c.restart(c.choose(len(c.nodes)), c.choose(2) == 1)
	default:
		pass(time.Duration(c.choose(16)) * time.Second / 8)
	}
	pass(time.Duration(c.choose(64)) * time.Millisecond / 4)
}

// pass lets time pass: the others go on meanwhile.
func pass(d time.Duration) {
	synctest.Sleep(d)
}

// disturb cuts a node off or takes NATS away, or ends that. It may end it soon.
func (c *chat) disturb() {
	node, all := c.nodes[c.choose(len(c.nodes))].name, c.choose(3) == 2
	c.mu.Lock()
	c.troubled = true
	c.mu.Unlock()
	for range 1 + c.choose(2) {
		c.nats.change(func() {
			if all {
				c.nats.away = !c.nats.away
				c.tell("NATS is away: %v", c.nats.away)
				return
			}
			c.nats.cut[node] = !c.nats.cut[node]
			c.tell("%s is cut off: %v", node, c.nats.cut[node])
		})
		pass(time.Duration(c.choose(64)*c.choose(4)) * time.Second / 12)
	}
}

// restart ends a node, in order or not, and starts it again. If requests get lost, the names
// of a node may outlive it either way.
func (c *chat) restart(i int, crash bool) {
	s := c.nodes[i]
	crash = crash || c.lossy
	c.tell("%s ends, with a crash: %v", s.name, crash)
	s.do(func() { s.crashed = crash })
	if crash {
		c.nats.change(func() { c.nats.gone[s] = true })
	}
	for _, u := range c.present() {
		if u.at == s {
			u.hangUp(crash)
		}
	}
	pass(time.Second)
	c.mu.Lock()
	c.troubled = c.troubled || len(s.users) > 0 // those who still wait are answered without the others
	c.mu.Unlock()
	s.cluster.Close()
	close(s.over)
	c.nodes[i] = c.start(s.name)
	c.tell("%s is there again", s.name)
}

// look sees whether trouble is over.
func (c *chat) look() {
	together := !c.nats.disturbed()
	for _, s := range c.nodes {
		together = together && s.cluster.Partitioned() == nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.troubled {
		c.trouble = c.tick()
		c.troubled = !together
	} else if !together {
		c.fail("P-84", "a node is apart, and nothing was wrong")
	}
}

// rest ends all trouble, waits until everything has settled, and looks whether all that was
// promised has come.
func (c *chat) rest() {
	c.tell("everything comes to rest")
	c.nats.change(func() {
		c.nats.away, c.nats.lose = false, 0
		clear(c.nats.cut)
	})
	pass(20 * time.Second) // leases expire
	c.look()
	if c.troubled {
		c.fail("P-84", "the nodes do not come together")
	}
	for _, line := range []string{"users", "msg end.%d", "inbox"} {
		for _, u := range c.present() {
			c.settled = len(c.present())
			u.send(strings.ReplaceAll(line, "%d", strconv.Itoa(u.number)))
			pass(time.Second)
		}
	}
	for _, u := range c.present() {
		u.finish()
	}
	for _, u := range c.present() {
		u.hangUp(false)
	}
	pass(10 * time.Second)
	for _, s := range c.nodes {
		if len(s.users) > 0 {
			c.fail("P-11", "%s has not left %s", s.users[0], s.name)
		}
		s.cluster.Close()
		close(s.over)
	}
}

func (c *chat) present() (users []*user) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, u := range c.users {
		if !u.gone {
			users = append(users, u)
		}
	}
	return users
}

func (c *chat) anyone() *user {
	users := c.present()
	return users[c.choose(len(users))]
}

// tick is a moment. The lock is held.
func (c *chat) tick() int {
	c.clock++
	return c.clock
}

// TestClusters runs as many schedules of a cluster as there is time for.
//
// Rules: P-11, P-22, P-24, P-26, P-43, P-51, P-55, P-80, P-81, P-82, P-84, X-2
func TestClusters(t *testing.T) {
	t.Parallel()
	first, n := uint64(time.Now().UnixNano()), uint64(0)
	if *seed != 0 {
		first = *seed
	}
	run := func(choices []byte) (*violation, []string) { return runCluster(t, choices) }
	for end := time.Now().Add(*duration); n == 0 || *seed == 0 && time.Now().Before(end) && !t.Failed(); n++ {
		choices := tapeOf(first+n, *length/2)
		broke, story := run(choices)
		if broke == nil {
			continue
		}
		late := time.Now().Add(15 * time.Second)
		shorten := func(choices []byte) (*violation, []string) {
			if time.Now().After(late) {
				return nil, nil // it is short enough
			}
			return run(choices)
		}
		if shorter, told := run(shrink(choices, broke.rule, shorten)); shorter != nil {
			broke, story = shorter, told
		}
		t.Errorf("seed %d breaks %s: %s\n%s\nagain: go test ./internal/sim -run TestClusters -args -sim.seed %d -sim.length %d",
			first+n, broke.rule, broke.what, strings.Join(story, "\n"), first+n, *length)
	}
	t.Logf("%d schedules of %d choices, seeds from %d on", n, *length/2, first)
}
