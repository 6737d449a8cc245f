package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/target"
)

func newCheckServer(w world, kind conform.Target, port int) *cobra.Command {
	f := newCheckFlags()
	name := map[conform.Target]string{conform.Server: "a chat server", conform.SumServer: "a server of the warm-up exercise"}[kind]
	cmd := &cobra.Command{
		Use:   string(kind) + " [HOST[:PORT]] [flags] [-- COMMAND...]",
		Short: "Check " + name,
		Long: fmt.Sprintf(`With a COMMAND, parley starts the server itself, and starts it again after it has ended
or failed a check. It replaces {host} and {port} in COMMAND with the address to listen
on. If COMMAND has no {port}, the server must listen at HOST:PORT, by default
127.0.0.1:%d.

Without a COMMAND, the server must already be running there. Other people may use it
during the checks. Only check a server that is yours: the checks flood it and send
incomplete lines.`, port),
		Example: fmt.Sprintf(`  parley check %[1]s -- python3 server.py
  parley check %[1]s -- java -cp out Server {port}
  parley check %[1]s 127.0.0.1:%[2]d
  parley check %[1]s --only P-6              one rule, or one check
  parley check %[1]s --html report.html      with a diagram of each check`, kind, port),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.check(cmd.Context(), w, kind, func() error {
				addresses, command, err := cutCommand(cmd, args)
				if err != nil {
					return err
				}
				if len(addresses) > 1 {
					return usagef("%q is not one address; write -- before the program to check", strings.Join(addresses, " "))
				}
				f.opts.Again = again(cmd, addresses, command)
				f.opts.Hurry = !cmd.Flags().Changed("limit") // a grade names its limit, and must not depend on the load
				return f.server(cmd.Context(), w, addresses, port, command)
			})
		},
	}
	cmd.SetFlagErrorFunc(f.refuse(w, kind))
	f.register(cmd.Flags(), serverLimit)
	cmd.Flags().BoolVar(&f.allowRemote, "allow-remote", false, "allow public addresses; only check servers that are yours")
	if kind == conform.Server {
		f.token.register(cmd.Flags())
		cmd.Flags().Lookup("step").Usage = "last `step` done, as numbered for chat servers; 0 means all"
		cmd.Flags().DurationVar(&f.opts.SpamBlock, "spam-block", conform.DefaultSpamBlock, "block duration that the server uses for spam")
	}
	return cmd
}

// cutCommand returns the arguments before and after the --. An empty variable of a shell in either
// place is an error, or the program at the default address would get the grade.
func cutCommand(cmd *cobra.Command, args []string) (addresses, command []string, err error) {
	switch at := cmd.ArgsLenAtDash(); at {
	case -1:
		addresses = args
	case len(args):
		return nil, nil, usagef("no program follows --; name one, or leave -- out")
	default:
		addresses, command = args[:at], args[at:]
	}
	for _, address := range addresses {
		if _, port, err := net.SplitHostPort(address); strings.Trim(address, "[]") == "" || err == nil && port == "" {
			return nil, nil, usagef("the address or its port is empty; write HOST:PORT, or leave it out")
		}
	}
	return addresses, command, nil
}

// server prepares the server under test, without a connection to it: a server may accept
// only one.
func (f *checkFlags) server(ctx context.Context, w world, addresses []string, port int, command []string) error {
	address := strings.Join(addresses, "")
	if address == "" && strings.Contains(strings.Join(command, " "), "{port}") {
		free, err := drive.FreeAddress(ctx)
		if err != nil {
			return err
		}
		address = free
	}
	soon, cancel := context.WithTimeout(ctx, f.opts.Timeout)
	defer cancel()
	server, err := target.Resolve(soon, target.Target{Address: address, Port: port, AllowRemote: f.allowRemote})
	if bad, ok := errors.AsType[*target.Error](err); ok {
		return usageError{bad}
	}
	if err != nil {
		return err
	}
	if f.opts.Token != "" && !server.Address().Addr().IsLoopback() {
		return usagef("--token-file: without TLS, a token travels over loopback only; run the checks on the server's machine")
	}
	f.opts.Address = server.Address().String()
	f.opts.Dial = func(ctx context.Context, _ string) (net.Conn, error) { return server.Dial(ctx) }
	if len(command) == 0 {
		return nil
	}
	f.opts.Server = &drive.Server{Command: w.wrapped(command), Address: f.opts.Address}
	return w.exists(command)
}

// exists checks that a program can be started.
func (w world) exists(command []string) error {
	_, err := exec.LookPath(command[0])
	if err == nil || w.wrap != nil && strings.HasPrefix(command[0], "/tmp/") { // a sandbox has its own
		return nil
	}
	if _, here := os.Stat(command[0]); here == nil && filepath.Base(command[0]) == command[0] {
		return fmt.Errorf("start the program: %w; write .%c%s for a file in this folder", err, filepath.Separator, command[0])
	}
	return fmt.Errorf("start the program: %w; check the command behind --", err)
}
