package web

import (
	"net"
	"net/http"
	"time"
)

// Options say how browsers are served.
type Options struct {
	// Origins are the hosts under which we are known, besides loopback and the
	// addresses of this machine, and whose pages may connect (P-91).
	Origins []Origin
	// Refused, if not nil, is called for each request whose Host or Origin is not ours.
	// It gets the value of --web-origin that would allow the request, if there is one.
	Refused func(header, value, allow string)
	// Stripped, if not nil, is called for each request for a WebSocket that has lost its Upgrade on the way.
	Stripped func()
	// Board makes the page say that a class board shows who is connected.
	Board bool
	// Downloads, if not empty, is a folder with the files of a release. /get offers them.
	Downloads string
	// PeerTimeout is how long a browser may be unreachable (P-11). Pings allow less
	// only because of IdleTimeout.
	PeerTimeout time.Duration
	// IdleTimeout, if not nil, returns how long a browser may send nothing, not even a pong (P-70).
	// Any goroutine may call it.
	IdleTimeout func() time.Duration
	// Serve runs a session over a connection until it is closed. Before it closes that,
	// it may call end: the close frame tells why.
	Serve func(nc net.Conn, end func(Ending))
	// Go runs something that lives as long as a connection, and is waited for. It
	// reports false, and does not, when the server stops.
	Go func(func()) bool
}

type handler struct {
	Options
	machine addresses
}

// New returns what answers browsers.
func New(opts Options) http.Handler {
	h := &handler{Options: opts}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /ws", h.socket)
	mux.HandleFunc("POST /ws", h.socket) // a page asks why it was refused: browsers send Origin with POST
	if opts.Downloads != "" {
		mux.HandleFunc("GET /get", downloads(opts.Downloads).list)
		mux.HandleFunc("GET /get/{file...}", downloads(opts.Downloads).send)
	}
	mux.Handle("GET /", chatPage(opts.Board))
	return h.ownHost(mux)
}
