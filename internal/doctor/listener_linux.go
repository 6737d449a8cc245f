package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/prometheus/procfs"

	"parley/proto"
)

// listening is the state LISTEN in /proc/net/tcp.
const listening = 10

// listener returns the program that listens on a port of this machine, if we may know.
func listener(at netip.AddrPort) string {
	fs, err := procfs.NewDefaultFS()
	if err != nil || !at.Addr().IsLoopback() {
		return ""
	}
	var sockets []string
	four, _ := fs.NetTCP() //nolint:staticcheck // netlink would be one more dependency, for this alone
	six, _ := fs.NetTCP6() //nolint:staticcheck // the same
	for _, s := range append(four, six...) {
		if s.St == listening && s.LocalPort == uint64(at.Port()) {
			sockets = append(sockets, fmt.Sprintf("socket:[%d]", s.Inode))
		}
	}
	processes, _ := fs.AllProcs()
	for _, p := range processes {
		files, _ := p.FileDescriptorTargets() // those of other users stay hidden
		if slices.ContainsFunc(files, func(file string) bool { return slices.Contains(sockets, file) }) {
			name, _ := p.Comm()
			return fmt.Sprintf("%s, process %d", proto.Visible(name), p.PID)
		}
	}
	return ""
}
