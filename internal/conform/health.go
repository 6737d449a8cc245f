package conform

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"parley/internal/errno"
)

// A server that a check has brought down, or broken, would fail the checks after it too.
// So the run looks at the server's health after suspicious results, and skips the checks
// that can no longer say anything.

// deathCause explains failures when a server dies during several checks. Any of them may
// have caused it.
const deathCause = "the whole server ended or hangs while several checks ran: look at the server's own output"

// blameDeath explains a failure by the death of the server if something was missing, and
// if nothing else explains it.
func (r *Result) blameDeath() {
	if r.Status == Failed && r.Cause == "" && slices.Contains([]Kind{Closed, Timeout, MissingLine, NotConnected}, r.Kind) {
		r.Cause = deathCause
	}
}

// mayBeDead reports whether a result could come from a server that has died or hangs.
func (r *run) mayBeDead(result *Result) bool {
	switch {
	case result.Kind == NotConnected || result.Kind == Closed:
		return true
	case result.isRight() || result.Excused:
		return false
	}
	return result.Took >= r.opts.Timeout // it has waited in vain
}

// suspects returns the checks during which a server may have died: the one that noticed,
// those that run now, and the previous one. That has just closed its connections.
func (r *run) suspects(id string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := []string{id}
	for _, t := range r.running {
		all = append(all, t.check.ID)
	}
	if r.before != "" && !slices.Contains(all, r.before) {
		all = append(all, r.before)
	}
	return all
}

// checkAlive connects to the server, and asks it something if it has ever answered. If
// that fails, all remaining checks are skipped, with the suspects as the reason.
func (r *run) checkAlive(suspects []string) {
	if r.opts.Programs != nil || r.ctx.Err() != nil || r.opts.isOneByOne(r.target) {
		return
	}
	r.looking.Lock()
	defer r.looking.Unlock()
	if r.isOver() || r.keepsHanging() && !r.alone.Load() {
		return
	}
	if r.opts.Server != nil {
		r.checkProgram(suspects)
		return
	}
	why := r.isDead()
	r.mu.Lock()
	defer r.mu.Unlock()
	if why != "" && r.ctx.Err() == nil {
		r.dead = why + aliveBefore(suspects)
	}
}

// keepsHanging reports whether a started server has stopped answering three times. From then on, each
// check runs alone. Together, they would wait for timeouts and probes after each hang.
func (r *run) keepsHanging() bool { return r.hangs.Load() >= 3 }

// maxSuspects limits the checks that a report names as possible causes of a death.
const maxSuspects = 4

func aliveBefore(suspects []string) string {
	switch {
	case len(suspects) == 0:
		return ""
	case len(suspects) > maxSuspects:
		return fmt.Sprintf("; it was alive before %s and %d more checks that ran together", strings.Join(suspects[:maxSuspects-1], ", "), len(suspects)-maxSuspects+1)
	}
	return "; it was alive before " + strings.Join(suspects, ", ")
}

// checkProgram looks whether a started server has ended or answers nobody. The next check
// then has a fresh one. If only one check runs at a time, it need not ask the server: a
// check that fails is repeated with a fresh one.
func (r *run) checkProgram(suspects []string) {
	start, ending := r.host.look()
	why := ""
	if ending == "" && !r.alone.Load() {
		if why = r.isDeaf(r.opts.Timeout); why != "" {
			r.host.mayEnd()
			_, ending = r.host.look()
		}
	}
	if ending != "" {
		why = "the server program ended: " + ending
	}
	if why == "" || r.ctx.Err() != nil {
		return
	}
	if r.host.replace(start); ending == "" {
		r.hangs.Add(1)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.died = cmp.Or(r.died, why+aliveBefore(suspects))
}

// isDead returns how the server was found to be dead, or "" if it is alive.
func (r *run) isDead() (how string) {
	conn, err := r.dial(0)
	if errno.IsShortage(err) {
		return "" // the check that noticed ends the run
	}
	if err != nil {
		return fmt.Sprintf("the server no longer accepts connections: %s", plainly(err))
	}
	var left sync.WaitGroup
	defer left.Wait()
	left.Go(func() { r.leave(conn) })
	// A mistake here skips all other checks, and their connections may still wait to be accepted.
	return r.isDeaf(loopTimeouts * r.opts.Timeout)
}

// leave ends a connection like [ServerT.close]. Until the server has closed its side, the client may
// still be in its list, and the next check would not be alone.
func (r *run) leave(conn net.Conn) {
	defer conn.Close()
	if half, ok := conn.(interface{ CloseWrite() error }); !ok || half.CloseWrite() != nil {
		return
	}
	soon, cancel := r.clock.within(r.ctx, farewell)
	defer cancel()
	context.AfterFunc(soon, func() { _ = conn.Close() })
	_, _ = io.Copy(io.Discard, conn)
}

// isDeaf returns how the server was found to answer nobody, or "". Its second chance lasts
// for patience.
func (r *run) isDeaf(patience time.Duration) (how string) {
	if r.answered.Load() && !r.answers("alive", r.opts.Timeout) && !r.answers("still-alive", patience) {
		return "the server no longer answers any client: look for a deadlock, or for a sleep after accept"
	}
	return ""
}

// answers reports whether the server answers a new client.
func (r *run) answers(stream string, within time.Duration) bool {
	probe := func(t *ServerT) { t.connectWithin(within, "probe").Ignore() }
	return r.try(&Check{ID: stream, Target: r.target, TestServer: probe}, stream).Status == Passed
}

// isOneByOne reports whether the server serves one client after the other, or exits after
// the first, as in the assignment's first steps. Others may wait long for a connection.
func (o *Options) isOneByOne(target Target) bool {
	const threads = 6
	return target == Server && o.Step > 0 && o.Step < threads
}

// vital returns the check without which others mean nothing, or nil.
func (r *run) vital() *Check {
	for _, c := range r.checks {
		if c.Vital {
			return c
		}
	}
	return nil
}

// checkVital repeats the vital check if suspect has failed. since says when it failed,
// for the report. A server may survive and still be broken for everybody. For
// example, a closed connection stays in its list of clients, and every message fails there.
// Checks that depend on the vital one are then skipped with that reason. A started server
// needs no such look, because a fresh one replaces it after each failure.
func (r *run) checkVital(suspect, since string) {
	vital := r.vital()
	if vital == nil || vital.ID == suspect || r.opts.Server != nil || r.isOver() || r.resultOf(suspect).Status != Failed {
		return
	}
	if before := r.resultOf(vital.ID); r.harmed != "" || !before.isRight() {
		return
	}
	// One failure proves nothing: the suspect's clients may still be leaving, and start a data race.
	for _, stream := range []string{" after ", " again after "} {
		if r.try(vital, vital.ID+stream+suspect).Status != Failed {
			return
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() == nil {
		r.harmed = fmt.Sprintf("the checks have broken the server: %s passed at first and %s", vital.ID, since)
	}
}

// dependsOn reports whether c is the other check or needs it, directly or not.
func (r *run) dependsOn(c *Check, other string) bool {
	return c.ID == other || slices.ContainsFunc(r.checks, func(need *Check) bool {
		return slices.Contains(c.Needs, need.ID) && r.dependsOn(need, other)
	})
}
