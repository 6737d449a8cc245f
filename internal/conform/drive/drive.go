// Package drive runs a client program in a pseudo-terminal and types into it, as a person
// would. The course's clients have menus, and many of them buffer their output if it goes
// to a pipe. Without a command to run, it asks a person to operate the program: see
// [ByHand].
package drive

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"

	"parley/internal/conform/rig"
	"parley/internal/errno"
)

// DefaultListen is the address for programs that contain the assignment's address.
const DefaultListen = "127.0.0.1:1300"

// Options describe the program under test.
type Options struct {
	// Command is the program and its arguments. {host} and {port} stand for the address
	// to which it must connect.
	Command []string

	Dir string // where the program runs; default is the current folder

	// Listen is the address to which the program will connect. The default is
	// [DefaultListen], or any free port if the program can learn the port.
	Listen string

	// Keys describe the program's menu. The default is that of [Template].
	Keys Keys

	open func() (*console, error) // default openConsole; tests use pipes everywhere
}

// Programs runs the same program several times.
type Programs struct{ opts Options }

var _ rig.Programs = (*Programs)(nil)

// New returns a Programs. It does not check whether the program can be started.
func New(opts Options) (*Programs, error) {
	if len(opts.Command) == 0 || opts.Command[0] == "" {
		return nil, errors.New("no command to run the client program")
	}
	if opts.Keys == nil {
		keys, err := ParseKeys("the template's keys", Template)
		if err != nil {
			return nil, err
		}
		opts.Keys = keys
	}
	if opts.open == nil {
		opts.open = openConsole
	}
	canBeTold := strings.Contains(strings.Join(opts.Command, " "), "{port}") || opts.Keys.AsksForPort()
	switch {
	case opts.Listen == "" && canBeTold:
		opts.Listen = "127.0.0.1:0"
	case opts.Listen == "":
		opts.Listen = DefaultListen
	}
	_, port, err := net.SplitHostPort(opts.Listen)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%q is not a valid address to listen on: %w", opts.Listen, err)
	case port == "0" && !canBeTold:
		return nil, errors.New("with port 0 the program must learn the port: add {port} to the command or the keys")
	}
	return &Programs{opts}, nil
}

// Listen opens the address to which the program will connect.
func (p *Programs) Listen(ctx context.Context) (net.Listener, error) {
	return listenSoon(ctx, p.opts.Listen)
}

// Together reports whether several instances may run, because each has its own port.
func (p *Programs) Together() bool { return strings.HasSuffix(p.opts.Listen, ":0") }

// Start starts the program, which must connect to address.
func (p *Programs) Start(ctx context.Context, address string, shown func(string)) (rig.Program, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	filledIn := strings.NewReplacer("{host}", host, "{port}", port)
	process, err := start(ctx, p.opts.Dir, fillIn(p.opts.Command, filledIn), p.opts.open, shown)
	if err != nil {
		return nil, err
	}
	return &program{process, p.opts.Keys, filledIn}, nil
}

// fillIn returns the command with the address that its placeholders stand for.
func fillIn(command []string, address *strings.Replacer) []string {
	filledIn := make([]string, len(command))
	for i, word := range command {
		filledIn[i] = address.Replace(word)
	}
	return filledIn
}

func listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := rig.Listen(ctx, address)
	if errno.IsInUse(err) {
		return nil, &inUseError{address, holder(address)}
	}
	return l, err
}

// inUseError means that nobody can listen at an address.
type inUseError struct {
	address string
	holder  string // the program that listens there; empty if the system only frees the port late
}

const unknownHolder = "another program"

func (e *inUseError) Error() string {
	if e.holder == "" {
		return e.address + " is blocked by connections of a program that has ended; wait a minute, or choose another address"
	}
	return fmt.Sprintf("%s is already in use by %s; stop it, or choose another address", e.address, e.holder)
}

func (e *inUseError) Unwrap() error { return syscall.EADDRINUSE } //nolint:forbidigo // errno.IsInUse knows it on all systems

// program is a process with the keys for its menu.
type program struct {
	*process
	keys    Keys
	address *strings.Replacer
}

func (p *program) Keys(action string, args ...string) (keys string, ok bool) {
	return p.keys.typed(action, args, p.address)
}

func (p *program) Asks() bool { return len(p.keys[questions]) > 0 }

func (p *program) Reply(line string) (keys string, ok bool) { return p.keys.reply(line) }
