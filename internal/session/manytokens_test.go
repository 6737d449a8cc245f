package session_test

import (
	"fmt"
	"testing"
	"time"
)

// Any stranger can guess, and the whole chat waits for the answer.
//
// Rules: X-13
func TestGuessesAmongManyTokens(t *testing.T) {
	r := newRoom(t)
	for i := range 50_000 {
		r.opts.Tokens = append(r.opts.Tokens, fmt.Sprintf("%032d", i))
	}
	began := time.Now()
	for range 1000 {
		r.join().expect("token wrong\n", "cmderr wrong token")
	}
	if took := time.Since(began); took > 3*time.Second {
		t.Errorf("the guesses took %v", took)
	}
}
