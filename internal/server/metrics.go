package server

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"parley/internal/cluster"
	"parley/internal/session"
	"parley/proto"
)

// fanoutBuckets are the upper bounds, in recipients, of the histogram of
// fan-out sizes.
var fanoutBuckets = []float64{0, 1, 3, 10, 30, 100, 300, 1000, 3000, 10_000, 30_000}

// registry holds all metrics. It reads counters that exist anyway only on request.
type registry struct{ *prometheus.Registry }

// counter adds a counter with one set of labels: names and values in turn.
func (r registry) counter(name, help string, value func() uint64, labels ...string) {
	r.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help, ConstLabels: pairs(labels)},
		func() float64 { return float64(value()) }))
}

func (r registry) gauge(name, help string, value func() int, labels ...string) {
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: pairs(labels)},
		func() float64 { return float64(value()) }))
}

// histogram adds a histogram and returns the function that records a value.
func (r registry) histogram(name, help string, buckets []float64) (observe func(float64)) {
	h := prometheus.NewHistogram(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets})
	r.MustRegister(h)
	return h.Observe
}

func pairs(labels []string) prometheus.Labels {
	all := prometheus.Labels{}
	for i := 0; i < len(labels); i += 2 {
		all[labels[i]] = labels[i+1]
	}
	return all
}

// newRegistry returns all metrics of s.
func (s *Server) newRegistry() *prometheus.Registry {
	r := registry{prometheus.NewRegistry()}
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	s.registerSessions(r)
	s.registerLines(r)
	if s.sessions.CanSearch {
		s.registerHistory(r)
	}
	if s.cluster != nil {
		registerCluster(r, s.cluster)
	}
	return r.Registry
}

func (s *Server) registerSessions(r registry) {
	stats := &s.stats
	for _, svc := range s.services {
		r.gauge("parley_connections", "Open connections, by service.",
			func() int { return int(svc.connected.Load()) }, "service", svc.name)
	}
	r.counter("parley_connections_refused_total", "Connections refused because of a limit, a list or a ban.", s.refusals.Load)
	r.counter("parley_requests_refused_total", "Commands refused because of --request-rate or --text-rate.", s.overBudget.Load)
	for _, reason := range session.Reasons() {
		r.counter("parley_sessions_ended_total", "Ended chat sessions, by reason.", stats.Ended[reason].Load, "reason", reason.String())
	}
	for _, result := range session.LoginResults() {
		r.counter("parley_logins_total", "`login` commands, by result.", stats.Logins[result].Load, "result", result.String())
	}
	r.gauge("parley_certificate_expiry_timestamp_seconds",
		"Time at which the certificate expires, in seconds since 1970. It is 0 without TLS, and 1 until the first one is issued.", s.expiry)
	r.gauge("parley_queued_bytes", "Bytes that wait to be sent to chat clients.", func() (queued int) {
		s.loop.Do(func() {
			for p := range s.peers {
				queued += p.Queued()
			}
		})
		return queued
	})
	r.gauge("parley_held_bytes",
		"Memory that output queues and inboxes of chat clients use.",
		func() (held int) {
			s.loop.Do(func() { held = s.sessions.Memory.Held() })
			return held
		})
	r.gauge("parley_held_limit_bytes", "Limit of parley_held_bytes, a share of --memory-limit.", s.sessions.Memory.Limit)
	r.counter("parley_memory_disconnects_total", "Clients disconnected at the memory limit, even if they were leaving.", s.memoryCuts.Load)
	r.counter("parley_memory_drops_total", "Oldest messages of the largest inboxes, dropped at the memory limit.", s.memoryDrops.Load)
	r.counter("parley_memory_shortened_total", "Queries of the history with less room, because memory was short.", s.stats.Shortened.Load)
	r.counter("parley_memory_resets_total", "Connections with the largest buffers in the kernel, reset because the container was nearly full.", s.memoryResets.Load)
}

