package client_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"parley/client"
)

// TestTrace shows the bytes in the pieces in which they arrive, and the end of the stream.
func TestTrace(t *testing.T) {
	var mu sync.Mutex
	var got []string
	start := time.Now()
	opts := &client.Options{Trace: func(s client.Segment) {
		mu.Lock()
		defer mu.Unlock()
		got = append(got, fmt.Sprintf("%s %q %v", s.From, s.Bytes, s.Err))
		if s.At.Before(start) {
			t.Errorf("%q has the time %v", s.Bytes, s.At)
		}
	}}
	c := dialogue(t, opts, "> sync", "<|msg bob hi\r\nmod", "<|eok\n", "close")
	_ = c.Sync(t.Context())
	<-c.Done()
	want := []string{`client "sync\n" <nil>`, `server "msg bob hi\r\nmod" <nil>`, `server "eok\n" <nil>`, `server "" EOF`}
	if !slices.Equal(got, want) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
