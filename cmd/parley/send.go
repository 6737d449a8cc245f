package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/spf13/cobra"

	"parley/internal/chat"
	"parley/internal/chat/uplink"
	"parley/internal/terminal"
)

func newSend(w world) *cobra.Command {
	var f uplinkFlags
	var to string
	cmd := &cobra.Command{
		Use:   "send [NAME@]HOST[:PORT] [TEXT...]",
		Short: "Send a message from a script",
		Long: `send sends TEXT, or else each line of standard input, at a pace that the spam filter allows.
It exits with 0 if the server accepts everything, with 1 at the first refusal, and with 2 if
there is no answer.`,
		Example: `  parley send ci@localhost the build is green
  parley send ci@localhost --private alice your test fails
  uptime | parley send localhost`,
		Args: takes(math.MaxInt, "HOST"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if to == "" && cmd.Flags().Changed("private") {
				return usagef("--private: the name is empty")
			}
			text := w.in
			if len(args) > 1 {
				words := strings.Join(args[1:], " ")
				if strings.TrimSpace(words) == "" {
					return usagef("the text is empty")
				}
				text = strings.NewReader(words)
			}
			err := f.withUplink(cmd.Context(), args[0], func(ctx context.Context, u *uplink.Uplink) error {
				return sendLines(ctx, u, to, text)
			})
			if err != nil && cmd.Context().Err() == nil {
				if lines := discardPaste(text); lines > 0 {
					return fmt.Errorf("%w; %s not sent either", err, chat.Count(lines, "further line"))
				}
			}
			return err
		},
	}
	f.register(cmd.Flags())
	cmd.Flags().StringVar(&to, "private", "", "send only to this `name`; needs NAME@")
	return abandonable(cmd)
}

// sendLines sends each line after the server has accepted the previous one.
func sendLines(ctx context.Context, u *uplink.Uplink, to string, text io.Reader) error {
	lines, read := bufio.NewScanner(text), make(chan bool, 1)
	// Nobody waits for a read at the end, because nothing can interrupt it.
	next := func() { read <- lines.Scan() }
	for online := false; ; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case more := <-read:
			if errors.Is(lines.Err(), bufio.ErrTooLong) {
				return errors.New("a line is too long for a message; split it")
			}
			if !more {
				return lines.Err()
			}
			line, err := wholeLine(lines.Text(), text)
			if err != nil {
				return err
			}
			if strings.TrimSpace(line) == "" {
				go next()
				continue
			}
			u.Send(&uplink.Request{Command: uplink.Message(to, line), Patient: true})
		case event := <-u.Events():
			status, _ := event.(uplink.Status)
			switch answer, answered := event.(uplink.Answer); {
			case status.Err != nil:
				return fmt.Errorf("%s: %w", status.Address, status.Err)
			case answer.Err != nil:
				return answer.Err
			case answered, status.State == uplink.Online && !online:
				online = true
				go next()
			}
		}
	}
}

// wholeLine is [chat.InputLine], but refuses a line whose end a terminal may have dropped.
func wholeLine(line string, from io.Reader) (string, error) {
	if len(line) == terminal.LongestLine && asTerminal(from) != nil {
		return "", terminal.ErrCut
	}
	return chat.InputLine(line)
}
