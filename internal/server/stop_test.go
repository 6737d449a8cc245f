package server

import (
	"context"
	"runtime"
	"testing"
)

// The goroutine of a guest can come to the loop so late that the last session ends in the same round.
//
// Rules: P-73
func TestGuestComesAsTheLastSessionEnds(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // the stop must not run in between
	opts := Defaults()
	opts.Listen, opts.Sum, opts.Web = "127.0.0.1:0", Off, Off
	s, err := Listen(opts)
	if err != nil {
		t.Fatal(err)
	}
	s.open.Add(1) // the last session
	s.goWithConnection(func() {
		<-s.accepting.Done()
		for range 1000 { // the stop needs only a few rounds until it waits
			s.Ping()
		}
		s.loop.Do(func() {
			s.open.Done()
			s.open.Add(1) // as in admit
		})
		s.Ping()
		s.loop.Do(s.open.Done)
	})
	if err := s.Shutdown(context.Background()); err != nil {
		t.Error(err)
	}
}
