package conform

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"parley/internal/errno"
)

// ServerT is one run of a check of a server. The check connects to it.
type ServerT struct {
	*T
	run   *run
	fence *Fence // nil if the server does not answer anything yet
	start int    // of the server's program, see [host.ready]
	used  bool   // another check has used this start

	served bool // a client of [ServerT.Connect] has got its answer
}

// Fence is a command without effect whose answer is recognisable. Everything that the
// server sends before the answer was caused by earlier commands.
type Fence struct {
	Command string
	Says    string // describes the answer
	Is      func(line string) bool
}

var chatFence = &Fence{
	Command: "help",
	Says:    `a line that begins with "supported" or "cmderr"`,
	Is:      IsHelp,
}

var sumFence = &Fence{
	Command: "1+1",
	Says:    Quote("2\n"),
	Is:      func(line string) bool { return line == "2" },
}

// Fence returns the command that checks use to see whether the server still answers. It
// is nil if the server does not answer anything yet.
func (t *ServerT) Fence() *Fence { return t.fence }

// FenceWith makes this check and all later ones use another command, because the server
// does not answer the usual one.
func (t *ServerT) FenceWith(f *Fence) {
	t.fence = f
	t.run.fence.Store(f)
}

// IsHelp reports whether a line answers help. Servers without help answer it with an
// error. Other checks judge the exact words.
func IsHelp(line string) bool {
	line = strings.ToLower(strings.TrimSpace(line))
	return strings.HasPrefix(line, "supported") || strings.HasPrefix(line, "cmderr")
}

// answersFrom is the step from which a server answers commands (P-30).
const answersFrom = 16

func fenceOf(target Target, step int) *Fence {
	switch {
	case target == SumServer:
		return sumFence
	case step == 0 || step >= answersFrom:
		return chatFence
	}
	return nil
}

// SpamBlock returns how long the server blocks clients for spam.
func (t *ServerT) SpamBlock() time.Duration { return t.opts.SpamBlock }

// Dial connects to the server.
func (t *ServerT) Dial(who string) *Peer {
	p := t.DialUnread(who, nil)
	p.Read()
	return p
}

// DialUnread connects to the server without reading; see [Peer.Read]. If prepare is not
// nil, it is called with the connection first.
func (t *ServerT) DialUnread(who string, prepare func(net.Conn)) *Peer {
	conn := t.open(who)
	t.presentToken(conn)
	if prepare != nil {
		prepare(conn)
	}
	p := newPeer(t.T, who, conn)
	p.fence = t.fence
	t.awaitAccept(p)
	return p
}

// open returns a new connection, or ends the check.
func (t *ServerT) open(who string) net.Conn {
	conn, err := t.dial()
	if err != nil {
		t.stopIfInterrupted()
		if errno.IsShortage(err) {
			t.Fail(BrokeOff, "a connection", "this machine cannot open another one; raise the limit of open files (ulimit -n): %v", err)
		}
		if errors.Is(err, errNoRoom) && t.opts.isOneByOne(t.check.Target) {
			t.Remark("%s has to wait for a connection: the server is still busy with earlier clients", who)
			panic(verdict{status: Remark, message: t.remarks[0]})
		}
		t.Fail(NotConnected, "a connection", "%s", plainly(err))
	}
	return conn
}

// Connect connects and waits for an answer, so that the server knows the connection. If
// no answer comes, it skips the check: other checks cover that. They do not if a fresh server has
// answered this check's earlier clients, so that fails it.
func (t *ServerT) Connect(who string) *Peer { return t.connectWithin(t.opts.Timeout, who) }

const noMoreClients = "it serves no more clients: look for a limit, an exception in the accept loop, or a deadlock"

func (t *ServerT) connectWithin(d time.Duration, who string) *Peer {
	p := t.Dial(who)
	if t.fence == nil {
		return p
	}
	p.Send(t.fence.Command)
	line, err := p.nextExcept(d, t.isMessage)
	if t.served && t.opts.Server != nil && t.run.alone.Load() && !t.used {
		want := Want{Says: "the answer to " + Quote(t.fence.Command) + ", as for the clients before"}
		if err != nil {
			p.missing(want.IfMissing(func(string) string { return noMoreClients }), err)
		}
		if line == "cmderr server full" { // P-72; it would pass for the answer
			t.FailBecause(noMoreClients, WrongLine, want.Says, "%s got %s", who, Quote(line+"\n"))
		}
	}
	if err != nil {
		t.Unmet("it requires an answer to %s, which did not come", Quote(t.fence.Command))
	}
	if !t.fence.Is(line) {
		t.Unmet("it requires the usual answer to %s, but got %s", Quote(t.fence.Command), Quote(line+"\n"))
	}
	t.served = true
	t.run.answered.Store(true)
	return p
}

// Login connects and logs in with [Peer.Name]. If the login fails, it skips the check:
// other checks cover that.
func (t *ServerT) Login(who string) *Peer {
	p := t.Connect(who)
	p.Send("login " + p.Name)
	if line, err := p.next(t.opts.Timeout); err != nil || line != "loginok" {
		t.Unmet("it requires a login, which failed: see the checks of P-22")
	}
	return p
}

// farewell is how long a server may take at the end of a check to close its side.
const farewell = 300 * time.Millisecond

// Many servers forget to close their side, and some checks have a hundred clients that leave.
// After maxSlowEnds of them have waited longer than slowEnd, the others wait for shortFarewell.
const (
	maxSlowEnds   = 3
	slowEnd       = 100 * time.Millisecond
	shortFarewell = 20 * time.Millisecond
)

// close half-closes all connections first. Closing one with unread input would send a
// reset. A server that crashes on resets would then fail every check, not only those
// that cover resets.
func (t *ServerT) close() {
	for _, p := range t.peers {
		switch {
		case t.eof.ignored.Load():
			p.Reset()
		case t.opts.Server != nil && p.IsEnded():
			p.Reset() // otherwise the system blocks the server's port for a minute, and it cannot be started again
		default:
			p.Finish()
		}
	}
	ended := make(chan struct{})
	go func() {
		t.readers.Wait()
		close(ended)
	}()
	soon, cancel := t.clock.within(context.Background(), farewell)
	defer cancel()
	select {
	case <-ended:
	case <-soon.Done():
		t.eof.leftOpen.Store(true)
	}
	t.T.close()
}

// errNoRoom means that a listening server did not accept a connection in time, because
// its queue is full.
var errNoRoom = errors.New("the server accepted no connection")

// dial connects to the server under test, with a timeout on the checker's clock.
func (o *Options) dial(ctx context.Context, c *clock) (net.Conn, error) {
	soon, cancel := c.within(ctx, o.Timeout)
	defer cancel()
	conn, err := o.Dial(soon, o.Address)
	if err != nil && soon.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w within %v", errNoRoom, o.Timeout)
	}
	return conn, err
}
