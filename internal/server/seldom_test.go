package server

import (
	"testing"
	"time"
)

// A clock that is set back must not silence the log until it has caught up.
func TestLogAfterClockStepsBack(t *testing.T) {
	var s seldom
	s.last.Store(time.Now().Add(time.Hour).UnixNano())
	if !s.due() {
		t.Error("the log is silent")
	}
}