func (s *Server) registerLines(r registry) {
	stats := &s.stats
	const received = "parley_lines_received_total"
	const receivedHelp = "Lines received from chat clients, by command."
	for verb := range stats.Lines {
		r.counter(received, receivedHelp, stats.Lines[verb].Load, "command", proto.Verb(verb).String())
	}
	r.counter(received, receivedHelp, stats.TooLong.Load, "command", "too_long")

	const sent, sentHelp = "parley_messages_total", "Messages that clients have sent, by kind."
	r.counter(sent, sentHelp, stats.Public.Load, "kind", "public")
	r.counter(sent, sentHelp, stats.Private.Load, "kind", "private")
	const delivered, deliveredHelp = "parley_deliveries_total", "Messages queued or put into an inbox, once for each recipient, by kind."
	r.counter(delivered, deliveredHelp, stats.Delivered.Load, "kind", "public")
	r.counter(delivered, deliveredHelp, stats.Private.Load, "kind", "private")
	fanout := r.histogram("parley_fanout_recipients", "Recipients of each block of public messages.", fanoutBuckets)
	stats.Fanout = func(n int) { fanout(float64(n)) }

	r.counter("parley_inbox_drops_total", "Oldest messages dropped from full inboxes.", stats.InboxDrops.Load)
	r.counter("parley_spam_blocks_total", "Times that a client was blocked because it exceeded --spam-rate, or sent much in a congestion.", stats.Blocks.Load)
	r.counter("parley_spam_refusals_total", "Messages refused because the sender was blocked.", stats.Refused.Load)
	r.counter("parley_busy_refusals_total", "Private messages refused because their recipient was busy.", stats.Busy.Load)
	r.counter("parley_query_refusals_total", "Commands history and search that were refused, usually because they took or waited too long.", stats.Unanswered.Load)
}

// registerHistory adds the metrics of the history file.
func (s *Server) registerHistory(r registry) {
	disk := s.history.Disk
	r.counter("parley_history_stored_total", "Public messages written to the history file.", func() uint64 { return disk().Stored })
	r.counter("parley_history_refused_total", "Public messages that were delivered, but could not be written.",
		func() uint64 { return disk().Refused })
	r.gauge("parley_history_waiting", "Public messages that wait for the disk.", func() int { return disk().Waiting })
	r.gauge("parley_history_failing", "1 while messages cannot be written, otherwise 0.", func() int { return oneIf(disk().Err != nil) })
	r.gauge("parley_history_backup_timestamp_seconds", "Unix time of the newest --history-backup, or 0.",
		func() int { return int(s.history.BackedUp()) })
	r.MustRegister(s.commits)
}

// publishBuckets are the upper bounds, in seconds, of how long publishing a block takes.
var publishBuckets = []float64{.0002, .0005, .001, .002, .005, .01, .02, .05, .1, .5, 1, 5, 10}

// registerCluster adds the metrics of a node.
func registerCluster(r registry, room *cluster.Room) {
	published := r.histogram("parley_cluster_publish_seconds",
		"Time from receiving a block of public messages to delivering it on the same node.", publishBuckets)
	stats := &room.Stats
	stats.Said = func(took time.Duration) { published(took.Seconds()) }
	r.gauge("parley_cluster_partitioned", "1 while the node is partitioned from the cluster, otherwise 0.",
		func() int { return oneIf(room.Partitioned() != nil) })
	r.gauge("parley_cluster_other_nodes", "Other nodes of the cluster.", func() int {
		nodes, _ := room.Others()
		return nodes
	})
	r.gauge("parley_cluster_other_users", "Users on other nodes.", func() int {
		_, users := room.Others()
		return users
	})
	r.gauge("parley_cluster_lag_blocks", "Blocks of public messages that NATS has and this node has not delivered yet, at least.",
		func() int { return int(room.Lag()) })
	r.counter("parley_cluster_received_blocks_total", "Blocks of public messages received from NATS, including the node's own.",
		stats.Heard.Load)
	r.counter("parley_cluster_local_blocks_total", "Blocks of public messages that only users of this node received.", stats.Local.Load)
	r.counter("parley_cluster_partitions_total", "Times that the node was partitioned from the cluster.", stats.Partitions.Load)
	r.counter("parley_cluster_retries_total", "Repeated requests to NATS.", stats.Retries.Load)
	r.counter("parley_cluster_private_total", "Private messages sent to other nodes.", stats.Private.Load)
	r.counter("parley_cluster_private_unanswered_total", "Private messages that the other node did not acknowledge in time.",
		stats.Unanswered.Load)
	r.counter("parley_cluster_invalid_total", "Invalid messages from NATS. Another program may be writing to its subjects.", stats.Invalid.Load)
}

func oneIf(is bool) int {
	if is {
		return 1
	}
	return 0
}
