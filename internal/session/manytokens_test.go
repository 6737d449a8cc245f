package session_test

import (
	"fmt"
	"testing"

	"parley/internal/session"
)

// Any stranger can guess, and the whole chat waits for the answer.
//
// Rules: X-13
func TestGuessesAmongManyTokens(t *testing.T) {
	guess := func(tokens int) func() {
		r := newRoom(t)
		for i := range tokens {
			r.opts.Tokens = append(r.opts.Tokens, fmt.Sprintf("%032d", i))
		}
		return func() { r.join().expect("token wrong\n", "cmderr wrong token") }
	}
	if one, many := session.Fastest(guess(1)), session.Fastest(guess(50_000)); many > 20*one {
		t.Errorf("a guess takes %v among many tokens, and %v with one", many, one)
	}
}
