package server_test

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Each short write that waits in the kernel can hold a page of 32 KiB, so only a few may wait. That
// must not disconnect a reader sooner.
//
// Rules: P-71, P-74
func TestKernelHoldsFewShortWrites(t *testing.T) {
	for _, service := range []string{"chat", "tls"} {
		t.Run(service, func(t *testing.T) {
			opts := options()
			opts.TLSCert, opts.TLSKey = writeCertificate(t, t.TempDir(), 1)
			opts.TLSListen, opts.SpamRate, opts.WriteTimeout = "127.0.0.1:0", 0, 5*time.Second
			_, addrs := start(t, opts)
			conn := dialNarrow(t, addrs[service])
			if service == "tls" {
				conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
			}
			for in, i := bufio.NewReader(conn), 0; i < 100; i++ {
				io.WriteString(conn, "async\n")
				if _, err := in.ReadString('\n'); err != nil {
					t.Fatal(err)
				}
			}
			fd := farEnd(t, conn.LocalAddr().(*net.TCPAddr))
			if limit, err := unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT); limit > 1<<10 || err != nil {
				t.Fatalf("after short writes, the kernel accepts %d bytes (%v)", limit, err)
			}
			sender := dial(t, addrs["chat"])
			for range 400 {
				sender.expect("msg "+strings.Repeat("x", 100), "msgok 1")
			}
			users := sender.until("users", func(users string) bool {
				unsent, _ := unix.IoctlGetInt(fd, unix.SIOCOUTQNSD)
				return unsent > 30_000 || strings.Count(users, " ") < 2
			})
			if strings.Count(users, " ") < 2 {
				t.Error("the reader is disconnected although the kernel had room")
			}
		})
	}
}
