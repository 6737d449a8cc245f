package wire

import (
	"testing"

	"golang.org/x/sys/unix"
)

// Rules: P-73
func TestRetransmissionGetsTimeToArrive(t *testing.T) {
	for name, c := range map[string]struct {
		unix.TCPInfo
		want bool
	}{
		"the third has no answer":  {unix.TCPInfo{Unacked: 5, Backoff: 3, Last_data_sent: 1500}, true},
		"the fourth is on its way": {unix.TCPInfo{Unacked: 5, Backoff: 4, Last_data_sent: 10}, true},
		"the fourth has no answer": {unix.TCPInfo{Unacked: 5, Backoff: 4, Last_data_sent: 1500}, false},
		"all is acknowledged":      {unix.TCPInfo{}, false},
	} {
		if got := makesProgress(&c.TCPInfo); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
