package cluster

import (
	"testing"
	"testing/synctest"
	"time"
)

// Each private message for a node that is behind waits like this.
func TestTimeoutLeavesNoWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, p := &link{ctx: t.Context()}, new(position)
		patient := p.wait(1)
		if l.reached(p, 1, time.Second) || len(p.waiting) != 1 {
			t.Errorf("%d wait, want only the patient one", len(p.waiting))
		}
		p.move(1)
		<-patient
	})
}
