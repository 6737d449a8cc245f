package wire

import "testing"

func TestPiecesFollowTheWrites(t *testing.T) {
	var p Pieces
	for _, step := range []struct{ writes, size, limit, changes int }{
		{1024, 4 << 10, unsent, 0},
		{31, 7, unsent, 0},
		{1, 0, unsent, 0},
		{1, 7, 256, 1},
		{640, 6, 256, 0},
		{1, 1 << 30, unsent, 1},
	} {
		changes := 0
		for range step.writes {
			if p.Wrote(step.size) {
				changes++
			}
		}
		if limit := unsent >> p.halvings; limit != step.limit || changes != step.changes {
			t.Errorf("%+v: the limit is %d after %d changes", step, limit, changes)
		}
	}
}

// Linux can join many writes to the one that has passed, so those must not allow further retries.
func TestRetriesEnd(t *testing.T) {
	var p Pieces
	passed := 0
	for range 1000 {
		for range 2 * fewPieces {
			p.Wrote(7)
		}
		if p.Retry() {
			if passed++; p.halvings != 0 || !p.Wrote(7) || p.halvings == 0 {
				t.Fatalf("a retry must lift the limit for one write: %+v", p)
			}
		}
	}
	if passed != 32 {
		t.Errorf("%d writes have passed", passed)
	}
	p.Limit(1 << 30) // no socket, so nothing waits
	if !p.Retry() {
		t.Error("no retry after the kernel was empty")
	}
}
