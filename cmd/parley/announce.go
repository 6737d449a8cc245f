package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"parley/internal/server"
	"parley/proto"
)

// announce prints the addresses of the server, and writes them to the address file.
// boardPath is where the class board has its page.
func announce(addrs []server.Addr, opts *server.Options, boardPath, addrFile string, out io.Writer) error {
	if addrFile != "" {
		if err := writeAddrFile(addrFile, addrs); err != nil {
			return fmt.Errorf("--addr-file: %w", err)
		}
	}
	text := greeting(addrs, opts.Proxies, opts.ACME.Host)
	if i := indexOf(addrs, "board"); i >= 0 {
		text += fmt.Sprintf("The class board, whose address only the teacher should know:\n  http://%s%s\n", reachable(addrs[i].Addr), boardPath)
	}
	_, _ = io.WriteString(out, text) // on a full disk the chat starts too
	return nil
}

// services are the names of a server's services, and the flags for their addresses.
var services = map[string]struct{ title, flag string }{
	"chat":  {"chat", "listen"},
	"tls":   {"over TLS", "tls-listen"},
	"sum":   {"warm-up", "sum"},
	"web":   {"web page", "web"},
	"board": {"board", "board"},
	"admin": {"admin", "admin"},
}

// indexOf returns the index of a service, or -1.
func indexOf(addrs []server.Addr, service string) int {
	return slices.IndexFunc(addrs, func(a server.Addr) bool { return a.Service == service })
}

// greeting says where the server listens and how to try it. certified is the name in its
// certificate from an authority, or "".
func greeting(addrs []server.Addr, proxies server.Proxies, certified string) string {
	var b strings.Builder
	open := false
	b.WriteString("parley is listening.\n")
	for _, a := range addrs {
		fmt.Fprintf(&b, "  %-8s %s\n", services[a.Service].title, shown(a.Addr))
		open = open || !a.Addr.IP.IsLoopback()
	}
	switch {
	case open:
		b.WriteString("Other machines can reach it. To keep it to this one:\n  parley serve" + loopbackFlags(addrs) + "\n")
		b.WriteString(warning(addrs))
	case len(proxies.TCP)+len(proxies.HTTP) > 0:
		b.WriteString("Other machines can reach it only through your proxy.\n")
	default:
		b.WriteString("Only this machine can reach it.\n")
	}
	host, port, _ := net.SplitHostPort(reachable(addrs[0].Addr))
	if ip, _ := netip.ParseAddr(host); proxies.TCP.Contains(ip) {
		return b.String() + "Try it through your proxy: from this machine, the chat needs a PROXY header.\n"
	}
	address := ""
	if reachable(addrs[0].Addr) != fmt.Sprintf("127.0.0.1:%d", proto.DefaultPort) {
		address = " " + reachable(addrs[0].Addr)
	}
	fmt.Fprintf(&b, "Try it from another terminal:\n  nc %s %s      and type: msg hello\n", host, port)
	fmt.Fprintf(&b, "  parley chat%s\n  parley menu%s\n", address, address)
	if i := indexOf(addrs, "web"); i >= 0 {
		scheme, page := "http", reachable(addrs[i].Addr)
		if addrs[i].Secure {
			scheme = "https"
		}
		if certified != "" {
			page = strings.TrimSuffix(fmt.Sprintf("%s:%d", certified, addrs[i].Addr.Port), ":443")
		}
		fmt.Fprintf(&b, "or in a browser:\n  %s://%s/\n", scheme, page)
	}
	return b.String()
}

// warning is about connections without TLS.
func warning(addrs []server.Addr) string {
	if slices.ContainsFunc(addrs, func(a server.Addr) bool { return a.Secure }) {
		return "The plain port is not encrypted, so passwords and secrets do not belong there.\n"
	}
	return "Nothing is encrypted, so passwords and secrets do not belong here (see --tls-cert).\n"
}

// shown returns an address in the form of the flags.
func shown(addr *net.TCPAddr) string {
	if addr.IP.IsUnspecified() {
		return fmt.Sprintf(":%d", addr.Port)
	}
	return addr.String()
}

// loopbackFlags returns the flags that limit these services to this machine.
func loopbackFlags(addrs []server.Addr) string {
	var flags strings.Builder
	for _, a := range addrs {
		fmt.Fprintf(&flags, " --%s 127.0.0.1:%d", services[a.Service].flag, a.Addr.Port)
	}
	return flags.String()
}

// reachable returns an address for clients on this machine.
func reachable(addr *net.TCPAddr) string {
	if !addr.IP.IsUnspecified() {
		return addr.String()
	}
	return fmt.Sprintf("127.0.0.1:%d", addr.Port)
}

// writeAddrFile writes the addresses for scripts that wait for them. The file appears with
// its complete contents.
func writeAddrFile(path string, addrs []server.Addr) error {
	if old, err := os.Lstat(path); err == nil && !isAddrFile(path, old) {
		return fmt.Errorf("%s is not a file of addresses; choose another path", path)
	}
	tmp, err := os.CreateTemp(filepath.Dir(path), ".parley-addr-*")
	if err != nil {
		return err
	}
	defer os.Remove(tmp.Name()) // fails if the file has been renamed
	for _, a := range addrs {
		if _, err = fmt.Fprintf(tmp, "%s %s\n", a.Service, reachable(a.Addr)); err != nil {
			break
		}
	}
	if err = errors.Join(err, tmp.Chmod(0o644), tmp.Close()); err != nil {
		return err
	}
	return os.Rename(tmp.Name(), path)
}

var addrLines = regexp.MustCompile(`^(\S+ \S+:\d+|\s)*$`)

// isAddrFile reports whether a regular file has only addresses. Any other may be the
// history, a key, or /dev/null.
func isAddrFile(path string, info os.FileInfo) bool {
	if !info.Mode().IsRegular() || info.Size() > 1024 {
		return false
	}
	text, err := os.ReadFile(path)
	return err == nil && addrLines.Match(text)
}
