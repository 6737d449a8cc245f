package server_test

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"os"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// Socket options are read back from the connections that each listener has accepted.
//
// Rules: P-11, P-71
func TestSocketOptionsOfAcceptedConnections(t *testing.T) {
	t.Run("opened", func(t *testing.T) { checkListeners(t, false, false) })
	t.Run("inherited", func(t *testing.T) { checkListeners(t, true, false) })
	t.Run("inherited with MPTCP", func(t *testing.T) {
		fd, _ := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, unix.IPPROTO_MPTCP) // an error shows below
		defer unix.Close(fd)
		if _, err := unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE); err != nil {
			t.Skipf("this kernel has no MPTCP with our options: %v", err)
		}
		checkListeners(t, true, true)
	})
}

func checkListeners(t *testing.T, inherited, multipath bool) {
	opts := options()
	opts.TLSCert, opts.TLSKey = writeCertificate(t, t.TempDir(), 1)
	opts.TLSListen, opts.Web, opts.Admin = "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0"
	early := make(map[string]*peer) // connections from before the start, by address
	if inherited {
		var config net.ListenConfig
		config.SetMultipathTCP(multipath)
		for _, address := range []*string{&opts.Listen, &opts.TLSListen, &opts.Sum, &opts.Web, &opts.Admin} {
			ln, err := config.Listen(t.Context(), "tcp", *address)
			if err != nil {
				t.Fatal(err)
			}
			*address, opts.Inherited = ln.Addr().String(), append(opts.Inherited, ln.(*net.TCPListener))
			early[*address] = dial(t, *address)
		}
	}
	_, addrs := start(t, opts)
	insecure := &tls.Config{InsecureSkipVerify: true} // what it says is no matter here
	for service, speak := range map[string]struct {
		secure bool
		say    string
	}{
		"chat":  {false, "help\n"},
		"tls":   {true, "help\n"},
		"sum":   {false, "1+1\n"},
		"web":   {true, "GET /nowhere HTTP/1.1\r\nHost: localhost\r\n\r\n"},
		"admin": {false, "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"},
	} {
		t.Run(service, func(t *testing.T) {
			p := dial(t, addrs[service])
			var conn net.Conn = p
			if speak.secure {
				conn = tls.Client(p, insecure)
			}
			if _, err := io.WriteString(conn, speak.say); err != nil {
				t.Fatal(err)
			}
			if _, err := bufio.NewReader(conn).ReadString('\n'); err != nil { // from now on it is accepted
				t.Fatal(err)
			}
			checkSocket(t, multipath, farEnd(t, p.LocalAddr().(*net.TCPAddr)))
			if inherited {
				checkSocket(t, multipath, farEnd(t, early[addrs[service]].LocalAddr().(*net.TCPAddr)))
			}
		})
	}
}

// checkSocket reads every option back that is set on purpose.
func checkSocket(t *testing.T, multipath bool, fd int) {
	t.Helper()
	for name, o := range map[string]struct{ level, option, want int }{
		"SO_REUSEADDR":                     {unix.SOL_SOCKET, unix.SO_REUSEADDR, 1},
		"SO_KEEPALIVE":                     {unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
		"TCP_KEEPIDLE, in s":               {unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, 10},
		"TCP_KEEPINTVL, in s":              {unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, 2},
		"TCP_KEEPCNT":                      {unix.IPPROTO_TCP, unix.TCP_KEEPCNT, 5},
		"TCP_USER_TIMEOUT, which we avoid": {unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 0},
		"TCP_NODELAY":                      {unix.IPPROTO_TCP, unix.TCP_NODELAY, 1},
		"TCP_THIN_LINEAR_TIMEOUTS":         {unix.IPPROTO_TCP, unix.TCP_THIN_LINEAR_TIMEOUTS, 1},
		"TCP_NOTSENT_LOWAT":                {unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, 128 << 10},
		"SO_RCVBUF":                        {unix.SOL_SOCKET, unix.SO_RCVBUF, 256 << 10},
	} {
		if multipath && o.option == unix.TCP_THIN_LINEAR_TIMEOUTS { // its listeners do not pass that on
			continue
		}
		if got, err := unix.GetsockoptInt(fd, o.level, o.option); got != o.want || err != nil {
			t.Errorf("%s is %d, want %d (%v)", name, got, o.want, err)
		}
	}
}

// farEnd is the descriptor, in this very process, of the server's end of a
// connection.
func farEnd(t *testing.T, client *net.TCPAddr) int {
	t.Helper()
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		fd, _ := strconv.Atoi(f.Name())
		peer, err := unix.Getpeername(fd)
		if err != nil {
			continue // not a socket, or not connected
		}
		if port := portOf(peer); port == client.Port {
			return fd
		}
	}
	t.Fatal("this process has no socket whose peer is " + client.String())
	return -1
}

func portOf(a unix.Sockaddr) int {
	switch a := a.(type) {
	case *unix.SockaddrInet4:
		return a.Port
	case *unix.SockaddrInet6:
		return a.Port
	}
	return 0
}

// However many requests there is no place for, few of them take up a descriptor: the
// others would take those of the chat.
//
// Rules: P-72
func TestRefusedRequestsTakeFewDescriptors(t *testing.T) {
	const crowd, places, closing = 200, 8, 32
	opts := options()
	opts.Web, opts.MaxConnsPerIP = "127.0.0.1:0", places
	_, addrs := start(t, opts)
	for i := range crowd {
		p := dial(t, addrs["web"])
		if i >= places { // the first ones wait; the others are refused
			_, _ = io.Copy(io.Discard, p) // to the end, which comes once nothing more is held for it
		}
	}
	_, text, _ := net.SplitHostPort(addrs["web"])
	port, _ := strconv.Atoi(text)
	if open := accepted(t, port); open > places+closing {
		t.Errorf("%d connections are open, want %d at the most", open, places+closing)
	}
}

// accepted is how many connections this very process has accepted at a port.
func accepted(t *testing.T, port int) (n int) {
	t.Helper()
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		fd, _ := strconv.Atoi(f.Name())
		if _, err := unix.Getpeername(fd); err != nil {
			continue // not connected
		}
		if own, err := unix.Getsockname(fd); err == nil && portOf(own) == port {
			n++
		}
	}
	return n
}
