package drive

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/rig"
	"parley/internal/errno"
)

// Server runs a server program under test.
type Server struct {
	// Command is the program and its arguments. {host} and {port} stand for Address.
	Command []string
	Dir     string // where the program runs; default is the current folder
	Address string // where the program listens

	process *process // nil before the first start
	printed tail
}

var _ conform.ServerProgram = (*Server)(nil)

// Start starts the program in a new terminal, after it has stopped the previous one.
func (s *Server) Start(ctx context.Context) error {
	s.Stop()
	host, port, err := net.SplitHostPort(s.Address)
	if err == nil {
		err = s.awaitPort(ctx)
	}
	if err != nil {
		return err
	}
	s.printed.reset()
	process, err := start(ctx, s.Dir, fillIn(s.Command, strings.NewReplacer("{host}", host, "{port}", port)), openConsole, s.printed.add)
	if err == nil {
		s.process = process
	}
	return err
}

// BlockTime is how long a system may block the port of a program that has ended. It does so
// if the program has closed connections itself, and does not use SO_REUSEADDR.
const BlockTime = time.Minute + 5*time.Second

// dying is how long a killed program may have its port after it has lost its other marks.
// Then nobody seems to hold the port.
const dying = 5 * time.Second

// awaitPort waits until the program can listen. It returns an error if another program
// listens there.
func (s *Server) awaitPort(ctx context.Context) error {
	l, err := listenSoon(ctx, s.Address)
	if err == nil {
		return rig.Release(l)
	}
	if errno.IsInUse(err) {
		return err
	}
	return nil // the address belongs to another machine, such as a container
}

// listenSoon is listen that waits while the system blocks the port.
func listenSoon(ctx context.Context, address string) (net.Listener, error) {
	ctx, cancel := context.WithTimeout(ctx, BlockTime)
	defer cancel()
	for began := time.Now(); ; {
		l, err := listen(ctx, address)
		inUse, ok := errors.AsType[*inUseError](err)
		if !ok || inUse.holder != "" && (inUse.holder != unknownHolder || time.Since(began) >= dying) {
			return l, err
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return nil, err
		}
	}
}

// NeedsReuse reports whether only a program with SO_REUSEADDR can listen at an address. That is so
// for a minute after a server with this option, such as the checker, has closed connections there.
func NeedsReuse(ctx context.Context, address netip.AddrPort) bool {
	// Go's listeners always have the option, and its dialers never.
	dialer := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(address)}
	if _, err := dialer.DialContext(ctx, "tcp", netip.AddrPortFrom(address.Addr(), 0).String()); !errno.IsInUse(err) {
		return false
	}
	l, err := listen(ctx, address.String())
	return err == nil && l.Close() == nil
}

// ReuseAdvice returns what to add to the error of a server that did not start, if its address [NeedsReuse].
func ReuseAdvice(ctx context.Context, address string) string {
	if at, err := netip.ParseAddrPort(address); err != nil || !NeedsReuse(ctx, at) {
		return ""
	}
	return "; closed connections still block this port: wait a minute, or set SO_REUSEADDR before bind"
}

// Output returns the last lines that the program has printed, and how it has ended.
func (s *Server) Output() (last, ending string) {
	if s.process == nil { // the first start has failed
		return "", ""
	}
	select {
	case <-s.process.Ended():
		ending = s.process.Ending()
		if s.process.left {
			ending += ", and left a process in the background, where a server must not run"
		}
	default:
	}
	return s.printed.lines(), ending
}

// Elsewhere returns another address at which the program listens, or "".
func (s *Server) Elsewhere() string { return s.process.family.listensBeside(s.Address) }

// Stop ends the program and all its descendants.
func (s *Server) Stop() {
	if s.process != nil {
		s.process.Stop()
	}
}

// The last output that is kept.
const (
	tailLines = 40
	tailBytes = 4 << 10
)

// tail is the end of a program's output.
type tail struct {
	mu   sync.Mutex
	text string
}

func (t *tail) add(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text += text
	if len(t.text) > 2*tailBytes {
		t.text = strings.Clone(t.text[len(t.text)-tailBytes:])
	}
}

func (t *tail) reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = ""
}

// lines returns the last lines, without the terminal's line ends.
func (t *tail) lines() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := strings.TrimRight(strings.ReplaceAll(t.text[max(0, len(t.text)-tailBytes):], "\r\n", "\n"), "\n")
	all := strings.Split(text, "\n")
	return strings.Join(all[max(0, len(all)-tailLines):], "\n")
}

// FreeAddress returns a local address where nobody listens. Systems do not assign its port
// to others.
func FreeAddress(ctx context.Context) (string, error) {
	l, err := rig.ListenFixed(ctx, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return "", err
	}
	return l.Addr().String(), rig.Release(l)
}
