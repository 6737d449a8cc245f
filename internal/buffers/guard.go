// Package buffers keeps the kernel's socket buffers from using up the memory of a container (P-74).
// Linux charges them to the cgroup, and kills the server when that is full. See decision 61.
package buffers

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"
)

// Guard watches the cgroup until ctx ends. When that is nearly full, Guard resets the connections
// with the largest buffers, and reports their number. Their owners see a broken connection, and
// still have to close it. It resets only connections of this process at one of the local ports.
func (c Cgroup) Guard(ctx context.Context, ports []int, report func(resets int)) {
	for ctx.Err() == nil {
		u, ok := c.usage()
		pause := u.pause()
		if !ok {
			pause = longestPause
		} else if u.sockets > u.budget() {
			began := time.Now()
			if n := shed(sockets(), u, ports); n > 0 {
				report(n)
				continue // more has arrived meanwhile
			}
			pause = max(pause, min(10*time.Since(began), 10*shortestPause)) // others hold the memory
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// budget returns how many bytes sockets may hold. A quarter of the cgroup stays free, for the program
// file and for what arrives until the next look. Sockets get an eighth in any case.
func (u usage) budget() int64 { return max(u.limit/4*3-u.other, u.limit/8) }

const (
	shortestPause = 10 * time.Millisecond
	longestPause  = time.Second
	fillRate      = 2 // bytes per nanosecond; more than a link of 10 Gbit/s brings
)

// pause returns how long the budget lasts at least. The kernel has no event for this.
func (u usage) pause() time.Duration {
	return min(max(time.Duration((u.budget()-u.sockets)/fillRate), shortestPause), longestPause)
}

// socket is a descriptor that somebody else owns.
type socket struct {
	fd    int
	held  int64 // bytes
	stuck bool  // its peer takes no output
}

// blame puts stuck sockets first. Many small ones would otherwise displace each reader that has a
// message on its way.
func (s socket) blame() int64 {
	if s.stuck {
		return s.held + math.MaxInt32
	}
	return s.held
}

// sockets returns those that hold memory. It asks each descriptor, so it finds connections in any
// state. That includes handshakes, HTTP requests, and the unsent output after a close.
func sockets() (all []socket) {
	for fd := range int(number(read("/proc/self/status"), "FDSize:")) {
		if held := heldBy(fd); held > 0 {
			all = append(all, socket{fd, held, isStuck(fd)})
		}
	}
	return all
}

// shed resets sockets until the others fit into the budget, and returns their number.
func shed(all []socket, u usage, ports []int) (resets int) {
	var ours int64
	for _, s := range all {
		ours += s.held
	}
	u.other += max(u.sockets-ours, 0) // those of other programs, and those left to the kernel
	slices.SortFunc(all, func(a, b socket) int { return cmp.Compare(b.blame(), a.blame()) })
	for _, s := range all {
		if ours <= u.budget() {
			break
		}
		if ours -= s.held; s.reset(ports) {
			resets++
		}
	}
	return resets
}
