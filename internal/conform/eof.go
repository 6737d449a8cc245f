package conform

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Many first servers read on after EOF, in a loop that never waits. Each departed client then
// leaves a busy thread, and a run has hundreds of clients. A reset usually ends such a loop with
// an error, but only if no FIN came before it. So the clients of such a server leave with a reset,
// except in the checks of leaving. No other server gets these resets, because some crash on them.
// Such a server may crash too. So it gets them only if the run can start it again, if a first one
// does no harm, and until it has ended once.

// eofWatch is what a run knows about the way in which a chat server handles EOF.
type eofWatch struct {
	leftOpen atomic.Bool // the server has not closed a connection soon after a check
	probed   sync.Once
	ignored  atomic.Bool  // see [probeEOF]
	turn     sync.RWMutex // checks share it; [probeReset] has it alone
}

// checkEOF finds out whether the server ignores EOF, once it has left a connection open. Other
// checks do not end meanwhile. Before the step of the check half-close, a server may do that.
func (r *run) checkEOF() {
	if r.eof.leftOpen.Load() && r.target == Server && r.opts.Server != nil && (r.opts.Step == 0 || r.opts.Step >= answersFrom) && !r.isOver() {
		r.eof.probed.Do(func() { r.try(&Check{ID: "eof", Target: r.target, TestServer: probeEOF}, "eof") })
	}
}

// endResetsAfterCrash ends the resets for the rest of the run if the program has ended.
func (r *run) endResetsAfterCrash() {
	if !r.eof.ignored.Load() {
		return
	}
	if _, ending := r.host.look(); ending != "" {
		r.eof.ignored.Store(false)
	}
}

// leavingTime is how long a server may take to forget a departed client (P-11).
const leavingTime = time.Second

// probeEOF finds that the server ignores EOF if a client that has half-closed still gets messages,
// and stays connected. A server that only forgets to close its side sends none.
func probeEOF(t *ServerT) {
	bob := t.Dial("bob")
	bob.Ignore()
	bob.HalfClose()
	if _, _ = bob.nextExcept(leavingTime, skipAll); bob.IsEnded() {
		return
	}
	alice, text, heard := t.Dial("alice"), t.Text("has bob left?"), false
	alice.Ignore()
	alice.Send("msg " + text)
	_, _ = bob.nextExcept(t.opts.Timeout, func(line string) bool {
		heard = heard || strings.Contains(line, text)
		return true
	})
	if heard && !bob.IsEnded() {
		probeReset(t, alice, bob)
	}
}

// probeReset begins the resets if one does no harm, and else has the server replaced. A reset may end
// the program or its only thread, or cause a notice to all others. No check runs meanwhile: it would
// fail, and all checks that need it would then run one at a time.
func probeReset(t *ServerT, alice, bob *Peer) {
	t.eof.turn.Lock()
	defer t.eof.turn.Unlock()
	defer func() {
		if !t.eof.ignored.Load() {
			t.run.host.replace(t.start)
		}
	}()
	alice.TrySend("login " + alice.Name + "\n") // some servers mind only the reset of a user with a name
	_, _ = bob.nextExcept(Silence, skipAll)     // what the last checks and the login have caused
	alice.Reset()
	if _, err := bob.nextExcept(Silence, IsHelp); err == nil { // a server may answer his EOF without end
		return
	}
	carol := t.Dial("carol")
	carol.Ignore()
	// A server may answer only one of these lines.
	carol.SendTogether(t.fence.Command, "msg "+t.Text("has alice left?"))
	_, err := carol.nextExcept(t.opts.Timeout, skipNone) // the habits may still be unknown
	t.eof.ignored.Store(err == nil)
}

// Quit is [Peer.Close] for a check that accepts a reset too. A server that ignores EOF gets one.
func (p *Peer) Quit() {
	if p.t.eof.ignored.Load() {
		p.Reset()
	} else {
		p.Close()
	}
}
