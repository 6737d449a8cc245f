package chat_test

import (
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
	"parley/internal/conform/record"
)

// Node takes a reset that comes with data for an ordinary end, so luck would decide the check.
func TestResetComesAlone(t *testing.T) {
	opts := conform.Options{Address: parley(t, time.Second), Only: []string{"users-gone-after-reset"}}
	results := run(t, chat.Checks(), opts).Results
	bob := slices.DeleteFunc(results[len(results)-1].Events, func(e record.Event) bool { return e.Who != "bob" })
	i := slices.IndexFunc(bob, func(e record.Event) bool { return strings.HasPrefix(e.Data, "msg never") })
	if i < 0 || bob[len(bob)-1].At-bob[i].At < conform.Gap {
		t.Errorf("no pause before the reset: %+v", bob)
	}
}

// Rules: P-11, P-71
func TestNameOfADisconnectedReaderIsTriedAgain(t *testing.T) {
	t.Parallel()
	var seen sync.Map
	keepsName := func(line string) string {
		first, _, _ := strings.Cut(line, "\n")
		if _, again := seen.LoadOrStore(first, true); again && strings.HasPrefix(line, "login public") && !strings.Contains(line, "other") {
			return "login !"
		}
		return line
	}
	r := runAlone(t, "outbox-limit", through(parley(t, block), func(conn net.Conn) net.Conn { return cutConn{conn, keepsName} }))
	if r.Status != conform.Failed || !strings.Contains(r.Cause, "keeps its name") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}
