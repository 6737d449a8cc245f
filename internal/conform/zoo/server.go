package zoo

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// chat is a chat server, with or without flaws. It has a goroutine for each connection,
// and runs all commands under one lock (P-84).
type chat struct {
	flaws
	opts Options

	mu      sync.Mutex // guards all below, and the state of all members
	members []*member  // in the order of connecting
	given   int        // the number in the last given name
	memory  memory
}

// memory is state that only flawed servers need.
type memory struct {
	taken    map[string]bool // names that have ever been used
	users    string          // the next answer to the command users
	messages []string        // the newest public messages
}

// member is one connection.
type member struct {
	conn net.Conn
	out  *outbox

	// The server's lock guards these fields.
	name       string
	authorized bool
	waiting    bool // in sync mode: messages go into the inbox
	gone       bool
	locked     bool // still owes the token
	guesses    int  // wrong tokens; only its own goroutine uses this
	inbox      inbox
	spam       spamFilter

	// The same lock guards these fields, which only flawed servers need.
	busy      bool
	awaited   int       // how often a flawed server has waited for it
	second    time.Time // when counting began
	delivered int
	departure time.Time // when another member last left
	spoke     bool      // has sent a line
	synced    bool      // has sent sync
	renamed   bool      // has logged in more than once

	lost bool // only the connection is left of this client, because its goroutine has "died"; belongs to that
}

func chatServer(f flaws) func(context.Context, net.Listener, Options) {
	return func(ctx context.Context, l net.Listener, opts Options) {
		c := &chat{flaws: f, opts: opts, memory: memory{taken: make(map[string]bool)}}
		if f.has("sleeps-after-accepting") {
			l = drowsy{l}
		}
		accept(ctx, l, f.has("one-client-at-a-time"), func(conn net.Conn) error {
			err := c.serve(conn)
			if errors.Is(err, errDies) {
				return err
			}
			return nil // any other error ends only one connection
		})
	}
}

// drowsy is a listener that takes a nap between two connections.
type drowsy struct{ net.Listener }

func (d drowsy) Accept() (net.Conn, error) {
	pause(40 * time.Millisecond)
	return d.Listener.Accept()
}

// accept serves each connection in its own goroutine, or one after the other. It ends
// when ctx ends, or when serve returns an error, which ends the whole server. accept
// returns when all connections have ended.
func accept(ctx context.Context, l net.Listener, oneByOne bool, serve func(net.Conn) error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var sessions sync.WaitGroup
	defer sessions.Wait()
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		session := func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			if serve(conn) != nil {
				cancel()
			}
		}
		if oneByOne {
			session()
		} else {
			sessions.Go(session)
		}
	}
}

// serve serves one connection and returns how it ended.
func (c *chat) serve(conn net.Conn) error {
	m := c.join(conn)
	var writer sync.WaitGroup
	writer.Go(func() { m.out.write(conn) })
	err := c.converse(m)
	if c.freesLate(m, err) {
		pause(late)
	}
	switch {
	case errors.Is(err, errDies):
		m.out.fail() // without any cleanup
	case c.has("only-logins-leave") && !m.authorized:
	case !c.has("ghost-after-reset") || errors.Is(err, io.EOF):
		c.leave(m, err)
	}
	m.out.finish()
	writer.Wait()
	hangUp(conn, c.flaws)
	return err
}

// freesLate reports whether a flawed server delays the removal of m, whose stream has ended with err.
func (c *chat) freesLate(m *member, err error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.has("names-free-late") ||
		c.has("sync-names-free-late") && m.synced ||
		c.has("reset-names-free-late") && m.synced && !errors.Is(err, io.EOF) && !m.out.isFull() ||
		c.has("stalled-names-free-late") && m.out.isFull() ||
		c.has("second-names-free-late") && m.renamed ||
		c.has("blocked-names-free-late") && time.Now().Before(m.spam.until)
}

// lingering is how long the server keeps reading after it has ended a connection (P-15).
const lingering = time.Second

// late is the delay of flawed servers for actions that must take less than a second. It
// is long enough for the checker's clock, which slows down on a busy machine.
const late = 2500 * time.Millisecond

// limitSilence comes before a server reads a line.
func (f flaws) limitSilence(conn net.Conn) {
	if f.has("read-timeout-of-5-s") || f.has("sum-read-timeout-of-5-s") {
		_ = conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	}
}

// hangUp closes a connection in order (P-15). It half-closes and keeps reading, so that
// no reset destroys the last line.
func hangUp(conn net.Conn, f flaws) {
	read := func(d time.Duration) {
		_ = conn.SetReadDeadline(time.Now().Add(d))
		_, _ = io.Copy(io.Discard, conn)
	}
	switch {
	case f.has("ends-late"), f.has("sum-ends-late"):
		read(late)
		return // the FIN is sent only now
	case f.has("closes-at-once"), f.has("sum-closes-at-once"):
		return
	}
	if half, ok := conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
	if f.has("lingers-too-long") || f.has("sum-lingers-too-long") {
		read(lingering + late)
		return
	}
	if f.has("lingers-until-a-sweep") || f.has("sum-lingers-until-a-sweep") {
		read(time.Until(time.Now().Truncate(lingering).Add(2 * lingering)))
		return
	}
	if f.has("lingers-in-whole-seconds") || f.has("sum-lingers-in-whole-seconds") {
		read(time.Until(time.Now().Truncate(lingering).Add(lingering)))
		return
	}
	if f.has("lingers-impatiently") || f.has("sum-lingers-impatiently") {
		for end := time.Now().Add(lingering); ; {
			_ = conn.SetReadDeadline(time.Now().Add(min(lingering*3/10, time.Until(end))))
			if _, err := conn.Read(make([]byte, 4<<10)); err != nil {
				return
			}
		}
	}
	if f.has("lingers-asleep") {
		pause(lingering)
		return
	}
	if f.has("lingers-for-64-kib") {
		_ = conn.SetReadDeadline(time.Now().Add(lingering))
		_, _ = io.CopyN(io.Discard, conn, 64<<10)
		return
	}
	read(lingering)
}

