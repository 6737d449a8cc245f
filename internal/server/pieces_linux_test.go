package server_test

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Each short write that waits in the kernel can hold a page of 32 KiB.
//
// Rules: P-71, P-74
func TestKernelHoldsFewShortWrites(t *testing.T) {
	const writes, most = 1500, 300
	for service, size := range map[string]int{"chat": len("msg a x\n"), "tls": len("msg a x\n") + 22} {
		t.Run(service, func(t *testing.T) {
			opts := options()
			opts.TLSCert, opts.TLSKey = writeCertificate(t, t.TempDir(), 1)
			opts.TLSListen, opts.SpamRate = "127.0.0.1:0", 0
			_, addrs := start(t, opts)
			conn := dialNarrow(t, addrs[service])
			if service == "tls" {
				conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
			}
			io.WriteString(conn, "help\n")
			if _, err := conn.Read(make([]byte, 1)); err != nil { // from now on it is a member
				t.Fatal(err)
			}
			fd := farEnd(t, conn.LocalAddr().(*net.TCPAddr))
			unsent := func() int { n, _ := unix.IoctlGetInt(fd, unix.SIOCOUTQNSD); return n }
			sender := dial(t, addrs["chat"])
			sender.expect("login a", "loginok")
			for unsent() < 16<<10 { // until the window is closed
				sender.expect("msg "+strings.Repeat("x", 4000), "msgok 1")
			}
			before := unsent()
			for range writes {
				sender.expect("msg x", "msgok 1")
			}
			if n := (unsent() - before) / size; n > most {
				t.Errorf("the kernel holds %d short messages", n)
			}
		})
	}
}
