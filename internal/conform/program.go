package conform

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"parley/internal/errno"
)

// ServerProgram is a server under test that the run starts itself.
type ServerProgram interface {
	// Start starts the program. It stops an earlier instance first.
	Start(ctx context.Context) error
	// Output returns the last lines that the program has printed since its start, and how
	// it has ended: "exit status 1". The ending is empty while the program runs.
	Output() (last, ending string)
	// Elsewhere returns another address at which the program listens, or "".
	Elsewhere() string
	// Stop ends the program and all its descendants.
	Stop()
}

// host starts the server under test whenever a check needs that. Without a program, the
// server is already running, and host does nothing.
type host struct {
	program ServerProgram

	mu     sync.Mutex // guards all below
	starts int
	began  time.Time     // the last start
	took   time.Duration // by the last start, until the program accepted a connection
	waited time.Duration // in all restarts; only a blocked port makes them slow
	heard  bool          // the program's system has accepted a connection since the last start
	awake  bool          // the program has accepted one too, or has had the time; see [ServerT.awaitAccept]
	used   bool          // a check has run since then
	worn   bool          // a check has failed since then, and may have left something behind
	stuck  bool          // the program accepts or answers nobody any more
}

// ready starts the program if it does not run yet or any more. If the next check runs
// alone, ready also replaces a program on which another check has failed. It returns the
// number of this start, and whether another check has used it.
func (h *host) ready(ctx context.Context, alone bool) (start int, used bool, err error) {
	if h.program == nil {
		return 0, false, nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	used, h.used = h.used, true
	if h.starts > 0 && !h.stuck && (!alone || !h.worn) {
		if _, ending := h.program.Output(); ending == "" {
			return h.starts, used, nil
		}
	}
	h.starts++
	h.heard, h.awake, h.worn, h.stuck = false, false, false, false
	asked := time.Now()
	err = h.program.Start(ctx)
	h.began = time.Now()
	h.took = h.began.Sub(asked)
	if h.starts > 1 { // another program may have blocked the first one
		h.waited += h.took
	}
	return h.starts, false, err
}

// whyOver is [whyOver], and names the cause if restarts have taken much of the run's limit.
func (h *host) whyOver(ctx context.Context) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e, ok := errors.AsType[limitError](context.Cause(ctx)); ok && h.waited > e.limit/4 {
		return "the server does not set SO_REUSEADDR, so its restarts had to wait for the port: " + e.Error()
	}
	return whyOver(ctx)
}

// look returns the number of the latest start, and how the program has ended, or "".
func (h *host) look() (start int, ending string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.starts == 0 {
		return 0, ""
	}
	_, ending = h.program.Output()
	return h.starts, ending
}

// mayEnd waits a moment for the program to end. A program that crashes closes its
// connections first.
func (h *host) mayEnd() {
	const pause = grace / 10
	for range grace / pause {
		if start, ending := h.look(); start == 0 || ending != "" {
			return
		}
		<-time.After(pause)
	}
}

// failed records that a check has failed during a start. It returns the last lines that the
// program has printed, and how it has ended.
func (h *host) failed(start int) (printed, ending string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.program == nil || start != h.starts {
		return "", ""
	}
	h.worn = true
	return h.program.Output()
}

// replace makes the next check start the program again, unless that has happened since
// this start.
func (h *host) replace(start int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stuck = h.stuck || start == h.starts
}

// replaceIfQuick makes the next check start the program again if the last start took less than d.
// It reports whether that check would otherwise have had a used program.
func (h *host) replaceIfQuick(d time.Duration) (early bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	early = h.took < d && !h.stuck && !h.worn
	h.stuck = h.stuck || early
	return early
}

// stop ends the program.
func (h *host) stop() {
	if h.program != nil {
		h.program.Stop()
	}
}

// LateListen begins the message for a started server that still runs, but has not listened in time.
const LateListen = "the program did not listen"

const (
	// listenTime is how long a started server may take until it accepts connections. Build
	// tools are slow.
	listenTime = time.Minute
	// elsewhereTime is how long it may listen only at another address.
	elsewhereTime = 3 * time.Second
)

