package main

import (
	"math"
	"testing"
)

// TestQueueMatchesTheory simulates one server with a fixed time for each line. The
// formula of Pollaczek and Khinchine predicts the delay. Only NATS takes time here.
func TestQueueMatchesTheory(t *testing.T) {
	for _, load := range []float64{0.3, 0.6, 0.9} {
		const service = 1000.0
		out := scenario{Nodes: 1, Users: 1, Rate: load * 1e6 / service, Duration: 250, NATS: service}.simulate()
		mean := 0.0
		for _, delay := range out.delays {
			mean += delay / float64(len(out.delays))
		}
		want := service + load*service/(2*(1-load))
		if math.Abs(mean-want) > 0.05*want {
			t.Errorf("at %.1f lines took %.0f µs on average, and theory predicts %.0f", load, mean, want)
		}
	}
}

// TestBusyMatchesFormula simulates a low and a high rate. At the low rate no lines
// gather, so the formula predicts the CPU time. At the high rate, lines share writes and
// delays stay limited.
func TestBusyMatchesFormula(t *testing.T) {
	costs := model{Publish: 200, Block: 100, Line: 5, Write: 4, Queue: 0.1, NATS: 100, NATSNode: 50}
	out, want := scenario{Nodes: 4, Users: 100, Rate: 50, Duration: 200, model: costs}.simulate(), costs.busy(100, 50, 4)
	if math.Abs(out.Busy-want) > 0.05*want {
		t.Errorf("busy %.4f, and the formula predicts %.4f", out.Busy, want)
	}
	if costs.busy(10_000, 100, 4) < 2 {
		t.Fatal("the high rate is too low")
	}
	if out := (scenario{Nodes: 4, Users: 10_000, Rate: 100, Duration: 20, model: costs}).simulate(); out.Busy > 1.001 || out.P99 > 1000 {
		t.Errorf("busy %.2f, p99 %.0f ms", out.Busy, out.P99)
	}
}

// TestBurstsAreLater compares bursts with single lines at the same average rate.
func TestBurstsAreLater(t *testing.T) {
	s := scenario{Nodes: 2, Users: 1000, Rate: 150, Duration: 600, Publish: 200, Block: 100, Write: 4, NATS: 100}
	calm := s.simulate()
	s.Bursty = true
	bursty := s.simulate()
	if many, wanted := float64(len(bursty.delays)), float64(len(calm.delays)); math.Abs(many-wanted) > 0.15*wanted {
		t.Errorf("%.0f lines, one by one %.0f", many, wanted)
	}
	if bursty.P99 < 1.2*calm.P99 {
		t.Errorf("p99 %.1f ms, one by one %.1f", bursty.P99, calm.P99)
	}
}
