package session_test

import (
	"fmt"
	"testing"
)

// A relief copies all large inboxes, and the whole chat waits for that. So the next short messages
// must not cause another one.
//
// Rules: P-74
func TestReliefLasts(t *testing.T) {
	const members, messages = 50, 2000
	r := newRoom(t)
	r.opts.SpamRate = 0
	r.limitMemory(1 << 20)
	talker := r.join()
	for range members {
		r.join().expect("sync\n", "modeok")
	}
	reliefs := 0
	for range messages {
		talker.expect("msg hi\n", fmt.Sprint("msgok ", members))
		if r.relieve().Dropped > 0 {
			reliefs++
		}
	}
	if reliefs == 0 || reliefs > 3 {
		t.Errorf("%d reliefs", reliefs)
	}
	r.endAll()
}