// errReplaced means that the program has ended during a check, and runs again for another.
var errReplaced = errors.New("the server program ended while the check ran")

// AbsentError means that there is no server to check.
type AbsentError struct {
	Why     string // and what to do
	OrElse  string // another remedy, for users who name the address on the command line
	Printed string // the last lines of a program that the run has started
}

func (e *AbsentError) Error() string { return e.Why + e.OrElse }

// missing returns why a server that refuses connections cannot be checked, or nil if a
// started program may still need time.
func (h *host) missing(address string) *AbsentError {
	last, ending := h.program.Output()
	took := time.Since(h.began)
	why, orElse := "", ""
	switch {
	case strings.HasPrefix(ending, "exit status 0"):
		why = fmt.Sprintf("the program ended without an error before it listened on %s: it must listen there itself, and not in the background", address)
	case ending != "":
		why = fmt.Sprintf("the program ended before it listened on %s: %s; its last lines say why, or start it by hand", address, ending)
	case took < elsewhereTime:
		return nil
	case h.program.Elsewhere() != "":
		other := h.program.Elsewhere()
		why = fmt.Sprintf("the program listens on %s, not on %s; let it use the address that it is given", other, address)
		orElse = ", or write " + other + " before --"
	case took > listenTime:
		why = fmt.Sprintf("%s on %s within %v", LateListen, address, listenTime)
		orElse = "; if it uses another address, write that before --"
	default:
		return nil
	}
	return &AbsentError{why, orElse, last}
}

// isLatest reports whether the program has not been started again since this start.
func (h *host) isLatest(start int) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return start == h.starts
}

// accepted records that the program listens.
func (h *host) accepted() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.heard {
		h.heard, h.took = true, h.took+time.Since(h.began)
	}
}

// isWaking reports whether this start of the program may not have reached its first accept yet.
func (h *host) isWaking(start int) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.program != nil && start == h.starts && !h.awake
}

// woke records that nobody has to wait for this start any more.
func (h *host) woke(start int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.awake = h.awake || start == h.starts
}

// awaitAccept waits until a program that was just started has accepted p or another connection, at most
// for the timeout. It may listen well before that, and checks would judge its start and not its behaviour.
func (t *ServerT) awaitAccept(p *Peer) {
	for end := t.Clock() + t.opts.Timeout; t.run.host.isWaking(t.start) && p.AwaitsAccept() && t.Clock() < end; {
		t.Pause(beat)
	}
	t.run.host.woke(t.start)
}

// refused returns the reason if a refused connection is final. It returns nil if the
// program was just started, and needs more time.
func (h *host) refused(address string, err error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.program == nil || h.heard {
		return err
	}
	if absent := h.missing(address); absent != nil {
		return absent
	}
	return nil
}

// ready makes sure that the server runs; see [host.ready].
func (t *ServerT) ready() {
	t.waitsFor("the program to start, which can take a minute without SO_REUSEADDR")
	t.run.endResetsAfterCrash()
	var err error
	t.start, t.used, err = t.run.host.ready(t.ctx, t.run.alone.Load())
	if err != nil && t.ctx.Err() == nil {
		noRoom := errno.IsInUse(err) || errors.Is(err, syscall.EAGAIN) || errno.IsShortage(err)
		if noRoom && t.run.accepted.Load() > 0 { // the machine's fault, and not the program's (decision 28)
			t.run.breakOff(fmt.Sprintf("%v: %v", errNoRestart, err))
			t.run.giveUp(errNoRestart)
		} else {
			t.run.miss(&AbsentError{Why: err.Error()})
		}
		t.Skip("%v", err)
	}
	t.stopIfInterrupted()
}

