package rig

import (
	"strings"
	"testing"
)

func TestScreenIsBounded(t *testing.T) {
	var s Screen
	s.raw.WriteString(strings.Repeat("\a", maxShown-2))
	s.show("one")
	s.show("two")
	if s.Text() != "on" || !s.IsFull() {
		t.Errorf("got %q, full: %v", s.Text(), s.IsFull())
	}
}
