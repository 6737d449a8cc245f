package sum

import (
	"strings"
	"testing"

	"parley/proto"
)

// Rules: S-1
func TestRequestFitsIntoALine(t *testing.T) {
	longest := "1+" + strings.Repeat("9", proto.MaxLine-2)
	if is := aRequest().Is; !is(longest) || is(longest+"9") {
		t.Errorf("a request must have at most %d bytes", proto.MaxLine)
	}
}
