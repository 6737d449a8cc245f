package cluster_test

import (
	"testing"
	"time"

	"parley/internal/cluster"
)

// A backlog arrives at 1 MiB/s, unless the node would never catch up at that pace.
//
// Rules: P-71
func TestPace(t *testing.T) {
	const piece = 64 << 10
	for name, c := range map[string]struct {
		bursts, mebibytes int // of each burst
		gap, want         time.Duration
	}{
		"one burst":   {1, 4, 0, 4 * time.Second},
		"rare bursts": {10, 2, time.Minute, 20 * time.Second},
		"a busy chat": {61, 5, time.Second, 35 * time.Second},
	} {
		var p cluster.Pace
		sent, now := time.Unix(0, 0), time.Unix(1000, 0)
		for range 2 { // an earlier backlog changes nothing
			began := now
			for range c.bursts {
				for range c.mebibytes << 20 / piece {
					now = now.Add(max(p.Pause(now, cluster.Entry{Time: sent, Pending: 1}, 0, piece), 0))
				}
				p.Pause(now, cluster.Entry{Time: sent}, 1, 0) // not quite old enough, and the newest when NATS sent it
				sent = sent.Add(c.gap)
			}
			if took := now.Sub(began); took != c.want {
				t.Errorf("%s: took %v, want %v", name, took, c.want)
			}
			p.Pause(now, cluster.Entry{Time: now}, 0, 0)
		}
	}
}
