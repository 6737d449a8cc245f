package main

import (
	"cmp"
	"context"
	"errors"
	"image/color"
	"os"

	"github.com/spf13/cobra"

	"parley/internal/chat"
	"parley/internal/chat/plain"
	"parley/internal/chat/screen"
)

type chatFlags struct {
	uplinkFlags
	config, log         string
	bell, theme         choice
	plain, mouse, title bool
}

func newChat(w world) *cobra.Command {
	f := chatFlags{
		bell:  choice{of: []string{string(chat.BellOff), string(chat.BellPrivate), string(chat.BellAll)}},
		theme: choice{value: "auto", of: []string{"auto", "dark", "light"}},
	}
	cmd := &cobra.Command{
		Use:   "chat [[NAME@]HOST[:PORT] | PROFILE]",
		Short: "Chat on the whole terminal",
		Long: `chat has public and private conversations, history, search and a view of the wire. It
reconnects by itself. Press ? for the commands. The default server is the one on this machine.

Profiles and defaults for the flags are in $XDG_CONFIG_HOME/parley/chat.toml.`,
		Example: `  parley chat
  parley chat alice@chat.example.org
  parley chat --plain alice@localhost    for screen readers`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, address, err := applyProfile(w, cmd.Flags(), f.config, cmp.Or(args...))
			if err != nil {
				return err
			}
			if err = f.run(cmd.Context(), w, name, address); errors.Is(err, chat.ErrLeft) {
				return exitError{err, exitFailed}
			}
			return err
		},
	}
	flags := cmd.Flags()
	f.register(flags)
	flags.StringVar(&f.config, configFlag, "", "TOML `file` with profiles, instead of chat.toml")
	flags.StringVar(&f.log, "log", "", "append all messages to this `file`")
	flags.Var(&f.bell, "bell", "messages that ring the bell (default off; plain mode: private)")
	flags.Var(&f.theme, "theme", "the terminal's background")
	flags.BoolVar(&f.plain, "plain", false, "print lines that never change, for screen readers")
	flags.BoolVar(&f.mouse, "mouse", false, "capture the mouse for scrolling and clicks")
	flags.BoolVar(&f.title, "title", false, "show the number of unread messages in the window's title")
	return cmd
}

func (f *chatFlags) run(ctx context.Context, w world, name, address string) (err error) {
	opts := chat.Options{Bell: chat.Bell(f.bell.value)}
	if opts.Uplink, err = f.options(name, address); err != nil {
		return err
	}
	if f.log != "" {
		file, err := os.OpenFile(f.log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
		if err != nil {
			return usagef("--log: %w", err)
		}
		defer file.Close()
		opts.Log = file
	}
	warnOfSSH(w)
	keyboard, display := asTerminal(w.in), asTerminal(w.out)
	capable := keyboard != nil && display != nil && w.terminal(w.out) != nil
	if capable && !f.plain && cmp.Or(w.getenv("ACCESSIBLE"), "0") == "0" {
		return screen.Run(ctx, screen.Options{
			Options: opts, In: keyboard, Out: display, Environ: w.environ,
			Mouse: f.mouse, Title: f.title, NoColour: w.getenv("NO_COLOR") != "",
			Background: map[string]color.Color{"dark": color.Black, "light": color.White}[f.theme.value],
		})
	}
	lines := plain.Options{Options: opts, In: w.in, Out: w.out, Discard: discardTyped(w.in), Script: keyboard == nil}
	if display != nil {
		lines.Bell = cmp.Or(opts.Bell, chat.BellPrivate)
	}
	if capable {
		lines.Terminal = keyboard
		return plain.Run(ctx, lines)
	}
	if err = orAbandon(ctx, func() error { return plain.Run(ctx, lines) }); err != nil {
		leaveNoPaste(ctx, w.in)
	}
	if errors.Is(err, plain.ErrUnsent) {
		return exitError{err, exitFailed}
	}
	return failIfRefused(err)
}