// join adds a connection to the members (P-12, P-20).
func (c *chat) join(conn net.Conn) *member {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := &member{conn: conn, out: newOutbox(c.flaws), spam: spamFilter{within: time.Second, block: c.opts.SpamBlock}}
	m.spam.backdates = c.has("blocks-from-the-first")
	if c.has("counts-half-a-second") {
		m.spam.within /= 2
	}
	if tcp, ok := conn.(*net.TCPConn); ok && c.has("busy-at-once") {
		_ = tcp.SetWriteBuffer(4 << 10) // the usual megabytes hide the mistake
	}
	for m.name == "" || c.find(m.name) != nil {
		c.given++
		m.name = "Anonymous" + strconv.Itoa(c.given)
		if c.has("space-in-given-names") {
			m.name = "Anonymous " + strconv.Itoa(c.given)
		}
	}
	m.locked = c.needsToken()
	if c.has("joins-late") {
		time.AfterFunc(time.Until(time.Now().Truncate(lateJoin).Add(lateJoin)), func() { c.admit(m) })
	} else if !m.locked || c.has("token-after-joining") {
		c.members = append(c.members, m)
	}
	if c.has("greets") {
		c.answer(m, "welcome, "+m.name)
	}
	for _, line := range c.memory.messages {
		c.answer(m, line)
	}
	c.prompt(m)
	return m
}

// lateJoin is how often the flawed server makes silent connections members. P-12 allows 100
// ms.
const lateJoin = time.Second / 2

// admit makes a connection a member unless it is one or has left.
func (c *chat) admit(m *member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !m.gone && !slices.Contains(c.members, m) {
		c.members = append(c.members, m)
	}
}

// leave removes a member whose connection has ended with err (P-11).
func (c *chat) leave(m *member, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remove(m)
	if c.has("silent-names-stay-taken") && !m.spoke {
		c.memory.taken[m.name] = true
	}
	for _, other := range c.members {
		switch {
		case c.has("counts-until-a-reset") && !errors.Is(err, io.EOF):
			other.departure = time.Time{}
		case c.has("counts-until-a-reset"), c.has("counts-the-departed"), c.has("counts-departed-guests") && !m.authorized:
			other.departure = time.Now()
		}
	}
	if c.has("announces-leaves") {
		c.publish(m, "msg server "+m.name+" has left")
	}
}

func (c *chat) remove(m *member) {
	m.gone = true
	c.members = slices.DeleteFunc(c.members, func(other *member) bool { return other == m })
}

// converse answers line after line until the stream ends.
func (c *chat) converse(m *member) error {
	next := linesOf(m.conn, c.flaws)
	var opening []string // the first three lines
	for first := true; ; first = false {
		m.out.awaitRoom()
		c.limitSilence(m.conn)
		line, err := next()
		if len(opening) < 3 {
			opening = append(opening, line)
		}
		answer := ""
		switch {
		case errors.Is(err, errTooLong):
			answer = c.handle(m, func() string { return "cmderr line too long" })
		case err != nil:
			return err
		case c.diesAt(m, line, first):
			m.lost = true
		case first && c.isOfBrowser(line), isPreface(opening), c.has("sees-tls-in-any-line") && strings.HasPrefix(line, handshake):
			c.handle(m, func() string { return unsupported })
			return io.EOF
		default:
			if c.has("joins-late") {
				c.admit(m)
			}
			answer = c.handle(m, func() string { return c.run(m, line) })
		}
		switch {
		case c.has("closes-after-an-error") && answer == unsupported, m.guesses == tokenTries && !c.has("token-endless-tries"):
			return io.EOF
		case m.lost:
			_, err = io.Copy(io.Discard, m.conn)
			return cmp.Or(err, io.EOF)
		}
	}
}

// diesAt reports whether a line ends the client's thread.
func (c *chat) diesAt(m *member, line string, first bool) bool {
	line = trim(line)
	return c.has("dies-without-an-argument") && (line == "msg" || line == "login") ||
		c.has("dies-at-the-inbox") && line == "inbox" && !m.synced ||
		c.has("answers-once") && !first
}

// isOfBrowser reports whether a connection's first line comes from a web browser, over
// HTTP, TLS or TURN (P-17).
func (c *chat) isOfBrowser(line string) bool {
	return refusesOpening(c.flaws, []byte(line)) || endsAsHTTP(line)
}

// isPreface reports whether a connection's first lines begin HTTP/2 (P-17).
func isPreface(lines []string) bool {
	return len(lines) == 3 && strings.HasPrefix(lines[0], "PRI ") && trim(lines[2]) == "SM"
}

func endsAsHTTP(line string) bool {
	line = trim(line)
	return strings.HasSuffix(line, " HTTP/1.0") || strings.HasSuffix(line, " HTTP/1.1")
}

// handle runs one command and answers it.
func (c *chat) handle(m *member, command func() string) (answer string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.gone {
		return silence
	}
	answer = command()
	if answer != silence && !m.lost {
		c.answer(m, answer)
	}
	return answer
}
