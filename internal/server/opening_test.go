package server_test

import (
	"log/slog"
	"strings"
	"testing"
)

// A client that does not send plain lines sees no more than that its command is
// not supported; the log says why, once.
func TestHints(t *testing.T) {
	for name, test := range map[string]struct{ service, sends, answer, hint string }{
		"telnet":   {"chat", "\xff\xfb\x1f\xff\xfb\x20help\nhelp\n", "cmderr command not supported", "telnet negotiation"},
		"mark":     {"chat", "\ufeffhelp\nhelp\n", "cmderr command not supported", "byte order mark"},
		"UTF-16":   {"chat", "h\x00e\x00l\x00p\x00\n\x00h\x00\n", "cmderr command not supported", "UTF-16"},
		"TLS":      {"chat", "\x16\x03\x01\x02", "cmderr command not supported", "TLS on a plain port"},
		"sum":      {"sum", "\ufeff1+1\n1+1\n", "error", "byte order mark"},
		"no fault": {"chat", "x\nblåbær\n", "cmderr command not supported", ""},
	} {
		t.Run(name, func(t *testing.T) {
			log := new(notes)
			opts := options()
			opts.Log = slog.New(slog.NewTextHandler(log, nil))
			srv, addrs := start(t, opts)
			p := dial(t, addrs[test.service])
			p.send(test.sends[:1])
			p.send(test.sends[1:])
			if got := p.line(); got != test.answer {
				t.Errorf("answered %q", got)
			}
			p.Close()
			srv.Close()
			want := 0
			if test.hint != "" {
				want = 1
			}
			if n := log.count("does not speak plain lines"); n != want || !log.has(test.hint) {
				t.Errorf("%d hints, want %d with %q", n, want, test.hint)
			}
		})
	}
}

// A program that connects in an endless loop does not fill the disk with the log.
func TestLogOfManySessions(t *testing.T) {
	log := new(notes)
	opts := options()
	opts.Log = slog.New(slog.NewTextHandler(log, nil))
	srv, addrs := start(t, opts)
	for range 1100 {
		join(t, addrs["chat"]).Close() // a stop drops connections that the server has not accepted yet
	}
	srv.Close()
	for _, line := range []string{"session began", "session ended"} {
		if n := log.count(line); n != 1000 {
			t.Errorf("%d times %q, want 1000", n, line)
		}
	}
	if n := log.count("too many new sessions"); n != 1 {
		t.Errorf("the log says %d times that it leaves out sessions, want once", n)
	}
}

func (n *notes) count(text string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return strings.Count(n.text.String(), text)
}
