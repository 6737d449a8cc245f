package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/wire"
)

func newCheckClient(w world, kind conform.Target, port int) *cobra.Command {
	f := newCheckFlags()
	standard := "127.0.0.1:" + strconv.Itoa(port)
	name := map[conform.Target]string{conform.Client: "a chat client", conform.SumClient: "a client of the warm-up exercise"}[kind]
	cmd := &cobra.Command{
		Use:   string(kind) + " [HOST:PORT] [flags] [-- COMMAND...]",
		Short: "Check " + name,
		Long: fmt.Sprintf(`For each check, parley starts COMMAND in a new terminal and acts as the server. It
replaces {host} and {port} in COMMAND with the address to connect to. If COMMAND has no
{port}, parley listens at HOST:PORT, by default %s.

Windows has no such terminals. There your program gets pipes, and must flush its output
after each question. Otherwise the checks do not see it.

Without a COMMAND, parley asks you to start the program yourself, and tells you what
to type into it.`, standard),
		Example: fmt.Sprintf(`  parley check %[1]s -- java -cp target/classes no.ntnu.Main
  parley check %[1]s -- python3 client.py {host} {port}
  parley check %[1]s`, kind),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.check(cmd.Context(), w, kind, func() error {
				addresses, command, err := cutCommand(cmd, args)
				if err != nil {
					return err
				}
				listen, err := listenAt(addresses, port)
				if err == nil {
					err = f.programs(w, command, listen, standard)
				}
				if err != nil {
					return err
				}
				f.opts.Again = again(cmd, addresses, command)
				return f.ready(cmd.Context(), w, command)
			})
		},
	}
	cmd.SetFlagErrorFunc(f.refuse(w, kind))
	f.register(cmd.Flags(), 0)
	cmd.Flags().StringVar(&f.keys, "keys", "", "TOML `file` with the keys of its menu; see parley check keys")
	return cmd
}

// listenAt returns the address from the command line that the client connects to.
// It is empty if there is none.
func listenAt(addresses []string, port int) (string, error) {
	if len(addresses) == 0 {
		return "", nil
	}
	address := wire.WithPort(addresses[0], port)
	if _, err := net.ResolveTCPAddr("tcp", address); err != nil || len(addresses) > 1 {
		return "", usagef("%q is not one address to listen on; write -- before the program to check", strings.Join(addresses, " "))
	}
	return address, nil
}

// programs prepares how to start the program. It connects to listen, or else to a free
// port if it accepts one, or else to the standard address.
func (f *checkFlags) programs(w world, command []string, listen, standard string) error {
	var keys drive.Keys
	if f.keys != "" {
		text, err := os.ReadFile(f.keys)
		if err != nil {
			return usagef("--keys: %w", err)
		}
		if keys, err = drive.ParseKeys(f.keys, string(text)); err != nil {
			return usagef("--keys: %w", err)
		}
	}
	if listen == "" && !strings.Contains(strings.Join(command, " "), "{port}") && !keys.AsksForPort() {
		listen = standard
	}
	if len(command) == 0 {
		f.opts.Address, f.byHand = "started by hand", true
		f.opts.Programs = drive.ByHand(listen, w.in, w.err)
		return nil
	}
	if !drive.HasTerminals {
		fmt.Fprintln(w.err, "parley: note: on this system, your program gets pipes instead of a terminal. It must flush its output after each question.")
	}
	f.opts.Address = shellWords(command)
	programs, err := drive.New(drive.Options{Command: w.wrapped(command), Listen: listen, Keys: keys})
	if err != nil {
		return usageError{err}
	}
	f.opts.Programs = programs
	return nil
}

// ready checks that the program exists and that its address is free.
func (f *checkFlags) ready(ctx context.Context, w world, command []string) error {
	if len(command) > 0 {
		if err := w.exists(command); err != nil {
			return err
		}
	}
	soon, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	l, err := f.opts.Programs.Listen(soon)
	if err != nil && soon.Err() != nil && ctx.Err() == nil {
		fmt.Fprintln(w.err, "Waiting up to a minute for the port to become free.")
		l, err = f.opts.Programs.Listen(ctx)
	}
	if err != nil {
		return err
	}
	return l.Close()
}

func newCheckKeys(w world) *cobra.Command {
	return &cobra.Command{
		Use:   "keys",
		Short: "Print the keys that check client types into a menu",
		Long: `The file describes the menu of the course's template. For another menu, change a
copy and pass it with --keys.`,
		Example: `  parley check keys >my.toml
  parley check client --keys my.toml -- python3 client.py`,
		Args: takes(0),
		RunE: func(*cobra.Command, []string) error {
			_, err := io.WriteString(w.out, drive.Template)
			return err
		},
	}
}
