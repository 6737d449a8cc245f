package cluster

import "time"

const (
	backlogAge = 5 * time.Second // older entries are backlog
	paceBytes  = 256 << 10       // in each
	paceTime   = time.Second / 4
)

// pace slows down the delivery of a backlog. Otherwise members who read slowly would be
// disconnected (P-71). But a node must also catch up with a busy chat. So a backlog takes at most
// backlogAge and half of the time in which it was sent.
type pace struct {
	began time.Time // when the delivery began
	first time.Time // when its first entries were sent
	bytes int       // since the last pause
}

// pause returns how long to wait after delivering so many bytes of backlog, up to an entry. The
// backlog is over only when nothing is pending in NATS, and no fetched entry waits here. A node that
// began slowly again whenever it was nearly there would never catch up.
func (p *pace) pause(now time.Time, newest Entry, fetched, bytes int) time.Duration {
	if newest.Pending == 0 && fetched == 0 {
		*p = pace{}
		return 0
	}
	if bytes == 0 {
		return 0
	}
	if p.began.IsZero() {
		p.began, p.first = now, newest.Time
	}
	if p.bytes += bytes; p.bytes < paceBytes {
		return 0
	}
	p.bytes %= paceBytes
	return min(paceTime, backlogAge+newest.Time.Sub(p.first)/2-now.Sub(p.began))
}
