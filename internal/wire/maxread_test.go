package wire_test

import (
	"net"
	"testing"
	"time"

	"parley/internal/wire"
)

// An HTTP server interrupts a read after each answer, and TLS keeps what that read has collected.
func TestAnInterruptedReadDoesNotRenewMaxRead(t *testing.T) {
	peer, ours := net.Pipe()
	defer peer.Close()
	p := &wire.Patient{Conn: ours, MaxRead: 100}
	defer p.Close()
	go func() {
		for err := error(nil); err == nil; {
			_, err = peer.Write(make([]byte, 60))
		}
	}()

	total, buf := 0, make([]byte, 60)
	for range 5 {
		_ = p.SetReadDeadline(time.Time{})
		n, _ := p.Read(buf)
		total += n
		_ = p.SetReadDeadline(time.Unix(1, 0))
		_, _ = p.Read(buf)
	}
	if total != p.MaxRead {
		t.Errorf("read %d bytes, want %d", total, p.MaxRead)
	}
}
