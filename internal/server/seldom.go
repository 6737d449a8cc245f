package server

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// seldom logs events that clients can cause in any number. It writes one line a second of each kind.
// The last line of a second waits for its end, so the log never ends with an outdated total.
// Any goroutine may use it.
type seldom struct {
	log *slog.Logger

	mu    sync.Mutex
	kinds map[lineKind]*second // the kinds with a line in the last second
}

// lineKind groups lines that may hide each other. Clients must not choose its texts.
type lineKind struct {
	level          slog.Level
	message, limit string
}

// second is the time after a line.
type second struct {
	end    *time.Timer
	events int   // since the line
	attrs  []any // of the newest event
}

func newSeldom(log *slog.Logger) *seldom {
	return &seldom{log: log, kinds: make(map[lineKind]*second)}
}

// Info is like [slog.Logger.Info].
func (s *seldom) Info(message string, attrs ...any) {
	s.note(lineKind{slog.LevelInfo, message, ""}, attrs)
}

// Warn is like [slog.Logger.Warn].
func (s *seldom) Warn(message string, attrs ...any) { s.WarnOfLimit(message, "", attrs...) }

// WarnOfLimit is Warn with a separate kind for each limit.
func (s *seldom) WarnOfLimit(message, limit string, attrs ...any) {
	s.note(lineKind{slog.LevelWarn, message, limit}, attrs)
}

func (s *seldom) note(kind lineKind, attrs []any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, running := s.kinds[kind]
	if !running {
		now = &second{end: time.AfterFunc(time.Second, func() { s.endSecond(kind) })}
		s.kinds[kind] = now
	}
	now.events, now.attrs = now.events+1, attrs
	if !running {
		s.write(kind, now)
	}
}

func (s *seldom) endSecond(kind lineKind) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := s.kinds[kind]; now != nil && s.write(kind, now) {
		now.end.Reset(time.Second)
	} else {
		delete(s.kinds, kind)
	}
}

// Flush writes the lines that wait. The server calls it at its end.
func (s *seldom) Flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for kind, now := range s.kinds {
		now.end.Stop()
		s.write(kind, now)
	}
	clear(s.kinds)
}

// write logs the newest event of a second, and reports whether there was one.
func (s *seldom) write(kind lineKind, now *second) bool {
	if now.events == 0 {
		return false
	}
	attrs := now.attrs
	if kind.limit != "" {
		attrs = append(attrs, "limit", kind.limit)
	}
	if now.events > 1 {
		attrs = append(attrs, "lines_skipped", now.events-1)
	}
	s.log.Log(context.Background(), kind.level, kind.message, attrs...) //nolint:sloglint // the callers pass constants
	now.events, now.attrs = 0, nil
	return true
}
