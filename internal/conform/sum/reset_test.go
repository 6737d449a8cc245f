package sum_test

import (
	"testing"

	"parley/internal/conform"
	"parley/internal/conform/record"
)

// Node takes a reset that comes with data for an ordinary end. So luck would decide whether a server
// without a handler for errors passes.
func TestResetComesAlone(t *testing.T) {
	results := run(t, conform.Options{Address: ofZoo(t, "sum-plays-on"), Only: []string{"sum-reset"}}).Results
	var last, before record.Event
	for _, e := range results[len(results)-1].Events {
		if e.Who == "alice" {
			last, before = e, last
		}
	}
	if before.Data != "12+" || last.At-before.At < conform.Gap {
		t.Errorf("%+v follows %+v", last, before)
	}
}
