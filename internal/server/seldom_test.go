package server

import (
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"parley/internal/session"
)

// A clock that is set back must not silence the log until it has caught up.
func TestLogAfterClockStepsBack(t *testing.T) {
	var s seldom
	s.last.Store(time.Now().Add(time.Hour).UnixNano())
	if !s.due() {
		t.Error("the log is silent")
	}
}

// Rules: P-74
func TestLostMessagesHideNoDisconnection(t *testing.T) {
	var log strings.Builder
	s := &Server{log: slog.New(slog.NewTextHandler(&log, nil))}
	s.reportRelief(session.Relief{Dropped: 5}, 0)
	s.reportRelief(session.Relief{Disconnected: 3}, 0)
	if got := log.String(); !strings.Contains(got, "messages_dropped_so_far=5") || !strings.Contains(got, "disconnected_so_far=3") {
		t.Errorf("the log is %q", got)
	}
}

// A banned client in an endless loop must not hide that the server is full.
func TestEachLimitIsLogged(t *testing.T) {
	var log strings.Builder
	s := &Server{log: slog.New(slog.NewTextHandler(&log, nil))}
	for _, limit := range []string{notAllowed, "total"} {
		s.tellRefusal(&service{}, netip.AddrPort{}, limit)
	}
	if got := log.String(); !strings.Contains(got, "limit=total") {
		t.Errorf("the log is %q", got)
	}
}
