package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/spf13/cobra"

	"parley/client"
	"parley/internal/chat"
	"parley/internal/chat/uplink"
	"parley/internal/terminal"
	"parley/proto"
)

func newListen(w world) *cobra.Command {
	var f uplinkFlags
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "listen [NAME@]HOST[:PORT]",
		Short: "Print messages for a script",
		Long: `listen prints each message as one line, until you stop it. If the connection ends, it
reconnects and prints the public messages that it has missed. Notes go to standard error.`,
		Example: `  parley listen localhost
  parley listen bot@localhost --json`,
		Args: takes(1, "HOST"),
		RunE: func(cmd *cobra.Command, args []string) error {
			format := func(m client.Message) string { return chat.NewEntry(chat.Heard, m).String() }
			if asJSON {
				format = messageJSON
			}
			return f.withUplink(cmd.Context(), args[0], func(_ context.Context, u *uplink.Uplink) error {
				return printMessages(w, u, format)
			})
		},
	}
	f.register(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print each message as a JSON object")
	return abandonable(cmd)
}

func printMessages(w world, u *uplink.Uplink, format func(client.Message) string) error {
	out, isFile := w.out.(*os.File)
	state, look := uplink.Connecting, time.Tick(time.Second/2)
	for {
		var event any
		select {
		case event = <-u.Events():
		case <-look: // in a quiet chat no write fails, and we would keep the name for nobody
			if isFile && terminal.HasHungUp(out) {
				return exitError{code: exitFailed}
			}
			continue
		}
		switch e := event.(type) {
		case nil: // the uplink has ended
			return nil
		case client.Message:
			if _, err := fmt.Fprintln(w.out, format(e)); err != nil {
				return err
			}
		case uplink.Gap:
			fmt.Fprintln(w.err, "messages may be missing here")
		case uplink.Status:
			switch {
			case e.Fatal() != nil:
				return e.Fatal()
			case e.State == state:
			case e.Err != nil:
				fmt.Fprintf(w.err, "%s; trying again\n", chat.Clean(e.Err.Error()))
			case e.State == uplink.Online:
				fmt.Fprintf(w.err, "connected to %s\n", e.Address)
			}
			state = e.State
		}
	}
}

// messageJSON returns a message as a JSON object.
func messageJSON(m client.Message) string {
	return visibleJSON(struct {
		ID      int64  `json:"id,omitempty"`
		Time    string `json:"time"`
		Private bool   `json:"private"`
		Sender  string `json:"sender"`
		Text    string `json:"text"`
	}{m.Stamp.ID, chat.NewEntry(chat.Heard, m).At.UTC().Format(proto.TimeLayout), m.Private, m.Sender, m.Text})
}

// visibleJSON encodes plain fields unchanged, with escapes for all that a terminal would act upon.
func visibleJSON(fields any) string {
	object, _ := json.Marshal(fields) // strings and numbers cannot fail
	return escapeJSON(object)
}

// escapeJSON escapes what Go's encoders leave in strings, such as U+0085 and U+202E.
func escapeJSON(object []byte) string {
	var b strings.Builder
	for _, r := range string(object) {
		if strconv.IsPrint(r) || r == '\n' {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}
