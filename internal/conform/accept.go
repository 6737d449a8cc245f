package conform

import (
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"time"
)

// FollowEOFs makes every connection so far close its side when the program closes its own (P-10).
func (t *ClientT) FollowEOFs() {
	for _, p := range t.peers {
		p.FollowEOF()
	}
}

// HasLeft reports whether every connection so far has ended.
func (t *ClientT) HasLeft() bool {
	return !slices.ContainsFunc(t.peers, func(p *Peer) bool { return !p.IsEnded() })
}

// Accept waits for the program to connect.
func (t *ClientT) Accept(who string) *Peer {
	t.FollowEOFs()
	within := t.opts.Timeout
	if t.rig.Last == "" && !t.ByHand() {
		within = max(within, StartTime) // it connects without a command, after its start
	}
	t.waitsFor("the program to connect")
	half := within / 2 // the other half is for a program that has just read its first key
	conn, err := t.accept(half)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		if t.isStarting() {
			within = max(within, StartTime)
		} else {
			within = max(within, t.ConnectTime())
		}
		conn, err = t.accept(within - half)
	}
	t.stopIfInterrupted()
	expected := "a connection to " + t.rig.Address
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		shown := quoteOr("nothing new", t.rig.Reaction())
		t.failIfStuck(expected)
		t.Fail(NotConnected, expected, "it did not connect within %v; it showed %s", within, shown)
	case err != nil:
		t.Fail(BrokeOff, "a connection", "%v", err)
	}
	t.connected = true
	p := newPeer(t.T, who, conn)
	p.program, p.Arrived = t, t.rig.Wake
	p.Read()
	if t.Screen() == "" && t.rig.Last != "" && !t.ByHand() { // it has connected by itself, and may still be starting
		started := t.await(t.startTime(), func() bool {
			_, spoke := p.Peek()
			return spoke || p.Pending() != "" || p.IsEnded() || t.Screen() != ""
		})
		if !started {
			t.noteBlocked()
		}
	}
	return p
}

// IsProbe reports whether the program has only tested with p that the server is up. It then closes p
// without a byte, and connects again.
func (t *ClientT) IsProbe(p *Peer) bool {
	isEmpty := func() bool { _, spoke := p.Peek(); return !spoke && p.Pending() == "" }
	within := t.Timeout() / 3 // some clients send nothing first
	for began := t.Clock(); isEmpty() && t.Clock()-began < within; t.Pause(beat) {
		if p.IsEnded() && isEmpty() {
			if t.rig.HasEnded() || t.HasConnected() {
				return t.HasConnected()
			}
			within = t.ConnectTime()
		}
	}
	return false
}

// HasConnected reports whether a connection waits for [ClientT.Accept].
func (t *ClientT) HasConnected() bool { return t.rig.HasConnected(t.ctx) }

func (t *ClientT) accept(within time.Duration) (net.Conn, error) {
	ctx, cancel := t.within(within)
	defer cancel()
	return t.rig.Accept(ctx)
}

// isStarting reports whether the program has neither connected yet nor read what was typed. Its
// output so far may be that of a build tool.
func (t *ClientT) isStarting() bool { return !t.connected && t.hasUnread() }

// ConnectTime returns how long the program may take to connect for its user. That is longer until it
// has returned to the last line of its first menu: it may show "Connecting...", and pause for effect.
// A program without a menu always has the longer time.
func (t *ClientT) ConnectTime() time.Duration {
	lines := strings.TrimRight(t.firstMenu, "\n")
	if lines != "" && strings.HasSuffix(t.Screen()[t.typedAt:], t.firstMenu[strings.LastIndexByte(lines, '\n')+1:]) {
		return t.opts.Timeout
	}
	return 3 * t.opts.Timeout
}

func (t *ClientT) hasUnread() bool {
	keys, ok := t.rig.Program.(interface{ HasUnread() bool })
	return ok && keys.HasUnread()
}

// StopListening closes the program's server address, as if the server were not running.
// See [ClientT.StartProgramFixed].
func (t *ClientT) StopListening() { t.rig.StopListening() }

// ListenAgain undoes StopListening.
func (t *ClientT) ListenAgain() {
	if err := t.rig.ListenAgain(t.ctx); err != nil {
		t.Fail(BrokeOff, "an address to listen on", "another program has taken it: %v", err)
	}
}
