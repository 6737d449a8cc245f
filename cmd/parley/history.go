package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"parley/internal/history"
	"parley/internal/terminal"
	"parley/proto"
)

// messages passes the messages of a search or an export to a function.
type messages func(func(history.Message) error) error

func newHistory(w world) *cobra.Command {
	return family(&cobra.Command{
		Use:   "history",
		Short: "Export, search, erase and back up stored messages",
		Long: `history works on the file of parley serve --history, also while the server runs. The
file contains only public messages.`,
		Example: "  parley history search chat.db deadline",
	},
		newHistoryQuery(w, &cobra.Command{
			Use:     "export FILE",
			Short:   "Print all messages, oldest first",
			Example: "  parley history export chat.db --json messages.json",
			Args:    takes(1, "FILE"),
		}, func(ctx context.Context, args []string) messages {
			return func(show func(history.Message) error) error { return history.Export(ctx, args[0], show) }
		}),
		newHistoryQuery(w, &cobra.Command{
			Use:     "search FILE WORD...",
			Short:   "Print the messages that contain all words, best match first",
			Example: "  parley history search chat.db sockets deadline",
			Args:    takes(math.MaxInt, "FILE", "WORD"),
		}, func(ctx context.Context, args []string) messages {
			return func(show func(history.Message) error) error {
				return history.Search(ctx, args[0], strings.Join(args[1:], " "), show)
			}
		}),
		newHistoryErase(w), newHistoryBackup(w), newHistoryRestore(w))
}

// newHistoryQuery completes a command that prints messages.
func newHistoryQuery(w world, cmd *cobra.Command, find func(ctx context.Context, args []string) messages) *cobra.Command {
	form := forms[messages]{{
		flag: "json", usage: "write one JSON object per message instead", kind: `\{"id":\d+,"time":`, encode: messages.writeJSON, private: true,
	}}
	form.register(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		out := history.Paced(args[0], w.out)
		if form[0].to != "" {
			form[0].wrap = func(file io.Writer) io.Writer { return history.Paced(args[0], file) }
			return form.write(find(cmd.Context(), args), out)
		}
		onTerminal := asTerminal(w.out) != nil
		return find(cmd.Context(), args)(func(m history.Message) error {
			line := strings.TrimSuffix(string(m.Append(nil)), "\n")
			if onTerminal {
				line = proto.Visible(line)
			}
			_, err := fmt.Fprintln(out, line)
			return err
		})
	}
	return abandonable(cmd)
}

func (find messages) writeJSON(out io.Writer) error {
	return find(func(m history.Message) error {
		sender, text := m.Parts()
		_, err := fmt.Fprintln(out, visibleJSON(struct {
			ID     int64  `json:"id"`
			Time   string `json:"time"`
			Sender string `json:"sender"`
			Text   string `json:"text"`
		}{m.Stamp.ID, m.Stamp.Time, sender, text}))
		return err
	})
}

func newHistoryErase(w world) *cobra.Command {
	var user string
	var force bool
	cmd := &cobra.Command{
		Use:     "erase FILE --user NAME",
		Short:   "Erase all messages of a user",
		Example: "  parley history erase chat.db --user alice",
		Args:    takes(1, "FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if user == "" {
				return usagef("--user is missing; name the user whose messages to erase")
			}
			terminal.NotifySuspend(make(chan os.Signal, 1)) // suspended, it could keep the file locked
			removed, err := history.Erase(cmd.Context(), args[0], user)
			wordsLeft := errors.Is(err, history.ErrWouldDelay)
			if err != nil && !wordsLeft {
				return err
			}
			if _, err := fmt.Fprintf(w.out, "Erased %s of %s.\n", count(int(removed), "message"), proto.Visible(user)); err != nil || !wordsLeft {
				return err
			}
			if !force {
				return fmt.Errorf("%w; erase again with --force, or after you have stopped the server", err)
			}
			return history.Scrub(cmd.Context(), args[0])
		},
	}
	cmd.Flags().StringVar(&user, "user", "", "`name` under which the messages were sent")
	cmd.Flags().BoolVar(&force, "force", false, "rewrite a large search index even if senders must wait")
	return cmd
}
