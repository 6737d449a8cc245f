package server

import (
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/session"
)

// The log once ended with 14 disconnections where there were 86.
func TestLogEndsWithTheTotal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		s := newSeldom(slog.New(slog.NewTextHandler(&log, nil)))
		expect := func(want ...string) {
			t.Helper()
			s.mu.Lock()
			defer s.mu.Unlock()
			var got []string
			for line := range strings.Lines(log.String()) {
				_, attrs, _ := strings.Cut(strings.TrimSpace(line), "msg=full ")
				got = append(got, attrs)
			}
			if log.Reset(); !slices.Equal(got, want) {
				t.Errorf("the log has %q, want %q", got, want)
			}
		}
		for total := range 5 {
			s.Warn("full", "total", total+1)
		}
		expect("total=1")
		synctest.Sleep(1500 * time.Millisecond)
		s.Warn("full", "total", 6)
		expect("total=5 lines_skipped=3")
		synctest.Sleep(time.Minute)
		expect("total=6")

		s.Warn("full", "total", 7)
		s.Warn("full", "total", 8)
		expect("total=7")
		s.Flush()
		expect("total=8")
		synctest.Sleep(time.Minute)
		expect()
	})
}

// Rules: P-74
func TestLostMessagesHideNoDisconnection(t *testing.T) {
	var log strings.Builder
	s := &Server{seldom: newSeldom(slog.New(slog.NewTextHandler(&log, nil)))}
	s.reportRelief(session.Relief{Dropped: 5}, 0)
	s.reportRelief(session.Relief{Disconnected: 3}, 0)
	if got := log.String(); !strings.Contains(got, "messages_dropped_so_far=5") || !strings.Contains(got, "disconnected_so_far=3") {
		t.Errorf("the log is %q", got)
	}
}

// A banned client in an endless loop must not hide that the server is full.
func TestEachLimitIsLogged(t *testing.T) {
	var log strings.Builder
	s := &Server{seldom: newSeldom(slog.New(slog.NewTextHandler(&log, nil)))}
	for _, limit := range []string{notAllowed, "total"} {
		s.tellRefusal(&service{}, netip.AddrPort{}, limit)
	}
	if got := log.String(); !strings.Contains(got, "limit=total") {
		t.Errorf("the log is %q", got)
	}
}

// The guard of the cgroup is the last part of a server that stops.
func TestStopLogsTheLastReset(t *testing.T) {
	var log strings.Builder
	opts := Defaults()
	opts.Listen, opts.Sum, opts.Web = "127.0.0.1:0", Off, Off
	opts.Log = slog.New(slog.NewTextHandler(&log, nil))
	s, err := Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	s.stopGuard = func() {
		s.seldom.Warn("reset", "total", 1)
		s.seldom.Warn("reset", "total", 2)
	}
	if s.Close(); !strings.Contains(log.String(), "total=2") {
		t.Errorf("the log is %q", log.String())
	}
}

// Rules: P-76
func TestEachRateIsLogged(t *testing.T) {
	var log strings.Builder
	s := &Server{seldom: newSeldom(slog.New(slog.NewTextHandler(&log, nil))), gate: newGate(0, Admission{RequestRate: 1})}
	v, now := &visit{svc: &service{server: s}, remote: netip.MustParseAddrPort("192.0.2.1:1")}, time.Now()
	v.svc.opts.TextRate = 1
	for range 1000 {
		v.Affords(now)
		v.AffordsText(now, 1000)
	}
	s.seldom.Flush()
	for _, flag := range []string{"--request-rate", "--text-rate"} {
		if strings.Count(log.String(), "limit="+flag) < 2 { // the first refusal, and the last
			t.Errorf("the log lacks a line about %s: %q", flag, log.String())
		}
	}
}
