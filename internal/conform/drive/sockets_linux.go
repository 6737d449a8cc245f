package drive

import (
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// firstAssigned is the first port that Linux assigns itself. Build tools and debuggers
// listen there; nobody writes such a port into a server.
const firstAssigned = 32768

// listensBeside returns an address at which the family listens instead of at address, or
// "".
func (f *family) listensBeside(address string) string {
	wanted, err := netip.ParseAddrPort(address)
	if err != nil {
		return ""
	}
	open := listening()
	found := ""
	for _, pid := range marked(f.mark) {
		for _, socket := range socketsOf(pid) {
			at, ok := open[socket]
			switch {
			case ok && at.Port() == wanted.Port() && (at.Addr().IsUnspecified() || at.Addr().Unmap() == wanted.Addr()):
				return ""
			case ok && at.Port() < firstAssigned && at.Addr().IsUnspecified():
				found = ":" + strconv.Itoa(int(at.Port()))
			case ok && at.Port() < firstAssigned:
				found = at.String()
			}
		}
	}
	return found
}

// holder describes the program that listens on the port of address. It returns "" if no
// program does.
func holder(address string) string {
	wanted, err := netip.ParseAddrPort(address)
	if err != nil {
		return ""
	}
	open := listening()
	holds := func(socket string) bool { return open[socket].Port() == wanted.Port() }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(open)), holds) {
		return ""
	}
	for _, pid := range processes() {
		if slices.ContainsFunc(socketsOf(pid), holds) {
			command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // empty if the process has just ended
			return fmt.Sprintf("process %d (%s)", pid, strings.ReplaceAll(strings.TrimRight(string(command), "\x00"), "\x00", " "))
		}
	}
	return unknownHolder // it belongs to another user
}

// listening returns the address of each listening TCP socket, by the name that links in
// /proc have.
func listening() map[string]netip.AddrPort {
	const state, listens, inode = 3, "0A", 9 // columns, and a value
	found := make(map[string]netip.AddrPort)
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, _ := os.ReadFile(file) // without IPv6 there is no second file
		for line := range strings.Lines(string(table)) {
			fields := strings.Fields(line)
			if len(fields) <= inode || fields[state] != listens {
				continue
			}
			if at, ok := parseAddress(fields[1]); ok {
				found["socket:["+fields[inode]+"]"] = at
			}
		}
	}
	return found
}

// parseAddress parses an address of /proc/net/tcp, such as 0100007F:0514. Each group of
// four bytes is reversed.
func parseAddress(text string) (netip.AddrPort, bool) {
	host, port, _ := strings.Cut(text, ":")
	raw, err := hex.DecodeString(host)
	if err != nil {
		return netip.AddrPort{}, false
	}
	for group := range slices.Chunk(raw, 4) {
		slices.Reverse(group)
	}
	ip, ok := netip.AddrFromSlice(raw)
	number, err := strconv.ParseUint(port, 16, 16)
	return netip.AddrPortFrom(ip, uint16(number)), ok && err == nil
}

// socketsOf returns the names of a process's sockets.
func socketsOf(pid int) (sockets []string) {
	files, _ := peek(pid, "fd", os.ReadDir) // none if it belongs to another user
	for _, file := range files {
		if name, err := peek(pid, "fd/"+file.Name(), os.Readlink); err == nil && strings.HasPrefix(name, "socket:") {
			sockets = append(sockets, name)
		}
	}
	return sockets
}
