package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"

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
there is no answer. Write -- before a TEXT in which a word may begin with a dash.`,
		Example: `  parley send ci@localhost the build is green
  parley send ci@localhost --private alice your test fails
  uptime | parley send localhost`,
		Args: takes(math.MaxInt, "HOST"),
		RunE: func(cmd *cobra.Command, args []string) error {
			text := w.in
			if len(args) > 1 {
				words := strings.Join(args[1:], " ")
				if !hasText(words) {
					return usagef("the text is empty")
				}
				text = strings.NewReader(words)
			}
			lines := sync.OnceValue(func() <-chan inputLine { return readLines(text) })
			err := f.withUplink(cmd.Context(), args[0], func(ctx context.Context, u *uplink.Uplink) error {
				return sendLines(ctx, u, to, lines)
			})
			if err != nil && cmd.Context().Err() == nil {
				if count := discardPaste(text, lines, terminal.PasteStall); count > 0 {
					return fmt.Errorf("%w; %s not sent either", err, chat.Count(count, "further line"))
				}
			}
			return err
		},
	}
	f.register(cmd.Flags())
	cmd.Flags().StringVar(&to, "private", "", "send only to this `name`; needs NAME@")
	return abandonable(cmd)
}

// hasText reports whether [sendLines] would send or refuse any line of words.
func hasText(words string) bool {
	for line := range strings.Lines(words) {
		if line, err := chat.InputLine(line); err != nil || !uplink.IsBlank(line) {
			return true
		}
	}
	return false
}

// sendLines sends each line after the server has accepted the previous one.
func sendLines(ctx context.Context, u *uplink.Uplink, to string, lines func() <-chan inputLine) error {
	var next <-chan inputLine // nil while send waits for the server
	for online := false; ; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case line, more := <-next:
			if !more || line.err != nil {
				return line.err
			}
			if !uplink.IsBlank(line.text) {
				next = nil
				u.Send(&uplink.Request{Command: uplink.Message(to, line.text), Patient: true})
			}
		case event := <-u.Events():
			status, _ := event.(uplink.Status)
			switch answer, answered := event.(uplink.Answer); {
			case status.Err != nil:
				return fmt.Errorf("%s: %w", status.Address, status.Err)
			case answer.Err != nil:
				return answer.Err
			case answered, status.State == uplink.Online && !online:
				online, next = true, lines()
			}
		}
	}
}

type inputLine struct {
	text string
	err  error
}

// pastedLines is how far send reads ahead in a terminal. Ctrl+C waits behind all unread input.
const pastedLines = 100_000

// readLines reads in a goroutine that ends with the program, because nothing can interrupt a read.
func readLines(from io.Reader) <-chan inputLine {
	lines := make(chan inputLine)
	if asTerminal(from) != nil {
		lines = make(chan inputLine, pastedLines)
	}
	go func() {
		defer close(lines)
		in := bufio.NewScanner(from)
		for in.Scan() {
			text, err := wholeLine(in.Text(), from)
			lines <- inputLine{text, err}
		}
		if err := in.Err(); errors.Is(err, bufio.ErrTooLong) {
			lines <- inputLine{err: errors.New("a line is too long for a message; split it")}
		} else if err != nil {
			lines <- inputLine{err: err}
		}
	}()
	return lines
}

// wholeLine is [chat.InputLine], but refuses a line whose end a terminal may have dropped.
func wholeLine(line string, from io.Reader) (string, error) {
	if len(line) == terminal.LongestLine && asTerminal(from) != nil {
		return "", terminal.ErrCut
	}
	return chat.InputLine(line)
}
