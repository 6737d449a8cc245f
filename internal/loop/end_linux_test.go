package loop_test

import (
	"io"
	"testing"
)

// An idle client that leaves does not wait until all others have spoken.
//
// Rules: P-11
func TestEndTakesNoTurn(t *testing.T) {
	for name, linger := range map[string]int{"close": -1, "reset": 0} {
		t.Run(name, func(t *testing.T) {
			h := open(t, "polled")
			crowd, leaver, late := make([]*client, 50), h.dial(t), 0
			var gone *member
			h.loop.Do(func() { gone = h.last })
			for i := range crowd {
				crowd[i] = h.dial(t)
			}
			h.loop.Do(func() {
				h.asked = func() {
					if gone.Reads() {
						late++
					}
				}
				for _, c := range crowd {
					_, _ = io.WriteString(c, "users\n")
				}
				_ = leaver.SetLinger(linger)
				leaver.Close()
			})
			for _, c := range crowd {
				if _, err := c.lines.ReadString('\n'); err != nil {
					t.Fatal(err)
				}
			}
			if h.loop.Do(func() {}); late > 0 {
				t.Errorf("its end came after %d lines of others", late)
			}
		})
	}
}
