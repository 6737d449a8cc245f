package chatclient

import (
	"fmt"
	"index/suffixarray"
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
	took, began := time.Since(began), time.Now()
	suffixarray.New([]byte(other.String())) // it shows how busy the machine is
	if index := time.Since(began); took > max(20*time.Second, 30*index) {
		t.Errorf("it took %v, and an index %v", took, index)
	}
}

// Removing a long line of the menu would take quadratic time.
func TestWithoutLeavesLongLines(t *testing.T) {
	long := strings.Repeat("=", 1000)
	if got := without("alice", "1. login\n"+long)("1. login" + long); got != "\n"+long {
		t.Errorf("got %.40q", got)
	}
}

// A and C are public, B and D are private.
func TestDiffer(t *testing.T) {
	for screen, want := range map[string]bool{
		"A B C D": false, "D C B A": false, "A C B D": true, "B D A C": true, "A *B C *D": true, "*D C *B A": true,
	} {
		if got := differ(screen, []string{"A", "B", "C", "D"}); got != want {
			t.Errorf("%q: %v", screen, got)
		}
	}
}

// A program that echoes keys has the line "3" in its menu.
func TestMenuSplitsNoName(t *testing.T) {
	if got := without("alicex3y", "3\n")("Sorry, Alicex3y."); got != "Sorry, \n." {
		t.Errorf("got %q", got)
	}
}
