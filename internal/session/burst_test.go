package session_test

import (
	"strings"
	"testing"

	"parley/internal/session"
)

// One round of the driver can bring a thousand messages to every inbox, and the relief comes only
// after it. Meanwhile the inboxes stop growing, and have the newest messages.
//
// Rules: P-74
func TestBurstIntoManyInboxes(t *testing.T) {
	const limit = 1 << 20
	r := newRoom(t)
	r.opts.SpamRate, r.opts.Memory = 0, session.NewMemory(limit, func() {})
	var last *peer
	for range 200 {
		last = r.join()
		last.send("sync\n")
	}
	r.join().send(strings.Repeat("msg x\n", 1000) + "msg newest\n")
	if held := r.opts.Memory.Held(); held > 3*limit {
		t.Errorf("%d bytes are held with a limit of %d", held, limit)
	}
	last.send("inbox\n")
	if last.take(limit); !strings.HasSuffix(last.got, " newest\n") {
		t.Errorf("got %q", last.got)
	}
}
