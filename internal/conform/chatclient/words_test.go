package chatclient

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// Nothing can interrupt the comparison of two screens, so its time must not grow with the square
// of their size.
func TestOwnOfLargeScreens(t *testing.T) {
	var screen, other strings.Builder
	letters := strings.NewReplacer("0", "a", "1", "b")
	for i := range 100_000 {
		line := letters.Replace(fmt.Sprintf("%017b\n", i))
		screen.WriteString(line)
		other.WriteString("> " + line) // no line is equal, but each is a part of one
	}
	began := time.Now()
	if got := own(screen.String()+"refused at 12:30\n", other.String()); got != "refused at" {
		t.Errorf("got %q", got)
	}
	if took := time.Since(began); took > 20*time.Second {
		t.Errorf("it took %v", took)
	}
}
