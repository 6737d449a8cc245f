package wire

import "testing"

func TestPiecesFollowTheWrites(t *testing.T) {
	var p Pieces
	for _, step := range []struct{ writes, size, limit, changes int }{
		{1024, 4 << 10, unsent, 0},
		{31, 7, unsent, 0},
		{1, 0, unsent, 0},
		{1, 7, 96 << 10, 1},
		{96, 7, 256, 3},
		{640, 6, 256, 0},
		{1, 1 << 30, unsent, 1},
	} {
		changes := 0
		for range step.writes {
			if p.Wrote(step.size) {
				changes++
			}
		}
		if limit := unsent - int(p.less); limit != step.limit || changes != step.changes {
			t.Errorf("%+v: the limit is %d after %d changes", step, limit, changes)
		}
	}
}
