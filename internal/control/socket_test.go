package control

import (
	"encoding/json"
	"io"
	"net"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
)

// The chat needs the descriptors, so further requests wait in the socket's queue.
func TestConnectionsAreLimited(t *testing.T) {
	var begun atomic.Int64
	full, release := make(chan struct{}), make(chan struct{})
	path := filepath.Join(t.TempDir(), "s")
	stop, err := Serve(path, func(Request) Reply {
		if begun.Add(1) == maxConns {
			close(full)
		}
		<-release
		return Reply{}
	})
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	conns := make([]net.Conn, 6*maxConns)
	for i := range conns {
		runtime.Gosched() // or the requests might all queue before the first is accepted
		if conns[i], err = new(net.Dialer).DialContext(t.Context(), "unix", path); err == nil {
			defer conns[i].Close()
			err = json.NewEncoder(conns[i]).Encode(Request{})
		}
		if err != nil {
			close(release)
			t.Fatal(err)
		}
	}
	<-full
	if n := begun.Load(); n > maxConns {
		t.Errorf("%d requests run at once", n)
	}
	close(release)
	for _, conn := range conns {
		if reply, err := io.ReadAll(conn); len(reply) == 0 {
			t.Fatalf("a request got no reply: %v", err)
		}
	}
}
