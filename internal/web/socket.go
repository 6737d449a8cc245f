package web

import "net/http"

// Ending is why a session over WebSocket has ended, as far as its close frame
// tells it (P-91).
type Ending int

// The endings.
const (
	Done      Ending = iota // the browser has left, or the session ended in order
	Stopping                // the server stops
	NotServed               // a slow reader, or one that was silent
	Full                    // there was no room for it
	Unwelcome               // kicked, banned, or without a token
	Lost                    // it broke the rules, or seems to have vanished
	Crowded                 // refused while too many others are closing: nobody waits for its close frame
	Displaced               // its name belongs to another client now
)

var codes = map[Ending]int{
	Done: normalClosure, Stopping: goingAway, NotServed: policyViolated, Full: tryAgainLater, Unwelcome: unwelcome,
	Lost: policyViolated, Crowded: tryAgainLater, Displaced: conflict,
}

// socket answers a request for /ws.
func (h *handler) socket(w http.ResponseWriter, r *http.Request) {
	if !h.ownOrigin(w, r) {
		return
	}
	if h.Stripped != nil && r.Header.Get("Sec-Websocket-Key") != "" && !asksForUpgrade(r) {
		h.Stripped()
	}
	nc, early, ok := upgrade(w, r)
	if !ok {
		return
	}
	// The handler's goroutine has the stack of a whole HTTP server; this one has
	// not, and it lives as long as the connection.
	c := newConn(nc, early, h.Options)
	if !h.Go(func() { h.carry(c) }) {
		_ = nc.Close()
	}
}

// carry lets a session speak over c until one of them ends.
func (h *handler) carry(c *conn) {
	go c.receive()
	h.Serve(c, c.endsWith)
	_ = c.Close()
}
