package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"strings"

	"github.com/spf13/cobra"

	"parley/internal/access"
	"parley/internal/menu"
	"parley/internal/terminal"
)

func newMenu(w world) *cobra.Command {
	opts := menu.Options{Address: menu.DefaultAddress}
	var secure bool
	var ca string
	var token tokenFile
	cmd := &cobra.Command{
		Use:   "menu [HOST[:PORT]]",
		Short: "Chat with a numbered menu",
		Long: `menu is the text client of the course's assignment. You choose each action by its
number. The default server is the one on this machine.`,
		Example: `  parley menu
  parley menu chat.example.org
  parley menu --tls chat.example.org
  parley menu --trace      show every line on the wire`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := checkTimeout(opts.Timeout); err != nil {
				return err
			}
			if opts.TLS, err = clientTLS(secure, ca); err != nil {
				return err
			}
			if opts.Token, err = token.read(); err != nil {
				return err
			}
			if len(args) > 0 {
				opts.Address = args[0]
			} else if opts.TLS != nil {
				opts.Address = defaultHost
			}
			return runMenu(cmd.Context(), w, opts)
		},
	}
	token.register(cmd.Flags())
	cmd.Flags().BoolVar(&opts.Trace, "trace", false, "show every line sent and received")
	cmd.Flags().DurationVar(&opts.Timeout, "timeout", menu.DefaultTimeout, "time to wait for an answer")
	cmd.Flags().BoolVar(&secure, "tls", false, "connect over TLS")
	cmd.Flags().StringVar(&ca, "tls-ca", "", "trust only this PEM `file` or sha256:FINGERPRINT; implies --tls")
	return cmd
}

// runMenu runs the menu behind a line editor, if the terminal can have one.
func runMenu(ctx context.Context, w world, opts menu.Options) error {
	warnOfSSH(w)
	opts.After = terminal.After
	keyboard := asTerminal(w.in)
	if keyboard == nil || asTerminal(w.terminal(w.out)) == nil {
		opts.Discard = discardTyped(w.in)
		opts.Busy = func() bool { return keyboard != nil && terminal.HasInput(keyboard) }
		return orAbandon(ctx, func() error { return menu.Run(ctx, w.in, w.out, opts) })
	}
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	editor, err := terminal.Edit(keyboard, w.out, interrupt)
	if err != nil {
		return err
	}
	defer editor.Close()
	opts.Discard, opts.Keys, opts.Busy = editor.Discard, editor.Keys, editor.Busy
	if err = menu.Run(ctx, editor, editor, opts); ctx.Err() != nil {
		return exitError{code: exitInterrupted}
	}
	return err
}

// defaultHost is this machine. The port depends on TLS.
const defaultHost = "127.0.0.1"

// clientTLS returns the TLS settings of a client; nil means a plain connection.
func clientTLS(secure bool, ca string) (*tls.Config, error) {
	if ca == "" {
		if !secure {
			return nil, nil //nolint:nilnil // nil is a valid value
		}
		return &tls.Config{MinVersion: tls.VersionTLS12}, nil
	}
	if digits, ok := strings.CutPrefix(ca, fingerprintPrefix); ok {
		return pinnedTLS(digits)
	}
	text, err := access.ReadText(ca)
	if err != nil {
		return nil, usagef("--tls-ca: %w", err)
	}
	known := x509.NewCertPool()
	if !known.AppendCertsFromPEM(text) {
		return nil, usagef("--tls-ca: %s contains no PEM certificate", ca)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: known}, nil
}
