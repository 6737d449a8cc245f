package conform

import (
	"strings"
	"testing"
)

// Programs with the same mistake must get the same points, whatever their tokens are.
func TestTokensAreAlike(t *testing.T) {
	for seed := range uint64(1000) {
		token := newToken(rngFor(seed, ""))
		if strings.ContainsAny("privmsg users login inbox", token[:1]+token[len(token)-1:]) || !strings.ContainsAny(token, digits) ||
			strings.ContainsAny(token, "az09") {
			t.Fatal(token)
		}
	}
}
