package main

import (
	"os"
	"strings"
	"testing"
)

// With too small a width, the editor would erase the rows above its draft.
func TestChatPlainKnowsItsWidth(t *testing.T) {
	t.Parallel()
	for name, before := range map[string]string{"no size": "stty rows 0 cols 0; ", "wider after Ctrl+Z": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tmux, shows := ownTmux(t)
			address, _ := serveChat(t)
			bot := joinBot(t, address)
			tmux("new-session", "-d", "-x", "80", "-y", "30", "sh", "-i")
			defer tmux("kill-server")
			tmux("send-keys", before+"parley chat --plain --config "+os.DevNull+" alice@"+address, "Enter")
			shows("as alice")
			draft := "hello"
			if before == "" {
				tmux("send-keys", "C-z")
				shows("Stopped")
				tmux("resize-window", "-x", "120")
				tmux("send-keys", `while [ "$(stty size)" != "30 120" ]; do :; done; fg`, "Enter")
				shows(`\n> *\n`)
				draft = strings.Repeat("word ", 19) + draft
			}
			bot.Say(t.Context(), "one")
			shows("bot: one")
			tmux("send-keys", draft, "Left", "X")
			shows("hellXo")
			bot.Say(t.Context(), "two")
			shows(`bot: one *\nbot: two`)
		})
	}
}