// report adds to a failure what the program has printed. If only this check has used the
// program, it also says that the program has ended.
func (t *ServerT) report(result *Result) {
	result.used = t.used
	if result.isHindered() && t.run.alone.Load() {
		t.run.host.replace(t.start) // it may have been ending when the check connected
	}
	if result.Status != Failed {
		return
	}
	if (result.Kind == Closed || result.Kind == NotConnected) && t.run.alone.Load() {
		t.run.host.mayEnd()
	}
	ending := ""
	result.Printed, ending = t.run.host.failed(t.start)
	if ending != "" && t.run.alone.Load() && !t.used && (result.Cause == "" || result.Cause == noMoreClients) {
		result.Cause = wholeProgram(ending)
	}
}

// Unmet is [T.Unmet], but gives the end of a started program as the reason. A check sees only that a
// line is missing, and would name another check, which may pass.
func (t *ServerT) Unmet(format string, args ...any) {
	if slices.ContainsFunc(t.peers, (*Peer).IsEnded) {
		t.run.host.mayEnd()
		if start, ending := t.run.host.look(); start == t.start && ending != "" {
			t.T.Unmet("%v: %s", errReplaced, ending)
		}
	}
	t.T.Unmet(format, args...)
}

// Survives fails a check that runs alone if a started program ends within a moment. While a runtime
// such as .NET's crashes, its other threads still answer.
func (t *ServerT) Survives() {
	t.run.host.mayEnd()
	if _, ending := t.run.host.look(); ending != "" {
		t.Fail(Closed, "the server to keep running", "it ended a moment later")
	}
}

func wholeProgram(ending string) string {
	if ending == "exit status 0" {
		return "the whole program ended without an error: a server keeps accepting clients in a loop"
	}
	return fmt.Sprintf("the whole program ended (%s)", ending)
}

// dial connects to the server. If the program does not accept the check's first
// connection, an earlier check has ended it, so dial starts it again.
func (t *ServerT) dial() (net.Conn, error) {
	conn, err := t.run.dial(t.start)
	if t.opts.Server == nil || len(t.peers) > 0 {
		return conn, err
	}
	if errno.IsRefused(err) || errors.Is(err, errReplaced) {
		t.run.host.replace(t.start)
		t.ready()
		conn, err = t.run.dial(t.start)
	}
	t.log.Restart() // the program's start does not count
	return conn, err
}

// dial connects to the server under test. If the program was just started, dial
// tries until it is not refused any more. So no connection is opened only to see whether
// the server listens: a server may accept just one.
func (r *run) dial(start int) (net.Conn, error) {
	for pause := 10 * time.Millisecond; r.host.isLatest(start); pause += pause / 10 {
		conn, err := r.opts.dial(r.ctx, &r.clock)
		switch {
		case err == nil:
			r.accepted.Add(1)
			r.host.accepted()
			return conn, nil
		case errno.IsShortage(err) || r.ctx.Err() != nil:
			return nil, err
		case errno.IsRefused(err):
			err = r.host.refused(r.opts.Address, err)
		}
		if err != nil {
			r.explainAbsence(err)
			return nil, err
		}
		select {
		case <-time.After(pause):
		case <-r.ctx.Done():
			return nil, r.ctx.Err()
		}
	}
	return nil, errReplaced
}

// explainAbsence ends the run if there is no server to check.
func (r *run) explainAbsence(err error) {
	if absent, ok := errors.AsType[*AbsentError](err); ok {
		r.miss(absent)
	} else if r.accepted.Load() == 0 {
		r.miss(&AbsentError{Why: fmt.Sprintf("cannot connect to %s: %s", r.opts.Address, whyAbsent(err))})
	}
}

func whyAbsent(err error) string {
	switch {
	case errno.IsRefused(err):
		return "connection refused; start the server first, or check the port"
	case errors.Is(err, errNoRoom):
		return "no answer in time; restart the server if it still serves earlier clients, or check the address and the firewall"
	}
	return err.Error()
}

var errNoRestart = errors.New("the server could not be started again")

// miss ends the run because there is no server. If checks have run before, their results
// stay.
func (r *run) miss(absent *AbsentError) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.accepted.Load() > 0 {
		r.dead = fmt.Sprintf("%v: %s", errNoRestart, absent.Why)
		return
	}
	if r.absent == nil {
		r.absent = absent
	}
	r.giveUp(nil)
}
