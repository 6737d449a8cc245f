package server

import (
	"context"
	"math"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"parley/internal/buffers"
	"parley/internal/session"
)

const (
	// leastMemory is the smallest memory limit; the program itself needs half of it.
	leastMemory = 32 << 20
	// memoryPerOutbox times the outbox limit is another lower bound. It leaves room for
	// memory that outboxes do not share.
	memoryPerOutbox = 32
	// guestSize is the memory, in bytes, of an idle connection that the loop does not poll: buffers,
	// TLS, and the stacks of goroutines. We measured 22 to 37 KiB.
	guestSize = 32 << 10
	// waiterSize is the memory of any other connection while a goroutine waits on its behalf: for a
	// query, for NATS or for the kernel. We measured 6 to 8 KiB.
	waiterSize = 8 << 10
	// defaultShare divides the memory of the machine. All excesses together take the program to twice
	// its limit, and the kernel needs buffers too (decision 30).
	defaultShare = 3
	// unknownMemory is the limit if the system does not report its memory.
	unknownMemory = 1 << 30
)

// sessionMemory returns how much of a limit sessions may hold for their peers. That is
// half of it, minus the public messages that outboxes share. The other half is for the
// program, its connections, the newest history and the garbage collector.
func sessionMemory(limit, outboxLimit int) int {
	if limit == 0 {
		return math.MaxInt
	}
	return limit/2 - session.SharedBlocks(outboxLimit)
}

// shareMemory limits the number of connections. Those that the loop does not poll get a quarter of
// the memory limit in the chat, and a sixteenth at the page. The others need little, but all may
// wait at once. If the program exceeded its limit with them, the garbage collector would run all
// the time, and the whole chat would wait.
func (s *Server) shareMemory(limit, maxConns int) {
	if limit == 0 {
		return
	}
	s.gate.maxOpen, s.gate.maxGuests = limit/2/waiterSize, limit/4/guestSize
	s.maxVisits = min(s.maxVisits, limit/16/guestSize)
	if maxConns > s.gate.maxOpen {
		s.log.Warn("the memory limit bounds the connections: raise it (--memory-limit)",
			"max_conns", maxConns, "allowed", s.gate.maxOpen, "over_tls_or_websocket", s.gate.maxGuests)
	}
}

// historyMemory returns how many bytes of the newest messages stay in memory.
func historyMemory(limit, most int) int {
	if limit == 0 {
		return most
	}
	return min(most, limit/8)
}

// LeastMemoryLimit returns the smallest memory limit for outboxes of this size.
func LeastMemoryLimit(outboxLimit int) int { return max(leastMemory, memoryPerOutbox*outboxLimit) }

// DefaultMemoryLimit returns a third of [UsableMemory].
func DefaultMemoryLimit() int { return int(UsableMemory() / defaultShare) }

// UsableMemory returns how many bytes this process may use: those of its cgroup, or those of the
// machine if it is smaller.
func UsableMemory() uint64 {
	limit := uint64(defaultShare * unknownMemory)
	if machine, err := memlimit.FromSystem(); err == nil {
		limit = machine
	}
	if group, err := memlimit.FromCgroup(); err == nil {
		limit = min(limit, group)
	}
	if high, ok := buffers.OwnCgroup().Limit(); ok { // the library ignores memory.high
		limit = min(limit, uint64(high))
	}
	return limit
}

// guardBuffers limits the kernel's memory for our connections, until stop is called.
func (s *Server) guardBuffers() (stop func()) {
	var ports []int
	for _, a := range s.Addrs() {
		ports = append(ports, a.Addr.Port)
	}
	report := func(resets int) {
		s.seldom.Warn("the container is nearly out of memory: reset the connections with the largest buffers in the kernel",
			"reset_so_far", s.memoryResets.Add(uint64(resets)))
	}
	var guard sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background())
	guard.Go(func() { s.cgroup.Guard(ctx, ports, report) })
	return func() {
		cancel()
		guard.Wait()
	}
}

// relieve reduces the memory of sessions below the limit. The loop calls it.
func (s *Server) relieve() {
	all := make([]session.Holder, 0, len(s.peers))
	for p := range s.peers {
		all = append(all, p)
	}
	r := s.sessions.Memory.Relieve(s.loop.Now(), all)
	if r == (session.Relief{}) {
		return
	}
	for p := range s.peers {
		p.Touch()
	}
	s.reportRelief(r, s.sessions.Memory.Held())
}

// reportRelief counts and logs a relief. Each kind of loss has its own line, so that neither hides the other.
func (s *Server) reportRelief(r session.Relief, held int) {
	if all := s.memoryDrops.Add(uint64(r.Dropped)); r.Dropped > 0 {
		s.seldom.Warn("memory limit reached: the largest inboxes lost messages", "messages_dropped_so_far", all, "held_bytes", held)
	}
	if all := s.memoryCuts.Add(uint64(r.Disconnected)); r.Disconnected > 0 {
		s.seldom.Warn("memory limit reached: disconnected the clients with the largest outboxes", "disconnected_so_far", all, "held_bytes", held)
	}
}
