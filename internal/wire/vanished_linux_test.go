package wire_test

import (
	"context"
	"io"
	"net"
	"runtime"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"parley/internal/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// accepted returns a connection accepted by [wire.Listen], and its other end.
func accepted(t *testing.T, silence time.Duration) (ours, theirs *net.TCPConn) {
	t.Helper()
	ln, err := wire.Listen(context.Background(), "127.0.0.1:0", silence)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	// Segments as small as on a real network, with room for only a few. On loopback one
	// segment can fill the window.
	dialer := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) {
			unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, 1448)
			unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 16<<10)
		})
	}}
	far, err := dialer.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	near, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close(); far.Close() })
	return near.(*net.TCPConn), far.(*net.TCPConn)
}

// A slow reader whose window is always closed has not vanished. TCP_USER_TIMEOUT would
// break its connection.
//
// Rules: P-11, P-71
func TestSlowReaderHasNotVanished(t *testing.T) {
	const silence = 2 * time.Second
	c, peer := accepted(t, silence)
	ended := make(chan error, 1)
	go func() {
		_, err := c.Write(make([]byte, 64<<20))
		ended <- err
	}()
	raw, err := c.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	slowly := time.NewTicker(silence / 20)
	defer slowly.Stop()
	for range 50 {
		select {
		case err := <-ended:
			t.Fatalf("it was cut while it read: %v", err)
		case <-slowly.C:
		}
		if _, err := io.ReadFull(peer, make([]byte, 4<<10)); err != nil {
			t.Errorf("reading: %v", err)
			break
		}
		_ = raw.Control(func(fd uintptr) {
			if wire.Vanished(int(fd), silence) {
				t.Error("it has vanished while it read")
			}
		})
	}
	c.Close()
	<-ended
}

// The kernel buffers little for a peer that does not read. Without the limit it buffers
// almost 4 MB.
//
// Rules: P-71
func TestKernelKeepsLittleForASilentReader(t *testing.T) {
	c, _ := accepted(t, time.Minute)
	raw, err := c.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	taken := 0
	for range 1000 { // until nothing more is accepted
		_ = raw.Control(func(fd uintptr) {
			for {
				n, err := unix.Write(int(fd), make([]byte, 64<<10))
				if err != nil {
					return
				}
				taken += n
			}
		})
	}
	if taken > 1<<20 {
		t.Errorf("the kernel took %d bytes", taken)
	}
	t.Logf("the kernel took %d bytes", taken)
}

// Nothing is signed for a client that has closed its connection, although its last bytes are unread.
func TestNoSignatureAfterAClose(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	client, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	nc, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	p := &wire.Patient{Conn: nc}
	s := wire.Signer{Signer: new(busy), Handshake: t.Context(), HungUp: p.HungUp, Places: wire.SignerPlaces()}
	_, _ = client.Write([]byte("unread"))
	if _, err := s.Sign(nil, nil, nil); err != nil {
		t.Errorf("before the close: %v", err)
	}
	client.Close()
	for began := time.Now(); !p.HungUp() && time.Since(began) < 10*time.Second; {
		runtime.Gosched()
	}
	if _, err := s.Sign(nil, nil, nil); err == nil {
		t.Error("signed after the close")
	}
}
