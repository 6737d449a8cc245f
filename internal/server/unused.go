package server

import (
	"net"
	"net/http"
	"slices"
	"sync"
)

// unused lists the HTTP connections that wait for a request, so that they can make room for new ones.
// Any web page can make a browser open dozens of them, and none tells us which page that was.
type unused struct {
	mu    sync.Mutex // guards conns
	conns []*visitor // the first has waited longest
}

// track is the ConnState of an [http.Server].
func (u *unused) track(nc net.Conn, state http.ConnState) {
	u.mu.Lock()
	defer u.mu.Unlock()
	v := visitorOf(nc)
	u.conns = slices.DeleteFunc(u.conns, func(other *visitor) bool { return other == v })
	if state == http.StateNew || state == http.StateIdle {
		u.conns = append(u.conns, v)
	}
}

// pop removes the connection that has waited longest of those that fit, and returns it or nil.
func (u *unused) pop(fits func(*visitor) bool) *visitor {
	u.mu.Lock()
	defer u.mu.Unlock()
	for i, v := range u.conns {
		if fits(v) {
			u.conns = slices.Delete(u.conns, i, i+1)
			return v
		}
	}
	return nil
}
